package clientside

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"
)

// RealmKeys holds a sub-realm's own private keys for the generations of the GrantSigning ring. That ring
// remains the schedule of all realms, so one write rotates or revokes the keys of each. The zero value
// has no keys.
type RealmKeys struct {
	// Exclusive is true if the realm has never signed with shared keys, so it needs none of them.
	Exclusive bool `json:"exclusive,omitempty"`
	// Private replaces Generation.Private, by the number of the generation.
	Private map[uint32]map[Algorithm][]byte `json:"private,omitempty"`
}

type realmKeysDocument struct {
	Version int `json:"version"`
	RealmKeys
}

const realmKeysVersion = 1

// Encode returns the keys as a JSON document, for example:
//
//	{"version":1,"exclusive":true,"private":{"2":{"ES256":"AQ…","PS256":"AQ…","RS256":"AQ…"}}}
func (k RealmKeys) Encode() []byte {
	body, _ := json.Marshal(realmKeysDocument{Version: realmKeysVersion, RealmKeys: k}) // cannot fail for these types
	return body
}

// DecodeRealmKeys parses the result of RealmKeys.Encode. Its errors wrap ErrInvalidRing.
func DecodeRealmKeys(body []byte) (RealmKeys, error) {
	var doc realmKeysDocument
	if err := json.Unmarshal(body, &doc); err != nil {
		return RealmKeys{}, fmt.Errorf("%w: %w", ErrInvalidRing, err)
	}
	if doc.Version != realmKeysVersion {
		return RealmKeys{}, fmt.Errorf("%w: unsupported version %d", ErrInvalidRing, doc.Version)
	}
	return doc.RealmKeys, nil
}

// WithNewestPerRealm returns the ring with Generation.PerRealm set for its newest generation.
func (r Ring) WithNewestPerRealm() Ring {
	r.Generations = slices.Clone(r.Generations)
	r.Generations[len(r.Generations)-1].PerRealm = true
	return r
}

// ForRealm returns the GrantSigning ring with a realm's own keys. missing lists the generations that sign
// now or later, and for which the realm has no keys yet.
func (r Ring) ForRealm(own RealmKeys, derive DeriveFunc, now time.Time) (ring Ring, missing []Generation) {
	ring = Ring{Active: r.Active, Generations: slices.Clone(r.Generations)}
	for i, g := range ring.Generations {
		if g.PerRealm || own.Exclusive {
			ring.Generations[i].Private = own.Private[g.Number]
		}
	}
	ring = ring.WithoutUnreadableKeys(GrantSigning, derive)
	signing := r.SigningGeneration(RS256, now)
	for i, g := range r.Generations {
		if g.Number >= signing && len(ring.Generations[i].Private) < len(g.Private) {
			missing = append(missing, g)
		}
	}
	return ring, missing
}

// Generate returns a copy of k with new keys for the missing generations, and without the keys of those
// that the ring has dropped.
func (k RealmKeys) Generate(r Ring, missing []Generation, derive DeriveFunc, random io.Reader) (_ RealmKeys, err error) {
	private := map[uint32]map[Algorithm][]byte{}
	maps.Copy(private, k.Private)
	maps.DeleteFunc(private, func(number uint32, _ map[Algorithm][]byte) bool { return number < r.Generations[0].Number })
	for _, g := range missing {
		private[g.Number] = map[Algorithm][]byte{}
		for a := range g.Private {
			if private[g.Number][a], err = g.generatePrivateKey(GrantSigning, a, derive, random); err != nil {
				return RealmKeys{}, err
			}
		}
	}
	k.Private = private
	return k, nil
}
