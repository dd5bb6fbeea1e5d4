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

// blindness says of each member whether its store answers reads; late, that no store has
// heard of the others.
type blindness struct {
	members [5]atomic.Bool
	late    atomic.Bool
}

// waitingUsers are users in a store that makes a reader wait while it is blind.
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

// newBlindCluster is five members, who all hold every journey, with stores that can be
// taken from them: what they read of users fails after as long as the store has patience.
func newBlindCluster(t *testing.T) (*testCluster, *blindness) {
	t.Helper()
	b, next, runs := &blindness{}, 0, newTestRuns()
	c := newClusterWith(t, len(b.members), func(own *Config) {
		blind := &b.members[next]
		next++
		own.Registry, own.DefaultReplicas = runs, len(b.members)
		own.CanServeReads = func() bool { return !blind.Load() }
		own.IsLeaseOverdue = func() bool { return blind.Load() || b.late.Load() }
		own.Effects.Users = waitingUsers{own.Effects.Users, blind}
	})
	runs.begin(c.ids()...)
	return c, b
}

const storePatience = 1500 * time.Millisecond

// TestBlindMemberHandsOn: whoever leads a journey, or is asked by the client, and has a
// store that answers no reads leaves the step to another member, at once.
func TestBlindMemberHandsOn(t *testing.T) {
	for name, asked := range map[string]int{"the leader is asked by another": 1, "the leader is asked by the client": 0} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, b := newBlindCluster(t)
				defer c.close()
				page, waiting := c.members[0].start(t, "Login"), c.kept()
				b.members[0].Store(true)
				began := time.Now()
				if reply, err := c.members[asked].answer(t, page.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
					t.Errorf("a page: %+v, %v", reply.Done, err)
				}
				if _, err := c.members[asked].answer(t, waiting.Ref, "secret"); err != nil {
					t.Errorf("a journey in its middle: %v", err)
				}
				if took := time.Since(began); took > 0 {
					t.Errorf("took %v", took)
				}
			})
		})
	}
}

// TestAllBlind: without a leader of the store nobody can read. Who was asked waits for
// it, and answers when it is there.
func TestAllBlind(t *testing.T) {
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

// TestStrandedMemberSaysSo: who reaches too few and may read nothing does not keep its
// client waiting, who can ask another member. That others are cut off with it, and all
// that it sees, does not help.
func TestStrandedMemberSaysSo(t *testing.T) {
	for name, island := range map[string]register.ReplicaSet{"alone": {"member-0"}, "with another": {"member-0", "member-1"}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, b := newBlindCluster(t)
				defer c.close()
				waiting := c.kept()
				c.net.inject(func(from, to placement.MemberID) fault {
					if island.Has(from) != island.Has(to) {
						return fault{kind: frozen}
					}
					return fault{}
				})
				for i := range island {
					b.members[i].Store(true)
				}
				_, err := c.members[0].answer(t, waiting.Ref, "secret") // finds out
				wantUnavailable(t, err)
				for _, seen := range []register.ReplicaSet{c.ids(), island} { // before gossip knows, and after
					c.sees(0, seen...)
					began := time.Now()
					_, err = c.members[0].answer(t, waiting.Ref, "secret")
					wantUnavailable(t, err)
					if took := time.Since(began); took > 250*time.Millisecond {
						t.Errorf("answered after %v, seeing %v", took, seen)
					}
				}
			})
		})
	}
}

// TestStrandedMeanwhile: so does one whose lease runs out while it tries to reach others, or
// waits for them.
func TestStrandedMeanwhile(t *testing.T) {
	for name, kind := range map[string]faultKind{"tries": refused, "waits": frozen} {
		for at, place := range []string{"its own journey", "another's"} {
			t.Run(name+" "+place, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c, b := newBlindCluster(t)
					defer c.close()
					ref := c.middles(t, 2)[at]
					c.net.inject(func(from, to placement.MemberID) fault {
						if (from == "member-0") != (to == "member-0") {
							return fault{kind: kind}
						}
						return fault{}
					})
					const left = 800 * time.Millisecond
					time.AfterFunc(left, func() {
						b.members[0].Store(true)
						c.net.quiet(c.ids()[1:]...)
					})
					began := time.Now()
					_, err := c.members[0].answer(t, ref, "secret")
					wantUnavailable(t, err)
					if took := time.Since(began); took > left+400*time.Millisecond {
						t.Errorf("answered after %v", took)
					}
				})
			})
		}
	}
}

// TestBlindStart: a start that has to be kept in a store which answers nothing is unavailable.
func TestBlindStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, b := newBlindCluster(t)
		defer c.close()
		inStore().choose(c.members[0])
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

// TestStrandedIsNoticed: that nobody is reached is known before the link gives anybody up.
func TestStrandedIsNoticed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, b := newBlindCluster(t)
		defer c.close()
		ref := c.middles(t, 2)[0]
		c.net.inject(func(from, to placement.MemberID) fault {
			if (from == "member-0") != (to == "member-0") {
				return fault{kind: frozen}
			}
			return fault{}
		})
		const left = 400 * time.Millisecond // and longer, for reads
		time.AfterFunc(left, func() { b.late.Store(true) })
		began := time.Now()
		_, err := c.members[0].answer(t, ref, "secret")
		wantUnavailable(t, err)
		if took := time.Since(began); took > left+500*time.Millisecond {
			t.Errorf("answered after %v", took)
		}
		began = time.Now()
		_, err = c.members[0].answer(t, ref, "secret")
		wantUnavailable(t, err)
		if took := time.Since(began); took > 250*time.Millisecond {
			t.Errorf("the next one was answered after %v", took)
		}
	})
}
