package groups

import (
	"net/http"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/internal/users/identity"
)

// addMember handles the form on a group's page that adds a user to the group, and shows the form again
// after an error.
func addMember(r *ui.Request, g group) error {
	dialog := ui.Dialog{
		Title: "Add a member to " + g.Name, Commands: []string{r.CommandOn("groups add-member", []string{g.Name, "USER"})},
		Form: ui.Form{Submit: "Add member", Cancel: groupURL(r, g.Name), Fields: []ui.Field{{Name: "member", Label: "User name or email address", Required: true}}},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	username, err := resolveUser(r, r.Field("member"))
	if err == nil {
		err = r.Client.AddGroupMember(r.Context(), r.RealmPath(), g.Name, username)
	}
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	notice := ui.Notice{Text: "The user " + username + " is a member of the group.", Command: r.CommandOn("groups add-member", []string{g.Name, username})}
	if g.Role != "" {
		notice.Warnings = []string{"The group gives " + username + " the role " + g.Role + "."}
	}
	return r.Redirect(groupURL(r, g.Name), notice)
}

// resolveUser returns the name of the user whom a username or a verified email address identifies.
func resolveUser(r *ui.Request, text string) (string, error) {
	if text == "" {
		return "", ui.Invalid("member", "Enter a user name or an email address.")
	}
	user, err := r.Client.User(r.Context(), r.RealmPath(), text)
	if !client.IsStatus(err, http.StatusNotFound) {
		return user.Name, err
	}
	owners, _, err := r.Client.UsersPage(r.Context(), r.RealmPath(), client.UserQuery{Emails: []string{text}, PageSize: 2})
	switch {
	case err != nil:
		return "", err
	case len(owners) == 0:
		return "", ui.Invalid("member", "No user has this name or email address.")
	case len(owners) > 1:
		return "", ui.Invalid("member", "Several users have this email address. Enter the user name.")
	case !(identity.Identity{Attributes: owners[0].Attributes}).EmailVerified(text):
		return "", ui.Invalid("member", "The user "+owners[0].Name+" has not verified this email address. Enter the user name if that is who you mean.")
	}
	return owners[0].Name, nil
}

// removeMember shows and handles the confirmation for removing a user from a group. The request
// parameter "member" names the user.
func removeMember(r *ui.Request, g group) error {
	username := r.Query("member")
	if username == "" {
		return ui.NotFound("No member is selected", "Choose a member on the group's page.")
	}
	isOwnRole, err := givesViewerRole(r, g)
	if err != nil {
		return err
	}
	notice := ui.Notice{Text: "The user " + username + " was removed from the group.", Command: r.CommandOn("groups remove-member", []string{g.Name, username})}
	dialog := ui.Dialog{
		Title: "Remove " + username + " from " + g.Name + "?", Effects: describeLoss(g, "The user"), Commands: []string{notice.Command},
		Form: ui.Form{Submit: "Remove member", Cancel: groupURL(r, g.Name)},
	}
	return confirmLoss(r, dialog, isOwnRole && identity.SameName(username, r.Viewer.Principal.Username), func() error {
		if err := r.Client.RemoveGroupMember(r.Context(), r.RealmPath(), g.Name, username); err != nil {
			return err
		}
		return r.Redirect(groupURL(r, g.Name), notice)
	})
}
