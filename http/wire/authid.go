package wire

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"errors"
	"fmt"
	"hash"
	"log/slog"
	"strings"
	"time"

	"sojourn/actors/realm"
	"sojourn/internal/redact"
)

// SignedAuthID is an authId, the token that identifies a login in progress, in its wire form: a
// compact JWS. Anyone who holds the token can continue the login, so it prints as [redacted].
type SignedAuthID string

func (SignedAuthID) String() string       { return redact.Mark }
func (SignedAuthID) GoString() string     { return redact.Mark }
func (SignedAuthID) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// JourneyStore identifies where the state of a login is stored between requests.
type JourneyStore = realm.JourneyStore

// AuthID holds the claims of an authId, the token that identifies the login and step that the next
// request continues. The client can read the claims (PingAM's own pages do), so any secret in them
// must be encrypted.
type AuthID struct {
	Journey [16]byte
	Step    uint32
	Realm   string
	// IndexType and IndexValue are the authIndexType and authIndexValue parameters with which the
	// client selected the journey. Empty values are omitted from the token.
	IndexType, IndexValue string
	// Issued and Expires are encoded in whole seconds: Issued is rounded down and Expires is
	// rounded up.
	Issued, Expires time.Time
	// Trace is a record of a login's first steps, carried in the authId so that the server need not
	// store the login yet. Any member can rebuild the login's state by replaying it. It is opaque
	// to this package, and is omitted from the token when empty.
	Trace []byte
	// Store specifies where the login's state is stored between requests: in a member's memory, in
	// the replicated store, or on the client. It is encoded as the "type" extension of the
	// sessionId claim, and an unknown type is decoded as InMemory. For the replicated store, Index
	// is the raft log index of the state; it is below 2^53 and is omitted when zero. For the
	// client, Sealed is a compact JWT that holds the state; it is empty while the authId instead
	// carries a record of the first steps to replay (Trace).
	Store  realm.JourneyStore
	Index  uint64
	Sealed Sealed
	// Allowlist is PingAM's whitelist-state claim, a value that changes on every step so that
	// earlier authIds cannot be replayed. It is zero if the login does not use that protection.
	Allowlist [16]byte
}

// Sealed is the state of a login that is stored on the client, as a compact JWT. Not every
// encryption setting hides the contents, so it prints as [redacted].
type Sealed string

func (Sealed) String() string       { return redact.Mark }
func (Sealed) GoString() string     { return redact.Mark }
func (Sealed) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Size limits for an authId, in bytes.
const (
	MaxAuthID       = 8 << 10  // maximum length of the signed token
	MaxSealedAuthID = 64 << 10 // maximum length of a token that contains the login's state (AuthID.Sealed)
	MaxTrace        = 3 << 10
)

// Errors from signing and verifying an authId.
var (
	// ErrNotJWT means that the authId cannot be parsed as a JWT. PingAM's error message starts with
	// the same words.
	ErrNotJWT = errors.New("Failed to parse JWT") //nolint:revive,staticcheck // PingAM's message, sent verbatim
	// ErrSignature means that the authId is a JWT, but its signature does not match any configured
	// key.
	ErrSignature = errors.New("AuthId JWT Signature not valid") //nolint:revive,staticcheck // PingAM's message, sent verbatim
	// ErrExpired means that the authId has a valid signature, but the login has timed out.
	ErrExpired = errors.New("the authId has expired")
	// ErrAuthIDSize means that the signed token would exceed MaxAuthID, or MaxSealedAuthID if it
	// contains the login's state.
	ErrAuthIDSize = errors.New("the authId would be too long")
)

// AuthIDKeys holds the HMAC keys that sign and verify authId tokens. During key rotation, the new
// key becomes Active, and the old key stays in Older for the maximum duration of a login.
type AuthIDKeys struct {
	// Active is the key that signs new tokens and also verifies. It must have at least MinKey
	// bytes.
	Active []byte
	// Older holds previous keys, which are used only for verification.
	Older [][]byte
}

// MinKey is the minimum length of a signing key, in bytes.
const MinKey = 32

var errKeyTooShort = errors.New("a signing key is too short")

// AuthIDs signs and verifies authId tokens with HMAC-SHA256. It reuses its HMAC state, because
// initializing an HMAC costs as much as signing a token. It is therefore not safe for concurrent
// use.
type AuthIDs struct {
	active *signer
	older  []*signer
}

// NewAuthIDs returns a signer and verifier for authId tokens. It returns an error if the active key
// is missing or any key is shorter than MinKey.
func NewAuthIDs(keys AuthIDKeys) (*AuthIDs, error) {
	if len(keys.Active) < MinKey {
		return nil, fmt.Errorf("%w: the active one has %d bytes of %d", errKeyTooShort, len(keys.Active), MinKey)
	}
	ids := &AuthIDs{active: newSigner(keys.Active)}
	for i, old := range keys.Older {
		if len(old) < MinKey {
			return nil, fmt.Errorf("%w: older key %d has %d bytes of %d", errKeyTooShort, i, len(old), MinKey)
		}
		ids.older = append(ids.older, newSigner(old))
	}
	return ids, nil
}

// signer is a reusable HMAC-SHA256 state for one key.
type signer struct {
	hash hash.Hash
	sum  [sha256.Size]byte
}

func newSigner(key []byte) *signer { return &signer{hash: hmac.New(sha256.New, key)} }

// appendSignature appends the base64url-encoded HMAC of content to b.
func (s *signer) appendSignature(b, content []byte) []byte {
	s.hash.Reset()
	s.hash.Write(content)
	return b64.AppendEncode(b, s.hash.Sum(s.sum[:0]))
}

// jwsHeaderPrefix is the encoded header of every authId, {"typ":"JWT","alg":"HS256"}, followed by a
// dot. A token with any other header is rejected, which prevents algorithm confusion.
const jwsHeaderPrefix = "eyJ0eXAiOiJKV1QiLCJhbGciOiJIUzI1NiJ9."

//nolint:gochecknoglobals // never modified
var (
	b64 = base64.RawURLEncoding
	// otkEncoding encodes PingAM's otk (one-time key) claim as 26 characters from 0-9a-v.
	otkEncoding = base32.NewEncoding("0123456789abcdefghijklmnopqrstuv").WithPadding(base32.NoPadding)
)

// Sign encodes id as a JWS signed with the active key. The claims are in PingAM's order, and
// Sojourn's additional claims (step, index and trace) follow sessionId. Sign returns ErrAuthIDSize
// if the token would be too long.
func (k *AuthIDs) Sign(id AuthID) (SignedAuthID, error) {
	limit := id.maxSize()
	if len(id.Trace) > MaxTrace || len(id.Sealed) > limit {
		return "", ErrAuthIDSize
	}
	var buf [1024]byte
	claims := id.appendClaims(buf[:0])
	size := len(jwsHeaderPrefix) + b64.EncodedLen(len(claims)) + 1 + b64.EncodedLen(sha256.Size)
	if size > limit {
		return "", ErrAuthIDSize
	}
	out := append(make([]byte, 0, size), jwsHeaderPrefix...)
	out = b64.AppendEncode(out, claims)
	content := out
	out = append(out, '.')
	out = k.active.appendSignature(out, content)
	return SignedAuthID(out), nil
}

// maxSize returns the maximum length of the signed token in bytes, which is larger if the token
// contains the login's state.
func (a AuthID) maxSize() int {
	if a.Sealed != "" {
		return MaxSealedAuthID
	}
	return MaxAuthID
}

// Verify checks the token's signature against the configured keys and its expiry against the given
// time, and returns its claims. The algorithm is fixed and never read from the header. The error is
// ErrNotJWT (wrapped with the cause), ErrSignature or ErrExpired.
func (k *AuthIDs) Verify(token SignedAuthID, now time.Time) (AuthID, error) {
	if len(token) > MaxSealedAuthID {
		return AuthID{}, fmt.Errorf("%w, it is longer than %d bytes", ErrNotJWT, MaxSealedAuthID)
	}
	lastDot := strings.LastIndexByte(string(token), '.')
	if !strings.HasPrefix(string(token), jwsHeaderPrefix) || lastDot < len(jwsHeaderPrefix) ||
		strings.IndexByte(string(token[len(jwsHeaderPrefix):lastDot]), '.') >= 0 {
		return AuthID{}, classifyInvalidToken(string(token))
	}
	raw := []byte(token)
	content, signature := raw[:lastDot], raw[lastDot+1:]
	if !k.verifySignature(content, signature) {
		return AuthID{}, ErrSignature
	}
	claims, err := b64.AppendDecode(nil, content[len(jwsHeaderPrefix):])
	if err != nil {
		return AuthID{}, fmt.Errorf("%w, its claims are not base64url", ErrNotJWT)
	}
	a, err := decodeClaims(claims)
	if err != nil {
		return AuthID{}, fmt.Errorf("%w, %w", ErrNotJWT, err)
	}
	if len(token) > a.maxSize() {
		return AuthID{}, fmt.Errorf("%w, it is longer than %d bytes", ErrNotJWT, MaxAuthID)
	}
	if !now.Before(a.Expires) {
		return AuthID{}, ErrExpired
	}
	return a, nil
}

// verifySignature reports whether signature is the HMAC of content under the active key or an older
// key. It compares the base64url form in constant time, so only the canonical encoding is accepted.
func (k *AuthIDs) verifySignature(content, signature []byte) bool {
	if k.active.verify(content, signature) {
		return true
	}
	for _, old := range k.older {
		if old.verify(content, signature) {
			return true
		}
	}
	return false
}

func (s *signer) verify(content, signature []byte) bool {
	var buf [64]byte
	return hmac.Equal(s.appendSignature(buf[:0], content), signature)
}

// classifyInvalidToken returns the error for a token that does not have the format of an authId:
// ErrSignature if it is some other well-formed JWT, and otherwise an error that wraps ErrNotJWT.
func classifyInvalidToken(token string) error {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return fmt.Errorf("%w, it does not have three parts", ErrNotJWT)
	}
	for _, part := range parts[:2] {
		raw, err := b64.DecodeString(part)
		if err != nil {
			return fmt.Errorf("%w, a part is not base64url", ErrNotJWT)
		}
		if err := Members(raw, func(_, _ []byte) error { return nil }); err != nil {
			return fmt.Errorf("%w, a part is not a JSON object", ErrNotJWT)
		}
	}
	return ErrSignature
}

// ReturnCookiePrefix starts the names of the cookies in which the login page stores an authId
// while the user is at an identity provider.
const ReturnCookiePrefix = "reentry-"
