package effect_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

func TestParallelWrongGuesses(t *testing.T) {
	const limit = 5
	g := newLockoutFixture(t, 3)
	slow := password.Params{Memory: 8 << 10, Time: 2, Threads: 1} // slow enough for the checks to overlap
	hash, err := password.Hash(testPassword, slow, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	g.store.Set(identity.Identity{Name: "demo", Hash: hash})
	var all sync.WaitGroup
	var locked atomic.Int64
	for n := range 1000 {
		all.Go(func() {
			secret := identity.Secret(fmt.Sprintf("wrong %d", n))
			switch verdict, err := g.login(t.Context(), n, secret, lockoutAfter(limit)); {
			case err != nil:
				t.Error(err)
			case verdict == identity.Locked:
				locked.Add(1)
			case verdict != identity.Mismatch:
				t.Errorf("verdict %d", verdict)
			}
		})
	}
	all.Wait()
	who, err := g.store.Identity(t.Context(), "/", "demo")
	if err != nil || g.passwordChecks() != limit || locked.Load() != 1000-limit || who.Status != identity.Inactive || who.Permits != nil {
		t.Errorf("%d checks, %d refused; stored %+v, %v", g.passwordChecks(), locked.Load(), who, err)
	}
	if verdict, _ := g.login(t.Context(), 2000, testPassword, lockoutAfter(limit)); verdict != identity.Locked || g.passwordChecks() != limit {
		t.Errorf("correct password for a locked account: got verdict %d after %d checks, want Locked without another check", verdict, g.passwordChecks())
	}
}

// An unknown username is locked after as many failures as an existing one. Each name has its own counter.
func TestUnknownNamesAreLocked(t *testing.T) {
	for _, duration := range []time.Duration{0, time.Hour} {
		g, policy := newLockoutFixture(t, 2), lockoutAfter(3)
		policy.Duration = duration
		for n := range 5 {
			var results [2]string
			for i, user := range []string{"demo", "nobody"} {
				verdict, who, err := g.loginAs(t.Context(), user, 2*n+i, "wrong", policy)
				if who.Locked(time.Now()) {
					who.Failures.Count = 0 // the count is not shown for a locked account
				}
				results[i] = fmt.Sprint(verdict == identity.Locked, who.Locked(time.Now()), who.Status == identity.Inactive, who.Failures.Count, err)
			}
			if results[0] != results[1] || strings.HasPrefix(results[0], "true") != (n >= 3) {
				t.Errorf("guess %d: got %s for an existing user, and %s for an unknown user", n+1, results[0], results[1])
			}
		}
		if verdict, _, err := g.loginAs(t.Context(), "somebody else", 100, "wrong", policy); verdict != identity.Unknown || err != nil {
			t.Errorf("another unknown name: got verdict %d, %v; want Unknown", verdict, err)
		}
	}
}

func TestParallelRightPasswords(t *testing.T) {
	g := newLockoutFixture(t, 3)
	var all sync.WaitGroup
	for n := range 1000 {
		all.Go(func() {
			if verdict, err := g.login(t.Context(), n, testPassword, lockoutAfter(2)); err != nil || verdict != identity.Match {
				t.Errorf("got verdict %d, %v; want Match", verdict, err)
			}
		})
	}
	all.Wait()
	if who, err := g.store.Identity(t.Context(), "/", "demo"); err != nil || who.Permits != nil || who.Failures.Count != 0 {
		t.Errorf("stored %+v, %v; want no permits and no failures", who, err)
	}
}

// With lockout disabled, a login needs no permit and writes nothing to the store.
func TestGuessesWithoutLockoutCostNothing(t *testing.T) {
	g := newLockoutFixture(t, 1)
	off := lockoutAfter(1)
	off.Enabled = false
	if verdict, err := g.login(t.Context(), 1, testPassword, off); err != nil || verdict != identity.Match {
		t.Errorf("got verdict %d, %v; want Match", verdict, err)
	}
	if g.store.LastUpdate != nil || g.passwordChecks() != 0 {
		t.Errorf("the store received the update %+v, want no update and no permit", g.store.LastUpdate)
	}
}

// A wrong password is not checked again when its step is repeated.
func TestAWrongGuessIsCheckedOnce(t *testing.T) {
	g := newLockoutFixture(t, 2)
	for range 3 {
		verdict, err := g.login(t.Context(), 1, "wrong", lockoutAfter(3))
		if err != nil || verdict != identity.Mismatch {
			t.Errorf("got verdict %d, %v; want Mismatch", verdict, err)
		}
	}
	if who, _ := g.store.Identity(t.Context(), "/", "demo"); g.passwordChecks() != 1 || who.Failures.Count != 1 || who.Permits != nil {
		t.Errorf("%d checks, stored %+v", g.passwordChecks(), who)
	}
}

// An effect that increments a stored counter does so once for each distinct Invocation, however often it is run.
func TestEffectsCountOnce(t *testing.T) {
	g := newLockoutFixture(t, 2)
	until := time.Now().Add(time.Minute)
	for _, once := range []effect.Invocation{
		{Journey: journey.ID{1}, Step: 1, Expires: until},
		{Journey: journey.ID{2}, Step: 1, Expires: until},
		{Journey: journey.ID{2}, Step: 2, Expires: until},
		{Journey: journey.ID{2}, Step: 2, Index: 1, Expires: until},
		{Journey: journey.ID{2}, Step: 2, Index: 1, Digest: [16]byte{1}, Expires: until},
	} {
		for i := range 4 { // alternate between two members, as after a failover
			effect := node.Update{User: "demo", Change: identity.CountLogin{}}
			if _, err := g.effects[i%2].Run(t.Context(), once, "/", effect); err != nil {
				t.Error(err)
			}
		}
	}
	if who, _ := g.store.Identity(t.Context(), "/", "demo"); who.LoginCount != 5 {
		t.Errorf("5 logins, each run 4 times, are counted as %d", who.LoginCount)
	}
}

// A retry limit allows exactly the configured number of passes, even if they are concurrent.
func TestParallelRetries(t *testing.T) {
	const limit, passes = 7, 1000
	g := newLockoutFixture(t, 3)
	retry := identity.CountRetry{Node: "n", Limit: limit}
	var passed atomic.Int64
	var all sync.WaitGroup
	for n := range passes {
		all.Go(func() {
			once := effect.Invocation{Journey: journey.ID{byte(n >> 8), byte(n)}, Expires: time.Now().Add(time.Minute)}
			var first node.UserResult
			for i := range 2 { // run each step twice, and expect the same result
				result, err := g.effects[(n+i)%3].Run(t.Context(), once, "/", node.Update{User: "demo", Change: retry})
				if err != nil {
					t.Error(err)
					return
				}
				found := result.(node.UserResult)
				if i == 0 {
					first = found
				} else if found.Identity.Retries["n"] != first.Identity.Retries["n"] {
					t.Errorf("pass %d: count %d, then %d", n, first.Identity.Retries["n"], found.Identity.Retries["n"])
				}
			}
			if first.Identity.Retries["n"] > 0 {
				passed.Add(1)
			}
		})
	}
	all.Wait()
	// The counter restarts after each rejection.
	if want := int64(passes - passes/(limit+1)); passed.Load() != want {
		t.Errorf("%d of %d passed, want %d", passed.Load(), passes, want)
	}
}
