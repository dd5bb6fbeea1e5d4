package realm

// PasswordPolicy holds the rules for new passwords and the effect of a password change. The zero
// value accepts any password and revokes sessions on a change.
type PasswordPolicy struct {
	// MinLength is the minimum password length in characters.
	MinLength int
	// RejectCommon rejects the most commonly used passwords.
	RejectCommon bool
	// KeepSessions keeps the user's sessions and persistent cookies valid after a password change,
	// as AM does. Otherwise only the session that changed the password stays valid.
	KeepSessions bool
	// RestrictFirst keeps a password reset from giving a first password to an account that came from an
	// identity provider, or whose invitation was revoked.
	RestrictFirst bool
}

// DefaultPasswordPolicy returns the password policy of a realm that configures none.
func DefaultPasswordPolicy() PasswordPolicy { return PasswordPolicy{MinLength: 8, RejectCommon: true} }
