package account

import (
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// TrackUnverifiedEmail returns the attributes that an actor sets on an account, plus the list of
// unverified email addresses if that changes. An address that the account already has keeps its state.
func (by Actor) TrackUnverifiedEmail(before identity.Identity, attributes map[string][]string) map[string][]string {
	changed := identity.Identity{Attributes: attributes}
	if _, explicit := attributes[identity.AttributeUnverifiedEmail]; explicit && !by.SelfService || changed.Values(identity.AttributeEmail) == nil {
		return attributes
	}
	had := before.Values(identity.AttributeEmail)
	addresses := identity.Apply(before, identity.SetAttributes{Attributes: attributes}).Values(identity.AttributeEmail)
	if before.InDirectory { // the list is written first, and the LDAP directory may then refuse the change
		addresses = slices.Concat(addresses, had)
	}
	var unverified []string
	for _, address := range addresses {
		same := func(other string) bool { return strings.EqualFold(other, address) }
		verified := !by.SelfService || same(by.VerifiedEmail)
		if slices.ContainsFunc(had, same) {
			verified = before.EmailVerified(address)
		}
		if !verified && !slices.ContainsFunc(unverified, same) {
			unverified = append(unverified, address)
		}
	}
	tracked := map[string][]string{}
	for name, values := range attributes {
		if name != identity.AttributeUnverifiedEmail {
			tracked[name] = values
		}
	}
	if !slices.Equal(unverified, before.Attributes[identity.AttributeUnverifiedEmail]) {
		tracked[identity.AttributeUnverifiedEmail] = unverified
	}
	return tracked
}
