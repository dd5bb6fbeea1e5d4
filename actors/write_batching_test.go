package actors

import (
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// waitForReplication waits until batched writes have reached every replica. It must be called in a synctest bubble.
func (c *testCluster) waitForReplication() {
	time.Sleep(2 * maxBatchDelay)
	synctest.Wait()
}

// TestNonQuorumReplicaWritesAreBatched: writes to replicas that are not needed for the majority are batched into one message per
// member.
func TestNonQuorumReplicaWritesAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const journeys = 20
		c := newCluster(t, 3)
		defer c.close()
		replies := make([]journey.Reply, journeys)
		for i := range replies {
			replies[i] = c.startReplicatedLogin()
		}
		c.waitForReplication()
		if m := c.members[0].Metrics(); m.AcceptsSent != 2*journeys || m.Forwarded > journeys+2 {
			t.Errorf("%d records were sent in %d messages, want two records per step and one of them batched", m.AcceptsSent, m.Forwarded)
		}
		for i, m := range c.members {
			for _, reply := range replies {
				if h := m.replicas.Lookup(reply.Ref.Journey); h.Record == nil || i == 0 && !h.Committed {
					t.Fatalf("member %d: got committed %v and record %v; want a record, committed on member 0", i, h.Committed, h.Record)
				}
			}
		}
	})
}

// TestBatchDelayIsSkippedIfReplicaIsUnreachable: a step does not wait for the batch delay if the preferred replica is unreachable, and
// the login can continue through the remaining replica, even if the leader crashes immediately after a step.
func TestBatchDelayIsSkippedIfReplicaIsUnreachable(t *testing.T) {
	for _, lost := range []placement.MemberID{"member-1", "member-2"} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3)
			defer c.close()
			c.net.inject(func(from, to placement.MemberID) fault {
				if from == lost || to == lost {
					return fault{kind: faultRefuse}
				}
				return fault{}
			})
			began := time.Now()
			second := c.startReplicatedLogin()
			if took := time.Since(began); took != 0 {
				t.Errorf("without %s, a step took %v, want no delay", lost, took)
			}
			next := 1
			if lost == "member-1" {
				next = 2
			}
			third, err := c.members[next].answer(t, second.Ref, "secret")
			if err != nil || third.Ask == nil {
				t.Fatalf("the next step: %+v, %v", third, err)
			}
			c.kill("member-0")
			c.net.inject(nil) // the unreachable member returns without the record, and restores the quorum
			if last, err := c.members[next].answer(t, third.Ref, "yes"); err != nil || last.Done == nil || !last.Done.Success {
				t.Errorf("the last step, after the leader crashed: %+v, %v", last, err)
			}
		})
	}
}
