package groups

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

// policy holds the settings that give groups a role or require MFA of them.
type policy struct {
	Roles realm.RoleGroups
	MFA   struct{ Groups []string }
}

// editPolicy shows and handles the form for a group's role and MFA requirement, which are realm settings.
func editPolicy(r *ui.Request, g group) error {
	document, revision, err := r.Client.SettingsWithRevision(r.Context(), r.RealmPath(), realm.DocumentSojourn)
	if err != nil {
		return err
	}
	var stored policy
	if err := json.Unmarshal(document, &stored); err != nil {
		return err
	}
	role := ui.Field{Type: ui.Radio, Name: "role", Label: "Role", Value: stored.Roles.HighestRole([]string{g.Name}).String(), Options: []ui.Option{
		{Value: realm.User.String(), Label: "None"},
		{Value: realm.Reader.String(), Label: "Reader", Help: "Sees users, logins and the overview."},
		{Value: realm.Support.String(), Label: "Support", Help: "Also unlocks accounts, resets passwords and removes lost devices."},
		{Value: realm.Administrator.String(), Label: "Administrator", Help: "Changes everything in this realm and its sub-realms."},
	}}
	mfa := ui.Field{
		Type: ui.Checkbox, Name: "mfa", Label: "Require multi-factor authentication (MFA)", Checked: slices.ContainsFunc(stored.MFA.Groups, g.hasName),
		Help: "Members who have no second factor enroll one at their next sign-in.",
	}
	dialog := ui.Dialog{
		Title: "Role and MFA of " + g.Name, Intro: "This applies to the group's " + ui.Count(g.MemberCount, "member") + ", and to users who join it later.",
		Form: ui.Form{Submit: "Save", Cancel: groupURL(r, g.Name), Fields: []ui.Field{role, mfa}},
	}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	changes := map[string]map[string][]string{}
	setListed := func(section, key string, names []string, isListed bool) {
		if slices.ContainsFunc(names, g.hasName) == isListed { // an inherited list stays inherited
			return
		}
		if changes[section] == nil {
			changes[section] = map[string][]string{}
		}
		if isListed {
			changes[section][key] = append(names, g.Name)
		} else {
			changes[section][key] = slices.DeleteFunc(names, g.hasName)
		}
	}
	if wanted := r.Field(role.Name); role.IsChanged(r) {
		setListed("roles", "administrators", stored.Roles.Administrators, wanted == realm.Administrator.String())
		setListed("roles", "support", stored.Roles.Support, wanted == realm.Support.String())
		setListed("roles", "readers", stored.Roles.Readers, wanted == realm.Reader.String())
	}
	setListed("mfa", "groups", stored.MFA.Groups, r.Checked(mfa.Name))
	patch, err := json.Marshal(changes)
	if err == nil && len(changes) > 0 {
		err = dialog.Form.SaveSettings(r, ui.SettingsPatch{Realm: r.RealmPath(), Document: realm.DocumentSojourn, Revision: revision, Body: patch})
	}
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(groupURL(r, g.Name), ui.Notice{Text: "The group's role and MFA requirement were saved."})
}

func (g group) hasName(name string) bool { return strings.EqualFold(name, g.Name) }

// maxCheckedNames limits the lookups of WarnOfMissing.
const maxCheckedNames = 100

// WarnOfMissing returns a warning for each name in a setting that is no group of the selected realm. Such a name is
// not refused, because an identity provider can create the group later. LDAP groups cannot be checked.
func WarnOfMissing(r *ui.Request, names []string) (warnings []string) {
	for _, name := range names[:min(len(names), maxCheckedNames)] {
		if _, err := r.Client.GroupWithoutMembers(r.Context(), r.RealmPath(), name); client.IsStatus(err, http.StatusNotFound) {
			warnings = append(warnings, "This realm has no group “"+name+"”, so that entry has no effect. Check its spelling under Groups.")
		}
	}
	return warnings
}
