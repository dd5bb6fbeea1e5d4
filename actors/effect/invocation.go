package effect

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Invocation identifies one effect within a login step, and carries the context that the effect
// needs. Journey, Step, Digest and Index form its idempotency key: Digest is the hash of the user's
// answers, and Index counts the step's effects from zero. The step that starts a login is step
// zero.
//
// A retried step requests the same effects with the same keys on any member, so an acknowledged
// effect is not applied twice.
type Invocation struct {
	Journey journey.ID
	Step    uint32
	Digest  [16]byte
	Index   uint32
	// Expires is when the step's authId expires, after which the step can no longer be retried. It
	// is the same for every retry.
	Expires time.Time

	// Request is the HTTP request during which a node asked for this side effect, Session is that
	// request's session, if any, and User is the user that the login has identified so far. Unlike
	// the fields above, these and the following fields play no part in recognizing a retry of the
	// side effect.
	Request *node.Request
	Session session.ID
	User    string
	// Authenticated is true if User has passed a check in this login, or is the user of Session.
	Authenticated bool
	// VerifiedEmail is the email address that the login has verified, if any.
	VerifiedEmail string
	// Passwords and Lockout are the realm's password policy and lockout policy.
	Passwords realm.PasswordPolicy
	Lockout   realm.Lockout
	// Settings are the realm's settings, from which emails take their branding. They may be nil.
	Settings *realm.Settings
	// Authorize returns an error if the login may not make a change to an account. See
	// journey.State.AuthorizeChange.
	Authorize func(identity.Identity, account.Changes) error
	// DeferRelease, if set, lets the caller postpone a write to the user's lockout counter. Each
	// password attempt is counted before it is verified, and DeferRelease receives the write that
	// removes the count after a correct password.
	DeferRelease func(identity.Release)
}

// idempotencyKeyMargin is how long an idempotency key is retained after Invocation.Expires. It
// covers clock skew, and steps that started just before that time.
const idempotencyKeyMargin = time.Minute

// makeIdempotent attaches an idempotency key to a change that increments a user's counter, so that
// a retried step counts only once. Other changes are returned as they are. The key names the
// counter and the user, because a retry that sees different data may increment a different counter.
func (inv Invocation) makeIdempotent(r realm.Name, user string, c identity.Change) identity.Change {
	var purpose string
	switch change := c.(type) {
	case identity.CountLogin:
		purpose = "login"
	case identity.CountFailure:
		purpose, change.Journey = "failure", inv.Journey.Mark()
		c = change
	case identity.CountRetry:
		purpose = "retry " + change.Node
	default:
		return c // other changes are already idempotent
	}
	return identity.Once{Key: inv.idempotencyKey(purpose, string(r), identity.Key(user)), Until: inv.Expires.Add(idempotencyKeyMargin), Change: c}
}

// passwordAttempt returns the parameters of a password check. It omits those of the lockout if the realm
// has disabled it.
func (inv Invocation) passwordAttempt(r realm.Name, user string, policy realm.Lockout) (attempt identity.Guess) {
	if policy.Enabled {
		attempt = inv.authenticatorAttempt(r, user, identity.PasswordAuthenticator, policy)
	}
	if inv.Settings != nil {
		attempt.Roles = inv.Settings.Roles
	}
	return attempt
}

// authenticatorAttempt returns the lockout parameters for one check of an authenticator, with keys
// that make a retried step count as the same attempt.
func (inv Invocation) authenticatorAttempt(r realm.Name, user string, authenticator identity.Authenticator, policy realm.Lockout) identity.Guess {
	firstEffect := inv
	firstEffect.Index = 0
	return identity.Guess{
		Journey: inv.Journey.Mark(), Attempt: identity.Attempt{Step: inv.Step, Answers: firstEffect.idempotencyKey("answers")},
		Key:   inv.idempotencyKey("guess", string(r), identity.Key(user)),
		Until: inv.Expires.Add(idempotencyKeyMargin), Policy: policy, ClientAddress: inv.clientAddressKey(), Authenticator: authenticator,
	}
}

// clientAddressKey returns the rate limit key for the client's IP address, or "" if the invocation
// has no request.
func (inv Invocation) clientAddressKey() string {
	if inv.Request == nil {
		return ""
	}
	return identity.RateLimitKey(inv.Request.ClientIP)
}

// idempotencyKey returns a key for a node's side effect that stays the same when the login step is
// retried. It hashes the login ID, the step, the answers and the effect's position in the step,
// together with parts, which name the effect's purpose and target.
func (inv Invocation) idempotencyKey(parts ...string) identity.Digest {
	b := append(make([]byte, 0, 192), "sojourn effect\x00"...)
	b = append(b, inv.Journey[:]...)
	b = binary.BigEndian.AppendUint32(b, inv.Step)
	b = append(b, inv.Digest[:]...)
	b = binary.BigEndian.AppendUint32(b, inv.Index)
	for _, part := range parts {
		b = binary.AppendUvarint(b, uint64(len(part)))
		b = append(b, part...)
	}
	sum := sha256.Sum256(b)
	return identity.Digest(sum[:16])
}
