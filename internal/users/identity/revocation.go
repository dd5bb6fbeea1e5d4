package identity

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// AttributeRevocation holds the times at which the account's logins and tokens were last revoked (see
// Revocation). They are stored in an attribute so that a leader of release 0.3.0 writes them atomically
// with the other parts of a CompareAndSet change.
const AttributeRevocation = "sojournRevocation"

// AttributeInvitation holds the account's invitation, which package account reads and writes.
const AttributeInvitation = "sojournInvitation"

// Revocation records when an account's logins and tokens were last revoked. It is also called the
// revocation marker. The zero value means that nothing was ever revoked.
//
// A login, cookie or grant records the value of Logins that it saw, and is revoked once the account's
// revocation time is later than that value, so no clocks are compared. Logins, cookies and grants
// created by release 0.3.0 recorded no value, and use their creation time instead.
type Revocation struct {
	// Logins is the time at which all of the account's unfinished logins were last revoked, for
	// example by a password change. Each revocation sets a later time than the previous one, even
	// if the members' clocks differ.
	Logins time.Time
	// Tokens is when the account's remember-me cookies and OAuth grants were last revoked. It is
	// earlier than the field Logins after a password change that keeps sessions.
	Tokens time.Time
	// By identifies the login that caused the account's latest revocation, for example by changing
	// the password, and is zero if no login did. That login is exempt from the revocation, so it
	// can finish, or repeat its step after a member failure.
	By Digest
	// Step identifies the account edit, such as a password change, that caused the latest
	// revocation. A login step that is retried uses it to detect that its edit is already stored.
	// It may be zero.
	Step Digest
	// Session identifies the session token from which the login in By made the change, or zero. A
	// client-side session is revoked with the others, but that login still accepts it.
	Session Digest
}

// Revocation returns the account's revocation marker, which records when its logins in progress,
// remember-me cookies and OAuth grants were last revoked. It is zero if they never were.
func (i Identity) Revocation() Revocation {
	value := i.firstExactValue(AttributeRevocation)
	if value == "" {
		return Revocation{}
	}
	first, rest, _ := strings.Cut(value, " ") // parsed by hand for speed: every token introspection reads the marker
	second, rest, _ := strings.Cut(rest, " ")
	by, step, hasStep := strings.Cut(rest, " ")
	logins, loginsErr := strconv.ParseInt(first, 10, 64)
	tokens, tokensErr := strconv.ParseInt(second, 10, 64)
	var r Revocation
	if loginsErr != nil || tokensErr != nil || r.By.UnmarshalText([]byte(by)) != nil {
		return Revocation{} // not a marker: an older release may have imported an attribute with this name
	}
	if hasStep {
		_ = r.Step.UnmarshalText([]byte(step)) // if Step is malformed, a retried login step just repeats its edit
	}
	if values := i.Attributes[AttributeRevocation]; len(values) > 1 {
		_ = r.Session.UnmarshalText([]byte(values[1])) // if Session is malformed, the user just logs in again
	}
	r.Logins, r.Tokens = fromMicroseconds(logins), fromMicroseconds(tokens)
	return r
}

// Next returns r updated for a new revocation of the account's logins in progress at the time now.
// The parameter by identifies the login that caused the revocation, if any. Remember-me cookies and
// OAuth grants are revoked too, unless keepTokens is set.
func (r Revocation) Next(now time.Time, by Digest, keepTokens bool) Revocation {
	r.Logins, r.By = maxTime(now.Truncate(time.Microsecond), r.Logins.Add(time.Microsecond)).UTC(), by
	r.Step = Digest{}
	r.Session = Digest{}
	if !keepTokens {
		r.Tokens = r.Logins
	}
	return r
}

// Merge returns the Revocation that revokes everything that r or other revokes.
func (r Revocation) Merge(other Revocation) Revocation {
	tokens := maxTime(r.Tokens, other.Tokens)
	if other.Logins.After(r.Logins) {
		r = other
	}
	r.Tokens = tokens
	return r
}

// Values encodes r for storage in the user attribute AttributeRevocation, as one string of
// space-separated fields. Session is a second string, which release 0.4.0 ignores.
func (r Revocation) Values() []string {
	value := fmt.Sprintf("%d %d %s", toMicroseconds(r.Logins), toMicroseconds(r.Tokens), r.By)
	if r.Step != (Digest{}) {
		value += " " + r.Step.String()
	}
	if r.Session != (Digest{}) {
		return []string{value, r.Session.String()}
	}
	return []string{value}
}

// RevokesLogin reports whether a login in progress is revoked. seen is the value of Logins that the
// login recorded. A login is not revoked by a revocation that it caused itself.
func (r Revocation) RevokesLogin(login Digest, seen time.Time) bool {
	return r.Logins.After(seen) && (r.By == Digest{} || r.By != login)
}

// RevokesToken reports whether a remember-me cookie or OAuth grant is revoked. seen is the value of
// Logins that it recorded when it was issued.
func (r Revocation) RevokesToken(seen time.Time) bool { return r.Tokens.After(seen) }

// toMicroseconds returns t as Unix microseconds, or 0 for the zero time.
func toMicroseconds(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMicro()
}

// fromMicroseconds converts Unix microseconds to a UTC time. It returns the zero time for 0.
func fromMicroseconds(n int64) time.Time {
	if n == 0 {
		return time.Time{}
	}
	return time.UnixMicro(n).UTC()
}
