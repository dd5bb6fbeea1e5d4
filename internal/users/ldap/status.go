package ldap

import (
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

// Attributes and values with which directory servers disable an account, in addition to
// Config.StatusAttribute.
const (
	lockedTimeAttribute  = "pwdAccountLockedTime" // OpenLDAP's password policy overlay (ppolicy)
	changedTimeAttribute = "pwdChangedTime"       // ppolicy: when the password was last changed
	accountLockAttribute = "nsAccountLock"        // Sun Directory Server and its descendants, such as 389 DS
	controlAttribute     = "userAccountControl"   // Active Directory
	lockedByAdmin        = "000001010000Z"        // the pwdAccountLockedTime value for a permanent lock
	accountDisabled      = 2                      // the ACCOUNTDISABLE bit of userAccountControl
)

// statusAttribute describes an LDAP attribute that can disable an account.
type statusAttribute struct {
	name       string
	isDisabled func(value string) bool
	// newValue returns the attribute value that disables or enables the account, given the current
	// value. An empty result removes the attribute.
	newValue func(value string, disabled bool) string
}

// statusAttributes returns all attributes with which a directory might disable accounts.
// Config.Writable determines which one is used for writes.
func (c Config) statusAttributes() []statusAttribute {
	either := func(disabledValue, enabledValue string) func(string, bool) string {
		return func(_ string, disabled bool) string {
			if disabled {
				return disabledValue
			}
			return enabledValue
		}
	}
	return []statusAttribute{
		// As in AM, an absent status means active, and any value other than "Active" means
		// disabled.
		{c.StatusAttribute, func(value string) bool {
			return value != "" && !strings.EqualFold(value, string(identity.Active))
		}, either(string(identity.Inactive), string(identity.Active))},
		{accountLockAttribute, func(value string) bool { return strings.EqualFold(value, "true") }, either("true", "")},
		{lockedTimeAttribute, func(value string) bool { return value == lockedByAdmin }, either(lockedByAdmin, "")},
		{controlAttribute, func(value string) bool { return parseAccountControl(value)&accountDisabled != 0 }, func(value string, disabled bool) string {
			if disabled {
				return strconv.Itoa(parseAccountControl(value) | accountDisabled)
			}
			return strconv.Itoa(parseAccountControl(value) &^ accountDisabled)
		}},
	}
}

// parseAccountControl parses the flags of Active Directory's userAccountControl. It returns zero if
// the value is absent or malformed.
func parseAccountControl(value string) int {
	n, _ := strconv.Atoi(value)
	return n
}

// status returns Inactive if any of the entry's status attributes disables the account, and
// otherwise Active.
func (c Config) status(e *ldap.Entry) identity.Status {
	for _, attr := range c.statusAttributes() {
		if attr.isDisabled(e.GetEqualFoldAttributeValue(attr.name)) {
			return identity.Inactive
		}
	}
	return identity.Active
}

// writeStatus works out the LDAP modifications that enable or disable an account, and passes each
// one to the callback replace. To disable the account, it sets the first writable status attribute.
// To enable it, it resets every attribute that disables or locks it.
func (c Config) writeStatus(e entry, status identity.Status, replace func(attribute string, values []string)) {
	if e.domain.isActiveDirectory() && status == identity.Active && !e.user.Failures.Until.IsZero() {
		replace(lockoutAttribute, []string{"0"})
	}
	all := c.statusAttributes()
	chosen := all[0].name
	if e.domain.isActiveDirectory() {
		chosen = controlAttribute
	}
	for _, attr := range all {
		if containsFold(c.Writable, attr.name) {
			chosen = attr.name
			break
		}
	}
	for _, attr := range all {
		value := e.raw.GetEqualFoldAttributeValue(attr.name)
		disable := status != identity.Active && attr.name == chosen
		enable := status == identity.Active && (attr.isDisabled(value) || attr.name == lockedTimeAttribute && value != "")
		if !disable && !enable {
			continue
		}
		var values []string
		if next := attr.newValue(value, disable); next != "" {
			values = []string{next}
		}
		replace(attr.name, values)
	}
}
