package identity

import "time"

// DirectoryState is what an LDAP directory reports about an account, as far as it can be read
// without the user's password. It is zero for users of the embedded store, and is never stored.
//
// The directory's refusals also show in the Identity itself, so Identity.Locked covers them: Status
// is Inactive if the account is disabled or has expired, and Failures.Until is in the future while
// the directory has locked the account after wrong passwords.
type DirectoryState struct {
	// AccountExpired is true if the account's expiry date has passed (accountExpires).
	AccountExpired bool
	// PasswordExpired is true if the password is too old, or must be changed at the next login.
	PasswordExpired bool
	// PasswordChanged is when the password was last set (pwdLastSet or pwdChangedTime), by the
	// directory's clock. It is zero if the directory does not report it. Active Directory also
	// reports no time while the password must be changed at the next login.
	PasswordChanged time.Time
	// PasswordReadOnly is true if Sojourn cannot store a new password for the user, so the user
	// must not be asked for one.
	PasswordReadOnly bool
	// GroupDNs holds the distinguished names of the groups that the user's attributes list by their
	// short names. Realm settings may name a group in either way.
	GroupDNs []string
	// SessionsRevoked is the value of Revocation.Logins after the last password change that Sojourn
	// did not make itself. Sessions that recorded an earlier value are no longer valid.
	SessionsRevoked time.Time
}

// AwaitsNewPassword reports whether the password must be changed at the next login, and the
// directory hides when it was last set. An administrator may have reset the password, so nothing
// that predates this state can be trusted.
func (s DirectoryState) AwaitsNewPassword() bool {
	return s.PasswordExpired && s.PasswordChanged.IsZero()
}
