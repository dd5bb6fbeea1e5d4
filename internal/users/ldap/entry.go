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

// entry is a user's entry and what it means.
type entry struct {
	dn  string
	who identity.Identity
	raw *ldap.Entry // nil for a decoy
}

func (c Config) wanted() []string {
	all := slices.Concat([]string{c.NameAttribute}, c.Attributes, idAttributes())
	for _, l := range c.locks() {
		all = append(all, l.attribute)
	}
	return all
}

// read makes an identity of an entry. Its errors do not have the entry's DN, which
// would tell whoever sees them how the directory is made.
func (c Config) read(r realm.Name, e *ldap.Entry) (entry, error) {
	name := e.GetEqualFoldAttributeValue(c.NameAttribute)
	if err := identity.CheckForeign(name); err != nil {
		return entry{}, fmt.Errorf("attribute %s of an LDAP entry: %w", c.NameAttribute, err)
	}
	who := identity.Identity{Realm: r, Name: name, Status: c.status(e), InDirectory: true}
	until, err := c.lockedUntil(e.GetEqualFoldAttributeValue(lockedTimeAttribute))
	if err != nil {
		return entry{}, fmt.Errorf("entry of %q: %w", name, err)
	}
	who.Failures.Until = until
	who.Attributes = map[string][]string{}
	for _, attribute := range e.Attributes {
		if name := canonicalName(attribute.Name); c.shown(name) && !identity.IsSystemAttribute(name) {
			who.Attributes[name] = append(who.Attributes[name], attribute.Values...)
		}
	}
	if id := stableID(e); id != "" {
		who.Attributes[uuidAttribute] = []string{id}
	}
	return entry{dn: e.DN, who: who, raw: e}, nil
}

// readAll reads search results. It skips invalid entries, which nobody can log in with.
func (c Config) readAll(r realm.Name, results []*ldap.Entry) []entry {
	var entries []entry
	for _, raw := range results {
		if e, err := c.read(r, raw); err == nil {
			entries = append(entries, e)
		}
	}
	return entries
}

// shown tells an attribute that was asked for from one that only says whether
// the account is locked.
func (c Config) shown(name string) bool {
	switch {
	case strings.EqualFold(name, passwordAttribute), contains(c.IgnoredAttributes, name):
		return false
	case contains(c.Attributes, name):
		return true
	case contains(c.Attributes, "*"):
		return !strings.EqualFold(name, guidAttribute) // binary; its text form is the stable ID
	}
	return strings.EqualFold(name, c.NameAttribute)
}

// lockedUntil is when the directory's own lock ends, zero for none.
func (c Config) lockedUntil(lockedTime string) (time.Time, error) {
	switch {
	case lockedTime == "", lockedTime == lockedByAdmin: // which the status says
		return time.Time{}, nil
	case c.LockoutDuration == 0:
		return time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC), nil
	}
	since, err := generalizedTime(lockedTime)
	if err != nil {
		return time.Time{}, fmt.Errorf("%s: %w", lockedTimeAttribute, err)
	}
	return since.Add(c.LockoutDuration), nil
}

// generalizedTime reads RFC 4517's form as directories write it: UTC, with or
// without a fraction of seconds.
func generalizedTime(text string) (time.Time, error) {
	whole, _, _ := strings.Cut(strings.TrimSuffix(text, "Z"), ".")
	t, err := time.Parse("20060102150405", whole)
	if err != nil {
		return time.Time{}, fmt.Errorf("%q is not a generalized time: %w", text, err)
	}
	return t, nil
}
