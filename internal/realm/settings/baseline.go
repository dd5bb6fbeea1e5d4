package settings

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// BaselineSetting is a setting of the document "sojourn" that new installations and realms store, because
// its default is weaker. Changing the default instead would change existing realms, and members of an
// earlier release would not follow it.
type BaselineSetting struct {
	Path string
	// Value is the JSON that a new realm starts with.
	Value string
	// Risk says what a weaker value allows.
	Risk string

	weaker []string // as JSON
}

// baseline returns the settings that new installations and realms start with.
func baseline() []BaselineSetting {
	return []BaselineSetting{
		{Path: "mfa.mode", Value: `"enrolled"`, weaker: []string{`"journey"`, `"builtIn"`}, Risk: "a journey can skip a user's second factor"},
		{Path: "administrators.providerSession", Value: "true", weaker: []string{"false"}, Risk: "a role from an identity provider works without a login there"},
		{Path: "administrators.freshLogin", Value: "15", weaker: []string{"0"}, Risk: "an administrator's old session can export secrets and grant roles"},
		{Path: "passwords.restrictFirst", Value: "true", weaker: []string{"false"}, Risk: "a password reset can bypass an identity provider"},
		{Path: "account.uniqueEmail", Value: "true", weaker: []string{"false"}, Risk: "users can share an email address"},
	}
}

// BelowBaseline reports whether the effective value of a setting is weaker than what new realms start with.
func BelowBaseline(document, path string, value json.RawMessage) (BaselineSetting, bool) {
	for _, s := range baseline() {
		if document == realm.DocumentSojourn && path == s.Path {
			return s, slices.Contains(s.weaker, string(value))
		}
	}
	return BaselineSetting{}, false
}

// InitialGlobalDocument returns the global document "sojourn" of a new installation.
func InitialGlobalDocument() (json.RawMessage, error) { return withBaseline(nil, baseline(), true) }

// InitialDocument returns the document "sojourn" of a new realm with the baseline settings that it neither sets
// nor inherits, or nil if there are none.
func (l Layers) InitialDocument() (json.RawMessage, error) {
	gaps, err := l.findBaselineGaps(FromRealm)
	if err != nil || len(gaps) == 0 {
		return nil, err
	}
	return withBaseline(l.Realm[realm.DocumentSojourn], gaps, false)
}

// KeepBaseline returns body, which is about to replace the realm's or the global document "sojourn", with
// each baseline setting that l meets and that body would weaken by omitting it. A nil body deletes the document.
func (l Layers) KeepBaseline(body json.RawMessage, global bool) (json.RawMessage, error) {
	after := l
	replaced := map[string]json.RawMessage{realm.DocumentSojourn: body}
	origin := FromRealm
	after.Realm = replaced
	if global {
		origin = FromGlobal
		l.Realm = nil
		after = Layers{Process: l.Process, Global: replaced}
	}
	known, err := l.findBaselineGaps("")
	if err != nil {
		return nil, err
	}
	gaps, err := after.findBaselineGaps(origin)
	if err != nil {
		return nil, err
	}
	return withBaseline(body, slices.DeleteFunc(gaps, func(gap BaselineSetting) bool {
		return slices.ContainsFunc(known, func(other BaselineSetting) bool { return other.Path == gap.Path })
	}), global)
}

// findBaselineGaps returns the baseline settings that have a weaker value, unless it comes from except.
func (l Layers) findBaselineGaps(except Origin) (gaps []BaselineSetting, err error) {
	all, err := l.EffectiveSettings()
	for _, s := range all {
		if gap, isBelow := BelowBaseline(s.Document, s.Path, s.Value); isBelow && s.Origin != except {
			gaps = append(gaps, gap)
		}
	}
	return gaps, err
}

// withBaseline returns the realm's or the global document "sojourn" with the given settings added.
func withBaseline(body json.RawMessage, added []BaselineSetting, global bool) (_ json.RawMessage, err error) {
	for _, s := range added {
		keys := strings.Split(s.Path, ".")
		if global {
			keys = slices.Insert(keys, 0, GlobalWrapperKey(realm.DocumentSojourn))
		}
		if body, err = withNestedValue(body, keys, json.RawMessage(s.Value)); err != nil {
			return nil, err
		}
	}
	return body, nil
}

// withNestedValue returns a JSON object with value under the given chain of keys.
func withNestedValue(object json.RawMessage, keys []string, value json.RawMessage) (json.RawMessage, error) {
	if len(keys) == 0 {
		return value, nil
	}
	existing, err := amjson.Object(object)
	if err != nil {
		return nil, err
	}
	fields := map[string]json.RawMessage{}
	maps.Copy(fields, existing)
	if fields[keys[0]], err = withNestedValue(fields[keys[0]], keys[1:], value); err != nil {
		return nil, err
	}
	return amjson.Marshal(fields)
}
