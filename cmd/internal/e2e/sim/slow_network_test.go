package sim

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// lameness is the delay that a slow network adds in each direction between one member and the others.
const lameness = 30 * time.Millisecond

// TestSlowNetworkRaisesReportedLoginTime checks that a member's slow network raises the median login time that is reported for that
// member, and not for the others.
func TestSlowNetworkRaisesReportedLoginTime(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster of whole members")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		synctest.Test(t, func(t *testing.T) { limp(t, seed, dir) })
	})
}

func limp(t *testing.T, seed uint64, dir string) {
	network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, 3, dir)
	defer c.stopAll()
	c.startAll()
	demo, err := c.members[0].running.Seed(t.Context())
	must(t, err)
	g := newLoginDriver(t, c, demo)
	listed, err := g.clients[0].Members(t.Context())
	must(t, err)
	// Choose a follower: all logins wait for the leader, so a slow leader would slow down every member.
	lame := listed[slices.IndexFunc(listed, func(m wire.ClusterMember) bool { return !m.Leader })].Name
	for _, m := range c.members {
		if m.name != lame {
			network.Delay(lame, m.name, lameness)
		}
	}

	// A login's random ID decides which member runs it, so one round may leave a member out.
	const logins, maxRounds = 15, 10
	for range maxRounds {
		if results := g.runLogins(logins, func(int) string { return demo.Password }, nil); results[""] != logins {
			t.Fatalf("seed %d: not all %d logins succeeded: %v", seed, logins, results)
		}
		listed, err = g.clients[0].Members(t.Context())
		must(t, err)
		if !slices.ContainsFunc(listed, func(m wire.ClusterMember) bool { return m.Median == nil }) {
			break
		}
	}
	for _, m := range listed {
		if m.Median == nil {
			t.Fatalf("seed %d: %s reports no median login time", seed, m.Name)
		}
		if slow := *m.Median > lameness.Seconds(); slow != (m.Name == lame) {
			t.Errorf("seed %d: the median login takes %g s at %s, want slow logins at %s and nowhere else", seed, *m.Median, m.Name, lame)
		}
	}
}
