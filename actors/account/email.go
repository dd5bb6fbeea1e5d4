package account

import (
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// TrackUnverifiedEmail returns the given attribute changes, plus the account's new list of unverified email
// addresses if the changes affect that list. An address is unverified if users add it to their own account
// without having verified it. An address that the account already has keeps its status, unless the actor has
// verified it.
func (actor Actor) TrackUnverifiedEmail(before identity.Identity, attributes map[string][]string) map[string][]string {
	changed := identity.Identity{Attributes: attributes}
	if _, explicit := attributes[identity.AttributeUnverifiedEmail]; explicit && !actor.SelfService || changed.Values(identity.AttributeEmail) == nil {
		return attributes
	}
	existing := before.Values(identity.AttributeEmail)
	addresses := identity.Apply(before, identity.SetAttributes{Attributes: attributes}).Values(identity.AttributeEmail)
	if before.InDirectory { // keep the old addresses, because the LDAP directory may reject the change after the list is written
		addresses = slices.Concat(addresses, existing)
	}
	var unverified []string
	for _, address := range addresses {
		same := func(other string) bool { return strings.EqualFold(other, address) }
		verified := !actor.SelfService || same(actor.VerifiedEmail)
		if slices.ContainsFunc(existing, same) {
			verified = before.EmailVerified(address) || same(actor.VerifiedEmail)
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
