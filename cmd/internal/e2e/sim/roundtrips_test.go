package sim

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// roundTrip is the simulated round-trip time between any two members.
const roundTrip = 40 * time.Millisecond

// TestLoginRoundTrips checks that a correct password under the default lockout takes two commits: two
// round trips at the leader, and two more at a follower, which forwards each. Simulated time passes only
// on the network, so the duration of a login counts its round trips.
func TestLoginRoundTrips(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		synctest.Test(t, func(t *testing.T) { measureRoundTrips(t, seed, dir) })
	})
}

func measureRoundTrips(t *testing.T, seed uint64, dir string) {
	network := simnet.New(seed, simnet.Options{Latency: 50 * time.Microsecond})
	c := newCluster(t, network, 3, dir)
	defer c.stopAll()
	c.startAll()
	demo, err := c.members[0].running.Seed(t.Context())
	must(t, err)
	clients := newLoginDriver(t, c, demo).clients
	for i, a := range c.members {
		for _, b := range c.members[i+1:] {
			network.Delay(a.name, b.name, roundTrip/2)
		}
	}
	time.Sleep(5 * time.Second)
	listed, err := clients[0].Members(t.Context())
	must(t, err)
	leader := listed[slices.IndexFunc(listed, func(m wire.ClusterMember) bool { return m.Leader })].Name

	logins := map[string]func(*client.Client) error{
		"headers": func(to *client.Client) error {
			_, err := to.Login(t.Context(), client.Journey{Username: demo.User, Password: wire.Password(demo.Password)}, nil)
			return err
		},
		"callbacks": func(to *client.Client) error {
			_, err := to.Login(t.Context(), client.Journey{}, func(step *wire.Step) error {
				step.Callbacks[0].Input[0].Value, step.Callbacks[1].Input[0].Value = demo.User, demo.Password
				return nil
			})
			return err
		},
	}
	for i, m := range c.members {
		needed := 4.0
		if m.name == leader { // which sometimes also waits for its own read lease
			needed = 2
		}
		for name, login := range logins {
			must(t, login(clients[i])) // the first login on a journey stores its version
			for _, pause := range []time.Duration{0, 333 * time.Millisecond, 7 * time.Second} {
				trips := make([]float64, 15)
				for n := range trips {
					time.Sleep(pause)
					began := time.Now()
					must(t, login(clients[i]))
					trips[n] = float64(time.Since(began)) / float64(roundTrip)
				}
				slices.Sort(trips)
				median := trips[len(trips)/2]
				t.Logf("%s (leader: %t), by %s, %v apart: median %.2f round trips (%.2f to %.2f)", m.name, m.name == leader, name, pause, median, trips[0], trips[len(trips)-1])
				if median > 4.5 || trips[0] > needed+0.5 {
					t.Errorf("seed %d: logins by %s at %s take %.2f round trips, want %g and a median of at most 4.5", seed, name, m.name, trips, needed)
				}
			}
		}
	}
}
