package ldap

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// entry is a user's LDAP entry together with the identity parsed from it.
type entry struct {
	dn   string
	user identity.Identity
	raw  *ldap.Entry // nil for the decoy entry that is bound for unknown users
}

// searchAttributes returns the attributes to request in a user search: the username, the configured
// attributes, the stable ID and the account status attributes.
func (c Config) searchAttributes() []string {
	attributes := slices.Concat([]string{c.NameAttribute}, c.Attributes, idAttributes())
	for _, l := range c.statusAttributes() {
		attributes = append(attributes, l.name)
	}
	return attributes
}

// parseEntry converts an LDAP entry to an identity. Its errors omit the DN, which would reveal the
// directory's structure.
func (c Config) parseEntry(r realm.Name, e *ldap.Entry) (entry, error) {
	name := e.GetEqualFoldAttributeValue(c.NameAttribute)
	if err := identity.CheckExternalName(name); err != nil {
		return entry{}, fmt.Errorf("attribute %s of an LDAP entry: %w", c.NameAttribute, err)
	}
	user := identity.Identity{Realm: r, Name: name, Status: c.status(e), InDirectory: true}
	until, err := c.lockedUntil(e.GetEqualFoldAttributeValue(lockedTimeAttribute))
	if err != nil {
		return entry{}, fmt.Errorf("entry of %q: %w", name, err)
	}
	user.Failures.Until = until
	user.Attributes = map[string][]string{}
	for _, attribute := range e.Attributes {
		if name := canonicalName(attribute.Name); c.exposesAttribute(name) && !identity.IsSystemAttribute(name) {
			user.Attributes[name] = append(user.Attributes[name], attribute.Values...)
		}
	}
	if id := stableID(e); id != "" {
		user.Attributes[uuidAttribute] = []string{id}
	}
	return entry{dn: e.DN, user: user, raw: e}, nil
}

// parseEntries converts search results to identities. It skips invalid entries, whose users cannot
// log in.
func (c Config) parseEntries(r realm.Name, results []*ldap.Entry) []entry {
	var entries []entry
	for _, raw := range results {
		if e, err := c.parseEntry(r, raw); err == nil {
			entries = append(entries, e)
		}
	}
	return entries
}

// exposesAttribute reports whether an LDAP attribute is copied into identities. The password,
// ignored attributes and attributes that are read only for the account status are not copied.
func (c Config) exposesAttribute(name string) bool {
	switch {
	case strings.EqualFold(name, passwordAttribute), containsFold(c.IgnoredAttributes, name):
		return false
	case containsFold(c.Attributes, name):
		return true
	case containsFold(c.Attributes, "*"):
		return !strings.EqualFold(name, guidAttribute) // objectGUID is binary, and is exposed as the stable ID instead
	}
	return strings.EqualFold(name, c.NameAttribute)
}

// lockedUntil returns when the directory's lockout ends, given the value of pwdAccountLockedTime.
// It returns the zero time if there is no lockout.
func (c Config) lockedUntil(lockedTime string) (time.Time, error) {
	switch {
	case lockedTime == "", lockedTime == lockedByAdmin: // a lock by an administrator is reported as the status Inactive instead
		return time.Time{}, nil
	case c.LockoutDuration == 0:
		return time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC), nil
	}
	lockedAt, err := parseGeneralizedTime(lockedTime)
	if err != nil {
		return time.Time{}, fmt.Errorf("%s: %w", lockedTimeAttribute, err)
	}
	return lockedAt.Add(c.LockoutDuration), nil
}

// parseGeneralizedTime parses an LDAP GeneralizedTime (RFC 4517) in UTC. It ignores fractional
// seconds.
func parseGeneralizedTime(value string) (time.Time, error) {
	whole, _, _ := strings.Cut(strings.TrimSuffix(value, "Z"), ".")
	t, err := time.Parse("20060102150405", whole)
	if err != nil {
		return time.Time{}, fmt.Errorf("%q is not a generalized time: %w", value, err)
	}
	return t, nil
}
