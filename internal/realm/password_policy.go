package realm

// Passwords are the rules for a new password, and say what it ends. The zero value takes
// every password and ends sessions.
type Passwords struct {
	// MinLength is the fewest characters that it has.
	MinLength int
	// Uncommon refuses those that everybody guesses first.
	Uncommon bool
	// KeepsSessions leaves the user's sessions and persistent cookies as they are, as AM
	// does; else only the session lives on in which the password was changed.
	KeepsSessions bool
}

// DefaultPasswords are the rules of a realm that has none of its own.
func DefaultPasswords() Passwords { return Passwords{MinLength: 8, Uncommon: true} }
