package signin

import (
	"strings"

	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

// newForm returns the form with the given values. It is read-only unless the viewer can configure the realm.
func newForm(r *ui.Request, v values, obstacles map[string]string) ui.Form {
	var form ui.Form
	for _, info := range realm.SignInMethods() {
		field := ui.Field{Type: ui.Checkbox, Name: info.Name, Label: info.Title, Help: info.Description, Checked: v.Enabled[info.Name]}
		if obstacle := obstacles[info.Name]; obstacle != "" {
			field.Label += " (on, but " + obstacle + ")"
		}
		form.Fields = append(form.Fields, field)
	}
	form.Fields = append(form.Fields, mfaFields(v.MFA)...)
	if r.CanConfigure() {
		form.Submit = "Save"
	}
	for i := range form.Fields {
		form.Fields[i].Disabled = form.Submit == ""
	}
	return form
}

func mfaFields(p mfaPolicy) []ui.Field {
	return []ui.Field{
		{
			Type: ui.Heading, Label: "Multi-factor authentication (MFA)",
			Help: "Users who have enrolled a passkey or an app must still use it after you turn that method off.",
		},
		{Type: ui.Radio, Name: modeField, Label: "Who must use a second factor", Value: p.Mode, Options: []ui.Option{
			{Value: "always", Label: "Everyone", Help: "Users who have none enroll one at their next sign-in."},
			{Value: "enrolled", Label: "Users who have one"},
			{Value: "builtIn", Label: "Users who have one, only in built-in journeys", Help: "Your own journeys can skip a user's second factor."},
			{Value: "journey", Label: "Each journey decides", Help: "Any journey can skip a user's second factor."},
		}},
		{Type: ui.Select, Name: roleField, Label: "Always require it for these roles", Value: p.Role, Options: []ui.Option{
			{Value: "none", Label: "No role"},
			{Value: realm.Administrator.String(), Label: "Administrators"},
			{Value: realm.Support.String(), Label: "Administrators and support staff"},
			{Value: realm.Reader.String(), Label: "All roles"},
		}},
		{Type: ui.TextArea, Name: groupsField, Label: "Always require it for these groups", Help: "One group per line.", Value: strings.Join(p.Groups, "\n")},
		{
			Type: ui.Checkbox, Name: requirePasskeyField, Label: "Require passkeys", Checked: p.RequirePasskey,
			Help: "Where MFA is always required, including by an application, accept only a passkey or a recovery code. Users who have no passkey create one at their next sign-in.",
		},
	}
}
