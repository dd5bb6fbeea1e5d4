package node

import (
	"maps"
	"strings"

	"sojourn/internal/users/identity"
)

// Well-known keys of the login state, with the names that PingAM uses.
const (
	KeyRealm        = "realm"
	KeyUsername     = "username"
	KeyPassword     = "password"
	KeyUniversalID  = "universalId"
	KeyAuthLevel    = "authLevel"
	KeyTargetLevel  = "targetAuthLevel"
	KeySuccessURL   = "successUrl"
	KeyFailureURL   = "failureUrl"
	KeyOTP          = "oneTimePassword"
	KeyOTPTime      = "oneTimePasswordTimestamp"
	KeyErrorMessage = "errorMessage"
	KeyEmail        = "emailAddress"
	KeyAttributes   = "objectAttributes"
	KeyObjectID     = "_id"
	KeyTerms        = "termsAccepted"
)

// Values maps keys to JSON values: string, bool, float64, []any or map[string]any. Integers are
// stored as float64, so that a round trip through JSON does not change a value.
type Values = map[string]any

// State holds the values that nodes pass to each other during a login, in PingAM's three scopes.
// Shared lasts for the whole login. Transient lasts until the next response; the engine then moves
// the values that a later node declares as inputs to Secure, and drops the rest. Reads search
// Transient, Secure and Shared, in that order. The zero value is ready to use.
//
// The maps are copy-on-write, so a copy of a State never changes.
type State struct {
	Shared    Values `json:"shared,omitempty"`
	Transient Values `json:"-"`
	Secure    Values `json:"secure,omitempty"`
}

// Get returns the value of key in the login state, or nil. It searches the transient, secure and
// shared scopes, in that order. For KeyAttributes, the map of collected user attributes, it merges
// the maps of all three scopes.
func (s *State) Get(key string) any {
	if key == KeyAttributes {
		return s.mergedAttributes()
	}
	for _, scope := range []Values{s.Transient, s.Secure, s.Shared} {
		if v, ok := scope[key]; ok {
			return v
		}
	}
	return nil
}

// GetString returns the value of key, or "" if it is missing or not a string.
func (s *State) GetString(key string) string {
	value, _ := s.Get(key).(string)
	return value
}

// GetNumber returns the value of key, or 0 if it is missing or not a number.
func (s *State) GetNumber(key string) float64 {
	switch n := s.Get(key).(type) {
	case float64:
		return n
	case int:
		return float64(n)
	}
	return 0
}

// Has reports whether key has a non-nil value.
func (s *State) Has(key string) bool { return s.Get(key) != nil }

// PutShared sets a key in the shared scope and removes it from the others.
func (s *State) PutShared(key string, value any) {
	s.Transient, s.Secure = withoutKey(s.Transient, key), withoutKey(s.Secure, key)
	s.Shared = withKey(s.Shared, key, value)
}

// PutTransient sets a key in the transient scope and removes it from the
// others.
func (s *State) PutTransient(key string, value any) {
	s.Shared, s.Secure = withoutKey(s.Shared, key), withoutKey(s.Secure, key)
	s.Transient = withKey(s.Transient, key, value)
}

// Remove deletes a key from all scopes.
func (s *State) Remove(key string) {
	s.Shared, s.Transient, s.Secure = withoutKey(s.Shared, key), withoutKey(s.Transient, key), withoutKey(s.Secure, key)
}

// Attribute returns the value that the login has collected for a user attribute, or nil. A slash in
// name selects a field of a nested object.
func (s *State) Attribute(name string) any {
	current := s.mergedAttributes()
	for part := range strings.SplitSeq(name, "/") {
		object, ok := current.(map[string]any)
		if !ok {
			return nil
		}
		current = object[part]
	}
	return current
}

// PutSharedAttribute sets one collected user attribute in the shared scope. It removes that
// attribute from the other scopes, so that an earlier value, such as one from an identity provider,
// does not shadow it.
func (s *State) PutSharedAttribute(name string, value any) {
	for _, scope := range []*Values{&s.Transient, &s.Secure} {
		if _, exists := attributesIn(*scope)[name]; exists {
			*scope = withKey(*scope, KeyAttributes, withoutKey(attributesIn(*scope), name))
		}
	}
	s.Shared = withKey(s.Shared, KeyAttributes, withNestedKey(attributesIn(s.Shared), strings.Split(name, "/"), value))
}

// PutTransientAttribute sets one collected user attribute in the transient scope, and leaves the
// other attributes unchanged.
func (s *State) PutTransientAttribute(name string, value any) {
	s.Transient = withKey(s.Transient, KeyAttributes, withNestedKey(attributesIn(s.Transient), strings.Split(name, "/"), value))
}

// mergedAttributes returns the collected user attributes of all scopes as one map, or nil if there
// are none. Transient values override secure ones, which override shared ones.
func (s *State) mergedAttributes() any {
	var merged Values
	for _, scope := range []Values{s.Shared, s.Secure, s.Transient} {
		if part := attributesIn(scope); len(part) > 0 {
			if merged == nil {
				merged = Values{}
			}
			maps.Copy(merged, part)
		}
	}
	if merged == nil {
		return nil
	}
	return merged
}

// attributesIn returns the collected user attributes in one scope of the state, or nil.
func attributesIn(scope Values) Values {
	o, _ := scope[KeyAttributes].(map[string]any)
	return o
}

// withNestedKey returns a copy of o with value set at path, creating nested objects as needed.
func withNestedKey(o Values, path []string, value any) Values {
	if len(path) == 1 {
		return withKey(o, path[0], value)
	}
	inner, _ := o[path[0]].(map[string]any)
	return withKey(o, path[0], withNestedKey(inner, path[1:], value))
}

// withKey returns a copy of m with key set to value. An int is stored as a float64, as JSON would
// decode it.
func withKey(m Values, key string, value any) Values {
	if n, ok := value.(int); ok {
		value = float64(n)
	}
	out := make(Values, len(m)+1)
	maps.Copy(out, m)
	out[key] = value
	return out
}

// withoutKey returns m without key. It copies m instead of modifying it.
func withoutKey(m Values, key string) Values {
	if _, ok := m[key]; !ok {
		return m
	}
	out := maps.Clone(m)
	delete(out, key)
	return out
}

// ReplaceUsername replaces the name former with name wherever the state holds it as the username.
func (s *State) ReplaceUsername(former, name string) {
	for _, key := range []string{KeyUsername, KeyObjectID} {
		if identity.SameName(s.GetString(key), former) {
			s.Remove(key)
			s.PutShared(key, name)
		}
	}
	if collected, _ := s.Attribute("userName").(string); identity.SameName(collected, former) {
		s.PutSharedAttribute("userName", name)
	}
}
