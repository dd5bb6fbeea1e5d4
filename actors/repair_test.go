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
	"sojourn/internal/testenv"
)

// fakeRegistry is a fake of the replicated store's process registry and of its reassigned replica sets.
type fakeRegistry struct {
	mu              sync.Mutex
	exited          map[placement.MemberID]bool
	current         []placement.MemberID
	successors      map[placement.MemberID]placement.MemberID // may be nil
	initialReplicas map[journey.ID][]placement.MemberID
	chooseCalls     int // calls of ChooseReplicas
}

func newFakeRegistry() *fakeRegistry {
	return &fakeRegistry{exited: map[placement.MemberID]bool{}, initialReplicas: map[journey.ID][]placement.MemberID{}}
}

func (r *fakeRegistry) IsRetired(m placement.MemberID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.exited[m]
}

func (r *fakeRegistry) Successor(m placement.MemberID) placement.MemberID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.successors[m]
}

func (r *fakeRegistry) ReadLive(context.Context) ([]placement.MemberID, error) {
	return r.CachedLive(), nil
}

func (r *fakeRegistry) CachedLive() []placement.MemberID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.current)
}

func (r *fakeRegistry) ChooseReplicas(_ context.Context, id journey.ID, before, set []placement.MemberID, _ time.Time) ([]placement.MemberID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.chooseCalls++
	if slices.Equal(r.initialReplicas[id], before) {
		r.initialReplicas[id] = slices.Clone(set)
	}
	return r.initialReplicas[id], nil
}

func (r *fakeRegistry) ChosenReplicas(_ context.Context, id journey.ID) ([]placement.MemberID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.initialReplicas[id], nil
}

// markStarted records that processes have started, as the daemon does. The method end records an exit.
func (r *fakeRegistry) markStarted(ids ...placement.MemberID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current = append(r.current, ids...)
}

func (r *fakeRegistry) markExited(id placement.MemberID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.exited[id] = true
	r.current = slices.DeleteFunc(r.current, func(m placement.MemberID) bool { return m == id })
}

// setSuccessor records that heir has started with the data directory of old, as the daemon does.
func (r *fakeRegistry) setSuccessor(old, heir placement.MemberID) {
	r.markStarted(heir)
	r.markExited(old)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.successors == nil {
		r.successors = map[placement.MemberID]placement.MemberID{}
	}
	for over, was := range r.successors {
		if was == old {
			r.successors[over] = heir
		}
	}
	r.successors[old] = heir
}

// startPendingLogins starts n logins, spread over all members, and submits the first page of each.
func (c *testCluster) startPendingLogins(t *testing.T, n int) []journey.Ref {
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

// finish completes the logins, on each of the given members in turn.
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
		t.Errorf("%d of %d logins did not succeed; last error: %v", lost, len(refs), last)
	}
}

// waitForRepair waits until the members listed in at have no pending repairs. It then checks that the newest record of
// each login has the given number of replicas, all of them in the view, and no previous replica set.
func (c *testCluster) waitForRepair(t *testing.T, refs []journey.Ref, members int, at ...int) {
	t.Helper()
	c.waitForRepairWithin(t, time.Now().Add(10*time.Second), refs, members, at...)
}

// waitForRepairWithin is like waitForRepair, but with an explicit deadline.
func (c *testCluster) waitForRepairWithin(t *testing.T, limit time.Time, refs []journey.Ref, members int, at ...int) {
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
			t.Fatalf("%d repairs are still pending at the deadline", left)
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
			t.Fatalf("login %d has the record %v, want a settled replica set of the expected size", i, newest)
		}
		for _, m := range newest.Replicas {
			if _, ok := view.Member(m); !ok {
				t.Fatalf("login %d has the replica %v, which is not in the view: %v", i, m, newest)
			}
		}
	}
}

// TestRepair: members crash one at a time, and repair restores the replicas of idle logins between crashes. No
// login is lost when three of five members are known to have exited, or when two are only unreachable.
func TestRepair(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	for name, known := range map[string]bool{"silently": false, "for certain": true} {
		t.Run(name, func(t *testing.T) {
			deaths := 2 + int(oneIf(known))
			synctest.Test(t, func(t *testing.T) {
				runs := newFakeRegistry()
				c := newClusterWith(t, 5, func(own *Config) { own.Registry = runs })
				defer c.close()
				runs.markStarted(c.ids()...)
				refs := c.startPendingLogins(t, 400)
				for dead := range deaths {
					c.net.crash(c.ids()[dead])
					if known {
						runs.markExited(c.ids()[dead])
					}
					c.setAllViews(c.ids()[dead+1:]...)
					at := []int{0, 1, 2, 3, 4}[dead+1:]
					c.waitForRepair(t, refs, min(3, len(at)), at...)
				}
				c.finish(t, refs, 3, 4)
			})
		})
	}
}

// TestRepairUnderFaults: lost calls only delay repair.
func TestRepairUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		refs := c.startPendingLogins(t, 300)
		c.net.injectRandomFaults(1, 0.1, 3*time.Millisecond, faultRefuse, faultLoseRequest, faultLoseResponse, faultDuplicate)
		for dead := range 2 {
			c.net.crash(c.ids()[dead])
			c.setAllViews(c.ids()[dead+1:]...)
			// Each attempt to copy a login may fail, and the next one comes up to 2 s later.
			c.waitForRepairWithin(t, time.Now().Add(30*time.Second), refs, 3, []int{0, 1, 2, 3, 4}[dead+1:]...)
		}
		c.net.inject(nil)
		c.finish(t, refs, 2, 3, 4)
	})
}

// TestRepairSendsAgain: a lost repair message is resent as soon as its receiver is reachable, without waiting for
// the receiver to notice.
func TestRepairSendsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		defer c.close()
		refs := c.startPendingLogins(t, 200)
		c.net.crash("member-0")
		healed, calls := time.Now().Add(time.Second), map[placement.MemberID]int{}
		c.net.inject(func(from, _ placement.MemberID) fault { // a replica set change arrives, but its second write is lost
			if calls[from]++; calls[from]%2 == 0 && time.Now().Before(healed) {
				return fault{kind: faultLoseRequest}
			}
			return fault{}
		})
		c.setAllViews(c.ids()[1:]...)
		c.waitForRepairWithin(t, time.Now().Add(repairFallbackDelay-100*time.Millisecond), refs, 3, 1, 2, 3, 4)
	})
}

// TestFailedRepairOfOnlyReplicaIsRetriedEarly: a member that holds the only copy of a login repairs it after the fallback delay.
// If that attempt fails, the member does not wait for the whole delay again.
func TestFailedRepairOfOnlyReplicaIsRetriedEarly(t *testing.T) {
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
		if said := m.sendAccept(t, journey.ID{1}, r); !said.OK {
			t.Fatalf("%+v", said)
		}
		tried := make(chan struct{})
		var once sync.Once
		c.net.inject(func(from, _ placement.MemberID) fault {
			if from == "member-2" {
				once.Do(func() { close(tried) })
				return fault{kind: faultLoseRequest}
			}
			return fault{}
		})
		c.setAllViews("member-0-", "member-1", "member-2", "member-3")
		<-tried
		time.Sleep(repairBatchTimeout)
		c.net.inject(nil)
		c.waitForRepairWithin(t, time.Now().Add(maxScanIntervalBusy), nil, 0, 2)
	})
}

// TestDeposedLeaderDetectsTakeover: while a leader is moving a login, another member takes it over and moves it
// elsewhere. The old leader learns this on its next attempt, and does not delay a drain.
func TestDeposedLeaderDetectsTakeover(t *testing.T) {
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
			if said := c.members[i].sendAccept(t, journey.ID{1}, r); !said.OK {
				t.Fatalf("member %d: %+v", i, said)
			}
		}
		c.setAllViews("member-0", "member-1-", "member-2", "member-3", "member-4")
		ctx, cancel := context.WithTimeout(t.Context(), repairFallbackDelay)
		defer cancel()
		if err := c.members[1].Drain(ctx); err != nil {
			t.Error(err)
		}
	})
}

// TestRepairIsBounded: repair sends many records per message, which limits the number of calls when a crash
// affects many logins.
func TestRepairIsBounded(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		const n = 2000
		refs := c.startPendingLogins(t, n)
		var mu sync.Mutex
		calls := 0
		c.net.inject(func(_, _ placement.MemberID) fault {
			mu.Lock()
			defer mu.Unlock()
			calls++
			return fault{delay: time.Millisecond}
		})
		c.net.crash(c.ids()[0])
		c.setAllViews(c.ids()[1:]...)
		c.waitForRepair(t, refs, 3, 1, 2, 3)
		mu.Lock()
		defer mu.Unlock()
		// member-0 led a quarter of the logins. Each of those is taken over separately, with two prepare requests,
		// and some twice. It was a replica of another half, which would need four messages each without batching.
		if limit := n + n/2; calls > limit {
			t.Errorf("%d calls for %d journeys, want at most %d", calls, n, limit)
		}
	})
}

// TestRepairDropsStaleAndLostLogins: a repair does not stay pending for a stale copy of a login, or for a login whose
// other replicas have all exited.
func TestRepairDropsStaleAndLostLogins(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 4, func(own *Config) { own.Registry = runs })
		defer c.close()
		refs := c.startPendingLogins(t, 200)
		c.net.inject(func(from, to placement.MemberID) fault {
			if from == "member-3" || to == "member-3" {
				return fault{kind: faultRefuse}
			}
			return fault{}
		})
		for i := range 3 {
			c.setView(i, c.ids()[:3]...)
		}
		ended := refs[:100]
		c.finish(t, ended, 0)            // member-3 misses the end of these logins
		for _, ref := range refs[100:] { // and a step of these
			if _, err := c.members[0].answer(t, ref, "guess"); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Minute)
		if !slices.ContainsFunc(ended, func(ref journey.Ref) bool {
			return c.members[3].replicas.Lookup(ref.Journey).Record != nil && c.members[1].replicas.Lookup(ref.Journey).Finished
		}) {
			t.Fatal("member-3 has no stale copy of a finished login, so the test proves nothing")
		}
		c.net.inject(nil)
		c.net.crash("member-0")
		c.setAllViews(c.ids()[1:]...)
		c.waitForRepair(t, nil, 0, 1, 2, 3)

		more := c.members[1].start(t, "Steps")
		if _, err := c.members[1].answer(t, more.Ref, "demo"); err != nil {
			t.Fatal(err)
		}
		for _, id := range c.ids()[:3] {
			runs.markExited(id)
		}
		c.net.crash("member-1")
		c.net.crash("member-2")
		c.setAllViews("member-3")
		c.waitForRepair(t, nil, 0, 3)
	})
}

// TestTemporarilyUnreachableReplicaStaysValid: a member that was temporarily unreachable is still a valid replica. Logins continue whether or
// not it was removed from their replica sets.
func TestTemporarilyUnreachableReplicaStaysValid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		refs := c.startPendingLogins(t, 200)
		for i := range 3 {
			c.setView(i, c.ids()[:3]...) // member-3 sees all
		}
		c.net.inject(func(from, to placement.MemberID) fault {
			if from == "member-3" || to == "member-3" {
				return fault{kind: faultRefuse}
			}
			return fault{}
		})
		time.Sleep(5 * time.Second)
		c.net.inject(nil)
		c.setAllViews(c.ids()...)
		c.waitForRepair(t, refs, 3, 0, 1, 2, 3)
		c.finish(t, refs, 0, 1, 2, 3)
	})
}

// TestReplicaMovesLoginUnknownToDrainingLeader: if a draining leader has no record of a login, another replica moves the login, even if
// each scan finds further such logins. This matters because a drain waits for every record that lists the member.
func TestReplicaMovesLoginUnknownToDrainingLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		c.setAllViews("member-0-", "member-1", "member-2", "member-3")
		m := c.members[2]
		expires := time.Now().Add(time.Minute)
		for i := range 8 {
			b := record.Status{Kind: record.Waiting, Step: 2, Expires: expires, ReplicaCount: 3, State: []byte("\x01{}")}
			r := &register.Record{
				Epoch: register.Epoch{Counter: 2, Member: "member-0"}, Seq: 4, Expires: expires.Unix() + 1, Body: b.Encode(),
				Replicas: register.ReplicaSet{"member-0", "member-2", "member-3"},
			}
			if said := m.sendAccept(t, journey.ID{byte(i + 1)}, r); !said.OK {
				t.Fatalf("copy %d: %+v", i, said)
			}
			time.Sleep(time.Second)
		}
		if said, err := m.MemberStats(t.Context(), m.config.Self, "member-0"); err != nil || said.Referencing > 5 {
			t.Errorf("%d records still list the draining member, %v; want at most 5", said.Referencing, err)
		}
	})
}

// TestClosedMembersPromiseNothing: a member makes no promises after Close returns, so it is then safe to record
// its process as retired.
func TestClosedMembersPromiseNothing(t *testing.T) {
	c := newCluster(t, 3)
	refs := c.startPendingLogins(t, 3)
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
			t.Errorf("after Close, %T got the response %v, want a RefusedError", message, answer)
		}
	}
	if after := m.replicas.Lookup(refs[0].Journey); after.Promised != before.Promised {
		t.Error("the member made a promise after Close")
	}
	c.close()
}
