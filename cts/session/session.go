// Package session defines authenticated sessions and their rules: expiry, idle tracking, quotas,
// properties and the format of session tokens.
//
// The package does no I/O and reads no clock: callers pass in the time. Packages cts and sessions
// store the sessions.
package session

import (
	"encoding/hex"
	"log/slog"
	"maps"
	"slices"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/redact"
)

// ID is a session's key in the replicated store. It is a hash of the secret part of the session
// token, so an attacker who steals the database gets no usable tokens.
type ID [16]byte

func (id ID) String() string { return hex.EncodeToString(id[:]) }

// TokenID is the session token, a bearer secret that the client presents with each request (tokenId
// in PingAM). It prints as [redacted].
type TokenID string

func (TokenID) String() string       { return redact.Mark }
func (TokenID) GoString() string     { return redact.Mark }
func (TokenID) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Principal identifies the user that a login has authenticated.
type Principal struct {
	Realm       realm.Name
	Username    string
	UniversalID string
}

// Policy holds a session's timeouts, as determined by the realm, the journey and the login.
type Policy struct {
	// MaxSession is the session's maximum lifetime, and MaxIdle is its idle timeout. Zero means no
	// limit.
	MaxSession, MaxIdle time.Duration
	// TouchInterval is how far a session's stored last access time may lag behind the actual one,
	// which saves a write on every request. EffectiveTouchInterval shortens it for sessions with a
	// short idle timeout.
	TouchInterval time.Duration
}

// ShouldPersistAccess reports whether the stored last access time is so old that an access at now
// must be written to the store.
func (p Policy) ShouldPersistAccess(stored, now time.Time) bool {
	return now.Sub(stored) >= p.EffectiveTouchInterval()
}

// EffectiveTouchInterval returns the minimum time between two writes of a session's last access
// time. It is at most a quarter of the idle timeout, so that all members know that a busy session
// is active, even if the member that serves it fails.
func (p Policy) EffectiveTouchInterval() time.Duration {
	if p.MaxIdle > 0 {
		return min(p.TouchInterval, p.MaxIdle/4)
	}
	return p.TouchInterval
}

// Session is the result of a successful login. Only two fields change after creation: LastAccess,
// which the store holds under a separate key, and Properties, which is replaced as a whole.
type Session struct {
	ID        ID
	Principal Principal
	Policy    Policy
	Created   time.Time
	// LastAccess is the time from which the idle timeout is measured. It is exact in memory, but
	// the stored value may be up to Policy.TouchInterval old.
	LastAccess time.Time
	AuthLevel  int
	// Trees lists the journeys that the user has completed in this session, in order of use.
	Trees []string
	// Journey is the ID of the login that created the session. It acts as an idempotency key, so
	// that one login creates at most one session.
	Journey [16]byte
	// Admin is true if the session may use the administration API.
	Admin bool
	// ClientSide is true if the whole session is stored in its token. The replicated store records
	// only the revocation of such a session, so this field is never stored.
	ClientSide bool
	Properties map[string]string
}

// New returns a session for principal whose creation time and last access time are now.
func New(policy Policy, principal Principal, now time.Time) Session {
	return Session{Principal: principal, Policy: policy, Created: now, LastAccess: now}
}

// MaxExpires returns the time at which the session reaches its maximum lifetime, or the zero time
// if it has no such limit.
func (s Session) MaxExpires() time.Time {
	if s.Policy.MaxSession == 0 {
		return time.Time{}
	}
	return s.Created.Add(s.Policy.MaxSession)
}

// IdleExpires returns the time at which the session expires unless it is used again, or the zero
// time if it has no idle timeout.
func (s Session) IdleExpires() time.Time {
	if s.Policy.MaxIdle == 0 {
		return time.Time{}
	}
	return s.LastAccess.Add(s.Policy.MaxIdle)
}

// Expires returns the earlier of the session's maximum-lifetime expiry and its idle expiry, or the
// zero time if the session never expires.
func (s Session) Expires() time.Time {
	maxExpiry, idleExpiry := s.MaxExpires(), s.IdleExpires()
	if maxExpiry.IsZero() || (!idleExpiry.IsZero() && idleExpiry.Before(maxExpiry)) {
		return idleExpiry
	}
	return maxExpiry
}

// Valid reports whether now is strictly before the session's expiry time. It does not check for
// revocation.
func (s Session) Valid(now time.Time) bool {
	expiry := s.Expires()
	return expiry.IsZero() || now.Before(expiry)
}

// WithLastAccess returns a copy of the session with LastAccess advanced to now. It never moves
// LastAccess backward.
func (s Session) WithLastAccess(now time.Time) Session {
	if now.After(s.LastAccess) {
		s.LastAccess = now
	}
	return s
}

// WithProperties returns a copy of the session with the given properties set. An empty value
// removes a property. The receiver's map is not modified.
func (s Session) WithProperties(changes map[string]string) Session {
	properties := maps.Clone(s.Properties)
	if properties == nil {
		properties = make(map[string]string, len(changes))
	}
	for name, value := range changes {
		if value == "" {
			delete(properties, name)
			continue
		}
		properties[name] = value
	}
	s.Properties = properties
	return s
}

// UpgradedFrom returns a copy of the new session s that inherits from the session old, following
// PingAM's rules for a session upgrade (step-up authentication). The copy has the higher
// authentication level, and the logout webhooks and completed journeys of both sessions, with those
// of the old session first. It inherits the old session's OAuth grants and each property that s
// does not set, except the authentication time.
func (s Session) UpgradedFrom(old Session) Session {
	properties := maps.Clone(old.Properties)
	if properties == nil {
		properties = make(map[string]string, len(s.Properties))
	}
	delete(properties, PropertyAuthTime)
	maps.Copy(properties, s.Properties)
	if sid, mayHaveGrants := old.OIDCSessionID(); mayHaveGrants {
		properties[PropertyOIDCSessionID] = sid.String()
	}
	if webhooks := old.Properties[PropertyWebhooks]; webhooks != "" {
		for _, name := range s.Webhooks() {
			webhooks = AddWebhook(webhooks, name)
		}
		properties[PropertyWebhooks] = webhooks
	}
	s.Properties = properties
	s.AuthLevel = max(s.AuthLevel, old.AuthLevel)
	older := slices.DeleteFunc(slices.Clone(old.Trees), func(name string) bool { return slices.Contains(s.Trees, name) })
	s.Trees = append(older, s.Trees...)
	return s
}
