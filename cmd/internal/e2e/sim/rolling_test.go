package sim

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/internal/testenv"
)

// rollingWait is how long a request may wait for other members during a restart. The rest of a 100 ms budget is
// for disks and CPUs, which take no time in the simulation.
const rollingWait = 50 * time.Millisecond

// leavingTime is how long a graceful shutdown may take. It includes handing over logins and the notice period
// (config.Limits.NoticeTime).
const leavingTime = time.Second

// TestRollingRestart restarts one member at a time under load. No request may be delayed or get 503. Refused
// connections do not count, because the client immediately tries another member.
func TestRollingRestart(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		synctest.Test(t, func(t *testing.T) { restartAll(t, seed, dir) })
	})
}

func restartAll(t *testing.T, seed uint64, dir string) {
	network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, minMembers, dir)
	defer c.stopAll()
	c.startAll()
	load, err := load.New(load.Config{
		BaseURLs: c.baseURLs(), Operator: c.operatorToken(), Dial: c.dial,
		Seed: seed, Writers: 4, Readers: 2, Pause: 50 * time.Millisecond, Users: 5, Watchers: 1, WatchPause: 40 * time.Millisecond,
		Journeys: 4, IdleJourneys: 20, IdlePause: thinkTime,
	})
	must(t, err)
	must(t, load.Prepare(t.Context()))
	ended := make(chan error, 1)
	running, end := context.WithCancel(t.Context())
	go func() { ended <- load.Run(running) }()
	for _, m := range c.members {
		time.Sleep(thinkTime / 4)
		leaving := time.Now()
		must(t, m.close())
		if took := time.Since(leaving); took > leavingTime {
			t.Errorf("seed %d: %s took %v to leave", seed, m.name, took)
		}
		must(t, m.start())
		whole, cancel := context.WithTimeout(t.Context(), healTime)
		if !c.waitHealthy(whole) {
			t.Errorf("the cluster did not recover after the restart of %s", m.name)
		}
		cancel()
	}
	end()
	must(t, <-ended)
	judge := func(what any, member int, start, end time.Duration, o history.Outcome) {
		if end-start > rollingWait || o == history.Unavailable {
			t.Errorf("seed %d: %v at %s, sent %v into the run, was slow or unavailable: %v after %v", seed, what, c.members[member].name, start, o, end-start)
		}
	}
	for _, op := range load.History() {
		judge(op.Kind, op.Member, op.Start, op.End, op.Outcome)
	}
	for _, s := range load.JourneyHistory() {
		judge("a step", s.Member, s.Start, s.End, s.Outcome)
	}
}

// TestRestartedMemberRefusesConnectionsUntilReady checks that a restarted member refuses connections until it is ready, so that clients immediately
// try another member. If the rest of the cluster is down, it returns 503.
func TestRestartedMemberRefusesConnectionsUntilReady(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, simnet.New(1, simnet.Options{Latency: time.Millisecond}), minMembers, dir)
		defer c.stopAll()
		c.startAll()
		at := c.members[0]
		firstAnswer := func() int {
			must(t, at.close())
			started := make(chan error, 1)
			go func() { started <- at.start() }()
			defer func() { must(t, <-started) }()
			transport := &http.Transport{DialContext: c.dial, DisableKeepAlives: true}
			for {
				request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.baseURLs()[0]+"/json/health/ready", nil)
				must(t, err)
				answer, err := transport.RoundTrip(request)
				if err == nil {
					must(t, answer.Body.Close())
					return answer.StatusCode
				}
				time.Sleep(time.Millisecond)
			}
		}
		if status := firstAnswer(); status != http.StatusOK {
			t.Errorf("first response after rejoining the cluster: status %d, want 200", status)
		}
		for _, other := range c.members[1:] {
			must(t, other.close())
		}
		if status := firstAnswer(); status != http.StatusServiceUnavailable {
			t.Errorf("first response while the other members are down: status %d, want 503", status)
		}
	})
}
