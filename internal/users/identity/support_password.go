package identity

import (
	"time"

	"sojourn/internal/realm"
)

// AttributeSupportReset marks a temporary password that support staff chose. It holds the time, in RFC 3339
// format, at which that password expires.
const AttributeSupportReset = "sojournSupportReset"

// SupportPasswordLapsed reports whether the user's password is a temporary one from support staff that is no
// longer valid. Like their invitation, it expires, and opens no account that has a role.
func (i Identity) SupportPasswordLapsed(roles realm.RoleGroups, now time.Time) bool {
	mark := i.firstExactValue(AttributeSupportReset)
	if mark == "" || !i.MustChangePassword() {
		return false
	}
	expires, err := time.Parse(time.RFC3339, mark)
	return err != nil || !now.Before(expires) || i.Role(roles) > realm.User
}
