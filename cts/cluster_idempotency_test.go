package cts

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

func changeOf(key int, until time.Time, c identity.Change) identity.Once {
	return identity.Once{Key: identity.Digest{byte(key >> 8), byte(key)}, Until: until, Change: c}
}

func (m *member) update(t *testing.T, c identity.Change) identity.Identity {
	t.Helper()
	now, err := m.UpdateIdentity(t.Context(), "/", "u", c)
	if err != nil {
		t.Fatalf("update: %v", err)
	}
	return now
}

// countIdempotencyKeys counts the idempotency keys of user changes that the member stores.
func (m *member) countIdempotencyKeys(t *testing.T) (n int) {
	t.Helper()
	err := m.leases.LocalView(func(v state.View) error {
		return v.Keys(record.ExpiryPrefix(), nil, func(key []byte) (bool, error) {
			if d, ok := record.ParseExpiryKey(key); ok && d.Kind == record.ExpiryChange {
				n++
			}
			return true, nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// Each user change is applied exactly once, although clients retry it until it succeeds while leaders are
// partitioned or killed. The idempotency keys are deleted once no retry is possible.
func TestUserChangesApplyExactlyOnce(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		if err := c.member("a").PutIdentity(t.Context(), identity.Identity{Realm: "/", Name: "u"}, true); err != nil {
			t.Fatal(err)
		}
		until := time.Now().Add(5 * time.Minute)
		const writers, each = 8, 25
		var again atomic.Int64
		var group sync.WaitGroup
		for w := range writers {
			group.Go(func() {
				for i := range each {
					change := changeOf(w*each+i, until, identity.CountLogin{})
					for try := 0; ; try++ {
						time.Sleep(7 * time.Millisecond)
						names := c.names()
						m := c.member(names[(w+i+try)%len(names)])
						ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
						_, err := m.UpdateIdentity(ctx, "/", "u", change)
						cancel()
						if err == nil && try != 1 { // also retry some successful requests
							break
						}
						again.Add(1)
					}
				}
			})
		}
		for _, pause := range []time.Duration{30 * time.Millisecond, 2 * time.Second} {
			time.Sleep(pause)
			name, _ := c.leader()
			c.isolate(name)
			time.Sleep(3 * time.Second)
			c.heal()
		}
		name, _ := c.leader()
		c.kill(name)
		group.Wait()
		_, leader := c.leader()
		now := leader.update(t, changeOf(0, until, identity.CountLogin{}))
		if now.LoginCount != writers*each || leader.countIdempotencyKeys(t) != writers*each {
			t.Errorf("%d changes with %d retries gave a login count of %d and %d idempotency keys, want one of each per change",
				writers*each, again.Load(), now.LoginCount, leader.countIdempotencyKeys(t))
		}
		t.Logf("%d changes, %d retries", writers*each, again.Load())
		c.start(name)
		c.waitUntilFormed(3)
		if back := c.member(name); back.countIdempotencyKeys(t) != writers*each {
			t.Errorf("the restarted member has %d idempotency keys, want one per change", back.countIdempotencyKeys(t))
		}
		time.Sleep(7 * time.Minute)
		_, leader = c.leader()
		c.waitFor("end of what is remembered", func() bool { return leader.countIdempotencyKeys(t) == 0 })
	})
}
