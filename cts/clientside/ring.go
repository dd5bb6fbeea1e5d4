package clientside

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/internal/realm"
)

// RingID names a key ring after the use of its keys. It is also the ID of the ring's document in
// the replicated store.
type RingID string

// The key rings. Each kind of client-side token has one ring for signing and one for encryption.
const (
	AuthID            RingID = "authid"     // signs authId, the token of a login in progress
	TokenMAC          RingID = "token-mark" // authenticates server-side session tokens
	SessionSigning    RingID = "session-signing"
	SessionEncryption RingID = "session-encryption"
	JourneySigning    RingID = "journey-signing"
	JourneyEncryption RingID = "journey-encryption"
	CookieSigning     RingID = "cookie-signing"
	CookieEncryption  RingID = "cookie-encryption"
	GrantEncryption   RingID = "oauth2-encryption" // encrypts OAuth codes, access tokens and refresh tokens
	GrantSigning      RingID = "oauth2-signing"    // signs tokens that applications verify, such as ID tokens
)

// RingIDs returns the IDs of all key rings. A key ring holds the current and previous keys for one
// use, such as signing session tokens.
func RingIDs() []RingID {
	return []RingID{
		AuthID, TokenMAC, SessionSigning, SessionEncryption, JourneySigning, JourneyEncryption, CookieSigning, CookieEncryption,
		GrantEncryption, GrantSigning,
	}
}

// PurposeAndAlgorithms returns the kind of client-side token that the ring's keys protect, and the
// algorithms for which it has keys. It returns 0 and nil for a ring that is not used for
// client-side tokens.
func (id RingID) PurposeAndAlgorithms() (Purpose, []Algorithm) {
	signing := []Algorithm{
		HS256, HS384, HS512,
		RS256, ES256, ES384, ES512,
	}
	encryption := []Algorithm{Direct, KeyWrap, OAEP}
	switch id {
	case SessionSigning:
		return Session, signing
	case SessionEncryption:
		return Session, encryption
	case JourneySigning:
		return Journey, signing
	case JourneyEncryption:
		return Journey, encryption
	case CookieSigning:
		return PersistentCookie, signing
	case CookieEncryption:
		return PersistentCookie, encryption
	case AuthID, TokenMAC, GrantEncryption, GrantSigning:
	}
	return 0, nil
}

// RingFor returns the key ring that holds the keys for the given token purpose and algorithm, or
// false if there is none.
func RingFor(purpose Purpose, a Algorithm) (RingID, bool) {
	for _, id := range RingIDs() {
		if ringPurpose, algorithms := id.PurposeAndAlgorithms(); ringPurpose == purpose && slices.Contains(algorithms, a) {
			return id, true
		}
	}
	return "", false
}

// DefaultRetention returns how long an old key generation stays accepted after a rotation, unless a
// longer period is configured. The tokens that the old keys protect should have expired by then.
func (id RingID) DefaultRetention() time.Duration {
	switch id {
	case AuthID, JourneySigning, JourneyEncryption:
		return 24 * time.Hour
	case GrantSigning:
		return realm.MaxGrantLifetime // a logout request may carry an old ID token as id_token_hint
	default:
		return 30 * 24 * time.Hour
	}
}

// MaxGenerations limits the size of a key ring, because a forged authId or token is checked against
// every key in the ring.
const MaxGenerations = 8

var (
	// ErrInvalidRing is wrapped by every error that DecodeRing returns for a malformed key ring
	// document.
	ErrInvalidRing = errors.New("invalid key ring document")
	// ErrRingFull means that a key cannot be rotated, because its ring already has MaxGenerations
	// accepted generations.
	ErrRingFull = fmt.Errorf("the limit of %d accepted key generations is reached: wait until one expires, or revoke them with --keep 0s", MaxGenerations)
)

// Ring is a key ring: the current and previous versions (generations) of one key. It is immutable,
// so methods that change it return a new Ring.
type Ring struct {
	// Active is the number of the key generation that protects new tokens.
	Active uint32 `json:"active"`
	// Generations lists the versions of the ring's keys, sorted by number. A generation after the
	// active one is only announced: members accept tokens that use it, but do not create any yet.
	Generations []Generation `json:"generations"`
}

// Generation is one version of the keys in a ring.
type Generation struct {
	Number uint32 `json:"number"`
	// Since is the time at which a key rotation added this generation to the key ring. It is zero
	// for the first generation.
	Since time.Time `json:"since,omitzero"`
	// Until is the time at which the key generation stops being accepted. It is zero until a newer
	// generation is activated.
	Until time.Time `json:"until,omitzero"`
	// Secret identifies the cluster secret from which this generation's keys are derived. It is
	// empty for the cluster's first secret.
	Secret string `json:"secret,omitempty"`
	// Private holds the generation's encrypted private key for each asymmetric algorithm.
	Private map[Algorithm][]byte `json:"private,omitempty"`
	// PerRealm is true if only the top-level realm signs with Private, and the others with their RealmKeys.
	PerRealm bool `json:"perRealm,omitempty"`
}

// InitialRing returns the key ring to use while none is stored. It contains only generation 1.
func InitialRing() Ring { return Ring{Active: 1, Generations: []Generation{{Number: 1}}} }

// ringDocument is the stored JSON form of a Ring.
type ringDocument struct {
	Version int `json:"version"`
	Ring
}

const ringVersion = 1

// Encode returns the key ring as a JSON document, for example:
//
//	{"version":1,"active":2,"generations":[{"number":1,"until":"2026-12-22T07:00:00Z"},{"number":2,"since":"2026-11-22T07:00:00Z"}]}
func (r Ring) Encode() []byte {
	body, err := json.Marshal(ringDocument{ringVersion, r})
	if err != nil {
		panic(fmt.Sprintf("clientside: cannot encode key ring: %v", err))
	}
	return body
}

// DecodeRing parses and validates the JSON document of a key ring. Its errors wrap ErrInvalidRing.
func DecodeRing(body []byte) (Ring, error) {
	var doc ringDocument
	if err := json.Unmarshal(body, &doc); err != nil {
		return Ring{}, fmt.Errorf("%w: %w", ErrInvalidRing, err)
	}
	if doc.Version != ringVersion {
		return Ring{}, fmt.Errorf("%w: unsupported version %d", ErrInvalidRing, doc.Version)
	}
	generations := doc.Generations
	if len(generations) == 0 || len(generations) > MaxGenerations {
		return Ring{}, fmt.Errorf("%w: %d generations", ErrInvalidRing, len(generations))
	}
	last := uint32(0)
	hasActive := false
	for i, g := range generations {
		if g.Number <= last {
			return Ring{}, fmt.Errorf("%w: generation %d follows %d", ErrInvalidRing, g.Number, last)
		}
		last = g.Number
		hasActive = hasActive || g.Number == doc.Active
		if g.Number < doc.Active && g.Until.IsZero() || g.Number >= doc.Active && !g.Until.IsZero() {
			return Ring{}, fmt.Errorf("%w: generation %d has the inconsistent expiry %s while generation %d is active", ErrInvalidRing, g.Number, g.Until.Format(time.RFC3339), doc.Active)
		}
		if g.Since.Year() > 9999 || g.Until.Year() > 9999 {
			return Ring{}, fmt.Errorf("%w: generation %d has a date out of range", ErrInvalidRing, g.Number)
		}
		if g.Number > doc.Active && i != len(generations)-1 {
			return Ring{}, fmt.Errorf("%w: generation %d is announced but is not the newest", ErrInvalidRing, g.Number)
		}
	}
	if !hasActive {
		return Ring{}, fmt.Errorf("%w: the active generation %d is missing", ErrInvalidRing, doc.Active)
	}
	return doc.Ring, nil
}

// Announced returns the key generation that is already accepted but not active yet. It returns
// false if no rotation is in progress.
func (r Ring) Announced() (Generation, bool) {
	last := r.Generations[len(r.Generations)-1]
	return last, last.Number > r.Active
}

// NextGeneration returns the number of the key generation that the current or next rotation will
// activate.
func (r Ring) NextGeneration() uint32 {
	if g, announced := r.Announced(); announced {
		return g.Number
	}
	return r.Active + 1
}

// Announce performs the first step of a key rotation: it returns the ring with a new key generation
// that is accepted but does not protect new tokens yet, and without expired generations. secretID
// identifies the cluster secret from which the new symmetric keys are derived. If a generation is
// already announced, Announce returns the ring unchanged, and the caller must still write it to the
// store. It returns ErrRingFull if MaxGenerations are already accepted.
func (r Ring) Announce(now time.Time, secretID string, privateKeys map[Algorithm][]byte) (Ring, error) {
	if _, announced := r.Announced(); announced {
		return r, nil
	}
	generations := r.Accepted(now)
	if len(generations) >= MaxGenerations {
		return Ring{}, ErrRingFull
	}
	next := Generation{Number: r.Active + 1, Since: now.UTC(), Secret: secretID, Private: privateKeys}
	return Ring{r.Active, append(generations, next)}, nil
}

// Activate performs the second step of a key rotation: it makes the announced generation active.
// Earlier generations stay accepted for retention, or until their existing expiry if that is
// sooner. With a retention of zero, they are rejected immediately. A ring without an announced
// generation is returned unchanged.
func (r Ring) Activate(now time.Time, retention time.Duration) Ring {
	next, announced := r.Announced()
	if !announced {
		return r
	}
	r.Active = next.Number
	r, _ = r.Retire(next.Number, now, retention)
	return r
}

// Retire limits the acceptance of the generations before number to retention. It reports whether that has
// shortened any.
func (r Ring) Retire(number uint32, now time.Time, retention time.Duration) (_ Ring, changed bool) {
	until := now.Add(max(retention, 0)).UTC()
	r.Generations = slices.Clone(r.Generations)
	for i, g := range r.Generations {
		if g.Number < number && (g.Until.IsZero() || until.Before(g.Until)) {
			r.Generations[i].Until = until
			changed = true
		}
	}
	return r, changed
}

// Accepted returns the key generations that are valid at now: the active generation, an announced
// generation, and older generations that have not expired.
func (r Ring) Accepted(now time.Time) []Generation {
	generations := make([]Generation, 0, len(r.Generations)+1)
	for _, g := range r.Generations {
		if g.Until.IsZero() || now.Before(g.Until) {
			generations = append(generations, g)
		}
	}
	return generations
}

// NextChange returns the next time at which the keys in use change: either an old key generation
// expires, or a new one has been in the JWKS long enough to sign ID tokens. It returns the zero
// time if no such change is pending.
func (r Ring) NextChange(now time.Time) time.Time {
	var next time.Time
	for _, g := range r.Accepted(now) {
		for _, at := range []time.Time{g.publicationEnd(), g.Until} {
			if at.After(now) && (next.IsZero() || at.Before(next)) {
				next = at
			}
		}
	}
	return next
}

// HasPrivateKey reports whether the active key generation has a private key for algorithm a.
func (r Ring) HasPrivateKey(a Algorithm) bool {
	for _, g := range r.Generations {
		if g.Number == r.Active {
			return len(g.Private[a]) > 0
		}
	}
	return false
}

// PrivateKeyAlgorithms returns the algorithms for which the active key generation has a private
// key.
func (r Ring) PrivateKeyAlgorithms() []Algorithm {
	var algorithms []Algorithm
	for _, a := range append(AllAlgorithms(), PS256) {
		if r.HasPrivateKey(a) {
			algorithms = append(algorithms, a)
		}
	}
	return algorithms
}
