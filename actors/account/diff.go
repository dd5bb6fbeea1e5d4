package account

import (
	"maps"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Changes lists the security-relevant differences between two states of an account.
type Changes struct {
	Password bool
	// Email is true if an address was added, replaced or removed.
	Email bool
	// Phone is true if a number that can receive one-time codes was replaced or removed.
	Phone bool
	// Added and Removed list kinds of authenticators. A replaced authenticator is in both.
	Added, Removed []factor.Kind
	// RecoveryCodes is true if codes were issued. Using a code is no change.
	RecoveryCodes bool
	// Providers is true if an identity provider was linked or unlinked.
	Providers         bool
	SecurityQuestions bool
	// OptOut is true if a user who has a second factor chose to skip it.
	OptOut bool
}

// NeedStrongestLogin reports whether there is any change. Users may make these changes to their own
// account only if they meet ChangeRequirement.
func (c Changes) NeedStrongestLogin() bool {
	return c.Password || c.Email || c.Phone || len(c.Added) > 0 || len(c.Removed) > 0 ||
		c.RecoveryCodes || c.Providers || c.SecurityQuestions || c.OptOut
}

// Diff compares two states of an account. It does not see password changes in an LDAP directory.
func Diff(before, after identity.Identity) Changes {
	changed := func(attribute string) bool { return !slices.Equal(before.Values(attribute), after.Values(attribute)) }
	c := Changes{
		Password:          before.Hash != after.Hash,
		Email:             changed(identity.AttributeEmail),
		Providers:         !slices.Equal(before.Links(), after.Links()),
		SecurityQuestions: changed("kbaInfo"),
	}
	for name, numbers := range before.Attributes {
		if realm.IsContactAttribute(name) && !strings.EqualFold(name, identity.AttributeEmail) && len(numbers) > 0 && changed(name) {
			c.Phone = true
		}
	}
	for _, kind := range [...]factor.Kind{factor.OATH, factor.WebAuthn, factor.Push, factor.Bound} {
		if changed(string(kind)) {
			c.compareDevices(kind, before.Values(string(kind)), after.Values(string(kind)))
		}
		if kind.HasRecoveryCodes() && changed(kind.ChoiceAttribute()) && slices.Contains(after.Values(kind.ChoiceAttribute()), factor.Declined) {
			c.OptOut = c.OptOut || HasSecondFactor(before)
		}
	}
	return c
}

// compareDevices ignores what changes with normal use: names, counters, dates and used codes.
func (c *Changes) compareDevices(kind factor.Kind, before, after []string) {
	oldKeys, oldCodes := factor.Credentials(before)
	newKeys, newCodes := factor.Credentials(after)
	if !isSubset(newKeys, oldKeys) {
		c.Added = append(c.Added, kind)
	}
	if !isSubset(oldKeys, newKeys) {
		c.Removed = append(c.Removed, kind)
	}
	c.RecoveryCodes = c.RecoveryCodes || !isSubset(newCodes, oldCodes)
}

func isSubset(part, whole map[string]bool) bool {
	for key := range maps.Keys(part) {
		if !whole[key] {
			return false
		}
	}
	return true
}
