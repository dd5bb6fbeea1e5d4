package users

import (
	"encoding/json"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	manage "sojourn/http/manage/users"
	"sojourn/http/wire"
)

// maxGroupChoices limits the groups that a form offers as checkboxes.
const maxGroupChoices = 50

func containsGroup(groups []string, name string) bool {
	return slices.ContainsFunc(groups, func(other string) bool { return strings.EqualFold(other, name) })
}

// groupFields returns the fields that choose a user's groups. current lists the groups that are checked.
func groupFields(r *ui.Request, current []string) ([]ui.Field, error) {
	groups, next, err := r.Client.GroupsPage(r.Context(), r.RealmPath(), "", "", maxGroupChoices)
	choices := ui.Field{Name: "groups", Label: "Groups", Type: ui.Checkboxes}
	for _, g := range groups {
		option := ui.Option{Value: g.Name, Help: g.Description}
		if g.Role != "" {
			option.Help = strings.TrimSpace("Gives the role " + g.Role + ". " + g.Description)
		}
		if choices.Options = append(choices.Options, option); containsGroup(current, g.Name) {
			choices.Values = append(choices.Values, g.Name)
		}
	}
	for _, name := range current {
		if !containsGroup(choices.Values, name) {
			choices.Options, choices.Values = append(choices.Options, ui.Option{Value: name}), append(choices.Values, name)
		}
	}
	other := ui.Field{Name: "otherGroups", Label: "Other groups", Type: ui.TextArea, Rows: 2, Help: "One on each line. A group that does not exist is created."}
	if next != "" {
		choices.Help = "Only the first " + ui.Count(maxGroupChoices, "group") + " are listed."
	}
	if len(choices.Options) == 0 {
		other.Label = "Groups"
		return []ui.Field{other}, err
	}
	return []ui.Field{choices, other}, err
}

// chosenGroups returns the groups that the submitted groupFields name.
func chosenGroups(r *ui.Request) []string {
	return slices.Concat(r.Fields("groups"), r.Lines("otherGroups"))
}

// describeNewGroups returns a warning for each group that an action has created, because its name may
// have been mistyped.
func describeNewGroups(groups []wire.Group) (warnings []string) {
	for _, g := range groups {
		warning := "The group " + g.Name + " did not exist, and was created."
		if g.Role != "" {
			warning += " Its members have the role " + g.Role + "."
		}
		warnings = append(warnings, warning)
	}
	return warnings
}

// changeGroups shows and handles the form that chooses a user's groups. It applies only what the viewer
// has changed in the form, so it cannot undo another administrator's change.
func changeGroups(r *ui.Request, user Summary) error {
	fields, err := groupFields(r, user.GroupNames())
	if err != nil {
		return err
	}
	shown, err := json.Marshal(user.GroupNames())
	if err != nil {
		return err
	}
	form := userForm{
		Dialog: ui.Dialog{
			Title: "Groups of " + user.Name, Commands: []string{r.CommandOn("groups add-member", []string{"GROUP", user.Name})},
			Intro: "Groups decide which applications the user can sign in to, and can give a role.",
			Form:  ui.Form{Submit: "Save groups", Fields: append(fields, ui.Field{Type: ui.Hidden, Name: "shown", Value: string(shown)})},
		},
		submit: func(string) (string, ui.Notice, error) {
			notice, err := applyGroupChanges(r, user.Name)
			return userURL(r, user.Name), notice, err
		},
	}
	if user.Admin == nil || !*user.Admin {
		form.selfRisk = "Your role comes from a group, and you lose it if you leave that group."
	}
	return form.serve(r, user)
}

// applyGroupChanges adds the user to the groups that the viewer has chosen, and removes the user from
// those that the viewer has unchecked.
func applyGroupChanges(r *ui.Request, username string) (ui.Notice, error) {
	var shown, commands []string
	if json.Unmarshal([]byte(r.Field("shown")), &shown) != nil {
		return ui.Notice{}, ui.Invalid("", "The form is incomplete. Reload the page and try again.")
	}
	chosen := chosenGroups(r)
	added := slices.DeleteFunc(slices.Clone(chosen), func(name string) bool { return containsGroup(shown, name) })
	removed := slices.DeleteFunc(shown, func(name string) bool { return containsGroup(chosen, name) })
	newGroups, err := manage.ChangeGroups(r.Context(), r.Client, r.RealmPath(), username, removed, added)
	if err != nil {
		return ui.Notice{}, err
	}
	for _, name := range added {
		commands = append(commands, r.CommandOn("users set", []string{username}, "--group", name))
	}
	for _, name := range removed {
		commands = append(commands, r.CommandOn("groups remove-member", []string{name, username}))
	}
	return ui.Notice{Text: "The groups were saved.", Warnings: describeNewGroups(newGroups), Command: strings.Join(commands, " && ")}, nil
}
