package userstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// guessers are members with one store between them, whose journeys log demo in.
type guessers struct {
	store   *memoryUsers
	members []*Embedded
	effects []*effect.Runner
}

func newGuessers(t *testing.T, members int) *guessers {
	t.Helper()
	g := &guessers{store: newUsers(identity.Identity{Name: "demo", Hash: hashOf(t, horse)})}
	for range members {
		e := newEmbedded(t, EmbeddedConfig{Users: g.store, Hashing: newHashing(t, HashingConfig{Workers: 1, Queue: 4096})})
		g.members = append(g.members, e)
		r, err := effect.New(effect.Config{Users: e, Editor: *editorOf(e), Meter: &effect.Meters{}, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		g.effects = append(g.effects, r)
	}
	return g
}

// login checks a password as the nth journey, at a member.
func (g *guessers) login(ctx context.Context, n int, password identity.Secret, lockout realm.Lockout) (identity.Verdict, error) {
	verdict, _, err := g.loginOf(ctx, "demo", n, password, lockout)
	return verdict, err
}

// loginOf is login for anybody, with what is known of the user after a failure.
func (g *guessers) loginOf(ctx context.Context, user string, n int, password identity.Secret, lockout realm.Lockout) (identity.Verdict, identity.Identity, error) {
	return g.loginBy(ctx, n, node.Authenticate{User: user, Password: password, Lockout: lockout})
}

// loginBy is loginOf by any check.
func (g *guessers) loginBy(ctx context.Context, n int, check any) (identity.Verdict, identity.Identity, error) {
	e := g.effects[n%len(g.effects)]
	once := effect.Once{Journey: journey.ID{byte(n >> 8), byte(n)}, Step: 1, Until: time.Now().Add(5 * time.Minute)}
	result, err := e.Run(ctx, once, "/", check)
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	if proven, is := result.(node.Proven); is {
		result = node.Authenticated(proven)
	}
	checked := result.(node.Authenticated)
	if checked.Verdict == identity.Match || checked.Verdict == identity.Barred {
		return checked.Verdict, identity.Identity{}, nil
	}
	return checked.Verdict, checked.Identity, nil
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

func TestParallelWrongGuesses(t *testing.T) {
	const limit = 5
	g := newGuessers(t, 3)
	slow := password.Params{Memory: 8 << 10, Time: 2, Threads: 1} // so that checks meet
	hash, err := password.Make(horse, slow, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	g.store.set(identity.Identity{Name: "demo", Hash: hash})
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

// Who tries a password at many names is stopped; whoever is known at the same address, or
// gives a right password, is not.
func TestManyNamesFromOnePlace(t *testing.T) {
	g := newGuessers(t, 1)
	g.store.set(identity.Identity{Name: "known", Hash: hashOf(t, horse), Known: []string{"203.0.113.7"}})
	try := func(user string, password identity.Secret, place string, n int) (identity.Verdict, error) {
		guess := identity.Guess{Journey: identity.Mark{byte(n >> 8), byte(n)}, Policy: limited(5), Place: place, Until: time.Now().Add(time.Minute)}
		guess.Key = guess.Journey
		verdict, _, err := g.members[0].Authenticate(t.Context(), "/", user, password, guess)
		return verdict, err
	}
	for n := range atOnce {
		if verdict, err := try("demo", horse, "203.0.113.7", 2*n); err != nil || verdict != identity.Match {
			t.Fatalf("right password %d: %d, %v", n, verdict, err)
		}
		g.store.set(identity.Identity{Name: "demo", Hash: hashOf(t, horse)}) // known nowhere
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
		if verdict, err := try(tc.user, horse, tc.place, 1000); !errors.Is(err, tc.want) || tc.want == nil && verdict != identity.Match {
			t.Errorf("%s: %d, %v", name, verdict, err)
		}
	}
}

// However quick or slow a user's hash is, a refusal takes as long as that of a name that
// nobody has. Computing takes no time here.
func TestRefusalsTakeTheSameTime(t *testing.T) {
	store := newUsers(identity.Identity{Name: "old", Hash: "$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u"})
	synctest.Test(t, func(t *testing.T) {
		e := newEmbedded(t, EmbeddedConfig{Users: store})
		took := map[string]time.Duration{}
		for _, user := range []string{"old", "nobody"} {
			began := time.Now()
			if _, _, err := e.Authenticate(t.Context(), "/", user, "wrong", identity.Guess{}); err != nil {
				t.Fatal(err)
			}
			took[user] = time.Since(began)
		}
		if took["old"] != took["nobody"] || took["old"] == 0 {
			t.Errorf("refused after %v", took)
		}
	})
}

// TestPlacesAreBounded: a place is forgotten once it has nothing left, and beyond the limit
// none is counted.
func TestPlacesAreBounded(t *testing.T) {
	p, now := places{settled: map[string]time.Time{}}, time.Now()
	for n := range maxPlaces + 10 {
		if !p.take(fmt.Sprint(n), now) {
			t.Fatalf("place %d is refused", n)
		}
	}
	if len(p.settled) != maxPlaces {
		t.Errorf("%d places", len(p.settled))
	}
	if now = now.Add(time.Minute); !p.take("later", now) || len(p.settled) != 1 {
		t.Errorf("%d places after a minute", len(p.settled))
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
	if g.store.lastUpdate != nil || g.checked() != 0 {
		t.Errorf("the store was told %+v", g.store.lastUpdate)
	}
}

// A guess waits while others have all permits, no longer than its request, and
// is told that nothing is known.
func TestAGuessWaitsForItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGuessers(t, 1)
		policy := limited(1)
		hold := identity.Reserve{Journey: identity.Mark{9}, Run: 9, At: time.Now(), Policy: policy}
		if _, err := g.store.UpdateIdentity(t.Context(), "/", "demo", hold); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		var all sync.WaitGroup
		for n := range 3 {
			all.Go(func() {
				if _, err := g.login(ctx, n, horse, policy); !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("while the permit is taken: %v", err)
				}
			})
		}
		all.Wait()
		e := g.members[0]
		if len(e.guesses.lines) != 0 || e.guesses.waiting != 0 || g.checked() != 0 {
			t.Errorf("%d lines with %d guesses are left, after %d checks", len(e.guesses.lines), e.guesses.waiting, g.checked())
		}
		all.Go(func() {
			if verdict, err := g.login(t.Context(), 5, horse, policy); err != nil || verdict != identity.Match {
				t.Errorf("verdict %d, %v", verdict, err)
			}
		})
		synctest.Wait()
		settle := identity.Settle{Journey: identity.Mark{9}, Run: 9, Verdict: identity.Right}
		if _, err := g.store.UpdateIdentity(t.Context(), "/", "demo", settle); err != nil {
			t.Fatal(err)
		}
		all.Wait()
	})
}

// While journeys that erred hold all permits and check nothing, a guess does not
// wait for its whole request, nor do all that stand behind it.
func TestAGuessDoesNotWaitForPeople(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGuessers(t, 1)
		policy := limited(1)
		hold := identity.Reserve{Journey: identity.Mark{9}, Run: 9, At: time.Now(), Policy: policy}
		for _, c := range []identity.Change{hold, identity.Settle{Journey: identity.Mark{9}, Run: 9, Verdict: identity.Wrong, Until: time.Now().Add(time.Hour)}} {
			if _, err := g.store.UpdateIdentity(t.Context(), "/", "demo", c); err != nil {
				t.Fatal(err)
			}
		}
		begun := time.Now()
		var all sync.WaitGroup
		for n := range 50 {
			all.Go(func() {
				if _, err := g.login(t.Context(), n, horse, policy); !errors.Is(err, identity.ErrOverloaded) {
					t.Errorf("while people think: %v", err)
				}
			})
		}
		all.Wait()
		if took := time.Since(begun); took > 2*thinking {
			t.Errorf("it took %v", took)
		}
	})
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

// A full hashing pool has computed nothing, so the permit is given back.
func TestARefusedCheckGivesItsPermitBack(t *testing.T) {
	g := newGuessers(t, 1)
	g.members[0].hashing.Close()
	if _, err := g.login(t.Context(), 1, horse, limited(3)); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("with the pool closed: %v", err)
	}
	if who, _ := g.store.Identity(t.Context(), "/", "demo"); who.Permits != nil {
		t.Errorf("permits left: %+v", who.Permits)
	}
}

// lostReplies is a store whose every answer is lost until the request has ended.
type lostReplies struct{ *memoryUsers }

func (l lostReplies) UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	now, err := l.memoryUsers.UpdateIdentity(ctx, r, name, c)
	if once, ok := c.(identity.Once); ok {
		if _, ok := once.Change.(identity.Reserve); ok {
			<-ctx.Done()
			return identity.Identity{}, &unavailable.Error{Reason: "no answer", Unknown: true}
		}
	}
	return now, err
}

// A permit of which its guess never heard is given back, and nobody waits for that.
func TestAnUnheardPermitIsGivenBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newUsers(identity.Identity{Name: "demo", Hash: hashOf(t, horse)})
		e := newEmbedded(t, EmbeddedConfig{Users: lostReplies{store}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		guess := identity.Guess{Journey: identity.Mark{1}, Key: identity.Mark{1}, Until: time.Now().Add(time.Hour), Policy: limited(1)}
		begun := time.Now()
		if _, _, err := e.Authenticate(ctx, "/", "demo", horse, guess); err == nil {
			t.Error("a guess without a permit was checked")
		}
		if took := time.Since(begun); took > time.Second {
			t.Errorf("it took %v", took)
		}
		e.Close()
		if who, _ := store.Identity(t.Context(), "/", "demo"); store.lastUpdate == nil || who.Permits != nil {
			t.Errorf("after %+v there is %+v", store.lastUpdate, who.Permits)
		}
	})
}

// silent is a store whose leader has gone: every write fails after a while, and may have been made.
type silent struct{ *memoryUsers }

func (silent) UpdateIdentity(context.Context, realm.Name, string, identity.Change) (identity.Identity, error) {
	time.Sleep(2 * time.Second)
	return identity.Identity{}, &unavailable.Error{Reason: "no leader", Unknown: true}
}

// Who gets no permit since the store does not answer does not wait for it twice.
func TestNobodyWaitsToGiveAPermitBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEmbedded(t, EmbeddedConfig{Users: silent{newUsers(identity.Identity{Name: "demo", Hash: hashOf(t, horse)})}})
		defer e.Close()
		guess := identity.Guess{Journey: identity.Mark{1}, Key: identity.Mark{1}, Until: time.Now().Add(time.Hour), Policy: limited(1)}
		begun := time.Now()
		if _, _, err := e.Authenticate(t.Context(), "/", "demo", horse, guess); err == nil {
			t.Error("a guess without a permit was checked")
		}
		if took := time.Since(begun); took > 2*time.Second {
			t.Errorf("it took %v", took)
		}
	})
}

// What counts in the store counts once for each name, and again for another.
func TestEffectsCountOnce(t *testing.T) {
	g := newGuessers(t, 2)
	until := time.Now().Add(time.Minute)
	for _, once := range []effect.Once{
		{Journey: journey.ID{1}, Step: 1, Until: until},
		{Journey: journey.ID{2}, Step: 1, Until: until},
		{Journey: journey.ID{2}, Step: 2, Until: until},
		{Journey: journey.ID{2}, Step: 2, N: 1, Until: until},
		{Journey: journey.ID{2}, Step: 2, N: 1, Digest: [16]byte{1}, Until: until},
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
			once := effect.Once{Journey: journey.ID{byte(n >> 8), byte(n)}, Until: time.Now().Add(time.Minute)}
			var first node.Found
			for i := range 2 { // each step is run twice, and comes out the same
				result, err := g.effects[(n+i)%3].Run(t.Context(), once, "/", node.Update{User: "demo", Change: retry})
				if err != nil {
					t.Error(err)
					return
				}
				found := result.(node.Found)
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
