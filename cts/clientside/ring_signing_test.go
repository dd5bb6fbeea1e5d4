package clientside

import (
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"
)

// made rotates a ring to a new generation that has an ES256 key.
func made(t *testing.T, r Ring, at time.Time, keep time.Duration) Ring {
	t.Helper()
	sealed, err := r.GeneratePrivateKey(GrantSigning, ES256, "", derive, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	next, err := r.DropOldestIfFull(at, time.Hour).Announce(at, "", map[Algorithm][]byte{ES256: sealed})
	if err != nil {
		t.Fatal(err)
	}
	return next.Activate(at, keep)
}

// A new key is published before it signs. An application that fetched the keys just before a rotation can therefore
// verify all signatures until its next fetch.
func TestKeysArePublicBeforeTheySign(t *testing.T) {
	const day = 24 * time.Hour
	first := made(t, InitialRing(), noon, day)
	second := made(t, first, noon.Add(day), day)
	for name, c := range map[string]struct {
		ring  Ring
		after time.Duration
		want  uint32
	}{
		"before any":                   {InitialRing(), 0, 0},
		"the first, at once":           {first, 0, 2},
		"the second, just published":   {second, day, 2},
		"the second, a little later":   {second, day + PublicationDelay - 1, 2},
		"the second, known everywhere": {second, day + PublicationDelay, 3},
		"after the first has ended":    {second, 2 * day, 3},
		"the first became known":       {made(t, first, noon.Add(day), 0), day, 3},
	} {
		now := noon.Add(c.after)
		if got := c.ring.SigningGeneration(ES256, now); got != c.want {
			t.Errorf("%s: generation %d signs, want %d", name, got, c.want)
		}
		all, err := c.ring.SigningKeys(derive, now)
		signing := slices.DeleteFunc(slices.Clone(all), func(k SigningKey) bool { return !k.Active })
		if err != nil || len(signing) != min(1, int(c.want)) {
			t.Errorf("%s: %d of %d keys sign, %v", name, len(signing), len(all), err)
		}
	}
	if at := second.NextChange(noon.Add(day)); !at.Equal(noon.Add(day + PublicationDelay)) {
		t.Errorf("NextChange = %s, want the end of the publication delay", at)
	}
	announced, err := first.Announce(noon.Add(day), "", first.Generations[1].Private)
	if err != nil || announced.SigningGeneration(ES256, noon.Add(3*day)) != 2 {
		t.Errorf("an announced key must not sign, because some members may not have it yet: %v", err)
	}
}

// Frequent rotations drop the oldest keys instead of failing, but only if ID tokens signed with those keys are no
// longer in use.
func TestFullRingDropsOnlyUnusedSigningKeys(t *testing.T) {
	r := InitialRing()
	at := noon
	for range 3 * MaxGenerations {
		r = made(t, r, at, 1000*time.Hour)
		at = at.Add(time.Hour)
	}
	if n := len(r.Accepted(at)); n != MaxGenerations {
		t.Errorf("%d generations are accepted, want MaxGenerations", n)
	}
	for range MaxGenerations {
		full, err := r.DropOldestIfFull(at, 24*time.Hour).Announce(at, "", nil)
		if errors.Is(err, ErrRingFull) {
			return
		}
		r = full.Activate(at, 1000*time.Hour)
	}
	t.Error("the ring dropped keys whose ID tokens may still be in use")
}
