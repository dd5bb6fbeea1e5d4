package clientside

import (
	"crypto"
	"fmt"
	"time"
)

// PublicationDelay is how long a new ID token key is published in the JWKS before it starts
// signing. Applications may cache the JWKS for less than this time.
const PublicationDelay = time.Hour

// publicationEnd returns the time from which the generation's keys may sign ID tokens, which is
// PublicationDelay after they appeared in the JWKS. It returns the zero time for the first
// generation, which needs no delay.
func (g Generation) publicationEnd() time.Time {
	if g.Since.IsZero() {
		return time.Time{}
	}
	return g.Since.Add(PublicationDelay)
}

// GrantAlgorithms returns the algorithms for which the GrantSigning ring has private keys.
func GrantAlgorithms() []Algorithm { return []Algorithm{RS256, PS256, ES256} }

// SigningKey is a key pair from the GrantSigning ring, which signs ID tokens.
type SigningKey struct {
	Algorithm Algorithm
	Private   crypto.Signer
	Active    bool // true if the key signs new tokens; otherwise it is only published
}

// SigningKeys decrypts and returns the ID token signing keys that are accepted at now. For each
// algorithm, one of the keys is marked as active.
func (r Ring) SigningKeys(derive DeriveFunc, now time.Time) ([]SigningKey, error) {
	var keys []SigningKey
	for _, a := range GrantAlgorithms() {
		signing := r.SigningGeneration(a, now)
		for _, g := range r.Accepted(now) {
			if len(g.Private[a]) == 0 {
				continue
			}
			private, err := openPrivateKey(derive.forSecret(g.Secret), GrantSigning.keyID(a, g.Number), g.Private[a])
			if err != nil {
				return nil, fmt.Errorf("private key %s: %w", GrantSigning.keyID(a, g.Number), err)
			}
			keys = append(keys, SigningKey{a, private, g.Number == signing})
		}
	}
	return keys, nil
}

// SigningGeneration returns the number of the key generation that signs ID tokens with algorithm a,
// or zero if there is none. It picks the newest activated generation whose public key has been in
// the JWKS for PublicationDelay. If none has, as after older keys were revoked, it picks the oldest
// generation that is still accepted.
func (r Ring) SigningGeneration(a Algorithm, now time.Time) uint32 {
	var signing uint32
	for _, g := range r.Accepted(now) {
		if g.Number <= r.Active && len(g.Private[a]) > 0 && (signing == 0 || !now.Before(g.publicationEnd())) {
			signing = g.Number
		}
	}
	return signing
}

// DropOldestIfFull makes room for a rotation of the ID token signing keys. If the ring is full, it
// removes the oldest key generation, provided that this generation stopped signing more than
// tokenLifetime ago. Old generations are otherwise retained, because a logout request may carry an
// old ID token.
func (r Ring) DropOldestIfFull(now time.Time, tokenLifetime time.Duration) Ring {
	generations := r.Accepted(now)
	if len(generations) == MaxGenerations && now.After(generations[1].publicationEnd().Add(tokenLifetime)) {
		generations = generations[1:]
	}
	return Ring{r.Active, generations}
}
