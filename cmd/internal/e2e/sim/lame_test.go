package sim

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/http/wire"
)

// lameness is what a bad network adds to each way between a member and the others.
const lameness = 30 * time.Millisecond

// TestLameNetworkShows: a bad network shows in the time that a login takes at the member
// that has it, and not at the others.
func TestLameNetworkShows(t *testing.T) {
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		synctest.Test(t, func(t *testing.T) { limp(t, seed, dir) })
	})
}

func limp(t *testing.T, seed uint64, dir string) {
	network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, 3, dir)
	defer c.end()
	c.begin()
	demo, err := c.members[0].running.Seed(t.Context())
	must(t, err)
	g := newGuesser(t, c, demo)
	listed, err := g.clients[0].Members(t.Context())
	must(t, err)
	// All logins wait for the member that leads, so its network is everybody's.
	lame := listed[slices.IndexFunc(listed, func(m wire.ClusterMember) bool { return !m.Leader })].Name
	for _, m := range c.members {
		if m.name != lame {
			network.Delay(lame, m.name, lameness)
		}
	}

	// A login's random ID decides which member runs it, so one round may leave a member out.
	const logins, maxRounds = 15, 10
	for range maxRounds {
		if results := g.all(logins, func(int) string { return demo.Password }, nil); results[""] != logins {
			t.Fatalf("seed %d: of %d logins passed %v", seed, logins, results)
		}
		listed, err = g.clients[0].Members(t.Context())
		must(t, err)
		if !slices.ContainsFunc(listed, func(m wire.ClusterMember) bool { return m.Median == nil }) {
			break
		}
	}
	for _, m := range listed {
		if m.Median == nil {
			t.Fatalf("seed %d: nobody has logged in at %s", seed, m.Name)
		}
		if slow := *m.Median > lameness.Seconds(); slow != (m.Name == lame) {
			t.Errorf("seed %d: a login takes %g s at %s, and %s has the bad network", seed, *m.Median, m.Name, lame)
		}
	}
}
