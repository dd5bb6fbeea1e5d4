package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/internal/testenv"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// loadFor runs a load on a fake cluster for at least d and 800 requests, and then reads all sessions.
func loadFor(t *testing.T, c *fakeCluster, d time.Duration) *Load {
	t.Helper()
	l, err := New(Config{
		BaseURLs: c.baseURLs(), Dial: c.dial(), Operator: "operator", Seed: 1, Pause: 2 * time.Millisecond, Timeout: time.Second, HedgeProbability: 0.3, UseApp: true,
	})
	must(t, err)
	must(t, l.Prepare(t.Context()))
	runUntil(t, l, func() bool { return l.Now() >= d && len(l.History()) >= 800 })
	c.clearFaults()
	must(t, l.ReadAllSessions(t.Context()))
	return l
}

// TestLoadAndVerdict checks that the load finds no violation in a correct cluster, and that it reports each
// injected violation with the right message.
func TestLoadAndVerdict(t *testing.T) {
	testenv.SkipUnlessSlow(t, "generates load in real time")
	for name, tc := range map[string]struct {
		faults fakeFaults
		want   []string // parts of the error; empty if none is expected
	}{
		"well":                       {},
		"sessions lost":              {fakeFaults{lose: true}, []string{"are lost", "not linearizable"}},
		"logouts not done":           {fakeFaults{ignoreLogout: true}, []string{"valid after their acknowledged logout", "not linearizable"}},
		"a member with stale reads":  {fakeFaults{stale: true}, []string{"valid after their acknowledged logout", "valid on some members", "not linearizable"}},
		"a good session is invalid":  {fakeFaults{deny: true}, []string{"were rejected", "not linearizable"}},
		"a good login is refused":    {fakeFaults{deny401: true}, []string{"were rejected"}},
		"two sessions of one step":   {fakeFaults{duplicateSession: true}, []string{"issued two session tokens"}},
		"applications after logouts": {fakeFaults{keepAccessTokens: true}, []string{"valid after their acknowledged logout", "not linearizable"}},
		"a code that is good twice":  {fakeFaults{reusableCode: true}, []string{"responses were invalid"}},
		"503 without a time":         {fakeFaults{noRetryAfter: true}, []string{"responses were invalid"}},
		"503 is no broken promise":   {faults: fakeFaults{refuse: true}},
		"neither is a connection":    {faults: fakeFaults{dropConnection: true}},
		"everything that may happen": {faults: fakeFaults{dropConnection: true, refuse: true}},
	} {
		t.Run(name, func(t *testing.T) {
			// A busy machine needs longer to make enough requests and to trigger the fault.
			var wrong []string
			for d := 100 * time.Millisecond; d < 10*time.Second; d *= 2 {
				if wrong = judged(t, loadFor(t, newFake(t, 3, tc.faults), d), tc.want, tc.faults.noRetryAfter); wrong == nil {
					return
				}
			}
			t.Error(strings.Join(wrong, "\n"))
		})
	}
}

// judged returns what the run still lacks: enough requests, or a wanted part of the verdict. If want is empty, any
// violation fails the test immediately.
func judged(t *testing.T, l *Load, want []string, rude bool) (wrong []string) {
	t.Helper()
	complain := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }
	v := history.CheckSessions(l.History(), 3)
	if v.Acknowledged < 20 || v.LoggedOut < 10 {
		complain("only %d sessions and %d logouts", v.Acknowledged, v.LoggedOut)
	}
	err := v.Err()
	if len(want) == 0 && err != nil {
		t.Fatalf("%v\n%q", err, l.ErrorSamples())
	}
	for _, part := range want {
		if err == nil || !strings.Contains(err.Error(), part) {
			complain("not found: %s; found: %v", part, err)
		}
	}
	if rude && !strings.Contains(strings.Join(l.ErrorSamples(), "\n"), "503") {
		complain("the samples do not show the answer: %q", l.ErrorSamples())
	}
	watched := make([]int, 3)
	for _, op := range l.History() {
		if op.Watch {
			watched[op.Member]++
		}
	}
	if slices.Min(watched) < 10 {
		complain("watchers read so often at the members: %v", watched)
	}
	for _, kind := range history.Kinds() {
		if f := history.Summarize(l.History(), kind, 0, l.Now()); f.Attempts == 0 || f.P50 <= 0 {
			complain("%v: %+v", kind, f)
		}
	}
	return wrong
}

// TestLoadMeasuresOutage checks that an outage of the whole cluster is measured as a gap of about the same length,
// for every kind of request.
func TestLoadMeasuresOutage(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs a load for seconds")
	inVirtualTime(t, func(t *testing.T, network *simnet.Network) {
		const from, outage = 300 * time.Millisecond, 400 * time.Millisecond
		l := loadFor(t, newFakeOn(t, network, 3, fakeFaults{outage: outageBetween(from, from+outage)}), time.Second)
		for _, kind := range history.Kinds() {
			f := history.Summarize(l.History(), kind, 0, l.Now())
			if f.Gap < outage/2 || f.Gap > 2*outage {
				t.Errorf("%v: a gap of %v, want about %v", kind, f.Gap, outage)
			}
		}
		must(t, history.CheckSessions(l.History(), 3).Err())
	})
}

// TestLoadContinuesPastUnresponsiveMember checks that a member that accepts connections but never responds blocks only its share of the
// workers.
func TestLoadContinuesPastUnresponsiveMember(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs a load for seconds")
	inVirtualTime(t, func(t *testing.T, network *simnet.Network) {
		c := newFakeOn(t, network, 3, fakeFaults{})
		l, err := New(Config{BaseURLs: append(c.baseURLs(), c.startFrozenMember(t)), Dial: c.dial(), Pause: 2 * time.Millisecond, Timeout: 600 * time.Millisecond})
		must(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		must(t, l.Run(ctx))
		for _, kind := range history.Kinds() {
			if f := history.Summarize(l.History(), kind, 0, 500*time.Millisecond); f.Gap > 200*time.Millisecond {
				t.Errorf("%v: a gap of %v although three of four members are healthy, want at most 200ms", kind, f.Gap)
			}
		}
		stuck := 0
		for _, op := range l.History() {
			if op.Member == 3 && !op.Watch {
				stuck++
				if op.Outcome != history.Timeout {
					t.Errorf("request to the frozen member: got %v, want a timeout", op.Outcome)
				}
			}
		}
		if stuck == 0 || stuck > 8 {
			t.Errorf("%d of 16 workers waited for the frozen member, want 1 to 8", stuck)
		}
	})
}

func TestLoadStopsWhenHistoryIsFull(t *testing.T) {
	c := newFake(t, 1, fakeFaults{})
	l, err := New(Config{BaseURLs: c.baseURLs(), Pause: time.Millisecond, MaxOps: 50})
	must(t, err)
	if err := l.Run(t.Context()); !errors.Is(err, ErrHistoryFull) {
		t.Errorf("got %v, want ErrHistoryFull", err)
	}
	if n := len(l.History()); n != 50 {
		t.Errorf("the history has %d operations, want 50", n)
	}
	if _, err := New(Config{}); err == nil {
		t.Error("New accepted a configuration without members")
	}
}

// TestVerdictReportsMemberDownDuringFinalReads checks that the verdict reports a member that is down during the final reads.
func TestVerdictReportsMemberDownDuringFinalReads(t *testing.T) {
	testenv.SkipUnlessSlow(t, "generates load in real time")
	c := newFake(t, 2, fakeFaults{})
	l, err := New(Config{BaseURLs: c.baseURLs(), Pause: time.Millisecond, Timeout: time.Second, Users: 1})
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	must(t, l.Run(ctx))
	l.sessions.all = l.sessions.all[:1]
	c.members[1].Close()
	must(t, l.ReadAllSessions(t.Context()))
	if v := history.CheckSessions(l.History(), 2); v.MissingFinalReads == 0 {
		t.Errorf("the verdict reports no missing final reads: %+v", v)
	}
}
