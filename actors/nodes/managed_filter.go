package nodes

import (
	"strings"

	"sojourn/internal/users/identity"
)

// filteredUser adapts a user to query filters. A filter can test whether a secret attribute is
// present, but cannot read its value.
type filteredUser struct{ identity.Identity }

// Values returns the values of a user attribute for a query filter to compare, or nil if the
// attribute is secret. It implements filter.Record.
func (u filteredUser) Values(attribute string) []string {
	if isSecretAttribute(attribute) {
		return nil
	}
	return userAttributeValues(u.Identity, attribute)
}

// Has reports whether the user has a value for attribute. A nested object such as "preferences" is
// present if any of its attributes has a value.
func (u filteredUser) Has(attribute string) bool {
	if isPasswordAttribute(attribute) {
		return u.HasPassword()
	}
	if len(userAttributeValues(u.Identity, attribute)) > 0 {
		return true
	}
	for name, values := range u.Attributes {
		if strings.HasPrefix(name, attribute+"/") && len(values) > 0 {
			return true
		}
	}
	return false
}
