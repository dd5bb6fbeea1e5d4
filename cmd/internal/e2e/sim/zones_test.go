package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	zoneCount = 3
	// maxZoneOutage is how long logins may pause when a zone fails.
	maxZoneOutage = time.Second
	// maxZoneStall is how long one login step may wait. A client may spend a second on a member of
	// the silent zone before it tries another.
	maxZoneStall = 1500 * time.Millisecond
)

// TestSimulatedZoneLoss runs 5, 6 or 9 members in three zones under load. The leader's zone crashes
// or falls silent and returns, and then another zone does.
func TestSimulatedZoneLoss(t *testing.T) {
	testenv.SkipUnlessLong(t, "runs up to nine members")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		var seen runResult
		var failures []time.Duration
		synctest.Test(t, func(t *testing.T) {
			draw := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // faults, not secrets
			network := simnet.New(seed, simnet.Options{Latency: 500 * time.Microsecond, Jitter: 500 * time.Microsecond})
			c := newCluster(t, network, []int{5, 6, 9}[draw.IntN(3)], dir)
			replicas := []int{3, 5}[draw.IntN(2)]
			c.edit = func(s *config.Config) {
				s.Cluster.Zone, s.Journeys.Replicas = zoneName(c.indexOf(s.Name)), replicas
			}
			seen = c.runUnderLoad(seed, func(context.Context) (story []string) {
				story = append(story, fmt.Sprintf("%d members, %d replicas", len(c.members), replicas))
				time.Sleep(2 * time.Second) // A first login rehashes the password, and such a write waits for read leases.
				zone := 0
				for round := range 2 {
					c.waitUntilRebalanced()
					if zone++; round == 0 {
						zone = c.leaderIndex()
					}
					failures = append(failures, c.load.Now())
					f := c.failZone(zone%zoneCount, draw.IntN(2) == 0)
					story = append(story, f.description)
					time.Sleep(noticeTime)
					must(t, f.heal())
				}
				return story
			})
		})
		seen.check(t, seed)
		for _, at := range failures {
			outage := history.Summarize(seen.sessions, history.Login, at, at+noticeTime).Gap
			stall := history.SummarizeStalls(history.StepWaits(withoutFormsLoadedBetween(seen.journeys, failures[0], at)), at, at+noticeTime).Max
			t.Logf("zone lost at %v: no login for %v, longest wait for a step %v", at, outage, stall)
			if stall > maxZoneStall {
				t.Errorf("a login step waited %v, the limit is %v", stall, maxZoneStall)
			}
			if outage > maxZoneOutage {
				t.Errorf("no login succeeded for %v, the limit is %v", outage, maxZoneOutage)
			}
		}
	})
}

// withoutFormsLoadedBetween removes the first step of the logins whose form was loaded in a period.
// A form from a zone outage names replicas in only two zones, and has no record that repair could
// move, so it waits if one of those zones fails next.
func withoutFormsLoadedBetween(steps []history.Step, from, to time.Duration) []history.Step {
	loaded := map[int]bool{}
	for _, s := range steps {
		if s.Number == 0 && from < s.End && s.End < to {
			loaded[s.Journey] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(steps), func(s history.Step) bool { return s.Number == 1 && loaded[s.Journey] })
}

func zoneName(memberIndex int) string { return fmt.Sprint("zone-", memberIndex%zoneCount) }

// listMembers returns the members as the first member sees them.
func (c *cluster) listMembers() []wire.ClusterMember {
	first, err := client.New(client.Config{Base: c.baseURLs()[0], Operator: c.operatorToken(), Transport: &http.Transport{DialContext: c.dial}})
	must(c.t, err)
	defer first.Close()
	members, err := first.Members(c.t.Context())
	must(c.t, err)
	return members
}

func (c *cluster) indexOf(name string) int {
	return slices.IndexFunc(c.members, func(m *member) bool { return m.name == name })
}

func (c *cluster) leaderIndex() int {
	members := c.listMembers()
	return c.indexOf(members[slices.IndexFunc(members, func(m wire.ClusterMember) bool { return m.Leader })].Name)
}

// waitUntilRebalanced waits until all logins are repaired and no zone has half of the voters.
func (c *cluster) waitUntilRebalanced() {
	ctx, cancel := context.WithTimeout(c.t.Context(), healTime)
	defer cancel()
	for c.waitHealthy(ctx) {
		voters, perZone := 0, make([]int, zoneCount)
		for _, m := range c.listMembers() {
			if m.Zone != zoneName(c.indexOf(m.Name)) {
				c.t.Fatalf("%s is listed in zone %q", m.Name, m.Zone)
			}
			if m.Voter {
				voters++
				perZone[c.indexOf(m.Name)%zoneCount]++
			}
		}
		if 2*slices.Max(perZone) < voters {
			return
		}
		time.Sleep(time.Second)
	}
	c.t.Fatal("the cluster has not spread its logins and voters over the zones")
}

// failZone crashes all members of a zone, or cuts them off from the other members.
func (c *cluster) failZone(zone int, crash bool) fault {
	var inside, outside []int
	for i := range c.members {
		if i%zoneCount == zone {
			inside = append(inside, i)
		} else {
			outside = append(outside, i)
		}
	}
	if !crash {
		c.partition(inside, outside)
		return fault{description: fmt.Sprintf("zone %d falls silent", zone), heal: func() error {
			c.network.Heal()
			return nil
		}}
	}
	for _, i := range inside {
		c.members[i].crash()
	}
	return fault{description: fmt.Sprintf("zone %d crashes", zone), heal: func() error {
		return c.forAllMembers(func(m *member) error {
			if !m.crashed {
				return nil
			}
			return m.restart()
		})
	}}
}
