package nodes

import (
	"strings"

	"sojourn/internal/users/identity"
)

// filteredUser is a user as query filters see one. Nothing can be learned of its secrets but that
// they are there.
type filteredUser struct{ identity.Identity }

// valuesOf implements filter.Record.
func (o filteredUser) Values(attribute string) []string {
	if isSecret(attribute) {
		return nil
	}
	return valuesOf(o.Identity, attribute)
}

// Has takes an object for present when one of its attributes is.
func (o filteredUser) Has(attribute string) bool {
	if isPassword(attribute) {
		return o.HasPassword()
	}
	if len(valuesOf(o.Identity, attribute)) > 0 {
		return true
	}
	for name, values := range o.Attributes {
		if strings.HasPrefix(name, attribute+"/") && len(values) > 0 {
			return true
		}
	}
	return false
}
