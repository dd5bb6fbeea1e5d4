package session

import (
	"fmt"
	"strings"
	"time"
)

// MaxClientSideLifetime is the maximum lifetime of a client-side session. The server cannot list
// such sessions, so this limit determines how long it must retain a revocation of all of a user's
// sessions.
const MaxClientSideLifetime = 30 * 24 * time.Hour

// MaxClockSkew is how far apart the clocks of two members in service can be: each may be up to
// clock.Tolerance from the majority's time, in opposite directions. A revocation must outlast the
// expiry of its session or token by this long.
const MaxClockSkew = 130 * time.Second

// AsClientSide returns a client-side copy of the session. As in PingAM, the copy has no idle
// timeout, because its accesses are not recorded. Its lifetime is at most MaxClientSideLifetime,
// and its expiry is truncated to a whole second to match the token's exp claim.
func (s Session) AsClientSide() Session {
	lifetime := s.Policy.MaxSession
	if lifetime <= 0 || lifetime > MaxClientSideLifetime {
		lifetime = MaxClientSideLifetime
	}
	s.ClientSide = true
	s.Created = s.Created.Truncate(time.Microsecond).UTC()
	s.LastAccess = s.Created
	expiry := s.Created.Add(max(lifetime, time.Second)).Truncate(time.Second)
	s.Policy = Policy{MaxSession: expiry.Sub(s.Created)}
	return s
}

// Revocation returns the revocation list entry that invalidates this client-side session until it
// expires.
func (s Session) Revocation() Revocation { return Revocation{ID: s.ID, Until: s.MaxExpires()} }

// TokenSizeError means that a client-side session is too large to fit into a cookie.
type TokenSizeError struct {
	// Size is the length of the oversized client-side session token and Limit is the maximum
	// allowed, both in bytes. Size is zero if the session was too large even to be encoded as a
	// token.
	Size, Limit int
	// Largest lists the names of the session properties that take up the most space.
	Largest []string
}

func (e *TokenSizeError) Error() string {
	size := "too many"
	if e.Size > 0 {
		size = fmt.Sprint(e.Size)
	}
	return fmt.Sprintf("the session token needs %s bytes, but a cookie holds at most %d; the largest session properties are %s: set fewer properties, or use server-side sessions in this realm", size, e.Limit, strings.Join(e.Largest, ", "))
}

// Cause records why a session was ended or changed, and by whom, for the audit log.
type Cause struct {
	// Reason is the reason why the session ended. It is zero if the session was only changed.
	Reason EndReason
	// By identifies who ended or changed the session: a user's universal ID, or "operator" for a
	// request with the operator's bearer token. It is empty if the cluster itself acted.
	By string
}
