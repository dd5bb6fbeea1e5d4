// Package token defines generic tokens: small, typed records with an expiry time that the
// replicated store holds in addition to sessions. The term comes from PingAM's Core Token Service.
// The store does not interpret a token's body.
//
// Every update is a compare-and-set on the token's sequence number. If two writers start from the
// same state, only one of them succeeds, even if members fail in between.
package token

import (
	"errors"
	"log/slog"
	"time"

	"sojourn/internal/redact"
)

// Kind is the type of a generic token. Kind values are part of database keys, so a number must
// never be reused.
type Kind byte

// Kinds of generic tokens.
const (
	Journey         Kind = 1  // state of a login, in realms that keep logins in the store
	Suspended       Kind = 2  // a suspended login, keyed by a hash of its one-time ID
	Transaction     Kind = 3  // a transaction that is waiting for authorization
	Allowlist       Kind = 4  // current step of a login whose state is stored on the client
	ClientSideRealm Kind = 5  // marks a realm that may have client-side sessions
	Script          Kind = 6  // side effects of a step's script, which a retry must not repeat
	Grant           Kind = 7  // an OAuth grant; Seq drives refresh token rotation
	Assertion       Kind = 8  // a used OAuth client assertion, to prevent replay
	Push            Kind = 9  // a pending push notification, or a user's count of unapproved ones
	Consent         Kind = 10 // a user's consent to an OAuth client's scopes
)

// Kinds of generic tokens for back-channel logout.
const (
	AppSession      Kind = 20 // an ID token that an OAuth client got in a session
	ClientSideOwner Kind = 21 // the user of a client-side session, which its handle does not name
	PendingLogout   Kind = 22 // a logout notification that has not been delivered yet
	FailedLogout    Kind = 23 // a logout notification that was abandoned
)

// Job is the kind of the tokens that hold the jobs of the replicated queue.
const Job Kind = 24

// Staged is the kind of the tokens that hold the parts of a large transaction until it is committed.
const Staged Kind = 25

// Renewal is the kind of the tokens that let a client-side session outlive a cutoff that it has requested.
const Renewal Kind = 26

// IsJob reports whether tokens of the kind k hold jobs. The store reports each write of such a token,
// and accepts it on a nearly full disk.
func (k Kind) IsJob() bool { return k == Job || k == PendingLogout || k == FailedLogout }

// Kinds of generic tokens for the OAuth device flow. Every member has applied a write of these kinds
// when it returns, so that polls and mistyped user codes need only a local read.
const (
	DeviceRequest Kind = 16 // a device authorization request, keyed by a hash of its user code
	DeviceSlot    Kind = 17 // counts a pending DeviceRequest against the limits of its client
)

// IsDeviceFlow reports whether k is a kind of the OAuth device flow.
func (k Kind) IsDeviceFlow() bool { return k == DeviceRequest || k == DeviceSlot }

// ID identifies a token. It is unique only within one Kind.
type ID [16]byte

// Token is a stored record with an expiry time, an opaque body and a sequence number for
// compare-and-set updates.
type Token struct {
	Kind Kind
	ID   ID
	// Seq is the number of times that the token has been written. It is 1 for a new token.
	Seq uint64
	// Index is the raft index of the token's last write. A read that specifies this index waits
	// until the member has applied it.
	Index   uint64
	Expires time.Time
	Body    Body
}

// Put is a compare-and-set request that creates or replaces a token. It is idempotent: a retry with
// the same body and expiry time returns the original result, unless the token has been replaced in
// the meantime.
type Put struct {
	Kind Kind
	ID   ID
	// Seq is the sequence number that the stored token must have for this compare-and-set write to
	// succeed. Zero creates a new token.
	Seq uint64
	// Expires is the token's expiry time, which each write may change. To delete a token, replace
	// it with an empty token that expires soon.
	Expires time.Time
	Body    Body
}

// Body is the payload of a token. It often contains secrets, so it prints as [redacted].
type Body []byte

func (Body) String() string       { return redact.Mark }
func (Body) GoString() string     { return redact.Mark }
func (Body) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// MaxBodyBytes is the maximum size of a token's body.
const MaxBodyBytes = 128 << 10

// ErrNotFound means that the token definitely does not exist: it was never created, or it has
// expired.
var ErrNotFound = errors.New("no such token")
