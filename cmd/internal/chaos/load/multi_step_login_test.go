package load

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/internal/testenv"
)

// travelFor runs multi-step logins on a fake cluster for at least d and 300 requests, and then finishes them.
func travelFor(t *testing.T, c *fakeCluster, d time.Duration) *Load {
	t.Helper()
	l, err := New(Config{
		BaseURLs: c.baseURLs(), Dial: c.dial(), Operator: "operator", Seed: 1, Writers: 2, Readers: 1, Watchers: 1, Journeys: 6, IdleJourneys: 3, IdlePause: 50 * time.Millisecond,
		Pause: 2 * time.Millisecond, StepTimeout: 200 * time.Millisecond, HedgeProbability: 0.2,
	})
	must(t, err)
	must(t, l.Prepare(t.Context()))
	runUntil(t, l, func() bool { return l.Now() >= d && len(l.JourneyHistory()) >= 300 })
	c.clearFaults()
	final, stop := context.WithTimeout(t.Context(), 10*time.Second)
	defer stop()
	must(t, l.FinishJourneys(final))
	return l
}

// runUntil runs the load until enough returns true, for at most 20 seconds.
func runUntil(t *testing.T, l *Load, enough func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var looking sync.WaitGroup
	looking.Go(func() {
		defer cancel()
		for look := time.NewTicker(10 * time.Millisecond); !enough(); {
			select {
			case <-look.C:
			case <-ctx.Done():
				return
			}
		}
	})
	must(t, l.Run(ctx))
	looking.Wait()
}

// TestMultiStepLoginsAndVerdict checks that multi-step logins show no anomaly in a correct cluster, and that each injected
// violation is reported with the right message.
func TestMultiStepLoginsAndVerdict(t *testing.T) {
	testenv.SkipUnlessSlow(t, "generates load in real time")
	for name, tc := range map[string]struct {
		faults fakeFaults
		want   []string // parts of the error; empty if none is expected
	}{
		"well":                       {},
		"journeys lost":              {fakeFaults{multiStep: multiStepFaults{lose: true}}, []string{"were lost"}},
		"answers refused again":      {fakeFaults{multiStep: multiStepFaults{refuse: true, late: true}}, []string{"journeys were"}},
		"two answers taken":          {fakeFaults{multiStep: multiStepFaults{redo: true}}, []string{"were doubled"}},
		"a step counted twice":       {fakeFaults{multiStep: multiStepFaults{count: true}}, []string{"were rolled back"}},
		"old answers shown":          {fakeFaults{multiStep: multiStepFaults{stale: true}}, []string{"were rolled back"}},
		"two sessions":               {fakeFaults{multiStep: multiStepFaults{redo: true, token: true, late: true}}, []string{"were doubled"}},
		"503 without a time":         {fakeFaults{noRetryAfter: true}, []string{"responses were invalid"}},
		"503 is no broken promise":   {faults: fakeFaults{refuse: true}},
		"neither is a connection":    {faults: fakeFaults{dropConnection: true}},
		"neither is a lost answer":   {faults: fakeFaults{multiStep: multiStepFaults{late: true}}},
		"everything that may happen": {faults: fakeFaults{dropConnection: true, refuse: true, multiStep: multiStepFaults{late: true}}},
	} {
		t.Run(name, func(t *testing.T) {
			var l *Load
			var v history.JourneyVerdict
			// A busy machine needs longer to make enough requests and to trigger the fault.
			for d := 100 * time.Millisecond; d < 10*time.Second; d *= 2 {
				l = travelFor(t, newFake(t, 3, tc.faults), d)
				if v = history.CheckJourneys(l.JourneyHistory()); v.Started >= 10 && v.Steps >= 60 && (len(tc.want) == 0 || v.Err() != nil) {
					break
				}
			}
			if v.Started < 10 || v.Steps < 60 || v.MemberChanges < v.Steps/2 {
				t.Errorf("too little load: %d logins, %d steps, %d of them at another member", v.Started, v.Steps, v.MemberChanges)
			}
			err := v.Err()
			if len(tc.want) == 0 && (err != nil || v.Completed != v.Started) {
				t.Fatalf("%d of %d logins completed, want all without anomalies: %v\n%q", v.Completed, v.Started, err, l.ErrorSamples())
			}
			if odd := len(tc.want) > 0 && !tc.faults.noRetryAfter; odd != (len(v.NotLinearizable) > 0) {
				t.Errorf("the model finds %d logins that are not linearizable, which does not match the injected faults", len(v.NotLinearizable))
			}
			for _, want := range tc.want {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("the verdict lacks %s; got: %v", want, err)
				}
			}
			if f := history.SummarizeStalls(history.StepWaits(l.JourneyHistory()), 0, l.Now()); f.Journeys < v.Completed || f.P99 <= 0 {
				t.Errorf("the stall statistics do not cover the %d completed logins: %+v", v.Completed, f)
			}
		})
	}
}

// TestMultiStepLoginsMeasureOutage checks that an outage of the whole cluster is measured as a stall of about the same
// length, and loses no login.
func TestMultiStepLoginsMeasureOutage(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs a load for seconds")
	inVirtualTime(t, func(t *testing.T, network *simnet.Network) {
		const from, outage = 200 * time.Millisecond, 400 * time.Millisecond
		l := travelFor(t, newFakeOn(t, network, 3, fakeFaults{outage: outageBetween(from, from+outage)}), 800*time.Millisecond)
		must(t, history.CheckJourneys(l.JourneyHistory()).Err())
		if f := history.SummarizeStalls(history.StepWaits(l.JourneyHistory()), 0, l.Now()); f.Max < outage/2 || f.Max > 2*outage {
			t.Errorf("the longest stall is %v, want about %v", f.Max, outage)
		}
	})
}

// TestMultiStepLoginsSurviveUnresponsiveMember checks that a member that accepts connections but never responds delays a step by the client's
// timeout, and loses no login.
func TestMultiStepLoginsSurviveUnresponsiveMember(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs a load for seconds")
	inVirtualTime(t, func(t *testing.T, network *simnet.Network) {
		c := newFakeOn(t, network, 2, fakeFaults{})
		l, err := New(Config{
			BaseURLs: append(c.baseURLs(), c.startFrozenMember(t)), Dial: c.dial(), Writers: 1, Readers: 1, Watchers: 1, Journeys: 6,
			Pause: 2 * time.Millisecond, Timeout: 300 * time.Millisecond, StepTimeout: 100 * time.Millisecond,
		})
		must(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), 700*time.Millisecond)
		defer cancel()
		must(t, l.Run(ctx))
		must(t, l.FinishJourneys(t.Context()))
		v := history.CheckJourneys(l.JourneyHistory())
		if err := v.Err(); err != nil || v.Completed < 10 {
			t.Errorf("%d logins completed, error %v; want at least 10 and no error", v.Completed, err)
		}
		if f := history.SummarizeStalls(history.StepWaits(l.JourneyHistory()), 0, l.Now()); f.Max < 100*time.Millisecond || f.Max > 600*time.Millisecond {
			t.Errorf("the longest stall is %v, want 100ms to 600ms", f.Max)
		}
	})
}

// TestVerdictReportsStuckLogins checks that the verdict reports logins as stuck if no member responds at the end of the run.
func TestVerdictReportsStuckLogins(t *testing.T) {
	c := newFake(t, 1, fakeFaults{})
	l, err := New(Config{BaseURLs: c.baseURLs(), Writers: 1, Readers: 1, Watchers: 1, IdleJourneys: 4, IdlePause: time.Minute, Pause: 5 * time.Millisecond})
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	must(t, l.Run(ctx))
	c.members[0].Close()
	final, stop := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer stop()
	must(t, l.FinishJourneys(final))
	if v := history.CheckJourneys(l.JourneyHistory()); len(v.Stuck) != 4 {
		t.Errorf("got %+v, want 4 stuck logins", v)
	}
}
