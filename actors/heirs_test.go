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

// newHeirCluster is a cluster of members of which the replicated store knows.
func newHeirCluster(t *testing.T, n, replicas int) (*testCluster, *testRuns) {
	t.Helper()
	runs := newTestRuns()
	c := newClusterWith(t, n, func(own *Config) { own.Registry, own.ReplicaChoices, own.DefaultReplicas = runs, runs, replicas })
	runs.begin(c.ids()...)
	return c, runs
}

// restart ends a member and has another one follow it on its data folder.
func (c *testCluster) restart(runs *testRuns, i int) {
	old := c.members[i].config.Self
	c.kill(old)
	heir := c.add().config.Self
	runs.follow(old, heir)
	var all []placement.MemberID
	for _, m := range c.alive() {
		all = append(all, m.config.Self)
	}
	c.see(all...)
}

// TestHeirs: a page is answered at once though of the members that may begin its journey
// some were restarted since, and others are killed in this moment.
func TestHeirs(t *testing.T) {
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
					t.Errorf("took %v", took)
				}
				if runs.asked > 0 {
					t.Errorf("%d journeys were founded anew", runs.asked)
				}
			})
		})
	}
}

// TestHeirOfOneWhoKnew: a journey that two members have begun, one of which was restarted
// and the other one is cut off, is not begun again by the third, which has never heard of
// it, whether or not the heir could ask the one who knows. It goes on when that is back.
func TestHeirOfOneWhoKnew(t *testing.T) {
	for name, told := range map[string]bool{"the heir was told": true, "the heir could not ask": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, runs := newHeirCluster(t, 3, 3)
				defer c.close()
				cut := func(ways ...string) {
					c.net.inject(func(from, to placement.MemberID) fault {
						if slices.Contains(ways, string(from+" "+to)) {
							return fault{kind: refused}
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
				if told {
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
						t.Errorf("a journey when it can be asked for again: %v", err)
					}
				}
			})
		})
	}
}

// TestFoundedElsewhere: once all members have promised that a journey begins with whom the
// store names, nobody begins it with the first set, or with heirs.
func TestFoundedElsewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newHeirCluster(t, 5, 3)
		defer c.close()
		for i := range 10 {
			page := c.members[i%5].start(t, "Steps")
			for _, m := range c.members {
				e := register.Epoch{Counter: foundingEpoch + 1, Member: "x"}
				if _, err := m.replicas.HandlePrepare(&record.PrepareRequest{ID: page.Ref.Journey, Epoch: e, Expires: page.Ref.Expires.Unix()}); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := c.members[i%5].answer(t, page.Ref, "demo"); err != nil {
				t.Errorf("page %d: %v", i, err)
			}
			if len(runs.founded) != i+1 {
				t.Errorf("page %d was begun without the store", i)
			}
		}
	})
}

// TestRecordsOfTheDead: what a member that is over had written comes too late.
func TestRecordsOfTheDead(t *testing.T) {
	c, runs := newHeirCluster(t, 3, 3)
	defer c.close()
	r := register.FirstRecord(register.InitialEpoch("member-0"), nil, register.ReplicaSet{"member-0", "member-1", "member-2"})
	r.Expires, r.Body = time.Now().Add(time.Hour).Unix(), (&record.Status{Kind: record.Waiting}).Encode()
	if said := c.members[1].accepts(t, journey.ID{1}, r); !said.OK {
		t.Errorf("while it runs: %+v", said)
	}
	runs.end("member-0")
	if said := c.members[1].accepts(t, journey.ID{2}, r); said.OK {
		t.Error("a record of a member that is over was accepted")
	}
}
