package actors

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// blindness controls which members are blind, meaning that their store cannot serve reads. If late is set, the
// read lease of every member is overdue.
type blindness struct {
	members [5]atomic.Bool
	late    atomic.Bool
}

// waitingUsers is a user store that blocks password checks while its member is blind.
type waitingUsers struct {
	identity.Repository
	blind *atomic.Bool
}

func (u waitingUsers) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	for end := time.Now().Add(storePatience); u.blind.Load(); time.Sleep(time.Millisecond) {
		if !time.Now().Before(end) {
			return 0, identity.Identity{}, &unavailable.Error{Reason: "no lease", RetryAfter: time.Second}
		}
	}
	return u.Repository.Authenticate(ctx, r, name, password, g)
}

// newBlindCluster returns five members that each hold a replica of every login. On a blind member, a password
// check blocks and then fails after storePatience.
func newBlindCluster(t *testing.T) (*testCluster, *blindness) {
	t.Helper()
	b, next, runs := &blindness{}, 0, newFakeRegistry()
	c := newClusterWith(t, len(b.members), func(own *Config) {
		blind := &b.members[next]
		next++
		own.Registry, own.DefaultReplicas = runs, len(b.members)
		own.CanServeReads = func() bool { return !blind.Load() }
		own.IsLeaseOverdue = func() bool { return blind.Load() || b.late.Load() }
		own.Effects.Users = waitingUsers{own.Effects.Users, blind}
	})
	runs.markStarted(c.ids()...)
	return c, b
}

const storePatience = 1500 * time.Millisecond

// TestMemberWithoutReadsLeavesStepToAnother: a member whose store cannot serve reads immediately leaves the step to another member,
// even if it leads the login or received the client's request.
func TestMemberWithoutReadsLeavesStepToAnother(t *testing.T) {
	for name, asked := range map[string]int{"the leader is asked by another": 1, "the leader is asked by the client": 0} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, b := newBlindCluster(t)
				defer c.close()
				page, waiting := c.members[0].start(t, "Login"), c.startReplicatedLogin()
				b.members[0].Store(true)
				began := time.Now()
				if reply, err := c.members[asked].answer(t, page.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
					t.Errorf("submitting a first page: got %+v, %v; want success", reply.Done, err)
				}
				if _, err := c.members[asked].answer(t, waiting.Ref, "secret"); err != nil {
					t.Errorf("continuing a login in progress: %v", err)
				}
				if took := time.Since(began); took > 0 {
					t.Errorf("the steps took %v, want no delay", took)
				}
			})
		})
	}
}

// TestRequestWaitsForRaftLeader: without a Raft leader, no member can serve reads. A request waits, and completes once there is a
// leader again.
func TestRequestWaitsForRaftLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, b := newBlindCluster(t)
		defer c.close()
		page := c.members[0].start(t, "Login")
		for i := range b.members {
			b.members[i].Store(true)
		}
		const away = 700 * time.Millisecond
		time.AfterFunc(away, func() {
			for i := range b.members {
				b.members[i].Store(false)
			}
		})
		began := time.Now()
		reply, err := c.members[1].answer(t, page.Ref, "demo", "secret")
		if err != nil || !reply.Done.Success {
			t.Fatalf("%+v, %v", reply.Done, err)
		}
		if took := time.Since(began); took > away+200*time.Millisecond {
			t.Errorf("took %v", took)
		}
	})
}

// TestPartitionedMemberFailsFast: a member that can neither reach a quorum nor serve reads fails requests quickly, so
// that the client can try another member. This also applies if it can reach every member in its view, but they are
// all in the minority.
func TestPartitionedMemberFailsFast(t *testing.T) {
	for name, island := range map[string]register.ReplicaSet{"alone": {"member-0"}, "with another": {"member-0", "member-1"}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, b := newBlindCluster(t)
				defer c.close()
				waiting := c.startReplicatedLogin()
				c.net.inject(func(from, to placement.MemberID) fault {
					if island.Has(from) != island.Has(to) {
						return fault{kind: faultHang}
					}
					return fault{}
				})
				for i := range island {
					b.members[i].Store(true)
				}
				_, err := c.members[0].answer(t, waiting.Ref, "secret") // the first request detects the partition
				wantUnavailable(t, err)
				for _, seen := range []register.ReplicaSet{c.ids(), island} { // before and after gossip detects the partition
					c.setView(0, seen...)
					began := time.Now()
					_, err = c.members[0].answer(t, waiting.Ref, "secret")
					wantUnavailable(t, err)
					if took := time.Since(began); took > 250*time.Millisecond {
						t.Errorf("the request failed after %v with the view %v, want at most 250ms", took, seen)
					}
				}
			})
		})
	}
}

// TestRequestFailsFastWhenLeaseExpires: a partitioned member also fails a request quickly if its lease expires while it is
// retrying other members or waiting for them.
func TestRequestFailsFastWhenLeaseExpires(t *testing.T) {
	for name, kind := range map[string]faultKind{"tries": faultRefuse, "waits": faultHang} {
		for at, place := range []string{"its own journey", "another's"} {
			t.Run(name+" "+place, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c, b := newBlindCluster(t)
					defer c.close()
					ref := c.startPendingLogins(t, 2)[at]
					c.net.inject(func(from, to placement.MemberID) fault {
						if (from == "member-0") != (to == "member-0") {
							return fault{kind: kind}
						}
						return fault{}
					})
					const left = 800 * time.Millisecond
					time.AfterFunc(left, func() {
						b.members[0].Store(true)
						c.net.setUnresponsive(c.ids()[1:]...)
					})
					began := time.Now()
					_, err := c.members[0].answer(t, ref, "secret")
					wantUnavailable(t, err)
					if took := time.Since(began); took > left+400*time.Millisecond {
						t.Errorf("the request failed after %v, want at most 400ms after the lease expired", took)
					}
				})
			})
		}
	}
}

// TestStoredStartFailsWhileStoreIsDown: a start that must write to the replicated store returns unavailable while the store is down.
func TestStoredStartFailsWhileStoreIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, b := newBlindCluster(t)
		defer c.close()
		ctsLoginStore().configure(c.members[0])
		c.members[0].publishTree(testTree{"Kept", []testNode{
			{"rtA", "RetryLimitDecisionNode", `,"retryLimit":2,"incrementUserAttributeOnFailure":false`, "Retry>rtB Reject>bad"},
			{"rtB", "UsernameCollectorNode", "", "outcome>ok"},
		}})
		c.members[0].start(t, "Kept")
		b.members[0].Store(true)
		c.tokens.inject(func() storeFault { return storeFault{before: true} })
		_, err := c.members[0].Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Kept"})
		wantUnavailable(t, err)
	})
}

// TestPartitionIsDetectedBeforeConnectionsTimeOut: a member detects that it is partitioned before its connections time out.
func TestPartitionIsDetectedBeforeConnectionsTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, b := newBlindCluster(t)
		defer c.close()
		ref := c.startPendingLogins(t, 2)[0]
		c.net.inject(func(from, to placement.MemberID) fault {
			if (from == "member-0") != (to == "member-0") {
				return fault{kind: faultHang}
			}
			return fault{}
		})
		const left = 400 * time.Millisecond // until the lease is overdue; reads continue to work
		time.AfterFunc(left, func() { b.late.Store(true) })
		began := time.Now()
		_, err := c.members[0].answer(t, ref, "secret")
		wantUnavailable(t, err)
		if took := time.Since(began); took > left+500*time.Millisecond {
			t.Errorf("the request failed after %v, want at most 500ms after the lease became overdue", took)
		}
		began = time.Now()
		_, err = c.members[0].answer(t, ref, "secret")
		wantUnavailable(t, err)
		if took := time.Since(began); took > 250*time.Millisecond {
			t.Errorf("the next request failed after %v, want at most 250ms", took)
		}
	})
}
