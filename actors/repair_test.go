package actors

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// testRuns is what the replicated store knows of processes, and of journeys
// that were begun anew.
type testRuns struct {
	mu      sync.Mutex
	over    map[placement.MemberID]bool
	current []placement.MemberID
	heirs   map[placement.MemberID]placement.MemberID // may be nil
	founded map[journey.ID][]placement.MemberID
	asked   int // calls of Found
}

func newTestRuns() *testRuns {
	return &testRuns{over: map[placement.MemberID]bool{}, founded: map[journey.ID][]placement.MemberID{}}
}

func (r *testRuns) IsRetired(m placement.MemberID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.over[m]
}

func (r *testRuns) Successor(m placement.MemberID) placement.MemberID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.heirs[m]
}

func (r *testRuns) ReadLive(context.Context) ([]placement.MemberID, error) {
	return r.CachedLive(), nil
}

func (r *testRuns) CachedLive() []placement.MemberID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.current)
}

func (r *testRuns) ChooseReplicas(_ context.Context, id journey.ID, before, set []placement.MemberID, _ time.Time) ([]placement.MemberID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked++
	if slices.Equal(r.founded[id], before) {
		r.founded[id] = slices.Clone(set)
	}
	return r.founded[id], nil
}

func (r *testRuns) ChosenReplicas(_ context.Context, id journey.ID) ([]placement.MemberID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.founded[id], nil
}

// begin and end are what the daemon writes when a run begins and ends.
func (r *testRuns) begin(ids ...placement.MemberID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current = append(r.current, ids...)
}

func (r *testRuns) end(id placement.MemberID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.over[id] = true
	r.current = slices.DeleteFunc(r.current, func(m placement.MemberID) bool { return m == id })
}

// follow is what the daemon writes when a run begins on the folder of another.
func (r *testRuns) follow(old, heir placement.MemberID) {
	r.begin(heir)
	r.end(old)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.heirs == nil {
		r.heirs = map[placement.MemberID]placement.MemberID{}
	}
	for over, was := range r.heirs {
		if was == old {
			r.heirs[over] = heir
		}
	}
	r.heirs[old] = heir
}

// middles begins journeys at all members, each to its middle.
func (c *testCluster) middles(t *testing.T, n int) []journey.Ref {
	t.Helper()
	refs := make([]journey.Ref, n)
	for i := range refs {
		at := c.members[i%len(c.members)]
		begun := at.start(t, "Steps")
		next, err := at.answer(t, begun.Ref, "demo")
		if err != nil {
			t.Fatalf("journey %d: %v", i, err)
		}
		refs[i] = next.Ref
	}
	return refs
}

// finish ends journeys at some members, in turn.
func (c *testCluster) finish(t *testing.T, refs []journey.Ref, at ...int) {
	t.Helper()
	lost := 0
	var last error
	for i, ref := range refs {
		m := c.members[at[i%len(at)]]
		next, err := m.answer(t, ref, "secret")
		if err == nil {
			next, err = m.answer(t, next.Ref, "yes")
		}
		if err != nil || next.Done == nil || !next.Done.Success {
			lost++
			last = err
		}
	}
	if lost > 0 {
		t.Errorf("%d of %d journeys are lost, the last for %v", lost, len(refs), last)
	}
}

// repaired waits until no member has repairs left, and wants the newest record
// of each journey to name so many members, all of them in the view, and none
// of a set before.
func (c *testCluster) repaired(t *testing.T, refs []journey.Ref, members int, at ...int) {
	t.Helper()
	c.repairedBy(t, time.Now().Add(10*time.Second), refs, members, at...)
}

// repairedBy is repaired with the time at which it is to be so.
func (c *testCluster) repairedBy(t *testing.T, limit time.Time, refs []journey.Ref, members int, at ...int) {
	t.Helper()
	for {
		left := int64(0)
		for _, i := range at {
			left += c.members[i].Metrics().PendingRepairs
		}
		if left == 0 {
			break
		}
		if time.Now().After(limit) {
			t.Fatalf("%d repairs are left", left)
		}
		time.Sleep(50 * time.Millisecond)
	}
	view := c.views[at[0]].Load()
	for i, ref := range refs {
		var newest *register.Record
		for _, k := range at {
			if r := c.members[k].replicas.Lookup(ref.Journey).Record; r.Compare(newest) > 0 {
				newest = r
			}
		}
		if newest == nil || len(newest.PrevReplicas) > 0 || len(newest.Replicas) != members {
			t.Fatalf("journey %d: %v", i, newest)
		}
		for _, m := range newest.Replicas {
			if _, ok := view.Member(m); !ok {
				t.Fatalf("journey %d is held by %v, which has gone: %v", i, m, newest)
			}
		}
	}
}

// TestRepair: members die one after the other. Between two deaths the journeys
// that nobody touches get full sets of living members again: none is lost,
// though of five members three are gone in the end, when each is known to be
// over, or two, when they may come back.
func TestRepair(t *testing.T) {
	for name, known := range map[string]bool{"silently": false, "for certain": true} {
		t.Run(name, func(t *testing.T) {
			deaths := 2 + int(oneIf(known))
			synctest.Test(t, func(t *testing.T) {
				runs := newTestRuns()
				c := newClusterWith(t, 5, func(own *Config) { own.Registry = runs })
				defer c.close()
				runs.begin(c.ids()...)
				refs := c.middles(t, 400)
				for dead := range deaths {
					c.net.crash(c.ids()[dead])
					if known {
						runs.end(c.ids()[dead])
					}
					c.see(c.ids()[dead+1:]...)
					at := []int{0, 1, 2, 3, 4}[dead+1:]
					c.repaired(t, refs, min(3, len(at)), at...)
				}
				c.finish(t, refs, 3, 4)
			})
		})
	}
}

// TestRepairUnderFaults: calls that get lost delay repair and nothing else.
func TestRepairUnderFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		refs := c.middles(t, 300)
		c.net.random(1, 0.1, 3*time.Millisecond, refused, loseRequest, loseAnswer, twice)
		for dead := range 2 {
			c.net.crash(c.ids()[dead])
			c.see(c.ids()[dead+1:]...)
			// Each try of a copy may fail again, and the next comes up to 2 s later.
			c.repairedBy(t, time.Now().Add(30*time.Second), refs, 3, []int{0, 1, 2, 3, 4}[dead+1:]...)
		}
		c.net.inject(nil)
		c.finish(t, refs, 2, 3, 4)
	})
}

// TestRepairSendsAgain: who misses a record of repair gets it as soon as it can be
// reached, and not when it finds out by itself.
func TestRepairSendsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		refs := c.middles(t, 200)
		c.net.crash("member-0")
		healed, calls := time.Now().Add(time.Second), map[placement.MemberID]int{}
		c.net.inject(func(from, _ placement.MemberID) fault { // a change arrives, and not that it is over
			if calls[from]++; calls[from]%2 == 0 && time.Now().Before(healed) {
				return fault{kind: loseRequest}
			}
			return fault{}
		})
		c.see(c.ids()[1:]...)
		c.repairedBy(t, time.Now().Add(repairTurn-100*time.Millisecond), refs, 3, 1, 2, 3, 4)
	})
}

// TestForgottenCopyIsTriedAgain: a copy that only one member has, in place of
// those whose turn it is, does not wait as long again when the first try fails.
func TestForgottenCopyIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		expires := time.Now().Add(time.Minute)
		b := record.Status{Kind: record.Waiting, Step: 2, Expires: expires, ReplicaCount: 3, State: []byte("\x01{}")}
		r := &register.Record{
			Epoch: register.Epoch{Counter: 2, Member: "member-0"}, Seq: 4, Expires: expires.Unix() + 1, Body: b.Encode(),
			Replicas: register.ReplicaSet{"member-0", "member-2", "member-3"},
		}
		m := c.members[2]
		if said := m.accepts(t, journey.ID{1}, r); !said.OK {
			t.Fatalf("%+v", said)
		}
		tried := make(chan struct{})
		var once sync.Once
		c.net.inject(func(from, _ placement.MemberID) fault {
			if from == "member-2" {
				once.Do(func() { close(tried) })
				return fault{kind: loseRequest}
			}
			return fault{}
		})
		c.see("member-0-", "member-1", "member-2", "member-3")
		<-tried
		time.Sleep(repairPatience)
		c.net.inject(nil)
		c.repairedBy(t, time.Now().Add(maxRepairRetry), nil, 0, 2)
	})
}

// TestOvertakenLeaderLearnsIt: a member was about to move a journey when another one took
// it over and moved it elsewhere, which nobody told the first. That one finds out with its
// next try, and holds up nobody that leaves.
func TestOvertakenLeaderLearnsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		expires := time.Now().Add(5 * time.Minute)
		b := record.Status{Kind: record.Waiting, Step: 2, Expires: expires, ReplicaCount: 3, State: []byte("\x01{}")}
		moving := &register.Record{
			Epoch: register.Epoch{Counter: 2, Member: "member-0"}, Seq: 5, Expires: expires.Unix() + 1, Body: b.Encode(),
			Replicas: register.ReplicaSet{"member-0", "member-1", "member-2"}, PrevReplicas: register.ReplicaSet{"member-1", "member-2", "member-3"},
		}
		moved := *moving
		moved.Epoch, moved.Replicas, moved.PrevReplicas = register.Epoch{Counter: 3, Member: "member-1"}, register.ReplicaSet{"member-2", "member-3", "member-4"}, nil
		for i, r := range []*register.Record{moving, moved.WithoutBody(), &moved, &moved, &moved} {
			if said := c.members[i].accepts(t, journey.ID{1}, r); !said.OK {
				t.Fatalf("member %d: %+v", i, said)
			}
		}
		c.see("member-0", "member-1-", "member-2", "member-3", "member-4")
		ctx, cancel := context.WithTimeout(t.Context(), repairTurn)
		defer cancel()
		if err := c.members[1].Drain(ctx); err != nil {
			t.Error(err)
		}
	})
}

// TestRepairIsBounded: however many journeys a death leaves without a replica,
// what is under way at a time stays bounded, and records travel many in one
// message.
func TestRepairIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		const n = 2000
		refs := c.middles(t, n)
		var mu sync.Mutex
		calls := 0
		c.net.inject(func(_, _ placement.MemberID) fault {
			mu.Lock()
			defer mu.Unlock()
			calls++
			return fault{delay: time.Millisecond}
		})
		c.net.crash(c.ids()[0])
		c.see(c.ids()[1:]...)
		c.repaired(t, refs, 3, 1, 2, 3)
		mu.Lock()
		defer mu.Unlock()
		// Those that member-0 led, a quarter, are taken over one by one: two
		// promises each, and some twice. Another half it held. One message for
		// each record would be four for each of these.
		if limit := n + n/2; calls > limit {
			t.Errorf("%d calls for %d journeys, want at most %d", calls, n, limit)
		}
	})
}

// TestRepairKnowsWhatIsOver: a copy that missed the end of its journey is no
// repair that stays, and nor is one of which nobody is left that could agree.
func TestRepairKnowsWhatIsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newTestRuns()
		c := newClusterWith(t, 4, func(own *Config) { own.Registry = runs })
		defer c.close()
		refs := c.middles(t, 200)
		c.net.inject(func(from, to placement.MemberID) fault {
			if from == "member-3" || to == "member-3" {
				return fault{kind: refused}
			}
			return fault{}
		})
		for i := range 3 {
			c.sees(i, c.ids()[:3]...)
		}
		for _, ref := range refs { // they fail, and a minute later only that is known
			if _, err := c.members[0].answer(t, ref, "guess"); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Minute)
		c.net.inject(nil)
		c.net.crash("member-0")
		c.see(c.ids()[1:]...)
		c.repaired(t, nil, 0, 1, 2, 3)

		more := c.members[1].start(t, "Steps")
		if _, err := c.members[1].answer(t, more.Ref, "demo"); err != nil {
			t.Fatal(err)
		}
		for _, id := range c.ids()[:3] {
			runs.end(id)
		}
		c.net.crash("member-1")
		c.net.crash("member-2")
		c.see("member-3")
		c.repaired(t, nil, 0, 3)
	})
}

// TestFalselyDead: a member that others have missed for a while still counts:
// sets that name it, and sets that do not any more, both stay valid.
func TestFalselyDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		refs := c.middles(t, 200)
		for i := range 3 {
			c.sees(i, c.ids()[:3]...) // member-3 sees all
		}
		c.net.inject(func(from, to placement.MemberID) fault {
			if from == "member-3" || to == "member-3" {
				return fault{kind: refused}
			}
			return fault{}
		})
		time.Sleep(5 * time.Second)
		c.net.inject(nil)
		c.see(c.ids()...)
		c.repaired(t, refs, 3, 0, 1, 2, 3)
		c.finish(t, refs, 0, 1, 2, 3)
	})
}

// TestForgottenCopies: copies that a leaving member leads, and does not know of
// any more, are written again by who has them, though there are others at each
// look: a drain waits for every copy that names the member.
func TestForgottenCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		c.see("member-0-", "member-1", "member-2", "member-3")
		m := c.members[2]
		expires := time.Now().Add(time.Minute)
		for i := range 8 {
			b := record.Status{Kind: record.Waiting, Step: 2, Expires: expires, ReplicaCount: 3, State: []byte("\x01{}")}
			r := &register.Record{
				Epoch: register.Epoch{Counter: 2, Member: "member-0"}, Seq: 4, Expires: expires.Unix() + 1, Body: b.Encode(),
				Replicas: register.ReplicaSet{"member-0", "member-2", "member-3"},
			}
			if said := m.accepts(t, journey.ID{byte(i + 1)}, r); !said.OK {
				t.Fatalf("copy %d: %+v", i, said)
			}
			time.Sleep(time.Second)
		}
		if said, err := m.MemberStats(t.Context(), m.config.Self, "member-0"); err != nil || said.Referencing > 5 {
			t.Errorf("%d copies still name the member that leaves, %v", said.Referencing, err)
		}
	})
}

// TestClosedMembersPromiseNothing: a run may be said to be over when Close has
// returned.
func TestClosedMembersPromiseNothing(t *testing.T) {
	c := newCluster(t, 3)
	refs := c.middles(t, 3)
	m := c.members[0]
	m.Close()
	before := m.replicas.Lookup(refs[0].Journey)
	for _, message := range []record.Message{
		&record.PrepareRequest{ID: refs[0].Journey, Epoch: register.Epoch{Counter: 99, Member: "x"}},
		&record.StatsRequest{},
	} {
		body, err := record.Encode(message)
		if err != nil {
			t.Fatal(err)
		}
		raw, _ := m.Serve(t.Context(), "x", body)
		answer, err := record.DecodeResponse(raw)
		if err != nil {
			t.Fatal(err)
		}
		if _, refused := errors.AsType[*record.RefusedError](answer.Err); !refused {
			t.Errorf("after Close %T is answered %v", message, answer)
		}
	}
	if after := m.replicas.Lookup(refs[0].Journey); after.Promised != before.Promised {
		t.Error("it has promised")
	}
	c.close()
}
