package signin

import (
	"encoding/json"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// The settings of the group "mfa". Each is also the name of a field.
const (
	modeField           = "mode"
	roleField           = "role"
	groupsField         = "groups"
	requirePasskeyField = "requirePasskey"
)

// values is the content of the form.
type values struct {
	Enabled map[string]bool `json:"-"` // by the method's name
	MFA     mfaPolicy       `json:"mfa"`
}

type mfaPolicy struct {
	Mode           string   `json:"mode"`
	Role           string   `json:"role"`
	Groups         []string `json:"groups"`
	RequirePasskey bool     `json:"requirePasskey"`
}

// load returns the realm's values, and why enabled methods do not work, by name.
func load(r *ui.Request) (v values, obstacles map[string]string, err error) {
	document, err := r.Client.Settings(r.Context(), r.RealmPath(), realm.DocumentSojourn)
	if err == nil {
		err = json.Unmarshal(document, &v)
	}
	if err != nil {
		return v, nil, err
	}
	methods, err := r.Client.SignInMethods(r.Context(), r.RealmPath())
	v.Enabled = map[string]bool{}
	obstacles = map[string]string{}
	for _, m := range methods {
		v.Enabled[m.Name] = m.Enabled
		obstacles[m.Name] = m.Obstacle
	}
	return v, obstacles, err
}

func readValues(r *ui.Request) values {
	v := values{
		Enabled: map[string]bool{},
		MFA:     mfaPolicy{Mode: r.Field(modeField), Role: r.Field(roleField), Groups: r.Lines(groupsField), RequirePasskey: r.Checked(requirePasskeyField)},
	}
	for _, info := range realm.SignInMethods() {
		v.Enabled[info.Name] = r.Checked(info.Name)
	}
	return v
}

// changesSince returns the merge patch of the document "sojourn" that turns old into v.
func (v values) changesSince(old values) map[string]map[string]any {
	changes := map[string]map[string]any{}
	setIf := func(differs bool, group, name string, value any) {
		if !differs {
			return
		}
		if changes[group] == nil {
			changes[group] = map[string]any{}
		}
		changes[group][name] = value
	}
	for name, isEnabled := range v.Enabled {
		state := settings.SwitchDisabled
		if isEnabled {
			state = settings.SwitchEnabled
		}
		setIf(isEnabled != old.Enabled[name], settings.GroupSignIn, name, state)
	}
	setIf(v.MFA.Mode != old.MFA.Mode, "mfa", modeField, v.MFA.Mode)
	setIf(v.MFA.Role != old.MFA.Role, "mfa", roleField, v.MFA.Role)
	setIf(!slices.Equal(v.MFA.Groups, old.MFA.Groups), "mfa", groupsField, append([]string{}, v.MFA.Groups...))
	setIf(v.MFA.RequirePasskey != old.MFA.RequirePasskey, "mfa", requirePasskeyField, v.MFA.RequirePasskey)
	return changes
}
