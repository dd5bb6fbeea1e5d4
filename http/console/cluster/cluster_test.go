package cluster_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/http/console/cluster"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
)

func newServer(t *testing.T, scene string) *consoletest.Server {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{cluster.Screen()}})
	s.AddSampleData(scene)
	return s
}

func TestClusterPage(t *testing.T) {
	for scene, texts := range map[string][]string{
		"":              {"The cluster tolerates 1 failure", "Leader m1 Members 3 Voters reachable 3 of 3 Quorum 2", "Members 3 votes"},
		"member-down":   {"The cluster tolerates no more failures", "2 of 3", "m3 voter unreachable since", "replicating 12 logins", "before you stop another one"},
		"single-server": {"This is a single server", "run at least three members"},
		"election":      {"Leader None"},
		"seven-members": {"The cluster tolerates 2 failures", "6 of 6 Quorum 4", "joining, 48,120 entries behind", "disk nearly full"},
	} {
		newServer(t, scene).SignIn("/", "wall").Get("/cluster").Expect(http.StatusOK, texts...)
	}
}

func TestMembersAreGroupedByZone(t *testing.T) {
	s := newServer(t, "")
	s.Members.All[0].Zone, s.Members.All[1].Zone, s.Members.All[2].Zone = "west", "east", "west"
	page := s.SignIn("/", "wall").Get("/cluster").Expect(http.StatusOK, "Zone east 1 vote", "Zone west 2 votes", "The loss of zone west would cost the quorum.")
	if _, west, _ := strings.Cut(page.Text(), "Zone west"); !strings.Contains(west, "m1 leader") || strings.Contains(west, "m2") {
		t.Errorf("zone west lists: %s", west)
	}
}

func TestRemoveMember(t *testing.T) {
	s := newServer(t, "member-down")
	if strings.Contains(s.SignIn("/", "helper").Get("/cluster").Text(), "Remove") {
		t.Error("support staff see the button to remove a member")
	}
	chief := s.SignIn("/", "chief")
	chief.Get("/cluster").Expect(http.StatusOK, "Remove")
	chief.Get("/cluster/remove?id=unknown").Expect(http.StatusNotFound)
	chief.Get("/cluster/remove?id=id-m3").Expect(http.StatusOK, "Remove m3 from the cluster?", "left with 2 members. Of its 2 voters, 2 must be reachable.").
		Submit("Remove member", nil).Expect(http.StatusOK, "m3 was removed from the cluster.", "sojourn members remove id-m3", "Members 2 ")
}

func TestBackupNeedsARecentLogin(t *testing.T) {
	s := newServer(t, "")
	s.SignIn("/", "chief").Get("/cluster/backup").Expect(http.StatusOK, "Download a backup")
	s.Realms["/"].Administrators.MaxAuthAge = time.Nanosecond
	s.SignIn("/", "chief").Get("/cluster/backup").Expect(http.StatusForbidden, "Sign in again")
}
