package actors

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
)

// newZonedCluster starts one member for each letter of zones, which names the member's zone.
func newZonedCluster(t *testing.T, zones string, change func(*Config)) *testCluster {
	t.Helper()
	c := newClusterWith(t, len(zones), change)
	c.editMember = func(m *placement.Member) { m.Zone = string(zones[slices.Index(c.ids(), m.ID)]) }
	c.setAllViews(c.ids()...)
	return c
}

// splitByZone returns the IDs of the members inside and outside a zone, and the indexes of those
// outside.
func (c *testCluster) splitByZone(zone string) (inside, outside []placement.MemberID, outsideIndexes []int) {
	for i, id := range c.ids() {
		m := placement.Member{ID: id}
		if c.editMember(&m); m.Zone == zone {
			inside = append(inside, id)
		} else {
			outside, outsideIndexes = append(outside, id), append(outsideIndexes, i)
		}
	}
	return inside, outside, outsideIndexes
}

// finishWithoutZone kills a zone and completes the logins on the other members.
func (c *testCluster) finishWithoutZone(t *testing.T, zone string, refs []journey.Ref) {
	t.Helper()
	lost, _, survivors := c.splitByZone(zone)
	for _, id := range lost {
		c.kill(id)
	}
	c.finish(t, refs, survivors...)
}

func TestLoginsSurviveZoneLoss(t *testing.T) {
	for _, zones := range []string{"abcab", "aaabc", "abcabc", "abcabcabc"} {
		for _, replicas := range []int{3, 5} {
			t.Run(fmt.Sprint(zones, "/", replicas), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := newZonedCluster(t, zones, func(own *Config) { own.DefaultReplicas = replicas })
					defer c.close()
					refs := c.startPendingLogins(t, 20)
					var firstPages []journey.Ref
					for i := range 20 {
						firstPages = append(firstPages, c.members[i%len(zones)].start(t, "Steps").Ref)
					}
					c.finishWithoutZone(t, "a", refs)
					for i, ref := range firstPages {
						if _, err := c.alive()[0].answer(t, ref, "demo"); err != nil {
							t.Errorf("first page %d: %v", i, err)
						}
					}
				})
			})
		}
	}
}

// While zone c is away, repair puts two of three replicas into zone a or b. Once c is back, idle
// logins must be spread again.
func TestRepairRebalancesAfterZoneReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newZonedCluster(t, "abcabc", nil)
		defer c.close()
		refs := c.startPendingLogins(t, 60)
		_, others, indexes := c.splitByZone("c")
		c.setAllViews(others...)
		c.waitForRepair(t, refs, 3, indexes...)
		c.setAllViews(c.ids()...)
		c.waitForRepair(t, refs, 3, 0, 1, 2, 3, 4, 5)
		c.finishWithoutZone(t, "a", refs)
	})
}

// A login whose original replicas have all terminated gets a new set that spans the zones.
func TestReassignedReplicasSpanZones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newZonedCluster(t, "abcabcabc", func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
		defer c.close()
		runs.markStarted(c.ids()...)
		c.setAllViews(c.ids()[:3]...)
		var pages []journey.Ref
		for range 20 {
			pages = append(pages, c.members[0].start(t, "Steps").Ref)
		}
		for _, id := range c.ids()[:3] {
			c.kill(id)
			runs.markExited(id)
		}
		c.setAllViews(c.ids()[3:]...)
		for _, ref := range pages {
			if _, err := c.members[3].answer(t, ref, "demo"); err != nil {
				t.Fatal(err)
			}
			if set, _ := runs.ChosenReplicas(t.Context(), ref.Journey); !c.views[3].Load().SurvivesZoneLoss(set) {
				t.Errorf("the new replica set is %v", set)
			}
		}
	})
}

// While no member has a read lease, as during an election, a request is offered to every member. It
// must wait for a silent zone only once, not for each of its members.
func TestSilentZoneDelaysRequestOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var electionEnd time.Time
		c := newZonedCluster(t, "abcabcabc", func(own *Config) {
			own.CanServeReads = func() bool { return !time.Now().Before(electionEnd) }
			own.IsLeaseOverdue = func() bool { return false }
		})
		defer c.close()
		ref := c.startPendingLogins(t, 1)[0]
		silent, _, _ := c.splitByZone("a")
		c.net.inject(func(_, to placement.MemberID) fault {
			if slices.Contains(silent, to) {
				return fault{kind: faultHang}
			}
			return fault{}
		})
		start := time.Now()
		electionEnd = start.Add(time.Second)
		if _, err := c.members[1].answer(t, ref, "secret"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 500*time.Millisecond {
			t.Errorf("the step took %v", took)
		}
	})
}

// Gossip on a partitioned zone drops the other members one by one. A first page from that time would
// name a replica set whose majority is in the partitioned zone.
func TestPartitionedZoneStartsNoLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newZonedCluster(t, "abcabc", func(own *Config) {
			own.Registry, own.IsLeaseOverdue = runs, func() bool { return true }
		})
		defer c.close()
		runs.markStarted(c.ids()...)
		c.members[0].start(t, "Steps") // An overdue lease is no reason to refuse while the majority responds.
		c.setView(0, "member-0", "member-3", "member-1", "member-4")
		c.net.setUnresponsive("member-1", "member-4")
		if _, err := c.members[0].Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Steps"}); !errors.Is(err, errInMinority) {
			t.Errorf("got %v, want %v", err, errInMinority)
		}
	})
}

// Logins leave a member whose clock becomes skewed, and never reach a standby member.
func TestSkewedAndStandbyMembersHoldNoLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		skewed, standby := c.ids()[0], c.ids()[4]
		c.setAllViews(c.ids()[:4]...)
		refs := c.startPendingLogins(t, 4)
		c.editMember = func(m *placement.Member) { m.ClockSkewed, m.Standby = m.ID == skewed, m.ID == standby }
		c.setAllViews(c.ids()...)
		refs = append(refs, c.startPendingLogins(t, 20)...)
		c.waitForRepair(t, refs, 3, 1, 2, 3)
		for _, ref := range refs {
			if set := c.members[1].replicas.Lookup(ref.Journey).Record.Replicas; set.Has(skewed) || set.Has(standby) {
				t.Errorf("the replicas are %v", set)
			}
		}
		c.finish(t, refs, 1, 2, 3)
	})
}

// No step runs after the clock becomes skewed, so only repair can move these logins.
func TestRepairMovesIdleLoginsOffSkewedMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		skewed := c.ids()[0]
		c.setAllViews(c.ids()[:3]...) // every login gets a replica on the member whose clock will be skewed
		refs := c.startPendingLogins(t, 3)
		time.Sleep(time.Second) // a step returns before its last replica has the record
		c.editMember = func(m *placement.Member) { m.ClockSkewed = m.ID == skewed }
		c.setAllViews(c.ids()...)
		c.waitForRepair(t, refs, 3, 1, 2, 3)
		for _, ref := range refs {
			if set := c.members[1].replicas.Lookup(ref.Journey).Record.Replicas; set.Has(skewed) {
				t.Errorf("the replicas are still %v", set)
			}
		}
	})
}
