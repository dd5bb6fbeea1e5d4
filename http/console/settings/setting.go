package settings

import (
	"cmp"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"time"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// setting is a setting's definition together with its value in one realm, or in the global settings.
type setting struct {
	settings.Setting

	// current is zero if the setting is not in force, because it has no effect or its service is not enabled.
	current wire.SettingInForce
	// URL leads to the setting's page.
	URL string
}

// loadSettings returns all settings that the scope can have, in the order of the reference.
func (s scope) loadSettings(r *ui.Request) (all []setting, err error) {
	inForce, err := r.Client.SettingsInForce(r.Context(), s.apiRealm(r))
	if err != nil {
		return nil, err
	}
	byID := make(map[string]wire.SettingInForce, len(inForce))
	for _, current := range inForce {
		byID[current.ID] = current
	}
	for _, d := range s.definitions() {
		all = append(all, setting{Setting: d, current: byID[d.Document+"."+d.Path], URL: s.settingURL(r, d)})
	}
	return all, nil
}

// IsInForce reports whether the setting has an effective value.
func (s setting) IsInForce() bool { return s.current.ID != "" }

// isChanged reports whether the setting has been set, at any level, to something other than its default.
func (s setting) isChanged() bool {
	return s.current.Origin != string(settings.FromDefault) && !equalJSON(s.current.Value, s.Default)
}

// IsOwn reports whether the value is set at this level (the realm or the global settings) rather than
// inherited, so that it can be reset.
func (s setting) IsOwn() bool { return s.current.Inherited != nil }

// Heading returns the title of the group of settings that s is listed in.
func (s setting) Heading() string {
	return cmp.Or(s.Topic(), map[string]string{
		realm.DocumentProperties: "Session property allowlist", realm.DocumentValidation: "Allowed redirect URLs", realm.DocumentProvider: "OpenID Connect",
		realm.DocumentPlatform: "Cookie domains and language", realm.DocumentREST: "REST API", realm.DocumentServerSecurity: "Session cookie",
	}[s.Document], "Advanced")
}

// Value returns the effective value for display.
func (s setting) Value() string { return s.format(s.current.Value) }

// DefaultValue returns the default for display.
func (s setting) DefaultValue() string {
	if s.current.Origin == string(settings.FromDefault) { // some defaults depend on the server's base path
		return s.Value()
	}
	return s.format(s.Default)
}

// Source names where the effective value comes from. It is empty for the default.
func (s setting) Source() string { return describeOrigin(s.current.Origin) }

// Inherited describes the value that applies after a reset. It requires IsOwn.
func (s setting) Inherited() string {
	return s.format(s.current.Inherited.Value) + " (" + strings.ToLower(cmp.Or(describeOrigin(s.current.Inherited.Origin), "Default")) + ")"
}

func describeOrigin(origin string) string {
	return map[settings.Origin]string{
		settings.FromRealm: "Set in this realm", settings.FromGlobal: "Global setting", settings.FromProcess: "Configuration file",
	}[settings.Origin(origin)]
}

// maxValueRunes limits the length of a value outside its form.
const maxValueRunes = 100

// format returns a value of the setting as a short text.
func (s setting) format(value json.RawMessage) string {
	text := strings.Join(toLines(value), ", ")
	if n, err := strconv.Atoi(text); err == nil && s.Unit != 0 && n >= 0 {
		return ui.Count(n, s.unitName())
	}
	if runes := []rune(text); len(runes) > maxValueRunes {
		return string(runes[:maxValueRunes]) + "…"
	}
	if text == "" || text == "{}" {
		return "none"
	}
	return text
}

func (s setting) unitName() string {
	if s.Unit == time.Minute {
		return "minute"
	}
	return "second"
}

// toLines returns the items of a JSON list, a JSON string, or the JSON text of any other value but null.
func toLines(value json.RawMessage) []string {
	var list []string
	var text string
	switch {
	case json.Unmarshal(value, &list) == nil:
		return list
	case json.Unmarshal(value, &text) == nil:
		return []string{text}
	}
	return []string{string(value)}
}

// equalJSON reports whether two JSON documents have the same value.
func equalJSON(a, b json.RawMessage) bool {
	var first, second any
	return json.Unmarshal(a, &first) == nil && json.Unmarshal(b, &second) == nil && reflect.DeepEqual(first, second)
}
