package applications

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/internal/realm"
)

// This file has the fields of the forms. Each is named after its flag of "sojourn clients set".

const realmSetting = "Realm's setting"

func nameField(name string) ui.Field {
	return ui.Field{Name: "name", Label: "Name", Value: name, Help: "Optional. Users see it instead of the client ID."}
}

// listField returns a text area with one value on each line.
func listField(name, label, help string, values []string) ui.Field {
	return ui.Field{Type: ui.TextArea, Name: name, Label: label, Help: help, Value: strings.Join(values, "\n"), Rows: min(max(2, len(values)+1), 8), Code: true}
}

func redirectField(uris []string, required bool) ui.Field {
	field := listField("redirect", "Redirect URIs", "One on each line. Users are sent there after they sign in, and a request must match one exactly.", uris)
	field.Required = required
	return field
}

func logoutRedirectField(uris []string) ui.Field {
	return listField("logout-redirect", "Post-logout redirect URIs", "One on each line. Needed if the application has users sent back to it after they sign out, as most libraries do.", uris)
}

func scopeField(scopes []string) ui.Field {
	return ui.Field{Name: "scope", Label: "Scopes", Value: strings.Join(scopes, " "), Code: true, Help: "The scopes that the application may request, separated by spaces."}
}

func audienceField(uris []string) ui.Field {
	return listField("audience", "Audiences", "Optional. The URIs of the APIs that it may request tokens for, one on each line.", uris)
}

func mfaField(required bool) ui.Field {
	return ui.Field{Type: ui.Checkbox, Name: "require-mfa", Label: "Require MFA", Checked: required, Help: "Users who have no second factor are asked to set one up."}
}

func backchannelField(uri string) ui.Field {
	return ui.Field{
		Type: ui.URL, Name: "backchannel-logout", Label: "Back-channel logout URI", Value: uri, Code: true,
		Help: "Optional. Sojourn calls it when a user signs out or is disabled, so that the application ends its own session.",
	}
}

func deviceField(allowed bool) ui.Field {
	return ui.Field{Type: ui.Checkbox, Name: "device", Label: "Allow the device flow", Checked: allowed, Help: "For tools without a browser: users enter a code on another device."}
}

// maxGroupCheckboxes is the number of groups up to which they are offered as checkboxes.
const maxGroupCheckboxes = 20

// newGroupField returns the field for the allowed groups. Names must be typed if the realm has many
// groups, or if they are in an LDAP directory.
func newGroupField(r *ui.Request, allowed []string) (ui.Field, error) {
	const name, label = "group", "Allowed groups"
	typed := listField(name, label, "One on each line. Leave this empty to allow every user of the realm.", allowed)
	names := slices.Clone(allowed)
	for group, err := range r.Client.Groups(r.Context(), r.RealmPath()) {
		if client.IsStatus(err, http.StatusConflict) || client.IsStatus(err, http.StatusNotFound) || len(names) >= maxGroupCheckboxes {
			return typed, nil
		}
		if err != nil {
			return typed, err
		}
		if !slices.ContainsFunc(allowed, func(known string) bool { return strings.EqualFold(known, group.Name) }) {
			names = append(names, group.Name)
		}
	}
	if len(names) == 0 || len(names) > maxGroupCheckboxes {
		return typed, nil
	}
	field := ui.Field{Type: ui.Checkboxes, Name: name, Label: label, Values: allowed, Help: "If no group is selected, every user of the realm can sign in."}
	for _, name := range names {
		field.Options = append(field.Options, ui.Option{Value: name})
	}
	return field, nil
}

// newJourneyField returns a choice among the journeys that a login can start with.
func newJourneyField(r *ui.Request, current string) (ui.Field, error) {
	field := ui.Field{Type: ui.Select, Name: "journey", Label: "Journey", Value: current, Options: []ui.Option{{Label: "Realm's default journey"}}}
	index, err := r.Client.JourneyIndex(r.Context(), r.RealmPath(), client.JourneyIndexQuery{})
	for _, journey := range index.Journeys {
		if journey.Enabled && !journey.InnerOnly && !journey.Provided {
			field.Options = append(field.Options, ui.Option{Value: journey.Name})
		}
	}
	return withOption(field, ui.Option{Value: current, Label: current + " (not available)"}), err
}

// withOption adds an option to a field, unless the field has one with that value.
func withOption(field ui.Field, option ui.Option) ui.Field {
	if !slices.ContainsFunc(field.Options, func(known ui.Option) bool { return known.Value == option.Value }) {
		field.Options = append(field.Options, option)
	}
	return field
}

func formatField(format string) ui.Field {
	field := ui.Field{
		Type: ui.Select, Name: "jwt", Label: "Access token format", Value: format, Options: []ui.Option{{Value: "opaque", Label: "Opaque"}, {Value: "jwt", Label: "JWT"}},
		Help: "An API that verifies a JWT itself does not learn of logouts, so give JWTs a short lifetime.",
	}
	return withOption(field, ui.Option{Value: format, Label: realmSetting})
}

// lifetimeField returns a choice among common lifetimes and the current one, in seconds.
func lifetimeField(name, label string, current int64) ui.Field {
	const minute, hour, day = 60, 3600, 86400
	field := ui.Field{Type: ui.Select, Name: name, Label: label, Value: strconv.FormatInt(current, 10)}
	choices := []int64{current, 0, 5 * minute, 15 * minute, hour, 8 * hour, day, 7 * day, 30 * day, 90 * day}
	slices.Sort(choices)
	for _, seconds := range slices.Compact(choices) {
		field.Options = append(field.Options, ui.Option{Value: strconv.FormatInt(seconds, 10), Label: describeLifetime(seconds)})
	}
	return field
}

// describeLifetime formats a token lifetime, such as "15 minutes".
func describeLifetime(seconds int64) string {
	switch {
	case seconds == 0:
		return realmSetting
	case seconds >= int64(realm.Forever/time.Second):
		return "No expiry"
	case seconds%86400 == 0:
		return ui.Count(int(seconds/86400), "day")
	case seconds%3600 == 0:
		return ui.Count(int(seconds/3600), "hour")
	case seconds%60 == 0:
		return ui.Count(int(seconds/60), "minute")
	}
	return ui.Count(int(seconds), "second")
}

// findChangedFields returns the fields whose submitted value differs from the one that they hold.
func findChangedFields(r *ui.Request, fields []ui.Field) []ui.Field {
	return slices.DeleteFunc(slices.Clone(fields), func(field ui.Field) bool {
		switch field.Type {
		case ui.Heading, ui.Hidden, ui.File:
			return true
		case ui.Checkbox:
			return field.Checked == r.Checked(field.Name)
		default:
			return slices.Equal(ui.SplitLines(append([]string{field.Value}, field.Values...)...), ui.SplitLines(r.Fields(field.Name)...))
		}
	})
}

// readOptions returns the options for the submitted values of the given fields.
func readOptions(r *ui.Request, fields []ui.Field) (o clients.Options) {
	texts := map[string]**string{"name": &o.Name, "url": &o.URL, "journey": &o.Journey, "backchannel-logout": &o.BackchannelLogout}
	lists := map[string]*[]string{"redirect": &o.Redirects, "logout-redirect": &o.LogoutRedirects, "group": &o.Groups, "audience": &o.Audiences, "claim-group": &o.ClaimGroups}
	switches := map[string]**bool{"enabled": &o.Enabled, "device": &o.Device, "password-grant": &o.PasswordGrant, "consent": &o.Consent, "require-mfa": &o.RequireMFA, "backchannel-logout-on-timeout": &o.BackchannelLogoutOnTimeout}
	lifetimes := map[string]**time.Duration{
		"access-token-lifetime": &o.AccessTokenLifetime, "refresh-token-lifetime": &o.RefreshTokenLifetime, "id-token-lifetime": &o.IDTokenLifetime,
	}
	for _, field := range fields {
		switch name, value := field.Name, r.Field(field.Name); {
		case texts[name] != nil:
			*texts[name] = &value
		case lists[name] != nil:
			*lists[name] = ui.SplitLines(r.Fields(name)...)
		case switches[name] != nil:
			*switches[name] = new(r.Checked(name))
		case lifetimes[name] != nil:
			if d, err := time.ParseDuration(value + "s"); err == nil { // the form offers only numbers
				*lifetimes[name] = &d
			}
		case name == "scope":
			o.Scopes = append([]string{}, strings.Fields(strings.ReplaceAll(value, ",", " "))...)
		case name == "jwt":
			o.JWT = new(value == "jwt")
		case name == "remove-logo":
			o.Logo = new("")
		}
	}
	return o
}
