package account

import (
	"maps"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// TrustedValues returns the values of a user's attribute that applications may receive. They include
// no credentials, and no email addresses that are not verified.
func TrustedValues(user identity.Identity, attribute string) []string {
	if HoldsCredentials(attribute) {
		return nil
	}
	values := user.Attributes[attribute]
	if !strings.EqualFold(attribute, identity.AttributeEmail) {
		return values
	}
	return slices.DeleteFunc(slices.Clone(values), func(address string) bool { return !user.EmailVerified(address) })
}

// MappedValues returns the values that the source of a realm.ClaimMapping has for a user whose stable ID is id. The
// source realm.SourceGroups has only those groups that visible allows. The result is never nil.
func MappedValues(user identity.Identity, id, source string, visible realm.AllowedGroups) []string {
	var values []string
	switch {
	case source == realm.SourceUsername:
		values = []string{user.Name}
	case source == realm.SourceID:
		values = []string{id}
	case source == realm.SourceGroups || identity.IsGroupAttribute(source):
		values = visible.Filter(user.Groups())
	default:
		user.Attributes = user.Profile()
		values = TrustedValues(user, findSpelling(user.Attributes, source))
	}
	return slices.DeleteFunc(append([]string{}, values...), func(value string) bool { return value == "" })
}

// findSpelling returns the name under which an attribute is stored. An exact match comes first.
func findSpelling(attributes map[string][]string, name string) string {
	if _, isExact := attributes[name]; isExact {
		return name
	}
	for _, other := range slices.Sorted(maps.Keys(attributes)) {
		if strings.EqualFold(other, name) {
			return other
		}
	}
	return name
}
