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
	g := newGuessers(t, 3)
	slow := password.Params{Memory: 8 << 10, Time: 2, Threads: 1} // so that checks meet
	hash, err := password.Hash(horse, slow, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	g.store.Set(identity.Identity{Name: "demo", Hash: hash})
	var all sync.WaitGroup
	var locked atomic.Int64
	for n := range 1000 {
		all.Go(func() {
			secret := identity.Secret(fmt.Sprintf("wrong %d", n))
			switch verdict, err := g.login(t.Context(), n, secret, limited(limit)); {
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
	if err != nil || g.checked() != limit || locked.Load() != 1000-limit || who.Status != identity.Inactive || who.Permits != nil {
		t.Errorf("%d checks, %d refused; stored %+v, %v", g.checked(), locked.Load(), who, err)
	}
	if verdict, _ := g.login(t.Context(), 2000, horse, limited(limit)); verdict != identity.Locked || g.checked() != limit {
		t.Errorf("the right password of a locked account: %d, after %d checks", verdict, g.checked())
	}
}

// A name that no user has is locked as one that is there, after as many checks, and counts by
// itself.
func TestUnknownNamesAreLocked(t *testing.T) {
	for _, duration := range []time.Duration{0, time.Hour} {
		g, policy := newGuessers(t, 2), limited(3)
		policy.Duration = duration
		for n := range 5 {
			var told [2]string
			for i, user := range []string{"demo", "nobody"} {
				verdict, who, err := g.loginOf(t.Context(), user, 2*n+i, "wrong", policy)
				if who.Locked(time.Now()) {
					who.Failures.Count = 0 // nobody is told
				}
				told[i] = fmt.Sprint(verdict == identity.Locked, who.Locked(time.Now()), who.Status == identity.Inactive, who.Failures.Count, err)
			}
			if told[0] != told[1] || strings.HasPrefix(told[0], "true") != (n >= 3) {
				t.Errorf("guess %d: %s for a user, %s for nobody", n+1, told[0], told[1])
			}
		}
		if verdict, _, err := g.loginOf(t.Context(), "somebody else", 100, "wrong", policy); verdict != identity.Unknown || err != nil {
			t.Errorf("another name: %d, %v", verdict, err)
		}
	}
}

func TestParallelRightPasswords(t *testing.T) {
	g := newGuessers(t, 3)
	var all sync.WaitGroup
	for n := range 1000 {
		all.Go(func() {
			if verdict, err := g.login(t.Context(), n, horse, limited(2)); err != nil || verdict != identity.Match {
				t.Errorf("verdict %d, %v", verdict, err)
			}
		})
	}
	all.Wait()
	if who, err := g.store.Identity(t.Context(), "/", "demo"); err != nil || who.Permits != nil || who.Failures.Count != 0 {
		t.Errorf("stored %+v, %v", who, err)
	}
}

// Without the lockout a login takes no permit and the store is not asked.
func TestGuessesWithoutLockoutCostNothing(t *testing.T) {
	g := newGuessers(t, 1)
	off := limited(1)
	off.Enabled = false
	if verdict, err := g.login(t.Context(), 1, horse, off); err != nil || verdict != identity.Match {
		t.Errorf("verdict %d, %v", verdict, err)
	}
	if g.store.LastUpdate != nil || g.checked() != 0 {
		t.Errorf("the store was told %+v", g.store.LastUpdate)
	}
}

// A guess that was found wrong is not checked again when its step is.
func TestAWrongGuessIsCheckedOnce(t *testing.T) {
	g := newGuessers(t, 2)
	for range 3 {
		verdict, err := g.login(t.Context(), 1, "wrong", limited(3))
		if err != nil || verdict != identity.Mismatch {
			t.Errorf("verdict %d, %v", verdict, err)
		}
	}
	if who, _ := g.store.Identity(t.Context(), "/", "demo"); g.checked() != 1 || who.Failures.Count != 1 || who.Permits != nil {
		t.Errorf("%d checks, stored %+v", g.checked(), who)
	}
}

// What counts in the store counts once for each name, and again for another.
func TestEffectsCountOnce(t *testing.T) {
	g := newGuessers(t, 2)
	until := time.Now().Add(time.Minute)
	for _, once := range []effect.Invocation{
		{Journey: journey.ID{1}, Step: 1, Expires: until},
		{Journey: journey.ID{2}, Step: 1, Expires: until},
		{Journey: journey.ID{2}, Step: 2, Expires: until},
		{Journey: journey.ID{2}, Step: 2, Index: 1, Expires: until},
		{Journey: journey.ID{2}, Step: 2, Index: 1, Digest: [16]byte{1}, Expires: until},
	} {
		for i := range 4 { // at the owner, and again where the journey went
			effect := node.Update{User: "demo", Change: identity.CountLogin{}}
			if _, err := g.effects[i%2].Run(t.Context(), once, "/", effect); err != nil {
				t.Error(err)
			}
		}
	}
	if who, _ := g.store.Identity(t.Context(), "/", "demo"); who.LoginCount != 5 {
		t.Errorf("5 logins, each made 4 times, are counted as %d", who.LoginCount)
	}
}

// Passes of a retry limit at the same time are exactly as many as it says.
func TestParallelRetries(t *testing.T) {
	const limit, passes = 7, 1000
	g := newGuessers(t, 3)
	retry := identity.CountRetry{Node: "n", Limit: limit}
	var passed atomic.Int64
	var all sync.WaitGroup
	for n := range passes {
		all.Go(func() {
			once := effect.Invocation{Journey: journey.ID{byte(n >> 8), byte(n)}, Expires: time.Now().Add(time.Minute)}
			var first node.UserResult
			for i := range 2 { // each step is run twice, and comes out the same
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
	// After each reject the counter begins again.
	if want := int64(passes - passes/(limit+1)); passed.Load() != want {
		t.Errorf("%d of %d passed, want %d", passed.Load(), passes, want)
	}
}
