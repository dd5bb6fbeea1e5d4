package users

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// maxSelectedUsers limits the users of one bulk action, so that it finishes within a request.
const maxSelectedUsers = 2 * usersPerPage

// selectedUser is a user whose checkbox in the list was checked, and the revision that the list showed.
type selectedUser struct{ name, rev string }

// Selector returns the value of the user's checkbox.
func (u Summary) Selector() string { return u.Rev + " " + u.Name }

// bulkAction is something that can be done to all selected users. Each user's change is a transaction of its own.
type bulkAction struct {
	Name, Label string

	// effect says what happens to the users, and done what has happened to one.
	effect, done string
	command      string
	// isDestructive is true if the action takes access away. It then spares the viewer's own account.
	isDestructive bool
	needsGroup    bool
	appliesToLDAP bool
	apply         func(r *ui.Request, u selectedUser) error
}

const exportAction = "export"

func bulkActions() []bulkAction {
	return []bulkAction{
		{
			Name: "invite", Label: "Invite", done: "invited", command: "users invite NAME",
			effect: "Each gets an email with a link to set up the account. It replaces an earlier invitation.",
			apply: func(r *ui.Request, u selectedUser) error {
				_, err := r.Client.InviteUserIfMatch(r.Context(), r.RealmPath(), u.name, u.rev, wire.InvitationRequest{RequireEmail: true})
				return err
			},
		},
		{
			Name: "join", Label: "Add to a group", done: "added to the group", command: "groups add-member GROUP NAME", needsGroup: true,
			effect: "They get the group's applications and role.",
			apply: func(r *ui.Request, u selectedUser) error {
				return r.Client.ChangeUserGroups(r.Context(), r.RealmPath(), u.name, nil, []string{r.Field("group")})
			},
		},
		{
			Name: "leave", Label: "Remove from a group", done: "removed from the group", command: "groups remove-member GROUP NAME", needsGroup: true, isDestructive: true,
			effect: "They lose the group's applications and role.",
			apply: func(r *ui.Request, u selectedUser) error {
				return r.Client.ChangeUserGroups(r.Context(), r.RealmPath(), u.name, []string{r.Field("group")}, nil)
			},
		},
		{
			Name: "sign-out", Label: "Sign out", done: "signed out", command: "sessions end --user NAME", appliesToLDAP: true, isDestructive: true,
			effect: "All their sessions are revoked. They can sign in again.",
			apply: func(r *ui.Request, u selectedUser) error {
				return r.Client.LogoutByUser(r.Context(), r.RealmPath(), u.name)
			},
		},
		{
			Name: "enable", Label: "Enable and unlock", done: "enabled", command: "users enable NAME", appliesToLDAP: true,
			effect: "They can sign in again.", apply: setStatus(identity.Active),
		},
		{
			Name: "disable", Label: "Disable", done: "disabled", command: "users disable NAME", appliesToLDAP: true, isDestructive: true,
			effect: "They are signed out everywhere, and cannot sign in until you enable them again.", apply: setStatus(identity.Inactive),
		},
		{
			Name: "delete", Label: "Delete", done: "deleted", command: "users delete NAME", isDestructive: true,
			effect: "Their profiles, passwords and authenticators are deleted. You cannot undo this.",
			apply: func(r *ui.Request, u selectedUser) error {
				return r.Client.DeleteUserIfMatch(r.Context(), r.RealmPath(), u.name, u.rev)
			},
		},
	}
}

func setStatus(status identity.Status) func(*ui.Request, selectedUser) error {
	return func(r *ui.Request, u selectedUser) error {
		_, err := r.Client.UpdateUserIfMatch(r.Context(), r.RealmPath(), u.rev, wire.User{Name: u.name, Status: string(status)})
		return err
	}
}

// readSelection returns the users in the form's fields "user".
func readSelection(r *ui.Request) (selected []selectedUser, _ error) {
	for _, value := range r.Fields("user") {
		if rev, name, _ := strings.Cut(value, " "); rev != "" && name != "" {
			selected = append(selected, selectedUser{name: name, rev: rev})
		}
	}
	if len(selected) == 0 || len(selected) > maxSelectedUsers {
		return nil, ui.Invalid("", "Go back, and select between 1 and "+ui.Count(maxSelectedUsers, "user")+".")
	}
	return selected, nil
}

func returnToList(r *ui.Request) error { return r.Redirect(listURL(r, "/users"), ui.Notice{}) }

// runBulkAction asks for a confirmation of the action in the field "do", and then applies it to the selected users.
func runBulkAction(r *ui.Request) error {
	selected, err := readSelection(r)
	if err != nil {
		return err
	}
	if r.Field("do") == exportAction {
		return exportUsers(r, selected)
	}
	actions := bulkActions()
	i := slices.IndexFunc(actions, func(a bulkAction) bool { return a.Name == r.Field("do") })
	if i < 0 {
		return ui.Invalid("", "Go back, and choose an action.")
	}
	action := actions[i]
	dialog, err := action.newDialog(r, selected)
	if err != nil {
		return err
	}
	if !r.Checked("confirmed") {
		return r.RenderDialog(dialog, nil)
	}
	if action.needsGroup {
		if _, err := r.Client.Group(r.Context(), r.RealmPath(), r.Field("group")); client.IsStatus(err, http.StatusNotFound) {
			return r.RenderDialog(dialog, ui.Invalid("group", "There is no group with this name."))
		}
	}
	var result bulkResult
	for _, user := range selected {
		err := errOwnAccount
		if !action.isDestructive || !isViewer(r, user.name) {
			err = action.apply(r, user)
		}
		if result.Done == 0 && needsNewLogin(err) { // nothing has happened, so the form can be sent again afterward
			return r.RenderDialog(dialog, err)
		}
		result.add(r, user.name, err)
	}
	return result.respond(r, action.done, dialog.Form.Cancel)
}

var errOwnAccount = ui.Forbidden("This is your own account, so it was left unchanged.")

func needsNewLogin(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && (refusal.Status == http.StatusUnauthorized || refusal.NeedsNewLogin())
}

func (a bulkAction) newDialog(r *ui.Request, selected []selectedUser) (ui.Dialog, error) {
	fields := []ui.Field{{Type: ui.Hidden, Name: "do", Value: a.Name}, {Type: ui.Hidden, Name: "confirmed", Value: "true"}}
	users := ui.Field{Type: ui.Checkboxes, Name: "user", Label: "Users", Values: r.Fields("user")}
	for _, user := range selected {
		users.Options = append(users.Options, ui.Option{Value: user.rev + " " + user.name, Label: user.name})
	}
	if a.needsGroup {
		groups, _, err := r.Client.GroupsPage(r.Context(), r.RealmPath(), "", "", maxGroupChoices)
		if err != nil {
			return ui.Dialog{}, err
		}
		group := ui.Field{Name: "group", Label: "Group", Required: true}
		for _, g := range groups {
			group.Options = append(group.Options, ui.Option{Value: g.Name, Label: g.Description})
		}
		fields = append(fields, group)
	}
	return ui.Dialog{
		Title: a.Label + ": " + ui.Count(len(selected), "user"), Effects: []string{a.effect}, Commands: []string{r.Command(strings.Fields(a.command)...)},
		Form: ui.Form{Fields: append(fields, users), Submit: a.Label, Destructive: a.isDestructive, Cancel: listURL(r, "/users")},
	}, nil
}

// bulkResult counts the users for whom an action has succeeded, and lists the others.
type bulkResult struct {
	Done     int
	Failures []bulkFailure
}

type bulkFailure struct{ User, Reason string }

func (b *bulkResult) add(r *ui.Request, username string, err error) {
	if err == nil {
		b.Done++
		return
	}
	b.Failures = append(b.Failures, bulkFailure{User: username, Reason: r.Explain(err).Message})
}

// bulkReport is the view model of the page that lists the failures of a bulk action.
type bulkReport struct {
	bulkResult

	Summary, BackURL string
}

func (b *bulkResult) describe(done string) string {
	if b.Done == 1 {
		return "1 user was " + done + "."
	}
	return ui.Count(b.Done, "user") + " were " + done + "."
}

func (b *bulkResult) respond(r *ui.Request, done, backURL string) error {
	if len(b.Failures) == 0 {
		return r.Redirect(backURL, ui.Notice{Text: b.describe(done)})
	}
	report := bulkReport{bulkResult: *b, Summary: b.describe(done), BackURL: backURL}
	return r.Render(ui.Page{Title: report.Summary, Template: "bulk-report", Data: report, Width: ui.Narrow})
}

// exportUsers responds with the selected users as a table that the import can read.
func exportUsers(r *ui.Request, selected []selectedUser) error {
	var text strings.Builder
	table, err := userfile.NewTableWriter(&text, []string{"userName", "mail", "givenName", "sn", "cn", identity.AttributeMemberOf, "inetUserStatus"})
	if err != nil {
		return err
	}
	for _, s := range selected {
		user, err := r.Client.User(r.Context(), r.RealmPath(), s.name)
		if err != nil {
			return err
		}
		if err := table.Write(identity.Identity{Name: user.Name, Attributes: user.Attributes, Status: identity.Status(user.Status)}); err != nil {
			return err
		}
	}
	if err := table.Flush(); err != nil {
		return err
	}
	h := r.Raw.Writer.Header()
	h.Set("Content-Type", "text/csv; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="users.csv"`)
	h.Set("Cache-Control", "no-store")
	_, _ = r.Raw.Writer.Write([]byte(text.String())) // an error means that the browser has gone
	return nil
}
