package users

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	manage "sojourn/http/manage/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// describeAccess lists what a user loses at once when the account is disabled, renamed or deleted.
func describeAccess(r *ui.Request, user Summary) (effects []string, err error) {
	sessions, hasMore, err := fetchSessions(r, user.Name)
	if err != nil {
		return nil, err
	}
	effects = []string{"The user is signed out everywhere. That ends " + ui.Count(len(sessions), "session") + "."}
	if hasMore {
		effects[0] = "The user is signed out everywhere. That ends more than " + ui.Count(len(sessions), "session") + "."
	}
	applications, err := r.Client.UserApplications(r.Context(), r.RealmPath(), user.Name)
	var names []string
	for _, application := range applications {
		names = append(names, application.Name)
	}
	if len(names) > 0 {
		effects = append(effects, "The user's tokens for "+ui.List(names)+" stop working.")
	}
	return effects, err
}

// disableUser shows and handles the confirmation for disabling an account.
func disableUser(r *ui.Request, user Summary) error {
	notice := ui.Notice{Text: "The account was disabled.", Command: r.CommandOn("users disable", []string{user.Name})}
	if user.IsDisabled() && r.IsPost() { // the form was sent twice
		return r.Redirect(userURL(r, user.Name), notice)
	}
	effects, err := describeAccess(r, user)
	if err != nil {
		return err
	}
	return userForm{
		Dialog: ui.Dialog{
			Title: "Disable " + user.Name + "?", Intro: user.Description(), Commands: []string{notice.Command},
			Effects: append(effects, "The user cannot sign in until you enable the account again. The profile, groups and credentials are retained."),
			Form:    ui.Form{Submit: "Disable user", Destructive: true},
		},
		selfRisk: "You will be signed out, and only another administrator can enable your account again.",
		submit: func(rev string) (string, ui.Notice, error) {
			_, err := r.Client.UpdateUserIfMatch(r.Context(), r.RealmPath(), rev, wire.User{Name: user.Name, Status: string(identity.Inactive)})
			return userURL(r, user.Name), notice, err
		},
	}.serve(r, user)
}

// deleteUser shows and handles the confirmation for deleting an account.
func deleteUser(r *ui.Request, user Summary) error {
	effects, err := describeAccess(r, user)
	if err != nil {
		return err
	}
	if groups := user.GroupNames(); len(groups) > 0 {
		effects = append(effects, "The user leaves "+ui.Count(len(groups), "group")+": "+ui.List(groups)+".")
	}
	if user.Role != "" {
		effects = append(effects, "The realm loses a user with the role "+user.Role+".")
	}
	notice := ui.Notice{Text: "The user " + user.Name + " was deleted.", Command: r.CommandOn("users delete", []string{user.Name})}
	return userForm{
		Dialog: ui.Dialog{
			Title: "Delete " + user.Name + "?", Intro: user.Description(), Commands: []string{notice.Command},
			Effects: append(effects, "The profile, password and authenticators are deleted. You cannot undo this. To retain them, disable the user instead."),
			Form:    ui.Form{Submit: "Delete user", Destructive: true},
		},
		selfRisk: "You will be signed out, and cannot sign in again.",
		submit: func(rev string) (string, ui.Notice, error) {
			return r.URL("/users"), notice, r.Client.DeleteUserIfMatch(r.Context(), r.RealmPath(), user.Name, rev)
		},
	}.serve(r, user)
}

// renameUser shows and handles the form that changes a username.
func renameUser(r *ui.Request, user Summary) error {
	effects, err := describeAccess(r, user)
	if err != nil {
		return err
	}
	return userForm{
		Dialog: ui.Dialog{
			Title: "Rename " + user.Name, Intro: "The user keeps the ID, password, authenticators and groups.",
			Effects:  append(effects, "Applications that identify users by name will see a different user."),
			Commands: []string{r.CommandOn("users rename", []string{user.Name, "NEW_NAME"})},
			Form:     ui.Form{Submit: "Rename user", Fields: []ui.Field{{Name: "name", Label: "New user name", Value: user.Name, Required: true}}},
		},
		selfRisk: "You will be signed out, and must sign in with the new name.",
		submit: func(rev string) (string, ui.Notice, error) {
			renamed, err := r.Client.RenameUserIfMatch(r.Context(), r.RealmPath(), user.Name, rev, r.Field("name"))
			return userURL(r, renamed.Name), ui.Notice{Text: "The user was renamed.", Command: r.CommandOn("users rename", []string{user.Name, renamed.Name})}, err
		},
	}.serve(r, user)
}

func roleOptions() []ui.Option {
	return []ui.Option{
		{Label: "None", Help: "Can only sign in to applications."},
		{Value: realm.Reader.String(), Label: "Reader", Help: "Can view users, groups, sessions and logins."},
		{Value: realm.Support.String(), Label: "Support", Help: "Can also unlock accounts, reset passwords and remove lost devices."},
		{Value: realm.Administrator.String(), Label: "Administrator", Help: "Can change everything."},
	}
}

// readRole returns the role that the field "role" selects from roleOptions.
func readRole(r *ui.Request) (realm.Role, error) {
	name := r.Field("role")
	if !slices.ContainsFunc(roleOptions(), func(option ui.Option) bool { return option.Value == name }) {
		return realm.User, ui.Invalid("role", "Choose one of the roles.")
	}
	return realm.ParseRole(cmp.Or(name, realm.User.String()))
}

// roleCommand returns the command that gives a user the named role, or removes the role if it is "".
func roleCommand(r *ui.Request, username, role string) string {
	if role == "" {
		return r.CommandOn("users demote", []string{username})
	}
	return r.CommandOn("users promote", []string{username}, "--role", role)
}

// changeRole shows and handles the form that assigns a role to a user.
func changeRole(r *ui.Request, user Summary) error {
	direct := user.User
	direct.Role = "" // the API includes roles that groups give
	assigned := manage.Role(direct)
	field := ui.Field{Name: "role", Label: "Role", Type: ui.Radio, Value: assigned, Options: roleOptions(), Help: "Removing a role signs the user out."}
	if user.Role != assigned {
		field.Help = "The user has the role " + user.Role + " through a group. The higher of the two roles applies."
	}
	return userForm{
		Dialog: ui.Dialog{
			Title: "Role of " + user.Name, Intro: "A role applies to the realm " + r.RealmPath() + " and its sub-realms.",
			Commands: []string{roleCommand(r, user.Name, assigned)}, Form: ui.Form{Submit: "Save role", Fields: []ui.Field{field}},
		},
		selfRisk: "With a lower role, only another administrator can make you an administrator again.",
		submit: func(rev string) (string, ui.Notice, error) {
			role, err := readRole(r)
			next, notice := userURL(r, user.Name), ui.Notice{Text: "The role was saved.", Command: roleCommand(r, user.Name, r.Field("role"))}
			if err != nil || strings.EqualFold(r.Field("role"), assigned) {
				return next, notice, err
			}
			update := wire.User{Name: user.Name}
			manage.AssignRole(&update, role)
			after, err := r.Client.UpdateUserIfMatch(r.Context(), r.RealmPath(), rev, manage.ReplaceRole(user.User, update))
			if actual := manage.Role(after); actual != manage.Role(update) {
				notice.Warnings = []string{"The user still has the role " + actual + " through a group. To remove that role, remove the user from the group."}
			}
			return next, notice, err
		},
	}.serve(r, user)
}
