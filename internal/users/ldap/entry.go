package ldap

import (
	"context"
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
	// domain is the Active Directory domain of the server that returned the entry, if any.
	domain domain
}

// searchAttributes returns the attributes to request in a user search: the username, the configured
// attributes, the stable ID and the account status attributes.
func (c Config) searchAttributes(dom domain) []string {
	attributes := slices.Concat([]string{c.NameAttribute}, c.Attributes, idAttributes(), dom.stateAttributes())
	for _, l := range c.statusAttributes() {
		attributes = append(attributes, l.name)
	}
	return attributes
}

// parseEntry converts an LDAP entry to an identity. Its errors omit the DN, which would reveal the
// directory's structure.
func (c Config) parseEntry(dom domain, r realm.Name, e *ldap.Entry, now time.Time) (entry, error) {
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
	user.Directory.PasswordReadOnly = c.checkPasswordWritable(dom) != nil
	parsed := entry{dn: e.DN, user: user, raw: e, domain: dom}
	if dom.isActiveDirectory() {
		dom.addState(&parsed, now)
	} else {
		parsed.addPasswordPolicyState()
	}
	return parsed, nil
}

// addPasswordPolicyState sets the password state that OpenLDAP's ppolicy overlay reports in an entry.
func (e *entry) addPasswordPolicyState() {
	e.user.Directory.PasswordExpired = strings.EqualFold(e.raw.GetEqualFoldAttributeValue(identity.AttributeReset), "TRUE")
	if changed, err := parseGeneralizedTime(e.raw.GetEqualFoldAttributeValue(changedTimeAttribute)); err == nil {
		e.user.Directory.PasswordChanged = changed
	}
}

// parseEntries converts search results to identities, after it has read the values that the server
// left out. It skips invalid entries, whose users cannot log in.
func (d *Repository) parseEntries(ctx context.Context, c *conn, dom domain, r realm.Name, results []*ldap.Entry) ([]entry, error) {
	var entries []entry
	for _, raw := range results {
		if err := d.completeRanges(ctx, c, raw); err != nil {
			return nil, err
		}
		if e, err := d.config.parseEntry(dom, r, raw, time.Now()); err == nil {
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// exposesAttribute reports whether an LDAP attribute is copied into identities. The password,
// ignored attributes and attributes that are read only for the account status are not copied.
func (c Config) exposesAttribute(name string) bool {
	switch {
	case isPasswordAttribute(name), containsFold(c.IgnoredAttributes, name):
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
		return indefinitely(), nil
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
