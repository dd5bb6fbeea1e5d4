// Package cluster is the console's screen for the cluster: its members by zone, the leader, the
// votes, and how many failures it tolerates.
package cluster

import (
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/members"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

//go:embed *.html *.css
var files embed.FS

// Files returns the template "member-state", for other screens that list members.
func Files() fs.FS { return files }

// Screen returns the cluster pages.
func Screen() ui.Screen {
	return ui.Screen{Tab: "Cluster", Files: []fs.FS{files}, Routes: []ui.Route{
		{Path: "/cluster", Get: showCluster, Role: realm.Reader, Global: true},
		{Path: "/cluster/backup", Get: showBackup, Role: realm.Administrator, Global: true},
		{Path: "/cluster/remove", Get: removeMember, Post: removeMember, Role: realm.Administrator, Global: true},
	}}
}

// clusterView is the view model of the cluster page.
type clusterView struct {
	members.Quorum

	Leader   string // name of the leader, or empty during an election
	Members  int
	Zones    []zone
	Warnings []string
}

// zone lists the members of one availability zone. Name is empty for members that have no zone.
type zone struct {
	Name    string
	Votes   int
	Members []Member
}

func showCluster(r *ui.Request) error {
	all, err := r.Client.Members(r.Context())
	if err != nil {
		return err
	}
	view := newClusterView(all)
	return r.Render(ui.Page{Title: view.headline(), Template: "cluster", Data: view, AutoRefresh: true, Commands: []string{ui.GlobalCommand("members")}})
}

func newClusterView(all []wire.ClusterMember) clusterView {
	view := clusterView{Quorum: members.QuorumOf(all), Members: len(all)}
	byZone := func(a, b wire.ClusterMember) int {
		return cmp.Or(cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.Name, b.Name))
	}
	for _, m := range slices.SortedFunc(slices.Values(all), byZone) {
		if len(view.Zones) == 0 || view.Zones[len(view.Zones)-1].Name != m.Zone {
			view.Zones = append(view.Zones, zone{Name: m.Zone})
		}
		current := &view.Zones[len(view.Zones)-1]
		current.Members = append(current.Members, Member{m})
		if m.Voter {
			current.Votes++
		}
		if m.Leader {
			view.Leader = Member{m}.DisplayName()
		}
	}
	view.Warnings = view.warnings()
	return view
}

// headline states how many failures the cluster tolerates.
func (v clusterView) headline() string {
	switch tolerance := v.Tolerance(); {
	case tolerance < 0:
		return "The cluster has no quorum"
	case v.Members == 1:
		return "This is a single server"
	case tolerance == 0:
		return "The cluster tolerates no more failures"
	default:
		return "The cluster tolerates " + ui.Count(tolerance, "failure")
	}
}

// warnings says what to do about a low failure tolerance.
func (v clusterView) warnings() (warnings []string) {
	switch tolerance := v.Tolerance(); {
	case tolerance < 0:
		return []string{"Logins are unavailable. Start the members that are down."}
	case tolerance == 0 && v.Alive == v.Voters:
		warnings = append(warnings, "Logins stop if a voting member fails. For high availability, run at least three members.")
	case tolerance == 0:
		warnings = append(warnings, "Restart or replace the members that are down before you stop another one.")
	}
	if v.Members > 1 {
		for _, name := range v.CriticalZones {
			warnings = append(warnings, "The loss of zone "+name+" would cost the quorum. Run members in at least three zones.")
		}
	}
	return warnings
}

// removeMember asks for confirmation, and then permanently removes a member from the cluster.
func removeMember(r *ui.Request) error {
	all, err := r.Client.Members(r.Context())
	if err != nil {
		return err
	}
	index := slices.IndexFunc(all, func(m wire.ClusterMember) bool { return m.ID == r.Query("id") })
	if index < 0 {
		return ui.NotFound("This member is not in the cluster", "It may have been removed already.")
	}
	member, command := Member{all[index]}, ui.GlobalCommand("members", "remove", all[index].ID)
	dialog := ui.Dialog{
		Title: "Remove " + member.DisplayName() + " from the cluster?", Effects: removalEffects(member, slices.Delete(all, index, index+1)),
		Form: ui.Form{Submit: "Remove member", Destructive: true, Cancel: r.URL("/cluster")}, Commands: []string{command},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := r.Client.RemoveMember(r.Context(), member.ID); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL("/cluster"), ui.Notice{Text: member.DisplayName() + " was removed from the cluster.", Command: command})
}

func removalEffects(member Member, remaining []wire.ClusterMember) []string {
	after := members.QuorumOf(remaining)
	effects := []string{
		"Remove a member only if it will not return. You do not have to remove a member to restart or upgrade it.",
		fmt.Sprintf("The cluster is left with %s. Of its %s, %d must be reachable.", ui.Count(len(remaining), "member"), ui.Count(after.Voters, "voter"), after.Required),
	}
	if member.IsAlive() {
		effects = append(effects, member.DisplayName()+" is running at the moment.")
	}
	return effects
}
