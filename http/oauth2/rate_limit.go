package oauth2

import (
	"crypto/sha256"
	"crypto/subtle"
	"sync"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// guesses bounds how often the secret of a client is tried at this member (RFC 6749 section
// 2.3.1). It is asked about those alone that people may have thought of: nobody finds the others.
type guesses struct {
	mu  sync.Mutex
	all map[realm.SecretHash]*tries // with another secret a client begins anew
}

// tries are those of the latest while.
type tries struct {
	since time.Time
	count int
	// right is of the secret, once it was shown: whoever knows it is not kept waiting by those who
	// do not.
	right [sha256.Size]byte
}

const (
	maxTries   = 10
	triesPause = time.Minute
	maxTried   = 1000 // clients that are remembered
)

func newGuesses() *guesses { return &guesses{all: map[realm.SecretHash]*tries{}} }

// proves is realm.Client.Proves, or a *unavailable.Error when there were too many tries.
func (g *guesses) proves(c *realm.Client, secret string, now time.Time) (bool, error) {
	if !c.HasGuessableSecret() {
		return c.VerifySecret(secret, now), nil
	}
	shown := sha256.Sum256([]byte(string(c.Secret) + secret))
	t, known, err := g.begin(c.Secret, shown, now)
	if known || err != nil {
		return known, err
	}
	if !c.VerifySecret(secret, now) {
		return false, nil
	}
	current := c.Secret.Verify(secret) // the one before is good for a while only
	g.mu.Lock()
	defer g.mu.Unlock()
	t.count--
	if current {
		t.right = shown
	}
	return true, nil
}

// begin counts a try before anybody knows what comes of it: many may be under way.
func (g *guesses) begin(h realm.SecretHash, shown [sha256.Size]byte, now time.Time) (t *tries, known bool, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if t = g.all[h]; t == nil {
		if len(g.all) >= maxTried {
			clear(g.all)
		}
		t = &tries{}
		g.all[h] = t
	}
	if now.Sub(t.since) >= triesPause {
		t.since, t.count = now, 0
	}
	switch {
	case subtle.ConstantTimeCompare(t.right[:], shown[:]) == 1:
		return t, true, nil
	case t.count >= maxTries:
		return t, false, &unavailable.Error{Reason: "too many wrong secrets for a client: give the client a longer secret", RetryAfter: t.since.Add(triesPause).Sub(now)}
	}
	t.count++
	return t, false, nil
}
