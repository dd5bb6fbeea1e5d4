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
	// Email is true if an email address was added, replaced or removed.
	Email bool
	// EmailVerified is true if an address that the account already had has become verified.
	EmailVerified bool
	// FormerRecipients lists the addresses that were replaced or removed in other attributes that receive emails.
	FormerRecipients []string
	// Phone is true if a phone number that can receive one-time codes was replaced or removed.
	Phone bool
	// FirstPhone is true if such a number was added to an attribute that had none.
	FirstPhone bool
	// Added and Removed list the kinds of authenticators that were added or removed. A replaced
	// authenticator is in both.
	Added, Removed []factor.Kind
	// RecoveryCodes is true if new recovery codes were issued. Using a code does not count as a
	// change.
	RecoveryCodes bool
	// Providers is true if an identity provider was linked or unlinked.
	Providers         bool
	SecurityQuestions bool
	// OptOut is true if a user who has a second factor chose to skip it.
	OptOut bool
	// Machine is true if the account became, or ceased to be, an agent or a thing, which need no second factor.
	Machine bool
	// Promoted is true if the role that is assigned directly to the account has risen.
	Promoted bool
	// Joined lists the groups that newly count for the account's role.
	Joined []string
}

// GrantsRole reports whether c gives the account a role, directly or through one of the given groups.
func (c Changes) GrantsRole(groups realm.RoleGroups) bool {
	return c.Promoted || groups.HighestRole(c.Joined) > realm.User
}

// NeedStrongestLogin reports whether c changes a credential or a way to recover one. Users may make such
// changes to their account only if their login meets ChangeRequirement.
func (c Changes) NeedStrongestLogin() bool {
	return c.Password || c.Email || c.Phone || len(c.Added) > 0 || len(c.Removed) > 0 ||
		c.RecoveryCodes || c.Providers || c.SecurityQuestions || c.OptOut
}

// NeedRecentLogin is like NeedStrongestLogin, but also covers a first phone number, to which a code would be only
// a first factor, and the mark of an agent, which only administrators can set.
func (c Changes) NeedRecentLogin() bool { return c.NeedStrongestLogin() || c.FirstPhone || c.Machine }

// Diff returns the security-relevant changes between two states of an account. It cannot detect
// password changes in an LDAP directory.
func Diff(before, after identity.Identity) Changes {
	changed := func(attribute string) bool { return !slices.Equal(before.Values(attribute), after.Values(attribute)) }
	c := Changes{
		Password:          before.Hash != after.Hash,
		Email:             changed(identity.AttributeEmail),
		Providers:         !slices.Equal(before.Links(), after.Links()),
		SecurityQuestions: changed("kbaInfo"),
		Machine:           before.IsMachine() != after.IsMachine(),
		Promoted:          after.Role(realm.RoleGroups{}) > before.Role(realm.RoleGroups{}),
		Joined:            after.GroupsGainedSince(before),
	}
	for _, address := range after.Values(identity.AttributeEmail) {
		c.EmailVerified = c.EmailVerified || !before.EmailVerified(address) && after.EmailVerified(address)
	}
	for name, numbers := range before.Attributes {
		c.Phone = c.Phone || isPhoneAttribute(name) && len(numbers) > 0 && changed(name)
	}
	for name := range after.Attributes {
		c.FirstPhone = c.FirstPhone || isPhoneAttribute(name) && len(before.Values(name)) == 0 && changed(name)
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

// Channel is a set of ways to reach a user.
type Channel uint8

// The channels of codes and links.
const (
	ByEmail Channel = 1 << iota
	ByPhone
)

// Recipients holds the profile attributes to which a realm's journeys send codes or links.
type Recipients map[string]Channel

// Channel returns how a realm's journeys use an attribute that is not a standard one for contact details.
func (r Recipients) Channel(attribute string) (all Channel) {
	for name, channel := range r {
		if strings.EqualFold(name, attribute) && !realm.IsContactAttribute(attribute) {
			all |= channel
		}
	}
	return all
}

// compareRecipients records in c what the new values of other attributes mean, if they can receive codes.
func (c *Changes) compareRecipients(recipients Recipients, before identity.Identity, attributes map[string][]string) {
	for name, values := range attributes {
		previous := before.Values(name)
		if slices.Equal(previous, values) && slices.Equal(before.Attributes[name], values) { // Values ignores case, but a sender may not
			continue
		}
		channel := recipients.Channel(name)
		if channel&ByEmail != 0 {
			c.Email = true
			c.FormerRecipients = append(c.FormerRecipients, previous...)
		}
		c.Phone = c.Phone || channel&ByPhone != 0 && len(previous) > 0
		c.FirstPhone = c.FirstPhone || channel&ByPhone != 0 && len(previous) == 0
	}
}

func isPhoneAttribute(name string) bool {
	return realm.IsContactAttribute(name) && !strings.EqualFold(name, identity.AttributeEmail)
}

// compareDevices records in c whether authenticators of one kind were added or removed, or recovery
// codes issued. It ignores what changes in normal use: names, counters, dates and used codes.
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

func isSubset(subset, superset map[string]bool) bool {
	for key := range maps.Keys(subset) {
		if !superset[key] {
			return false
		}
	}
	return true
}
