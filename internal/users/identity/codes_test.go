package identity

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
)

func TestCodePolicy(t *testing.T) {
	policy := func(failures int, duration time.Duration, multiplier int) realm.Lockout {
		return realm.Lockout{Enabled: true, Failures: failures, Duration: duration, Multiplier: multiplier}
	}
	for name, tc := range map[string]struct{ given, want realm.Lockout }{
		"lockout is off":  {realm.Lockout{Failures: 3, Duration: time.Second}, policy(10, 5*time.Minute, 2)},
		"no limit":        {policy(0, time.Second, 1), policy(10, 5*time.Minute, 2)},
		"a lenient limit": {policy(1000, time.Minute, 1), policy(10, time.Minute, 2)},
		"a strict limit":  {policy(3, time.Minute, 4), policy(3, time.Minute, 4)},
		"permanent locks": {policy(5, 0, 1), policy(5, time.Hour, 2)},
		"a time window":   {realm.Lockout{Enabled: true, Failures: 5, Duration: time.Minute, Window: time.Minute}, policy(5, time.Minute, 2)},
	} {
		if got := CodePolicy(tc.given); got != tc.want {
			t.Errorf("%s: %+v, want %+v", name, got, tc.want)
		}
	}
}

// settleWrong reports a wrong guess as this release does: the failure is counted immediately.
func (a *loginAttempt) settleWrong(s *store, p realm.Lockout, run uint64) {
	c := SettlePermit{Journey: a.journey, CheckID: run, Outcome: Wrong, Count: &CountFailure{At: noon(), Policy: p}}
	s.update(Once{Key: a.key, Change: c})
}

// A wrong guess turns its permit into a failure, once, so an abandoned login holds no permit.
func TestSettleCountsAWrongGuessOnce(t *testing.T) {
	s, policy, g := newStore(), realm.Lockout{Enabled: true, Failures: 3}, loginAttempt{journey: Digest{1}, key: Digest{1}}
	g.reserve(s, policy, 1, noon())
	for range 2 {
		if g.settleWrong(s, policy, 1); s.user.Failures.Count != 1 || s.user.Permits != nil {
			t.Errorf("stored %+v, want one counted failure and no permits", s.user)
		}
	}
	if p := g.reserve(s, policy, 2, noon()); p != KnownWrong {
		t.Errorf("repeating the guess got the result %d, want KnownWrong", p)
	}
}

// A guess whose permit has expired still counts, and does not release the permit of a later check.
func TestSettleAfterThePermitExpired(t *testing.T) {
	s, policy := newStore(), realm.Lockout{Enabled: true, Failures: 3}
	slow, next := loginAttempt{journey: Digest{1}, key: Digest{1}}, loginAttempt{journey: Digest{1}, key: Digest{2}, attempt: Attempt{Step: 2}}
	slow.reserve(s, policy, 1, noon().Add(-2*PermitTTL))
	next.reserve(s, policy, 2, noon())
	if slow.settleWrong(s, policy, 1); s.user.Failures.Count != 1 || len(s.user.Permits) != 1 || s.user.Permits[0].CheckID != 2 {
		t.Errorf("stored %+v, want one failure and the later check's permit", s.user)
	}
}

// However logins and their steps interleave, wrong guesses get exactly as many checks as the limit allows.
func TestEachWrongGuessCounts(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s, policy := newStore(), realm.Lockout{Enabled: true, Failures: rapid.IntRange(1, 5).Draw(rt, "limit"), Duration: time.Hour}
		running, checks, run := map[byte]*loginAttempt{}, 0, uint64(0)
		move := func(login byte) {
			if g := running[login]; g != nil {
				g.settleWrong(s, policy, g.runs[0])
				delete(running, login)
				return
			}
			run++
			g := &loginAttempt{journey: Digest{login}, key: Digest{byte(run)}, attempt: Attempt{Step: uint32(run)}, runs: []uint64{run}}
			if g.reserve(s, policy, run, noon()) == PermitGranted {
				running[login] = g
				checks++
			}
		}
		for _, login := range rapid.SliceOfN(rapid.ByteRange(1, 6), 0, 40).Draw(rt, "logins") {
			move(login)
		}
		for login := range running {
			move(login)
		}
		for range 2 * policy.Failures {
			move(1)
		}
		if checks != policy.Failures || !s.user.Locked(noon()) || s.user.Permits != nil {
			rt.Fatalf("got %d checks with a limit of %d; stored %+v", checks, policy.Failures, s.user)
		}
	})
}
