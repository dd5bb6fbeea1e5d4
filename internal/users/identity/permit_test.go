package identity

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
)

// store is a minimal model of the user store. It applies changes in order, and records the result of each Once
// change for replays.
type store struct {
	user    Identity
	results map[Digest][]byte
}

func newStore() *store { return &store{user: Identity{Name: "demo"}, results: map[Digest][]byte{}} }

func (s *store) update(c Change) Identity {
	once, keyed := c.(Once)
	if kept, made := s.results[once.Key]; keyed && made {
		if i, ok := once.Replay(s.user, kept); ok {
			return i
		}
	}
	s.user = Apply(s.user, c)
	if kept, ok := once.RecordResult(s.user); keyed && ok {
		s.results[once.Key] = kept
	}
	return s.user
}

// loginAttempt is a login with one password guess, which may be checked any number of times.
type loginAttempt struct {
	journey, key Digest
	attempt      Attempt
	right        bool
	runs         []uint64 // the IDs of granted checks that are not settled yet
	ended        bool
}

func (a *loginAttempt) reserve(s *store, p realm.Lockout, run uint64, at time.Time) ReserveResult {
	c := ReservePermit{Journey: a.journey, Attempt: a.attempt, CheckID: run, At: at, Policy: p}
	return c.Result(s.update(Once{Key: a.key, Change: c}))
}

func (a *loginAttempt) settle(s *store, run uint64, verdict CheckResult) {
	s.update(Once{Key: a.key, Change: SettlePermit{Journey: a.journey, CheckID: run, Outcome: verdict, Until: noon().Add(time.Hour)}})
}

func (a *loginAttempt) fail(s *store, p realm.Lockout, at time.Time) {
	key := a.key
	key[15] = 'f'
	s.update(Once{Key: key, Change: CountFailure{At: at, Policy: p, Journey: a.journey}})
	a.ended = true
}

// Even if checks are repeated and their verdicts are lost or late, wrong passwords are checked no more often than
// the limit allows. Counted failures and held permits together never exceed the limit.
func TestChecksNeverExceedTheLimit(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		policy := realm.Lockout{Enabled: true, Failures: rapid.IntRange(1, 5).Draw(rt, "limit"), Window: time.Hour}
		if rapid.Bool().Draw(rt, "temporary") {
			policy.Duration = 30 * time.Minute
		}
		s, at := newStore(), noon()
		journeys := make([]*loginAttempt, 8)
		for i := range journeys {
			journeys[i] = &loginAttempt{journey: Digest{byte(i)}, key: Digest{byte(i), 1}}
		}
		checked, run := 0, uint64(0)
		for range rapid.IntRange(1, 60).Draw(rt, "steps") {
			at = at.Add(time.Second / 2) // no permit expires
			g := rapid.SampledFrom(journeys).Draw(rt, "journey")
			switch what := rapid.IntRange(0, 5).Draw(rt, "what"); {
			case what < 3 && !g.ended:
				run++
				switch g.reserve(s, policy, run, at) {
				case PermitGranted:
					checked++
					g.runs = append(g.runs, run)
				case KnownWrong:
					if rapid.Bool().Draw(rt, "goes on") {
						g.fail(s, policy, at)
					}
				case PermitRefused, PermitsExhausted:
				}
			case what == 3 && len(g.runs) > 0:
				n := rapid.IntRange(0, len(g.runs)-1).Draw(rt, "run")
				g.settle(s, g.runs[n], Wrong)
				g.runs = append(g.runs[:n:n], g.runs[n+1:]...)
			case what == 4 && len(g.runs) > 0: // the verdict is lost or late
				g.fail(s, policy, at)
			}
			if held := s.user.Failures.Count + countChecks(s.user.Permits); s.user.Failures.Until.IsZero() && held > policy.Failures {
				rt.Fatalf("failures and permits add up to %d with a limit of %d: %+v", held, policy.Failures, s.user)
			}
		}
		if checked > policy.Failures {
			rt.Fatalf("%d checks under a limit of %d: %+v", checked, policy.Failures, s.user)
		}
	})
}

// Correct passwords all get a permit eventually, in any order, and leave no state behind.
func TestCorrectPasswordsAllGetPermits(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		policy := realm.Lockout{Enabled: true, Failures: rapid.IntRange(1, 4).Draw(rt, "limit")}
		s := newStore()
		waiting := make([]*loginAttempt, 12)
		for i := range waiting {
			waiting[i] = &loginAttempt{journey: Digest{byte(i)}, key: Digest{byte(i), 1}, right: true}
		}
		var checking []*loginAttempt
		for run := uint64(1); len(waiting)+len(checking) > 0; run++ {
			if len(waiting) > 0 && (len(checking) == 0 || rapid.Bool().Draw(rt, "asks")) {
				n := rapid.IntRange(0, len(waiting)-1).Draw(rt, "who")
				g := waiting[n]
				switch p := g.reserve(s, policy, run, noon()); {
				case p == PermitGranted:
					g.runs = []uint64{run}
					checking = append(checking, g)
					waiting = append(waiting[:n:n], waiting[n+1:]...)
				case p != PermitsExhausted || len(checking) < policy.Failures:
					rt.Fatalf("got the result %v with %d of %d permits in use", p, len(checking), policy.Failures)
				}
				continue
			}
			n := rapid.IntRange(0, len(checking)-1).Draw(rt, "done")
			checking[n].settle(s, checking[n].runs[0], Correct)
			checking = append(checking[:n:n], checking[n+1:]...)
		}
		if !reflect.DeepEqual(s.user, Identity{Name: "demo"}) {
			rt.Fatalf("left behind: %+v", s.user)
		}
	})
}

func TestPermits(t *testing.T) {
	policy := realm.Lockout{Enabled: true, Failures: 2, Window: 5 * time.Minute}
	one, other := &loginAttempt{journey: Digest{1}, key: Digest{1, 1}}, &loginAttempt{journey: Digest{2}, key: Digest{2, 1}}
	expect := func(t *testing.T, got, want ReserveResult) {
		t.Helper()
		if got != want {
			t.Fatalf("got the reserve result %d, want %d", got, want)
		}
	}
	t.Run("a journey keeps its permit for its next guess", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		one.settle(s, 1, Wrong)
		expect(t, other.reserve(s, policy, 2, noon()), PermitGranted)
		next := &loginAttempt{journey: one.journey, key: Digest{1, 2}, attempt: Attempt{Step: 1}}
		expect(t, next.reserve(s, policy, 3, noon()), PermitGranted)
		next.settle(s, 3, Correct)
		if len(s.user.Permits) != 1 {
			t.Errorf("permits = %+v", s.user.Permits)
		}
	})
	t.Run("the next guess pays for what is lost of it", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		one.settle(s, 1, Wrong)
		next := &loginAttempt{journey: one.journey, key: Digest{1, 2}, attempt: Attempt{Step: 1}}
		expect(t, next.reserve(s, policy, 2, noon()), PermitGranted)
		expect(t, other.reserve(s, policy, 3, noon()), PermitGranted)
		expect(t, next.reserve(s, policy, 4, noon()), PermitsExhausted)
	})
	t.Run("other answers to the same step pay for themselves", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		one.settle(s, 1, Wrong)
		same := &loginAttempt{journey: one.journey, key: Digest{1, 2}}
		expect(t, same.reserve(s, policy, 2, noon()), PermitGranted)
		same.settle(s, 2, Wrong)
		if countChecks(s.user.Permits) != 1 {
			t.Errorf("the same answers hold more than one check: %+v", s.user.Permits)
		}
		beside := &loginAttempt{journey: one.journey, key: Digest{1, 3}, attempt: Attempt{Answers: Digest{1}}}
		expect(t, beside.reserve(s, policy, 3, noon()), PermitGranted)
		beside.settle(s, 3, Wrong)
		expect(t, one.reserve(s, policy, 4, noon()), KnownWrong)
		expect(t, other.reserve(s, policy, 5, noon()), PermitsExhausted)
		one.fail(s, policy, noon())
		beside.fail(s, policy, noon())
		if s.user.Status != Inactive || s.user.Permits != nil {
			t.Errorf("after both have failed: %+v", s.user)
		}
	})
	t.Run("three wrong guesses of a journey are one failure", func(t *testing.T) {
		s := newStore()
		for n := range byte(3) {
			g := &loginAttempt{journey: Digest{1}, key: Digest{1, n + 1}, attempt: Attempt{Step: uint32(n)}}
			expect(t, g.reserve(s, policy, uint64(n)+1, noon()), PermitGranted)
			g.settle(s, uint64(n)+1, Wrong)
		}
		one.fail(s, policy, noon())
		if s.user.Failures.Count != 1 || s.user.Permits != nil {
			t.Errorf("stored = %+v", s.user)
		}
	})
	t.Run("a check that was not made costs nothing", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		one.settle(s, 1, NotChecked)
		if s.user.Permits != nil {
			t.Errorf("permits = %+v", s.user.Permits)
		}
	})
	t.Run("the same attempt asks again", func(t *testing.T) {
		s := newStore()
		for range 5 {
			expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		}
		if countChecks(s.user.Permits) != 1 {
			t.Errorf("permits = %+v", s.user.Permits)
		}
	})
	t.Run("a lost verdict is kept until it expires", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		expect(t, one.reserve(s, policy, 2, noon()), PermitGranted)
		expect(t, other.reserve(s, policy, 3, noon()), PermitsExhausted)
		one.settle(s, 2, Wrong)
		one.fail(s, policy, noon())
		expect(t, other.reserve(s, policy, 4, noon().Add(2*time.Minute)), PermitsExhausted)
		expect(t, other.reserve(s, policy, 5, noon().Add(time.Hour)), PermitGranted)
	})
	t.Run("a check that nothing is heard of is kept for its time", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		expect(t, one.reserve(s, policy, 2, noon().Add(time.Second)), PermitGranted)
		expect(t, other.reserve(s, policy, 3, noon().Add(PermitTTL)), PermitsExhausted)
		expect(t, other.reserve(s, policy, 4, noon().Add(PermitTTL+time.Second)), PermitGranted)
	})
	t.Run("no more than fit into a record", func(t *testing.T) {
		s, lax := newStore(), realm.Lockout{Enabled: true, Failures: 1 << 20}
		for n := range MaxPermits {
			g := &loginAttempt{journey: Digest{byte(n), byte(n >> 8)}, key: Digest{1, byte(n), byte(n >> 8)}}
			expect(t, g.reserve(s, lax, 1, noon()), PermitGranted)
		}
		more := &loginAttempt{journey: Digest{0xff, 0xff}, key: Digest{2}}
		expect(t, more.reserve(s, lax, 1, noon()), PermitsExhausted)
	})
	t.Run("a wrong guess is known to be wrong", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		one.settle(s, 1, Wrong)
		one.fail(s, policy, noon())
		expect(t, one.reserve(s, policy, 2, noon()), KnownWrong)
		if s.user.Permits != nil {
			t.Errorf("permits = %+v", s.user.Permits)
		}
	})
	t.Run("a locked account gives none", func(t *testing.T) {
		s := newStore()
		expect(t, one.reserve(s, policy, 1, noon()), PermitGranted)
		s.update(CountFailure{At: noon(), Policy: policy})
		s.update(CountFailure{At: noon(), Policy: policy})
		expect(t, one.reserve(s, policy, 2, noon()), PermitRefused)
		expect(t, other.reserve(s, policy, 3, noon()), PermitRefused)
		s.update(SetStatus{Status: Active})
		expect(t, other.reserve(s, policy, 4, noon()), PermitGranted)
	})
	t.Run("failures of an earlier window do not count", func(t *testing.T) {
		s := newStore()
		s.update(CountFailure{At: noon(), Policy: policy})
		expect(t, one.reserve(s, policy, 1, noon().Add(5*time.Minute)), PermitGranted)
		expect(t, other.reserve(s, policy, 2, noon().Add(5*time.Minute)), PermitsExhausted)
		expect(t, other.reserve(s, policy, 3, noon().Add(5*time.Minute+time.Second)), PermitGranted)
	})
	t.Run("stored as before while nobody has one", func(t *testing.T) {
		text, err := json.Marshal(Identity{Realm: "/", Name: "demo"})
		if err != nil || string(text) != `{"realm":"/","name":"demo"}` {
			t.Errorf("%s, %v", text, err)
		}
		var back Identity
		want := Identity{Name: "demo", Permits: []Permit{{Journey: Digest{1, 0xab}, CheckID: 7, Checks: 2, Failed: true, Until: noon()}}}
		if text, err = json.Marshal(want); err == nil {
			err = json.Unmarshal(text, &back)
		}
		if err != nil || !reflect.DeepEqual(back, want) {
			t.Errorf("%s reads as %+v, %v", text, back, err)
		}
	})
}

// If the limit is lowered below the current failure count, the next guess still gets a permit instead of waiting.
// If that guess is wrong, it locks the account.
func TestLoweredLockoutLimit(t *testing.T) {
	i := Identity{Failures: Failures{Count: 3, Since: noon()}}
	c := ReservePermit{Journey: Digest{1}, CheckID: 1, At: noon(), Policy: realm.Lockout{Enabled: true, Failures: 2}}
	if p := c.Result(Apply(i, c)); p != PermitGranted {
		t.Errorf("got the reserve result %d, want PermitGranted", p)
	}
}

// Wrong guesses from other IP addresses do not lock a user out at a known address. Wrong passwords from the known
// address still do, with the same limit.
func TestOtherIPsCannotLockOutKnownIP(t *testing.T) {
	for name, policy := range map[string]realm.Lockout{
		"for some time":          {Enabled: true, Failures: 3, Window: time.Hour, Duration: time.Minute, Multiplier: 2},
		"for good, as AM has it": {Enabled: true, Failures: 3, Window: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			s, n := newStore(), byte(0)
			s.user.Admin = true
			try := func(place string, verdict CheckResult) ReserveResult {
				n++
				c := ReservePermit{Journey: Digest{n}, CheckID: uint64(n), At: noon(), Policy: policy, ClientAddress: place}
				p := c.Result(s.update(Once{Key: Digest{n}, Change: c}))
				if p == PermitGranted {
					s.update(Once{Key: Digest{n}, Change: SettlePermit{Journey: Digest{n}, CheckID: uint64(n), Outcome: verdict, Until: noon().Add(time.Hour), ClientAddress: place}})
				}
				if p == PermitGranted && verdict == Correct {
					s.update(ClearFailures{})
				} else {
					s.update(CountFailure{At: noon(), Policy: policy, Journey: Digest{n}})
				}
				return p
			}
			for i, step := range []struct {
				place   string
				verdict CheckResult
				want    ReserveResult
			}{
				{"home", Correct, PermitGranted},
				{"away", Wrong, PermitGranted},
				{"away", Wrong, PermitGranted},
				{"home", Wrong, PermitGranted},
				{"away", Correct, PermitRefused},
				{"home", Correct, PermitGranted},
				{"away", Wrong, PermitGranted},
				{"away", Wrong, PermitGranted},
				{"away", Wrong, PermitGranted},
				{"away", Correct, PermitRefused},
				{"home", Wrong, PermitGranted},
				{"home", Wrong, PermitGranted},
				{"home", Wrong, PermitGranted},
				{"home", Correct, PermitRefused},
			} {
				if got := try(step.place, step.verdict); got != step.want {
					t.Fatalf("step %d: %d, want %d; stored %+v", i+1, got, step.want, s.user)
				}
			}
			if s.user.Status == Inactive || !s.user.Failures.Until.Before(noon().Add(2*time.Hour)) {
				t.Errorf("an administrator is locked out permanently: %+v", s.user)
			}
		})
	}
}

// TestClientIPRateLimitKey checks which client IP addresses share a rate limit key.
func TestClientIPRateLimitKey(t *testing.T) {
	for client, want := range map[string]string{
		"203.0.113.7": "203.0.113.7", "::ffff:203.0.113.7": "203.0.113.7", "2001:db8:1:2:3:4:5:6": "2001:db8:1:2::/64",
		"fe80::1%eth0": "fe80::/64", "": "", "pipe": "",
	} {
		if got := RateLimitKey(client); got != want {
			t.Errorf("%s: %q, want %q", client, got, want)
		}
	}
}

// A repeated Once change returns its original result and changes nothing, whatever other changes were made in
// between.
func TestRepeatedOnceChangeIsIdempotent(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		policy := realm.Lockout{Enabled: true, Failures: 3, Duration: time.Hour, Multiplier: 1}
		s, results := newStore(), map[Digest]Identity{}
		for range rapid.IntRange(1, 40).Draw(rt, "changes") {
			key := Digest{rapid.ByteRange(0, 8).Draw(rt, "key")}
			var c Change
			switch key[0] % 3 {
			case 0:
				c = CountLogin{}
			case 1:
				c = CountRetry{Node: "n", Limit: 2}
			case 2:
				c = CountFailure{At: noon().Add(time.Duration(rapid.IntRange(0, 300).Draw(rt, "at")) * time.Minute), Policy: policy}
			}
			before := s.user
			now := s.update(Once{Key: key, Change: c})
			first, again := results[key]
			if !again {
				results[key] = now
				continue
			}
			if !reflect.DeepEqual(s.user, before) {
				rt.Fatalf("repeating %T gave %+v, want the unchanged %+v", c, s.user, before)
			}
			switch c.(type) {
			case CountRetry:
				if (first.Retries["n"] > 0) != (now.Retries["n"] > 0) {
					rt.Fatalf("the retry counts were %v at first, but %v when repeated", first.Retries, now.Retries)
				}
			case CountFailure:
				if first.Status != now.Status || first.Failures.Count != now.Failures.Count || !first.Failures.Until.Equal(now.Failures.Until) {
					rt.Fatalf("the failures were %+v at first, but %+v when repeated", first.Failures, now.Failures)
				}
			}
		}
	})
}
