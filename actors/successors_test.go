package actors

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// newHeirCluster returns a cluster whose members are listed in a process registry.
func newHeirCluster(t *testing.T, n, replicas int) (*testCluster, *fakeRegistry) {
	t.Helper()
	runs := newFakeRegistry()
	c := newClusterWith(t, n, func(own *Config) { own.Registry, own.ReplicaChoices, own.DefaultReplicas = runs, runs, replicas })
	runs.markStarted(c.ids()...)
	return c, runs
}

// restart terminates a member and starts its successor, as a restart with the same data directory does.
func (c *testCluster) restart(runs *fakeRegistry, i int) {
	old := c.members[i].config.Self
	c.kill(old)
	successor := c.add().config.Self
	runs.setSuccessor(old, successor)
	var all []placement.MemberID
	for _, m := range c.alive() {
		all = append(all, m.config.Self)
	}
	c.setAllViews(all...)
}

// TestFirstPageAfterInitialReplicasRestart: a first page is processed without delay, even if some members of its initial replica set have
// restarted and others have just crashed.
func TestFirstPageAfterInitialReplicasRestart(t *testing.T) {
	for _, tc := range []struct{ members, replicas, restarted, killed int }{{3, 3, 1, 1}, {5, 3, 1, 1}, {5, 5, 2, 1}, {5, 5, 1, 2}} {
		t.Run(fmt.Sprintf("%d of %d restarted and %d killed", tc.restarted, tc.replicas, tc.killed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, runs := newHeirCluster(t, tc.members, tc.replicas)
				defer c.close()
				pages := make([]journey.Reply, 20)
				for i := range pages {
					pages[i] = c.members[i%tc.members].start(t, "Steps")
				}
				for i := range tc.restarted {
					c.restart(runs, i)
				}
				time.Sleep(time.Second)
				for i := range tc.killed {
					c.kill(c.ids()[tc.restarted+i])
				}
				began := time.Now()
				alive := c.alive()
				for i, page := range pages {
					next, err := alive[i%len(alive)].answer(t, page.Ref, "demo")
					if err != nil {
						t.Fatalf("page %d: %v", i, err)
					}
					if next, err = alive[(i+1)%len(alive)].answer(t, next.Ref, "secret"); err != nil {
						t.Errorf("page %d, its next step: %v", i, err)
					}
				}
				if took := time.Since(began); took > 0 {
					t.Errorf("the steps took %v, want no delay", took)
				}
				if runs.chooseCalls > 0 {
					t.Errorf("a new replica set was requested %d times, want 0", runs.chooseCalls)
				}
			})
		})
	}
}

// TestSuccessorDoesNotRestartExistingLogin: two members start a login, then one restarts and the other is partitioned. The third
// member, which has no record, must not start the login again, whether or not the successor could contact the
// partitioned member. The login continues when the partition heals.
func TestSuccessorDoesNotRestartExistingLogin(t *testing.T) {
	for name, informed := range map[string]bool{"successor notified": true, "successor not notified": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, runs := newHeirCluster(t, 3, 3)
				defer c.close()
				cut := func(ways ...string) {
					c.net.inject(func(from, to placement.MemberID) fault {
						if slices.Contains(ways, string(from+" "+to)) {
							return fault{kind: faultRefuse}
						}
						return fault{}
					})
				}
				cut("member-0 member-2", "member-1 member-2", "member-2 member-1")
				pages, next := make([]journey.Reply, 8), make([]journey.Reply, 8)
				for i := range pages {
					pages[i] = c.members[0].start(t, "Steps")
					var err error
					if next[i], err = c.members[0].answer(t, pages[i].Ref, "demo"); err != nil {
						t.Fatal(err)
					}
				}
				ways := []string{"member-1 member-2", "member-2 member-1", "member-1 member-3", "member-3 member-1"}
				if informed {
					cut(ways[:3]...)
				} else {
					cut(ways...)
				}
				c.restart(runs, 0)
				time.Sleep(time.Second)
				cut(ways...)
				for _, page := range pages {
					_, err := c.members[2].answer(t, page.Ref, "other")
					wantUnavailable(t, err)
				}
				cut()
				for _, one := range next {
					if _, err := c.members[2].answer(t, one.Ref, "secret"); err != nil {
						t.Errorf("continuing a login after the partition healed: %v", err)
					}
				}
			})
		})
	}
}

// TestReassignedLoginStartsOnlyOnStoredReplicaSet: once all members have promised the reassignment epoch, a login starts only on the replica
// set in the store, and not on its initial set or their successors.
func TestReassignedLoginStartsOnlyOnStoredReplicaSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newHeirCluster(t, 5, 3)
		defer c.close()
		for i := range 10 {
			page := c.members[i%5].start(t, "Steps")
			for _, m := range c.members {
				e := register.Epoch{Counter: reassignmentEpoch + 1, Member: "x"}
				if _, err := m.replicas.HandlePrepare(&record.PrepareRequest{ID: page.Ref.Journey, Epoch: e, Expires: page.Ref.Expires.Unix()}); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := c.members[i%5].answer(t, page.Ref, "demo"); err != nil {
				t.Errorf("page %d: %v", i, err)
			}
			if len(runs.initialReplicas) != i+1 {
				t.Errorf("page %d started a login without a replica set from the store", i)
			}
		}
	})
}

// TestRecordFromExitedMemberIsRejected: a record is rejected once its writer is known to have exited.
func TestRecordFromExitedMemberIsRejected(t *testing.T) {
	c, runs := newHeirCluster(t, 3, 3)
	defer c.close()
	r := register.FirstRecord(register.InitialEpoch("member-0"), nil, register.ReplicaSet{"member-0", "member-1", "member-2"})
	r.Expires, r.Body = time.Now().Add(time.Hour).Unix(), (&record.Status{Kind: record.Waiting}).Encode()
	if said := c.members[1].sendAccept(t, journey.ID{1}, r); !said.OK {
		t.Errorf("a record from a running member was rejected: %+v", said)
	}
	runs.markExited("member-0")
	if said := c.members[1].sendAccept(t, journey.ID{2}, r); said.OK {
		t.Error("a record from a member that has exited was accepted")
	}
}
