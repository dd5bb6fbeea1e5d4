package identity

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// AttributeRevocation holds the account's revocation marker. The marker is an attribute so that a
// leader of release 0.3.0 writes it atomically with the other parts of a Matched change.
const AttributeRevocation = "sojournRevocation"

// Revocation is an account's revocation marker. The zero value means that nothing was ever revoked.
//
// A login, cookie or grant records the value of Logins that it saw, and is revoked once the marker
// has moved past that value, so no clocks are compared. Those that release 0.3.0 created recorded
// nothing, and use their creation time instead.
type Revocation struct {
	// Logins is the time of the latest revocation. It grows with each one, even if clocks differ.
	Logins time.Time
	// Tokens is the time of the latest revocation that included remember-me cookies and OAuth grants.
	// It is behind Logins after a password change that keeps sessions.
	Tokens time.Time
	// By identifies the login that caused the latest revocation, and is zero if no login did. That
	// login may continue, and may repeat its step after a member failure.
	By Mark
	// Step identifies the edit of that login, so that a repeated step recognizes it. It may be zero.
	Step Mark
}

// Revocation returns the account's revocation marker.
func (i Identity) Revocation() Revocation {
	text := i.first(AttributeRevocation)
	if text == "" {
		return Revocation{}
	}
	first, rest, _ := strings.Cut(text, " ") // parsed by hand: each token introspection reads the marker
	second, rest, _ := strings.Cut(rest, " ")
	by, step, hasStep := strings.Cut(rest, " ")
	logins, loginsErr := strconv.ParseInt(first, 10, 64)
	tokens, tokensErr := strconv.ParseInt(second, 10, 64)
	var r Revocation
	if loginsErr != nil || tokensErr != nil || r.By.UnmarshalText([]byte(by)) != nil {
		return Revocation{} // an attribute of the same name that an earlier release accepted from a user file
	}
	if hasStep {
		_ = r.Step.UnmarshalText([]byte(step)) // without it, a repeated step makes its edit again
	}
	r.Logins, r.Tokens = fromMicroseconds(logins), fromMicroseconds(tokens)
	return r
}

// Next returns the marker after one more revocation at now.
func (r Revocation) Next(now time.Time, by Mark, keepTokens bool) Revocation {
	r.Logins, r.By = later(now.Truncate(time.Microsecond), r.Logins.Add(time.Microsecond)).UTC(), by
	r.Step = Mark{}
	if !keepTokens {
		r.Tokens = r.Logins
	}
	return r
}

// Values returns the marker as the values of AttributeRevocation.
func (r Revocation) Values() []string {
	text := fmt.Sprintf("%d %d %s", toMicroseconds(r.Logins), toMicroseconds(r.Tokens), r.By)
	if r.Step != (Mark{}) {
		text += " " + r.Step.String()
	}
	return []string{text}
}

// RevokesLogin reports whether a login in progress that saw the marker at seen is revoked.
func (r Revocation) RevokesLogin(login Mark, seen time.Time) bool {
	return r.Logins.After(seen) && (r.By == Mark{} || r.By != login)
}

// RevokesToken reports whether a remember-me cookie or OAuth grant that saw the marker at seen is revoked.
func (r Revocation) RevokesToken(seen time.Time) bool { return r.Tokens.After(seen) }

func toMicroseconds(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMicro()
}

func fromMicroseconds(n int64) time.Time {
	if n == 0 {
		return time.Time{}
	}
	return time.UnixMicro(n).UTC()
}
