package ldap

import (
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

// Attributes by which directories say that an account may not log in, beside
// Config.StatusAttribute.
const (
	lockedTimeAttribute  = "pwdAccountLockedTime" // ppolicy
	accountLockAttribute = "nsAccountLock"        // Sun and its heirs
	controlAttribute     = "userAccountControl"   // Active Directory
	lockedByAdmin        = "000001010000Z"        // a pwdAccountLockedTime without end
	accountDisabled      = 2                      // a bit of userAccountControl
)

// lock is an attribute that keeps somebody from logging in.
type lock struct {
	attribute string
	closed    func(value string) bool
	// turned is what takes the place of a value, empty for none.
	turned func(value string, closed bool) string
}

// locks are all that a directory may have. Which one it does have Writable says.
func (c Config) locks() []lock {
	either := func(shut, open string) func(string, bool) string {
		return func(_ string, closed bool) string {
			if closed {
				return shut
			}
			return open
		}
	}
	return []lock{
		// AM's: absent is active, and everything but "Active" is not.
		{c.StatusAttribute, func(value string) bool {
			return value != "" && !strings.EqualFold(value, string(identity.Active))
		}, either(string(identity.Inactive), string(identity.Active))},
		{accountLockAttribute, func(value string) bool { return strings.EqualFold(value, "true") }, either("true", "")},
		{lockedTimeAttribute, func(value string) bool { return value == lockedByAdmin }, either(lockedByAdmin, "")},
		{controlAttribute, func(value string) bool { return bits(value)&accountDisabled != 0 }, func(value string, closed bool) string {
			if closed {
				return strconv.Itoa(bits(value) | accountDisabled)
			}
			return strconv.Itoa(bits(value) &^ accountDisabled)
		}},
	}
}

// bits reads a number of Active Directory's, zero for none.
func bits(value string) int {
	n, _ := strconv.Atoi(value)
	return n
}

func (c Config) status(e *ldap.Entry) identity.Status {
	for _, l := range c.locks() {
		if l.closed(e.GetEqualFoldAttributeValue(l.attribute)) {
			return identity.Inactive
		}
	}
	return identity.Active
}

// turn closes an account by the first lock that is Writable, or opens all that are closed.
func (c Config) turn(e entry, to identity.Status, replace func(attribute string, values []string)) {
	all := c.locks()
	chosen := all[0].attribute
	for _, l := range all {
		if contains(c.Writable, l.attribute) {
			chosen = l.attribute
			break
		}
	}
	for _, l := range all {
		value := e.raw.GetEqualFoldAttributeValue(l.attribute)
		closes := to != identity.Active && l.attribute == chosen
		opens := to == identity.Active && (l.closed(value) || l.attribute == lockedTimeAttribute && value != "")
		if !closes && !opens {
			continue
		}
		var values []string
		if next := l.turned(value, closes); next != "" {
			values = []string{next}
		}
		replace(l.attribute, values)
	}
}
