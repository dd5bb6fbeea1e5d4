package userstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore/userstoretest"
)

// guessers is a set of members that share one store, which contains the user "demo".
type guessers struct {
	store   *userstoretest.Users
	members []*Embedded
}

func newGuessers(t *testing.T, members int) *guessers {
	t.Helper()
	g := &guessers{store: userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)})}
	for range members {
		g.members = append(g.members, newEmbedded(t, EmbeddedConfig{Users: g.store, HashPool: newHashing(t, HashPoolConfig{Workers: 1, Queue: 4096})}))
	}
	return g
}

// login checks the password of "demo" on behalf of the nth login.
func (g *guessers) login(ctx context.Context, n int, password identity.Secret, lockout realm.Lockout) (identity.Verdict, error) {
	mark := identity.Digest{1, byte(n >> 8), byte(n)}
	guess := identity.Guess{
		Journey: mark, Key: mark, Attempt: identity.Attempt{Step: 1, Answers: mark},
		Until: time.Now().Add(5 * time.Minute), Policy: lockout, Authenticator: identity.PasswordAuthenticator,
	}
	verdict, _, err := g.members[n%len(g.members)].Authenticate(ctx, "/", "demo", password, guess)
	return verdict, err
}

func (g *guessers) checked() (n uint64) {
	for _, m := range g.members {
		n += m.Metrics().Checked
	}
	return n
}

func limited(failures int) realm.Lockout {
	return realm.Lockout{Enabled: true, Failures: failures, Window: 5 * time.Minute, Multiplier: 1}
}

// An IP address that tries passwords for many usernames is rate limited. Correct passwords do not count toward the
// limit, and users who are known at that address are exempt.
func TestPasswordSprayingIsRateLimited(t *testing.T) {
	g := newGuessers(t, 1)
	g.store.Set(identity.Identity{Name: "known", Hash: hashOf(t, testPassword), KnownAddresses: []string{"203.0.113.7"}})
	try := func(user string, password identity.Secret, place string, n int) (identity.Verdict, error) {
		guess := identity.Guess{Journey: identity.Digest{byte(n >> 8), byte(n)}, Policy: limited(5), ClientAddress: place, Until: time.Now().Add(time.Minute)}
		guess.Key = guess.Journey
		verdict, _, err := g.members[0].Authenticate(t.Context(), "/", user, password, guess)
		return verdict, err
	}
	for n := range rateLimitBurst {
		if verdict, err := try("demo", testPassword, "203.0.113.7", 2*n); err != nil || verdict != identity.Match {
			t.Fatalf("correct password %d: got verdict %d, %v; want Match", n, verdict, err)
		}
		g.store.Set(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)}) // forget the user's known addresses
		if verdict, err := try(fmt.Sprint("nobody", n), "wrong", "203.0.113.7", 2*n+1); err != nil || verdict != identity.Unknown {
			t.Fatalf("guess %d: %d, %v", n, verdict, err)
		}
	}
	for name, tc := range map[string]struct {
		user, place string
		want        error
	}{
		"one more":        {"demo", "203.0.113.7", identity.ErrOverloaded},
		"known there":     {"known", "203.0.113.7", nil},
		"another address": {"demo", "203.0.113.8", nil},
	} {
		if verdict, err := try(tc.user, testPassword, tc.place, 1000); !errors.Is(err, tc.want) || tc.want == nil && verdict != identity.Match {
			t.Errorf("%s: %d, %v", name, verdict, err)
		}
	}
}

// Header logins cannot use up the rate limit of their IP address for logins in progress, and both
// together get no more attempts than the limit.
func TestRateLimitReservesAttemptsForLoginsInProgress(t *testing.T) {
	store := userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)})
	synctest.Test(t, func(t *testing.T) { // the fake clock does not advance, so the limit does not refill
		e, n := newEmbedded(t, EmbeddedConfig{Users: store}), 0
		try := func(ctx context.Context, user string) (identity.Verdict, error) {
			n++
			login := identity.Digest{byte(n)}
			guess := identity.Guess{Journey: login, Key: login, Policy: limited(5), ClientAddress: "203.0.113.7", Until: time.Now().Add(time.Minute)}
			verdict, _, err := e.Authenticate(ctx, "/", user, testPassword, guess)
			return verdict, err
		}
		checked := 0
		flood := func(ctx context.Context) {
			for range rateLimitBurst {
				if _, err := try(ctx, fmt.Sprint("nobody", n)); err == nil {
					checked++
				}
			}
		}
		flood(WithNewLogin(t.Context()))
		if verdict, err := try(t.Context(), "demo"); err != nil || verdict != identity.Match {
			t.Errorf("login in progress after a flood of header logins: verdict %d, error %v", verdict, err)
		}
		if flood(t.Context()); checked != rateLimitBurst {
			t.Errorf("%d wrong passwords were checked, want %d", checked, rateLimitBurst)
		}
	})
}

// A wrong password takes as long to reject as an unknown username, however fast or slow the user's hash is. Under
// the fake clock, hashing itself takes no time.
func TestRefusalsTakeTheSameTime(t *testing.T) {
	costlier, err := password.Hash(testPassword, password.Params{Memory: 64, Time: 2, Threads: 1}, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	for name, hash := range map[string]identity.Hash{"outdated": "$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u", "costlier": costlier} {
		store := userstoretest.New(identity.Identity{Name: name, Hash: hash})
		synctest.Test(t, func(t *testing.T) {
			e := newEmbedded(t, EmbeddedConfig{Users: store})
			took := map[string]time.Duration{}
			for _, user := range []string{name, "nobody"} {
				began := time.Now()
				if _, _, err := e.Authenticate(t.Context(), "/", user, "wrong", identity.Guess{}); err != nil {
					t.Fatal(err)
				}
				took[user] = time.Since(began)
			}
			if took[name] != took["nobody"] || took[name] == 0 {
				t.Errorf("the rejections took %v, want equal, nonzero times", took)
			}
		})
	}
}

// While other logins hold all permits, a guess waits until its request's deadline, and then gets an error instead
// of a verdict.
func TestGuessWaitsForPermitUntilDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGuessers(t, 1)
		policy := limited(1)
		hold := identity.ReservePermit{Journey: identity.Digest{9}, CheckID: 9, At: time.Now(), Policy: policy}
		if _, err := g.store.UpdateIdentity(t.Context(), "/", "demo", hold); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		var all sync.WaitGroup
		for n := range 3 {
			all.Go(func() {
				if _, err := g.login(ctx, n, testPassword, policy); !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("while the permit is held: got %v, want DeadlineExceeded", err)
				}
			})
		}
		all.Wait()
		e := g.members[0]
		if len(e.lockout.queues) != 0 || e.lockout.waiting != 0 || g.checked() != 0 {
			t.Errorf("%d queues with %d waiting guesses remain after %d checks, want none", len(e.lockout.queues), e.lockout.waiting, g.checked())
		}
		all.Go(func() {
			if verdict, err := g.login(t.Context(), 5, testPassword, policy); err != nil || verdict != identity.Match {
				t.Errorf("after the permit was released: got verdict %d, %v; want Match", verdict, err)
			}
		})
		synctest.Wait()
		settle := identity.SettlePermit{Journey: identity.Digest{9}, CheckID: 9, Outcome: identity.Correct}
		if _, err := g.store.UpdateIdentity(t.Context(), "/", "demo", settle); err != nil {
			t.Fatal(err)
		}
		all.Wait()
	})
}

// If all permits are held by idle logins that have entered a wrong password, waiting guesses are all rejected
// after a short timeout. They do not wait until their request's deadline.
func TestGuessDoesNotWaitForIdleLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGuessers(t, 1)
		policy := limited(1)
		hold := identity.ReservePermit{Journey: identity.Digest{9}, CheckID: 9, At: time.Now(), Policy: policy}
		for _, c := range []identity.Change{hold, identity.SettlePermit{Journey: identity.Digest{9}, CheckID: 9, Outcome: identity.Wrong, Until: time.Now().Add(time.Hour)}} {
			if _, err := g.store.UpdateIdentity(t.Context(), "/", "demo", c); err != nil {
				t.Fatal(err)
			}
		}
		begun := time.Now()
		var all sync.WaitGroup
		for n := range 50 {
			all.Go(func() {
				if _, err := g.login(t.Context(), n, testPassword, policy); !errors.Is(err, identity.ErrOverloaded) {
					t.Errorf("while an idle login holds the permit: got %v, want ErrOverloaded", err)
				}
			})
		}
		all.Wait()
		if took := time.Since(begun); took > 2*idlePermitTimeout {
			t.Errorf("the rejections took %v, want at most twice idlePermitTimeout", took)
		}
	})
}

// If the hash pool rejects a check, no password was tested, so the permit is released.
func TestRejectedCheckReleasesPermit(t *testing.T) {
	g := newGuessers(t, 1)
	g.members[0].hashPool.Close()
	if _, err := g.login(t.Context(), 1, testPassword, limited(3)); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("with the pool closed: %v", err)
	}
	if who, _ := g.store.Identity(t.Context(), "/", "demo"); who.Permits != nil {
		t.Errorf("permits left: %+v", who.Permits)
	}
}

// lostReplies is a store that applies a permit reservation but loses the response, so the request times out.
type lostReplies struct{ *userstoretest.Users }

func (l lostReplies) UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	now, err := l.Users.UpdateIdentity(ctx, r, name, c)
	if once, ok := c.(identity.Once); ok {
		if _, ok := once.Change.(identity.ReservePermit); ok {
			<-ctx.Done()
			return identity.Identity{}, &unavailable.Error{Reason: "no answer", Unknown: true}
		}
	}
	return now, err
}

// If the response to a reservation is lost, the permit is released in the background, without delaying the caller.
func TestPermitIsReleasedAfterLostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)})
		e := newEmbedded(t, EmbeddedConfig{Users: lostReplies{store}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		guess := identity.Guess{Journey: identity.Digest{1}, Key: identity.Digest{1}, Until: time.Now().Add(time.Hour), Policy: limited(1)}
		begun := time.Now()
		if _, _, err := e.Authenticate(ctx, "/", "demo", testPassword, guess); err == nil {
			t.Error("a guess without a permit was checked")
		}
		if took := time.Since(begun); took > time.Second {
			t.Errorf("Authenticate took %v, want at most the request's timeout", took)
		}
		e.Close()
		if who, _ := store.Identity(t.Context(), "/", "demo"); store.LastUpdate == nil || who.Permits != nil {
			t.Errorf("after the update %+v, the permits are %+v; want none", store.LastUpdate, who.Permits)
		}
	})
}

// silent is a store without a leader: every write fails after two seconds, with an unknown outcome.
type silent struct{ *userstoretest.Users }

func (silent) UpdateIdentity(context.Context, realm.Name, string, identity.Change) (identity.Identity, error) {
	time.Sleep(2 * time.Second)
	return identity.Identity{}, &unavailable.Error{Reason: "no leader", Unknown: true}
}

// If the reservation fails because the store does not respond, the caller does not also wait for the release to
// fail.
func TestCallerDoesNotWaitForPermitRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEmbedded(t, EmbeddedConfig{Users: silent{userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)})}})
		defer e.Close()
		guess := identity.Guess{Journey: identity.Digest{1}, Key: identity.Digest{1}, Until: time.Now().Add(time.Hour), Policy: limited(1)}
		begun := time.Now()
		if _, _, err := e.Authenticate(t.Context(), "/", "demo", testPassword, guess); err == nil {
			t.Error("a guess without a permit was checked")
		}
		if took := time.Since(begun); took > 2*time.Second {
			t.Errorf("Authenticate took %v, want at most the 2s of one failed write", took)
		}
	})
}
