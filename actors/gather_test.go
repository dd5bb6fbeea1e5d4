package actors

import (
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// told waits, in a bubble, until every replica has heard of the steps so far.
func (c *testCluster) told() {
	time.Sleep(2 * gatherTime)
	synctest.Wait()
}

// TestCopiesAreGathered: the replicas that no majority needs get the copies of many
// steps in one message each.
func TestCopiesAreGathered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const journeys = 20
		c := newCluster(t, 3)
		defer c.close()
		replies := make([]journey.Reply, journeys)
		for i := range replies {
			replies[i] = c.kept()
		}
		c.told()
		if m := c.members[0].Metrics(); m.AcceptsSent != 2*journeys || m.Forwarded > journeys+2 {
			t.Errorf("%d copies went with %d messages", m.AcceptsSent, m.Forwarded)
		}
		for i, m := range c.members {
			for _, reply := range replies {
				if h := m.replicas.Lookup(reply.Ref.Journey); h.Record == nil || i == 0 && !h.Committed {
					t.Fatalf("member %d: certain %v, %v", i, h.Committed, h.Record)
				}
			}
		}
	})
}

// TestGatheredWhenNeeded: no step waits for the time of gathering when the member that
// was asked first cannot be reached, and none is lost with either of the two that have it.
func TestGatheredWhenNeeded(t *testing.T) {
	for _, lost := range []placement.MemberID{"member-1", "member-2"} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			c.net.crash(lost)
			began := time.Now()
			second := c.kept()
			if took := time.Since(began); took != 0 {
				t.Errorf("without %s a step took %v", lost, took)
			}
			next := 1
			if lost == "member-1" {
				next = 2
			}
			if reply, err := c.members[next].answer(t, second.Ref, "secret"); err != nil || reply.Ask == nil {
				t.Errorf("the next step: %+v, %v", reply, err)
			}
		})
	}
}
