package sim

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/internal/testenv"
)

var (
	seeds     = flag.Int("seeds", 1, "how many seeds to run")
	firstSeed = flag.Uint64("seed", 1, "the first seed; a failing one is run again with -seeds 1")
	store     = flag.String("store", "", "where journeys wait: In-Memory, CTS or JWT; by default the seed says")
)

// storeOf returns the store for logins in progress that a seed's run uses.
func storeOf(seed uint64) string {
	if *store != "" {
		return *store
	}
	return []string{"In-Memory", "JWT", "CTS"}[seed%3]
}

// TestSimulatedFaults runs a cluster under load for each seed, with faults that the seed determines. It then
// checks the history of session requests and login steps for consistency. The cluster has three members, and a
// fourth may be present from the start or join later. Members leave and return, crash, and are cut off.
func TestSimulatedFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	eachSeed(t, 2, func(t *testing.T, seed uint64, dir string) {
		var seen runResult
		synctest.Test(t, func(t *testing.T) { seen = simulate(t, seed, dir) })
		seen.check(t, seed) // outside the bubble, because the linearizability check needs a real clock for its timeout
	})
}

// eachSeed runs a test for each requested seed, each in its own directory. With -short, it runs at most short
// seeds.
func eachSeed(t *testing.T, short int, run func(t *testing.T, seed uint64, dir string)) {
	t.Helper()
	count := *seeds
	if testing.Short() {
		count = min(count, short)
	}
	// The testing package applies -failfast only to tests that have not started, and all seeds start at once.
	parent, failFast := t, flag.Lookup("test.failfast").Value.String() == "true"
	for i := range count {
		seed := *firstSeed + uint64(i) //nolint:gosec // a count
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			if failFast && parent.Failed() {
				return
			}
			run(t, seed, t.TempDir())
		})
	}
}

const (
	formTime = 30 * time.Second // limit for bootstrapping a cluster
	healTime = 2 * time.Minute  // limit for all members to recover and for reading all sessions
	endTime  = time.Minute      // limit for finishing the logins in progress
	loadTime = 4 * time.Second
	// noticeTime is more than two members need to remove two unreachable members from their view.
	noticeTime = 9 * time.Second
	adaptTime  = 2 * time.Second        // for members to measure a new round trip or flush time
	thinkTime  = 2 * time.Second        // average pause between two steps of an idle login
	faultGap   = 500 * time.Millisecond // between faults, on average
	faultTime  = 1200 * time.Millisecond
	probeTime  = 10 * time.Second // the last probe of gossip may outlive its member
)

// runResult holds the responses that the clients of a run received, and the faults that were injected.
type runResult struct {
	sessions []history.Op
	journeys []history.Step
	members  int
	faults   []string
	samples  []string
}

func (r runResult) check(t *testing.T, seed uint64) {
	t.Helper()
	sessions, journeys := history.CheckSessions(r.sessions, r.members), history.CheckJourneys(r.journeys)
	t.Logf("seed %d, %s: %d requests for %d sessions, %d logouts; %d requests for %d logins, %d steps, %d of them at another member; faults: %q",
		seed, storeOf(seed), len(r.sessions), sessions.Acknowledged, sessions.LoggedOut, len(r.journeys), journeys.Started, journeys.Steps, journeys.MemberChanges, r.faults)
	if err := errors.Join(sessions.Err(), journeys.Err()); err != nil {
		t.Errorf("seed %d: %v\n%q", seed, err, r.samples)
		suspects := journeys.FailedJourneys()
		for _, n := range suspects[:min(len(suspects), maxLoggedSuspects)] {
			t.Logf("journey %d:\n%s", n, strings.Join(history.FormatJourney(r.journeys, n), "\n"))
		}
	}
}

// maxLoggedSuspects is the maximum number of inconsistent logins whose requests are logged.
const maxLoggedSuspects = 3

// simulate runs TestSimulatedFaults for one seed.
func simulate(t *testing.T, seed uint64, dir string) runResult {
	draw := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // faults, not secrets
	network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, minMembers+draw.IntN(4)/3*(maxMembers-minMembers), dir)
	return c.runUnderLoad(seed, func(ctx context.Context) []string {
		within, over := context.WithTimeout(ctx, loadTime)
		defer over()
		return c.injectFaults(within, draw)
	})
}

// runUnderLoad starts the cluster and its load, calls injectFaults, lets the cluster recover, and
// returns the responses that the clients received.
func (c *cluster) runUnderLoad(seed uint64, injectFaults func(context.Context) (story []string)) runResult {
	t := c.t
	defer c.stopAll()
	c.startAll()

	load, err := load.New(load.Config{
		BaseURLs: c.baseURLs(), Operator: c.operatorToken(), Dial: c.dial,
		Seed: seed, Writers: 3, Readers: 2, Pause: 50 * time.Millisecond, Users: 5, Watchers: 1, WatchPause: 40 * time.Millisecond,
		Journeys: 3, IdleJourneys: 4, IdlePause: thinkTime, HedgeProbability: 0.2,
	})
	must(t, err)
	must(t, load.Prepare(t.Context()))
	c.load = load
	must(t, c.setLoginStore(storeOf(seed)))

	running, end := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- load.Run(running) }()
	story := injectFaults(running)
	end()
	must(t, <-ended)

	c.network.Heal()
	well, give := context.WithTimeout(t.Context(), healTime)
	defer give()
	must(t, c.forAllMembers(func(m *member) error {
		if m.running == nil {
			if err := m.start(); err != nil {
				return err
			}
		}
		return m.ready(well)
	}))
	ending, giveUp := context.WithTimeout(t.Context(), endTime)
	defer giveUp()
	must(t, load.FinishJourneys(ending))
	must(t, load.ReadAllSessions(well))
	return runResult{load.History(), load.JourneyHistory(), len(c.members), story, load.ErrorSamples()}
}

// injectFaults injects faults until ctx ends, and returns their descriptions.
func (c *cluster) injectFaults(ctx context.Context, draw *rand.Rand) (story []string) {
	for wait(ctx, time.Duration(draw.Int64N(int64(2*faultGap)))) {
		kind := draw.IntN(faultKinds)
		if kind >= leaves && !c.waitHealthy(ctx) {
			break
		}
		f := c.fault(draw, kind)
		story = append(story, f.description)
		time.Sleep(f.minDuration)
		held := wait(ctx, time.Duration(draw.Int64N(int64(2*faultTime))))
		if err := f.heal(); err != nil {
			c.t.Error(err)
		}
		if !held {
			break
		}
	}
	return story
}

// fault is an active fault.
type fault struct {
	description string
	minDuration time.Duration // minimum duration
	heal        func() error
}

// The kinds of faults. With leaves and the kinds after it, a member may lose its in-memory state. A cluster
// tolerates only one such loss at a time, so the logins must have been replicated again before the next one.
const (
	cut = iota
	cutOneWay
	alone
	mute
	slow
	loss
	distant
	spread
	slowDisk
	leaves
	crashes
	clockJumps
	restartsWithWrongClock
	evenSplit
	joins
	restarts
	replaced
	faultKinds
)

// fault injects a fault of the given kind.
func (c *cluster) fault(draw *rand.Rand, kind int) fault {
	order := draw.Perm(len(c.members))
	a, b := c.members[order[0]], c.members[order[1]]
	heal := func() error {
		c.network.Heal()
		return nil
	}
	crash := func() fault {
		a.crash()
		return fault{description: a.name + " crashes", heal: a.restart}
	}
	switch kind {
	case cut:
		c.network.Cut(a.name, b.name)
		return fault{description: fmt.Sprintf("%s | %s", a.name, b.name), heal: heal}
	case cutOneWay:
		c.network.CutOneWay(a.name, b.name)
		return fault{description: fmt.Sprintf("%s -| %s", a.name, b.name), heal: heal}
	case alone: // cut off from all other members, but not from the clients
		c.partition(order[:1], order[1:])
		return fault{description: a.name + " alone", heal: heal}
	case mute:
		for _, m := range c.members {
			if m != a {
				c.network.CutOneWay(a.name, m.name)
			}
		}
		return fault{description: a.name + " mute", heal: heal}
	case slow:
		d := time.Duration(draw.Int64N(int64(400 * time.Millisecond)))
		c.network.Delay(a.name, b.name, d)
		return fault{description: fmt.Sprintf("%s %v %s", a.name, d.Round(time.Millisecond), b.name), heal: heal}
	case loss:
		c.network.Loss(a.name, b.name, 0.5)
		c.network.Break(a.name, b.name)
		return fault{description: fmt.Sprintf("%s / %s", a.name, b.name), heal: heal}
	case distant:
		c.setLatency(a, farRoundTrip, lossRate)
		return fault{description: a.name + " distant", minDuration: adaptTime, heal: heal}
	case spread:
		d := time.Duration(draw.Int64N(int64(farRoundTrip)))
		for _, m := range c.members {
			c.setLatency(m, d, lossRate)
		}
		time.Sleep(adaptTime)
		c.partition(order[:1], order[1:])
		return fault{description: fmt.Sprintf("all %v apart, then %s alone", d.Round(time.Millisecond), a.name), heal: heal}
	case slowDisk:
		a.flushDelay.Store(int64(slowFlush))
		return fault{description: a.name + " flushes slowly", minDuration: adaptTime, heal: func() error { a.flushDelay.Store(0); return nil }}
	case leaves:
		if err := a.close(); err != nil {
			c.t.Error(err)
		}
		return fault{description: a.name + " leaves", heal: a.restart}
	case crashes:
		return crash()
	case clockJumps, restartsWithWrongClock:
		return c.clockFault(draw, a, kind == restartsWithWrongClock)
	case evenSplit:
		if len(c.members) < maxMembers {
			return crash()
		}
		c.partition(order[:2], order[2:])
		return fault{description: fmt.Sprintf("%s %s | others", a.name, b.name), minDuration: noticeTime, heal: heal}
	case joins:
		if len(c.members) == maxMembers {
			return crash()
		}
		m, err := c.grow()
		if err != nil {
			c.t.Error(err)
		}
		return fault{description: m.name + " joins", heal: func() error { return nil }}
	case replaced:
		c.scaleOut(1)
		c.retire(a)
		return fault{description: a.name + " is replaced", heal: func() error { return nil }}
	case restarts: // at the same address, while only one of two disconnected members has a copy of its state
		again := c.members[order[2]]
		c.network.Cut(a.name, b.name)
		time.Sleep(time.Duration(draw.Int64N(int64(faultTime))))
		again.crash()
		if err := again.restart(); err != nil {
			c.t.Error(err)
		}
		return fault{description: fmt.Sprintf("%s | %s, %s restarts", a.name, b.name, again.name), heal: heal}
	}
	panic("no such fault")
}

// partition partitions two groups of members, which are given by index.
func (c *cluster) partition(these, those []int) {
	for _, i := range these {
		for _, k := range those {
			c.network.Cut(c.members[i].name, c.members[k].name)
		}
	}
}

// wait sleeps for d. It returns false if ctx ends first.
func wait(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}
