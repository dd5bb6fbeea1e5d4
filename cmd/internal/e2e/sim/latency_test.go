package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	nearRoundTrip = 2 * time.Millisecond
	farRoundTrip  = 160 * time.Millisecond
	slowFlush     = 300 * time.Millisecond
	lossRate      = 0.01
	// settleTime is long enough to measure new round trips and to move leadership.
	settleTime = 12 * time.Second
)

// latencyCluster is a cluster of three members with a user and a client for each member.
type latencyCluster struct {
	*cluster
	demo    daemon.Demo
	clients []*client.Client
}

// inDistantCluster runs test for each seed, on members that start nearRoundTrip apart.
func inDistantCluster(t *testing.T, test func(t *testing.T, c latencyCluster)) {
	t.Helper()
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, simnet.New(seed, simnet.Options{Latency: nearRoundTrip / 2, Jitter: 100 * time.Microsecond}), 3, dir)
			defer c.stopAll()
			c.startAll()
			demo, err := c.members[0].running.Seed(t.Context())
			must(t, err)
			test(t, latencyCluster{c, demo, newLoginDriver(t, c, demo).clients})
		})
	})
}

// setLatency sets the round trip and the loss rate between one member and all others.
func (c *cluster) setLatency(m *member, roundTrip time.Duration, loss float64) {
	for _, other := range c.members {
		if other != m {
			c.network.Delay(m.name, other.name, max(0, roundTrip-nearRoundTrip)/2)
			c.network.Loss(m.name, other.name, loss)
			c.network.LoseSegments(m.name, other.name, loss)
		}
	}
}

// status returns the status of the member with the given index, as it reports it.
func (c latencyCluster) status(i int) wire.ClusterMember {
	listed, err := c.clients[i].Members(c.t.Context())
	must(c.t, err)
	return listed[slices.IndexFunc(listed, func(m wire.ClusterMember) bool { return m.Self })]
}

func (c latencyCluster) leader() int {
	for i := range c.members {
		if c.status(i).Leader {
			return i
		}
	}
	c.t.Fatal("there is no leader")
	return -1
}

// latencies holds the durations of requests by their kind.
type latencies map[string][]time.Duration

func (l latencies) median(kind string) time.Duration {
	return slices.Sorted(slices.Values(l[kind]))[len(l[kind])/2]
}

func (l latencies) String() string {
	var text string
	for _, kind := range []string{"login", "validation", "logout", "user change"} {
		text += fmt.Sprintf("%s %v; ", kind, l.median(kind).Round(time.Millisecond))
	}
	return text
}

// measureLogins logs in and out repeatedly at one member, and returns the latencies. After each write, it
// checks that the member witness reflects it.
func (c latencyCluster) measureLogins(at, witness, rounds int) latencies {
	ctx, took := c.t.Context(), latencies{}
	var token wire.TokenID
	validate := func(i int, want bool) error {
		got, err := c.clients[i].Validate(ctx, token)
		if err == nil && got.Valid != want {
			return fmt.Errorf("%s reports that the session is valid: %t", c.members[i].name, got.Valid)
		}
		return err
	}
	for range rounds {
		user := fmt.Sprint("user-", at, "-", time.Now().UnixNano())
		for _, step := range []struct {
			kind string
			do   func() error
		}{
			{"login", func() error {
				success, err := c.clients[at].Login(ctx, client.Journey{}, func(step *wire.Step) error {
					step.Callbacks[0].Input[0].Value, step.Callbacks[1].Input[0].Value = c.demo.User, c.demo.Password
					return nil
				})
				token = success.TokenID
				return err
			}},
			{"first validation", func() error { return validate(at, true) }}, // may wait for the login's log entry
			{"validation", func() error { return validate(at, true) }},
			{"witness of the login", func() error { return validate(witness, true) }},
			{"logout", func() error { _, err := c.clients[at].Logout(ctx, token); return err }},
			{"witness of the logout", func() error { return validate(witness, false) }},
			{"user change", func() error { return c.clients[at].CreateUser(ctx, "/", wire.User{Name: user}) }},
			{"witness of the user", func() error { _, err := c.clients[witness].User(ctx, "/", user); return err }},
			{"readiness", func() error { return errors.Join(c.clients[at].Ready(ctx), c.clients[witness].Ready(ctx)) }},
		} {
			start := time.Now()
			if err := step.do(); err != nil {
				c.t.Errorf("%s at %s after %v: %v", step.kind, c.members[at].name, time.Since(start), err)
			}
			took[step.kind] = append(took[step.kind], time.Since(start))
		}
		time.Sleep(330 * time.Millisecond)
	}
	return took
}

// TestHighLatencyAndPacketLoss checks that members serve every request without an election, and validate sessions
// locally, whatever the round trip and despite packet loss.
func TestHighLatencyAndPacketLoss(t *testing.T) {
	for _, roundTrip := range []time.Duration{nearRoundTrip, 30 * time.Millisecond, 80 * time.Millisecond, farRoundTrip} {
		t.Run(roundTrip.String(), func(t *testing.T) {
			testenv.SkipUnlessLong(t, "runs whole clusters for minutes of virtual time")
			inDistantCluster(t, func(t *testing.T, c latencyCluster) {
				leader := c.leader()
				term := c.members[leader].running.RaftTerm()
				journeys, err := load.New(load.Config{
					BaseURLs: c.baseURLs(), Operator: c.operatorToken(), Dial: c.dial, Seed: 1, Writers: 1, Readers: 1, Users: 5, Journeys: 3, Pause: 200 * time.Millisecond,
				})
				must(t, err)
				must(t, journeys.Prepare(t.Context()))
				for _, m := range c.members {
					c.setLatency(m, roundTrip, 0)
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				var wg sync.WaitGroup
				// Until a member has measured the new round trip, it cannot tell a retransmission from a
				// partition, and rightly responds with 503. Requests start at once, but losses only then.
				wg.Go(func() {
					time.Sleep(adaptTime)
					for _, m := range c.members {
						c.setLatency(m, roundTrip, lossRate)
					}
				})
				wg.Go(func() {
					if err := journeys.Run(ctx); err != nil || len(journeys.ErrorSamples()) > 0 {
						t.Errorf("logins that move between members failed: %v %q", err, journeys.ErrorSamples())
					}
				})
				for i, m := range c.members {
					wg.Go(func() {
						took := c.measureLogins(i, (i+1)%len(c.members), 30)
						t.Logf("%s (leader: %t): %v", m.name, i == leader, took)
						if got := took.median("validation"); got > 2*nearRoundTrip {
							t.Errorf("the median validation at %s takes %v, too long for a local read", m.name, got)
						}
					})
				}
				wg.Wait()
				time.Sleep(time.Minute)
				if now := c.members[leader].running.RaftTerm(); now != term || c.leader() != leader {
					t.Errorf("an election took place: the Raft term went from %d to %d", term, now)
				}
			})
		})
	}
}

// TestSlowMember checks that one distant member, or one with a slow disk, gives up leadership and
// its read lease, still responds correctly, and gets its lease back when it recovers.
func TestSlowMember(t *testing.T) {
	for name, slowDown := range map[string]func(*cluster, *member){
		"distant":   func(c *cluster, m *member) { c.setLatency(m, farRoundTrip, lossRate) },
		"slow disk": func(_ *cluster, m *member) { m.flushDelay.Store(int64(slowFlush)) },
	} {
		t.Run(name, func(t *testing.T) {
			testenv.SkipUnlessLong(t, "runs whole clusters for minutes of virtual time")
			inDistantCluster(t, func(t *testing.T, c latencyCluster) {
				slow := c.leader()
				before := c.measureLogins(slow, slow, 5)
				slowDown(c.cluster, c.members[slow])
				c.measureLogins((slow+1)%3, slow, 2)
				time.Sleep(settleTime)
				leader := c.leader()
				if leader == slow {
					t.Fatal("the slow member is still the leader")
				}
				after := c.measureLogins(leader, slow, 15)
				t.Logf("before: %v\nafter: %v\nat the slow member: %v", before, after, c.measureLogins(slow, leader, 10))
				for _, kind := range []string{"logout", "user change"} {
					if 2*after.median(kind) > 3*before.median(kind) {
						t.Errorf("a %s takes %v with a slow member, and %v without", kind, after.median(kind), before.median(kind))
					}
				}
				if status := c.status(slow); !status.ReadIndex || status.RoundTrip == nil {
					t.Errorf("the slow member reports %+v, want ReadIndex and a round-trip time", status)
				}
				c.network.Heal()
				c.members[slow].flushDelay.Store(0)
				c.measureLogins(leader, slow, 10)
				if status := c.status(slow); status.ReadIndex || c.leader() != leader {
					t.Errorf("after its recovery, the member reports %+v; want a read lease and an unchanged leader", status)
				}
			})
		})
	}
}
