package identity

import (
	"errors"
	"fmt"
)

// PasswordRule is a rule of an LDAP directory's password policy. The zero value means that the rule
// is unknown.
type PasswordRule int

// The rules for which a directory can refuse a new password.
const (
	PasswordMinLength  PasswordRule = iota + 1
	PasswordComplexity              // too few kinds of characters, or part of the user's name
	PasswordHistory                 // the password was used before
	PasswordMinAge                  // the current password is too new to be changed
)

// PasswordPolicyError is an ErrPassword that reports why an LDAP directory refused a new password.
type PasswordPolicyError struct {
	Rule      PasswordRule
	MinLength int // set only for PasswordMinLength
}

func (e *PasswordPolicyError) Error() string {
	reason := "the LDAP directory's password policy does not allow it"
	switch e.Rule {
	case PasswordMinLength:
		reason += fmt.Sprintf(", use at least %d characters", e.MinLength)
	case PasswordComplexity:
		reason += ", use three of uppercase letters, lowercase letters, digits and symbols, and no part of the user's name"
	case PasswordHistory:
		reason += ", choose a password that was not used before"
	case PasswordMinAge:
		reason += ", because the password was changed too recently"
	}
	return ErrPassword.Error() + ": " + reason
}

// Prompt returns the user-facing reason why the password was refused. The login pages
// translate it.
func (e *PasswordPolicyError) Prompt() string {
	switch e.Rule {
	case PasswordMinLength:
		return fmt.Sprintf("The password needs at least %d characters.", e.MinLength)
	case PasswordComplexity:
		return "New password is not complex enough."
	case PasswordHistory:
		return "New password was used before."
	case PasswordMinAge:
		return "The password was changed too recently."
	}
	return "New password does not meet the password policy requirements."
}

func (e *PasswordPolicyError) Unwrap() error { return ErrPassword }

// PolicyViolation returns the PasswordPolicyError in err, or the zero value if there is none.
func PolicyViolation(err error) PasswordPolicyError {
	if violation, ok := errors.AsType[*PasswordPolicyError](err); ok {
		return *violation
	}
	return PasswordPolicyError{}
}
