package node

import (
	"slices"

	"sojourn/actors/tree"
)

// Reason is a code for why a login failed or prompts again, which the login page translates into
// the user's language. It reveals no more than the next page does: for example, a wrong password
// and an unknown username have the same reason.
type Reason string

// The reasons. A repeated prompt carries only reasons that the user can act on. A failed login can
// carry any reason.
const (
	WrongPassword    Reason = "password" // the password is wrong, or the user does not exist
	WrongCode        Reason = "code"     // the one-time code or recovery code is wrong
	WrongAnswer      Reason = "answer"   // the answer to a security question is wrong
	NoPasskey        Reason = "passkey"  // no passkey was used or created
	NoCaptcha        Reason = "captcha"  // the CAPTCHA was not solved
	NoApproval       Reason = "push"     // the push request was denied or not answered
	NoProvider       Reason = "provider" // the identity provider did not authenticate the user
	NotLinked        Reason = "unlinked" // the external identity is not linked to an account
	LinkedElsewhere  Reason = "linked"   // the external identity is linked to another account
	NotAllowed       Reason = "outsider" // failed logins only: the external identity is outside the allowed domains, tenants or organizations
	PasswordExpired  Reason = "expired"
	NameTaken        Reason = "taken"
	EmailTaken       Reason = "email"    // another account has the email address
	PasswordRejected Reason = "unfit"    // the new password violates the password policy
	PasswordManaged  Reason = "managed"  // failed logins only: the password can be changed only in the LDAP directory
	AccountLocked    Reason = "locked"   // the account is locked after too many failed attempts
	AccountInactive  Reason = "inactive" // the account is inactive until it is reactivated
	TooManyAttempts  Reason = "attempts" // failed logins only: an authenticator is locked after too many wrong codes
	Revoked          Reason = "revoked"  // failed logins only: a change of the account revoked the login
	LoginRequired    Reason = "login"    // failed logins only: the user must sign in first
	MFARequired      Reason = "mfa"      // failed logins only: a required second factor cannot be prompted for
	Repeated         Reason = "again"    // the same prompt is shown again, for an unknown reason
	NoSuchUser       Reason = "user"     // failed logins only, since most journeys continue for an unknown user
	Denied           Reason = "denied"   // failed logins only: the journey denied access although no answer was wrong
	InternalError    Reason = "fault"    // failed logins only: an error prevented the journey from continuing
)

// reasonCookieName is the name of a pseudo-cookie that carries a Reason between members and in the
// stored responses for retries. A cookie is used because all releases pass cookies on. A release
// that does not know reasons sends it to the browser, where it expires immediately.
const reasonCookieName = "sojourn-reason"

// AppendToCookies returns a response's cookies plus a pseudo-cookie that holds r, the code for why
// a login failed or prompts again. The code travels between cluster members as a cookie because all
// releases pass cookies on. An empty r adds nothing.
func (r Reason) AppendToCookies(cookies []Cookie) []Cookie {
	if r == "" {
		return cookies
	}
	return append(slices.Clip(cookies), r.toCookie())
}

func (r Reason) toCookie() Cookie {
	return Cookie{Name: reasonCookieName, Value: string(r), MaxAge: -1}
}

// ExtractReason returns the code for why a login failed or prompts again, which travels between
// members as a pseudo-cookie among a response's cookies. It also returns the other cookies.
func ExtractReason(cookies []Cookie) (Reason, []Cookie) {
	last := len(cookies) - 1
	if last < 0 {
		return "", cookies
	}
	r := Reason(cookies[last].Value)
	switch {
	case r == "" || cookies[last] != r.toCookie():
		return "", cookies
	case last == 0:
		return r, nil
	}
	return r, cookies[:last]
}

// Refusal explains why a login cannot proceed, as a Reason code and as a message for the operator.
// It usually describes an outcome of a node. A node that has no suitable outcome returns the
// Refusal as its error.
type Refusal struct { //nolint:errname // mostly a plain value, and only sometimes returned as an error
	Reason Reason
	Text   string
}

func (r Refusal) Error() string { return r.Text }

// Refusals maps the negative outcomes of a node type to their explanations.
type Refusals map[tree.Outcome]Refusal
