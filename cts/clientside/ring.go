package clientside

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/internal/realm"
)

// RingID is what a ring's keys are for, and its document's id.
type RingID string

// The purposes. Client-side tokens of each kind have a ring to sign and one to
// encrypt.
const (
	AuthID            RingID = "authid"     // signs authIds
	TokenMark         RingID = "token-mark" // marks the tokens of stored sessions
	SessionSigning    RingID = "session-signing"
	SessionEncryption RingID = "session-encryption"
	JourneySigning    RingID = "journey-signing"
	JourneyEncryption RingID = "journey-encryption"
	CookieSigning     RingID = "cookie-signing"
	CookieEncryption  RingID = "cookie-encryption"
	GrantEncryption   RingID = "oauth2-encryption" // seals what applications are given
	GrantSigning      RingID = "oauth2-signing"    // signs what they check by themselves
)

// RingIDs lists them all.
func RingIDs() []RingID {
	return []RingID{
		AuthID, TokenMark, SessionSigning, SessionEncryption, JourneySigning, JourneyEncryption, CookieSigning, CookieEncryption,
		GrantEncryption, GrantSigning,
	}
}

// Tokens is the purpose of the client-side tokens that p has keys for, and which
// algorithms these have; none for the other purposes.
func (p RingID) Tokens() (Purpose, []Algorithm) {
	signing := []Algorithm{
		HS256, HS384, HS512,
		RS256, ES256, ES384, ES512,
	}
	encryption := []Algorithm{Direct, KeyWrap, OAEP}
	switch p {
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
	case AuthID, TokenMark, GrantEncryption, GrantSigning:
	}
	return 0, nil
}

// RingOf is the purpose whose ring has the key of a client-side token's algorithm.
func RingOf(tokens Purpose, a Algorithm) (RingID, bool) {
	for _, p := range RingIDs() {
		if of, algorithms := p.Tokens(); of == tokens && slices.Contains(algorithms, a) {
			return p, true
		}
	}
	return "", false
}

// Keep is how long a generation is accepted after another took its place, if
// nothing longer is configured: what it protects should be over by then.
func (p RingID) Keep() time.Duration {
	switch p {
	case AuthID, JourneySigning, JourneyEncryption:
		return 24 * time.Hour
	case GrantSigning:
		return realm.MaxGrantLifetime // for logouts: they come with ID tokens of any age
	default:
		return 30 * 24 * time.Hour
	}
}

// MaxGenerations bounds a ring: a forged authId or token is checked against
// every key of it.
const MaxGenerations = 8

var (
	// ErrRing is wrapped by what is wrong with a document.
	ErrRing = errors.New("invalid key ring document")
	// ErrRingFull says that a ring holds MaxGenerations.
	ErrRingFull = fmt.Errorf("the limit of %d accepted key generations is reached: wait until one expires, or revoke them with --keep 0s", MaxGenerations)
)

// Ring is the generations of one purpose. It is a value: its methods return
// another.
type Ring struct {
	// Active is the number of the generation that is used.
	Active uint32 `json:"active"`
	// Generations are in the order of their numbers. One behind the active one
	// is announced.
	Generations []Generation `json:"generations"`
}

// Generation is one set of keys.
type Generation struct {
	Number uint32 `json:"number"`
	// Since is when it was announced; zero for the first.
	Since time.Time `json:"since,omitzero"`
	// Until is when it is not accepted any more; zero while nothing has taken
	// its place.
	Until time.Time `json:"until,omitzero"`
	// Secret names the cluster secret that its keys follow from, empty for the first that the
	// cluster had.
	Secret string `json:"secret,omitempty"`
	// Private are its private keys, sealed.
	Private map[Algorithm][]byte `json:"private,omitempty"`
}

// FirstRing is the ring of a purpose that has no document.
func FirstRing() Ring { return Ring{Active: 1, Generations: []Generation{{Number: 1}}} }

// ringDocument is a ring as it is stored.
type ringDocument struct {
	Version int `json:"version"`
	Ring
}

const ringVersion = 1

// Encode writes the document, such as
//
//	{"version":1,"active":2,"generations":[{"number":1,"until":"2026-12-22T07:00:00Z"},{"number":2,"since":"2026-11-22T07:00:00Z"}]}
func (r Ring) Encode() []byte {
	body, err := json.Marshal(ringDocument{ringVersion, r})
	if err != nil {
		panic(fmt.Sprintf("clientside: cannot encode key ring: %v", err))
	}
	return body
}

// DecodeRing reads a ring's document. Its error is ErrRing.
func DecodeRing(body []byte) (Ring, error) {
	var d ringDocument
	if err := json.Unmarshal(body, &d); err != nil {
		return Ring{}, fmt.Errorf("%w: %w", ErrRing, err)
	}
	if d.Version != ringVersion {
		return Ring{}, fmt.Errorf("%w: unsupported version %d", ErrRing, d.Version)
	}
	all := d.Generations
	if len(all) == 0 || len(all) > MaxGenerations {
		return Ring{}, fmt.Errorf("%w: %d generations", ErrRing, len(all))
	}
	last := uint32(0)
	active := false
	for i, g := range all {
		if g.Number <= last {
			return Ring{}, fmt.Errorf("%w: generation %d follows %d", ErrRing, g.Number, last)
		}
		last = g.Number
		active = active || g.Number == d.Active
		if g.Number < d.Active && g.Until.IsZero() || g.Number >= d.Active && !g.Until.IsZero() {
			return Ring{}, fmt.Errorf("%w: generation %d has the inconsistent expiry %s while generation %d is active", ErrRing, g.Number, g.Until.Format(time.RFC3339), d.Active)
		}
		if g.Since.Year() > 9999 || g.Until.Year() > 9999 {
			return Ring{}, fmt.Errorf("%w: generation %d has a date out of range", ErrRing, g.Number)
		}
		if g.Number > d.Active && i != len(all)-1 {
			return Ring{}, fmt.Errorf("%w: generation %d is announced but is not the newest", ErrRing, g.Number)
		}
	}
	if !active {
		return Ring{}, fmt.Errorf("%w: the active generation %d is missing", ErrRing, d.Active)
	}
	return d.Ring, nil
}

// Announced returns the generation that is accepted and not used yet.
func (r Ring) Announced() (Generation, bool) {
	last := r.Generations[len(r.Generations)-1]
	return last, last.Number > r.Active
}

// Next is the number of the generation that Use would make active after
// Announce.
func (r Ring) Next() uint32 {
	if g, there := r.Announced(); there {
		return g.Number
	}
	return r.Active + 1
}

// Announce adds a generation with these private keys, whose others follow from a secret. What is not accepted any
// more goes. A ring that has one announced is returned as it is; the caller
// writes it all the same. The error is ErrRingFull.
func (r Ring) Announce(now time.Time, secret string, private map[Algorithm][]byte) (Ring, error) {
	if _, there := r.Announced(); there {
		return r, nil
	}
	all := r.Accepted(now)
	if len(all) >= MaxGenerations {
		return Ring{}, ErrRingFull
	}
	next := Generation{Number: r.Active + 1, Since: now.UTC(), Secret: secret, Private: private}
	return Ring{r.Active, append(all, next)}, nil
}

// Use makes the announced generation active. Those before it are accepted for so
// much longer, or for less if their end is set already; with nothing to keep
// they end at once. A ring with nothing announced is returned as it is.
func (r Ring) Use(now time.Time, keep time.Duration) Ring {
	next, there := r.Announced()
	if !there {
		return r
	}
	until := now.Add(max(keep, 0)).UTC()
	all := slices.Clone(r.Generations)
	for i := range all[:len(all)-1] {
		if all[i].Until.IsZero() || until.Before(all[i].Until) {
			all[i].Until = until
		}
	}
	return Ring{next.Number, all}
}

// Accepted are the generations that are taken at a time: the active one, the one
// that is announced, and those whose end is still to come.
func (r Ring) Accepted(now time.Time) []Generation {
	all := make([]Generation, 0, len(r.Generations)+1)
	for _, g := range r.Generations {
		if g.Until.IsZero() || now.Before(g.Until) {
			all = append(all, g)
		}
	}
	return all
}

// Changes is when the next generation ends by itself, or has been published; zero for never.
func (r Ring) Changes(now time.Time) time.Time {
	var next time.Time
	for _, g := range r.Accepted(now) {
		for _, at := range []time.Time{g.published(), g.Until} {
			if at.After(now) && (next.IsZero() || at.Before(next)) {
				next = at
			}
		}
	}
	return next
}

// Has reports whether the active generation has a private key for an algorithm.
func (r Ring) Has(a Algorithm) bool {
	for _, g := range r.Generations {
		if g.Number == r.Active {
			return len(g.Private[a]) > 0
		}
	}
	return false
}

// Privates lists the algorithms that the active generation has private keys for.
func (r Ring) Privates() []Algorithm {
	var all []Algorithm
	for _, a := range append(Algorithms(), PS256) {
		if r.Has(a) {
			all = append(all, a)
		}
	}
	return all
}
