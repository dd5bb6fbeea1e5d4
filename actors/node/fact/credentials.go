package fact

import (
	"math/bits"
	"strconv"
	"strings"
)

// Credentials is a set of kinds of credentials. Verifying the same kind twice adds nothing.
type Credentials uint16

// The kinds of credentials.
const (
	Password Credentials = 1 << iota
	EmailLink
	OneTimeCode
	IdentityProvider
	SecurityQuestions
	DeviceKey
	RememberMe
	TOTP
	Push
	Passkey
	// UserVerification is the PIN or biometrics that makes a passkey count as two factors.
	UserVerification
	RecoveryCode
	ExistingSession
	// NewAccount stands for having created the account in this login, which proves its ownership.
	NewAccount
)

// Count returns the number of credentials in the set.
func (c Credentials) Count() int { return bits.OnesCount16(uint16(c)) }

// Names returns the names of the credentials in the set, such as "password".
func (c Credentials) Names() []string {
	var names []string
	for bit, name := range [...]string{
		"password", "email link", "one-time code", "identity provider", "security questions", "device key", "remember-me cookie",
		"TOTP code", "push approval", "passkey", "passkey PIN or biometrics", "recovery code", "existing session", "new account",
	} {
		if c&(1<<bit) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// String returns the number and the names of the credentials, such as "1 credential (password)".
func (c Credentials) String() string {
	noun := " credentials ("
	if c.Count() == 1 {
		noun = " credential ("
	}
	return strconv.Itoa(c.Count()) + noun + strings.Join(c.Names(), ", ") + ")"
}
