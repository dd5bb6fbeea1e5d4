// Package groups is the console's screen for user groups and their memberships.
package groups

import (
	"embed"
	"io/fs"
	"net/http"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

//go:embed *.html *.css
var files embed.FS

// rowsPerPage is the number of groups or group members on one page.
const rowsPerPage = 50

// Screen returns the group pages.
func Screen() ui.Screen {
	form := func(path string, handle func(*ui.Request) error) ui.Route {
		return ui.Route{Path: path, Get: handle, Post: handle, Role: realm.Administrator}
	}
	return ui.Screen{
		Tab: "Groups", Files: []fs.FS{files},
		Routes: []ui.Route{
			{Path: "/groups", Get: listGroups, Role: realm.Reader},
			{Path: "/groups/show", Get: withGroup(showGroup), Role: realm.Reader},
			form("/groups/add", addGroup),
			form("/groups/edit", withGroup(editGroup)),
			form("/groups/policy", withGroup(editPolicy)),
			form("/groups/rename", withGroup(renameGroup)),
			form("/groups/delete", withGroup(deleteGroup)),
			form("/groups/add-member", withGroup(addMember)),
			form("/groups/remove-member", withGroup(removeMember)),
		},
	}
}

func groupURL(r *ui.Request, name string) string { return r.URL("/groups/show", "name", name) }

// groupList is the view model of the list of groups.
type groupList struct {
	Groups []wire.Group
	Search string
	IsLDAP bool
	Pager  ui.Pager
}

// listGroups shows one page of all groups, or of those that the search finds.
func listGroups(r *ui.Request) error {
	list := groupList{Search: strings.TrimSpace(r.Query("search"))}
	groups, next, err := r.Client.GroupsPage(r.Context(), r.RealmPath(), list.Search, r.Cursor(), rowsPerPage)
	if list.IsLDAP = client.IsStatus(err, http.StatusConflict); list.IsLDAP {
		return r.Render(ui.Page{Title: "Groups", Template: "groups", Data: list})
	}
	if err != nil {
		return err
	}
	list.Groups, list.Pager = groups, r.Pager(next)
	return r.Render(ui.Page{Title: "Groups", Template: "groups", Data: list, Commands: []string{r.Command("groups", "list")}})
}

// group is a user group together with the settings and applications that refer to it.
type group struct {
	wire.Group

	Usage wire.GroupUsage
}

// withGroup returns a route handler that loads the group in the request parameter "name", and passes it
// to handle.
func withGroup(handle func(*ui.Request, group) error) func(*ui.Request) error {
	return func(r *ui.Request) (err error) {
		name := r.Query("name")
		if name == "" {
			return ui.NotFound("No group is selected", "Choose a group from the list.")
		}
		var g group
		if g.Group, err = r.Client.GroupWithoutMembers(r.Context(), r.RealmPath(), name); err == nil {
			g.Usage, err = r.Client.GroupUsage(r.Context(), r.RealmPath(), name)
		}
		if client.IsStatus(err, http.StatusNotFound) {
			return ui.NotFound("No group named “"+name+"”", "The group may have been deleted or renamed.")
		}
		if err != nil {
			return err
		}
		return handle(r, g)
	}
}

// groupPage is the view model of a group's page.
type groupPage struct {
	group

	Page  []wire.Membership
	Pager ui.Pager
}

// showGroup shows a group with one page of the users in it.
func showGroup(r *ui.Request, g group) error {
	members, next, err := r.Client.GroupMembersPage(r.Context(), r.RealmPath(), g.Name, r.Cursor(), rowsPerPage)
	if err != nil {
		return err
	}
	return r.Render(ui.Page{Title: g.Name, Template: "group", Data: groupPage{g, members, r.Pager(next)}, Commands: []string{r.CommandOn("groups show", []string{g.Name})}})
}

// IsInRemoval reports whether the group is being deleted or renamed, and accepts no other change.
func (g group) IsInRemoval() bool { return g.Deleting || g.RenamingTo != "" }

// ApplicationNames names the applications that allow the group.
func (g group) ApplicationNames() string { return ListApplications(g.Usage) }

// ListApplications names the first applications in usage, such as "GitLab, Wiki and 3 more".
func ListApplications(usage wire.GroupUsage) string {
	const maxNames = 20
	var names []string
	for _, application := range usage.Applications[:min(len(usage.Applications), maxNames)] {
		names = append(names, application.Name)
	}
	if more := usage.ApplicationCount - len(names); more > 0 {
		names = append(names, ui.Number(more)+" more")
	}
	return ui.List(names)
}
