package node

import (
	"slices"

	"sojourn/actors/tree"
)

// Reason says why answers did not lead on, so that a page can say it in its visitor's
// language. It tells a stranger no more than what he is shown next: a wrong password and
// a name that nobody has are one reason.
type Reason string

// Reasons of an Ask are those that its client has to do with; a failed Done has any.
const (
	WrongPassword   Reason = "password" // or there is no such user
	WrongCode       Reason = "code"     // good once, or for recovery
	WrongAnswer     Reason = "answer"   // to a security question
	NoPasskey       Reason = "passkey"  // none was used, or made
	NoApproval      Reason = "push"     // a phone has denied it, or not answered
	NoProvider      Reason = "provider" // an identity provider has vouched for nobody
	NotLinked       Reason = "unlinked" // it has, for somebody who has no account
	LinkedElsewhere Reason = "linked"   // or who has another one
	PasswordExpired Reason = "expired"
	NameTaken       Reason = "taken"
	UnfitPassword   Reason = "unfit"    // a new one, by the rules for them
	AccountLocked   Reason = "locked"   // after too many failures
	AccountInactive Reason = "inactive" // until somebody changes that
	TooManyAttempts Reason = "attempts" // Done alone: an authenticator is locked after wrong codes
	Revoked         Reason = "revoked"  // Done alone: the account has revoked the login
	LoginRequired   Reason = "login"    // Done alone: the user must sign in first
	MFARequired     Reason = "mfa"      // Done alone: a second factor is required and cannot be asked for
	Repeated        Reason = "again"    // the same is asked again, and nothing else is known
	NoSuchUser      Reason = "user"     // Done alone: to most trees it is no failure
	Denied          Reason = "denied"   // Done alone: nothing that was answered was wrong
	Fault           Reason = "fault"    // Done alone: the tree could not go on
)

// reasonCookie carries a reason to other members, and through what is kept for an answer that
// is asked for twice: all releases hand cookies on. Those that know of no reasons set one
// that is over at once.
const reasonCookie = "sojourn-reason"

// Among is the cookies of a reply with the reason, as members pass it on.
func (r Reason) Among(cookies []Cookie) []Cookie {
	if r == "" {
		return cookies
	}
	return append(slices.Clip(cookies), r.cookie())
}

func (r Reason) cookie() Cookie {
	return Cookie{Name: reasonCookie, Value: string(r), MaxAge: -1}
}

// Apart undoes Among.
func Apart(cookies []Cookie) (Reason, []Cookie) {
	last := len(cookies) - 1
	if last < 0 {
		return "", cookies
	}
	r := Reason(cookies[last].Value)
	switch {
	case r == "" || cookies[last] != r.cookie():
		return "", cookies
	case last == 0:
		return r, nil
	}
	return r, cookies[:last]
}

// Refusal is what it means that a node was left by an outcome: why, and the same in words for
// the operator. A node that has no such outcome returns it as its error.
type Refusal struct { //nolint:errname // an error for few
	Reason Reason
	Text   string
}

func (r Refusal) Error() string { return r.Text }

// Refusals are those of a type, by outcome.
type Refusals map[tree.Outcome]Refusal
