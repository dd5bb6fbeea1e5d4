package groups

import (
	"net/http"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

func descriptionField(value string) ui.Field {
	return ui.Field{Name: "description", Label: "Description", Value: value, Help: "Optional. One line that explains the group's purpose."}
}

// revisionField returns the hidden field with the revision that a form was made from.
func revisionField(g group) ui.Field { return ui.Field{Type: ui.Hidden, Name: "rev", Value: g.Rev} }

// blameField attaches an API error about a group to the form field that caused it: the description or
// the name.
func blameField(r *ui.Request, err error) error {
	problem := r.Explain(err)
	switch {
	case problem.Status != http.StatusBadRequest && problem.Status != http.StatusConflict:
	case problem.Cause.Field == "description":
		problem.Field = "description"
	default:
		problem.Field = "name"
	}
	return problem
}

// addGroup shows and handles the form that creates a group.
func addGroup(r *ui.Request) error {
	dialog := ui.Dialog{
		Title: "Add a group", Intro: "A group can limit who may use an application, give its members a role, or require MFA.",
		Commands: []string{r.Command("groups", "add", "NAME")},
		Form: ui.Form{Submit: "Add group", Cancel: r.URL("/groups"), Fields: []ui.Field{
			{Name: "name", Label: "Name", Required: true, Help: "Applications receive this name in the groups claim."}, descriptionField(""),
		}},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	description := r.Field("description")
	g, err := r.Client.CreateGroup(r.Context(), r.RealmPath(), r.Field("name"), wire.GroupFields{Description: &description})
	if err != nil {
		return r.RenderDialog(dialog, blameField(r, err))
	}
	notice := ui.Notice{Text: "The group was added.", Command: r.CommandOn("groups add", []string{g.Name})}
	if description != "" {
		notice.Command = r.CommandOn("groups add", []string{g.Name}, "--description", description)
	}
	if g.Role != "" {
		notice.Warnings = []string{"Its members have the role " + g.Role + ", because the realm's settings list this group."}
	}
	return r.Redirect(groupURL(r, g.Name), notice)
}

// editGroup shows and handles the form that changes a group's description.
func editGroup(r *ui.Request, g group) error {
	dialog := ui.Dialog{
		Title: "Edit " + g.Name, Commands: []string{r.CommandOn("groups set", []string{g.Name}, "--description", g.Description)},
		Form: ui.Form{Submit: "Save group", Cancel: groupURL(r, g.Name), Fields: []ui.Field{descriptionField(g.Description), revisionField(g)}},
	}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	description := r.Field("description")
	if description != g.Description { // otherwise the form may have been sent twice
		if _, err := r.Client.UpdateGroupIfMatch(r.Context(), r.RealmPath(), g.Name, r.Field("rev"), wire.GroupFields{Description: &description}); err != nil {
			return r.RenderDialog(dialog, blameField(r, err))
		}
	}
	return r.Redirect(groupURL(r, g.Name), ui.Notice{Text: "The group was saved.", Command: r.CommandOn("groups set", []string{g.Name}, "--description", description)})
}

// renameGroup shows and handles the form that renames a group.
func renameGroup(r *ui.Request, g group) error {
	dialog := ui.Dialog{
		Title: "Rename " + g.Name, Intro: "The group keeps its ID and its " + ui.Count(g.MemberCount, "member") + ".", Effects: describeRename(g),
		Commands: []string{r.CommandOn("groups rename", []string{g.Name, "NEW_NAME"})},
		Form: ui.Form{Submit: "Rename group", Cancel: groupURL(r, g.Name), Fields: []ui.Field{
			{Name: "name", Label: "New name", Value: g.Name, Required: true}, revisionField(g),
		}},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	newName := r.Field("name")
	done, err := r.Client.StartRenameGroup(r.Context(), r.RealmPath(), g.Name, r.Field("rev"), newName)
	if err != nil {
		return r.RenderDialog(dialog, blameField(r, err))
	}
	command := r.CommandOn("groups rename", []string{g.Name, newName})
	if !done {
		return r.Redirect(r.URL("/groups"), ui.Notice{Text: "The group is being renamed. The server moves the remaining members in the background.", Command: command})
	}
	return r.Redirect(groupURL(r, newName), ui.Notice{Text: "The group was renamed.", Command: command})
}

// describeRename lists what refers to a group by its name, and so changes with it.
func describeRename(g group) (effects []string) {
	if g.Usage.ApplicationCount > 0 {
		effects = append(effects, "These applications will allow the group by its new name: "+g.ApplicationNames()+".")
	}
	if g.Usage.Role != "" {
		effects = append(effects, "The group keeps the role "+g.Usage.Role+".")
	}
	if g.Usage.RequiresMFA {
		effects = append(effects, "The group's members must still use MFA.")
	}
	if providers := g.Usage.IdentityProviders; len(providers) > 0 {
		effects = append(effects, "These identity providers will map their groups to the new name: "+ui.List(providers)+".")
	}
	if len(effects) == 0 {
		effects = append(effects, nothingDepends)
	}
	return append(effects, "Applications receive the new name. Update any rule for the old name inside an application or in a forward auth proxy.")
}

const nothingDepends = "No active application, role or MFA rule of this realm depends on the group."

// describeLoss returns sentences about what users lose when they no longer belong to the group g. The
// argument subject starts each sentence, such as "Its members".
func describeLoss(g group, subject string) (effects []string) {
	if g.Usage.ApplicationCount > 0 {
		effects = append(effects, subject+" will lose access to "+g.ApplicationNames()+", unless another group allows it.")
	}
	if g.Usage.Role != "" {
		effects = append(effects, subject+" will lose the role "+g.Usage.Role+", unless it also comes from elsewhere.")
	}
	if g.Usage.RequiresMFA {
		effects = append(effects, subject+" will no longer need MFA because of this group.")
	}
	if len(effects) == 0 {
		effects = append(effects, nothingDepends)
	}
	return effects
}

// givesViewerRole reports whether the signed-in user belongs to the group g, and g gives the
// administrator role.
func givesViewerRole(r *ui.Request, g group) (bool, error) {
	if g.Usage.Role != realm.Administrator.String() || r.Realm != r.HomeRealm() {
		return false, nil
	}
	memberships, err := r.Client.UserGroups(r.Context(), r.RealmPath(), r.Viewer.Principal.Username)
	return slices.ContainsFunc(memberships, func(m wire.Membership) bool { return strings.EqualFold(m.Group, g.Name) }), err
}

// confirmLoss shows the confirmation dialog for an action that removes users from a group, and calls
// run when it is confirmed. If isOwnRole is true, the signed-in administrator must also acknowledge the
// loss of their own role.
func confirmLoss(r *ui.Request, dialog ui.Dialog, isOwnRole bool, run func() error) error {
	if dialog.Form.Destructive = true; isOwnRole {
		dialog.Form.Fields = append(dialog.Form.Fields, ui.Acknowledgment("You are an administrator through this group. You may lose access to this console."))
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := r.CheckAcknowledgment(); isOwnRole && err != nil {
		return r.RenderDialog(dialog, err)
	}
	if err := run(); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return nil
}

// deleteGroup shows and handles the confirmation for deleting a group.
func deleteGroup(r *ui.Request, g group) error {
	isOwnRole, err := givesViewerRole(r, g)
	if err != nil {
		return err
	}
	effects := append([]string{"The group has " + ui.Count(g.MemberCount, "member") + ". Their accounts are not deleted."}, describeLoss(g, "Its members")...)
	if providers := g.Usage.IdentityProviders; len(providers) > 0 {
		effects = append(effects, "These identity providers map a group to it, and create it again at the next login: "+ui.List(providers)+".")
	}
	notice := ui.Notice{Text: "The group " + g.Name + " was deleted.", Command: r.CommandOn("groups delete", []string{g.Name})}
	dialog := ui.Dialog{
		Title: "Delete " + g.Name + "?", Intro: g.Description, Effects: append(effects, "You cannot undo this."), Commands: []string{notice.Command},
		Form: ui.Form{Submit: "Delete group", Cancel: groupURL(r, g.Name), Fields: []ui.Field{revisionField(g)}},
	}
	return confirmLoss(r, dialog, isOwnRole, func() error {
		done, err := r.Client.StartDeleteGroup(r.Context(), r.RealmPath(), g.Name, r.Field("rev"))
		if err != nil {
			return err
		}
		if !done {
			notice.Text = "The group " + g.Name + " is being deleted. The server removes the remaining members in the background."
		}
		return r.Redirect(r.URL("/groups"), notice)
	})
}
