package actors

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// newClusterWithRegistry returns a cluster with client-side logins and a process registry, which tells the members who has
// exited.
func newClusterWithRegistry(t testing.TB, n int) (*testCluster, *fakeRegistry) {
	t.Helper()
	runs := newFakeRegistry()
	c := newClusterWith(t, n, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
	clientLoginStore().configure(c.members[0])
	runs.markStarted(c.ids()...)
	return c, runs
}

// replace terminates the given members, starts the same number of new ones, and updates every member's view.
func (c *testCluster) replace(runs *fakeRegistry, ended ...placement.MemberID) {
	for _, id := range ended {
		c.kill(id)
		runs.markExited(id)
		runs.markStarted(c.add().config.Self)
	}
	var ids []placement.MemberID
	for _, m := range c.alive() {
		ids = append(ids, m.config.Self)
	}
	c.setAllViews(ids...)
}

// guardRecord returns the body of the member's record of a login.
func (m *testMember) guardRecord(t testing.TB, id journey.ID) record.Status {
	t.Helper()
	h := m.replicas.Lookup(id)
	if h.Record == nil {
		t.Fatalf("%s has no record of the login", m.config.Self)
	}
	b, err := record.DecodeStatus(h.Record.Body)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestGuardRecordDropsStateAfterAMinute: for one minute, a retry of a client-side login's step gets the original reply. The members
// then drop the state from the guard record, and the login can still continue on any member.
func TestGuardRecordDropsStateAfterAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clientLoginStore().newCluster(t, 3)
		defer c.close()
		first := c.members[0].start(t, "Steps")
		second, err := c.members[0].answer(t, first.Ref, "demo")
		if err != nil || second.Ref.Store != realm.JWT || len(second.Ref.State) == 0 {
			t.Fatalf("%+v, %v", second, err)
		}
		lean := func() (n int) {
			for _, m := range c.members {
				b := m.guardRecord(t, first.Ref.Journey)
				if !b.ClientSide || b.StateDigest != newDigester(digestKey()).HashBytes(mustDecodeClientState(t, m, second.Ref).State) {
					t.Errorf("%s holds %+v", m.config.Self, b)
				}
				if len(b.State) == 0 {
					n++
				}
			}
			return n
		}
		time.Sleep(replica.ReplyRetention - 2*time.Second)
		again, err := c.members[1].answer(t, first.Ref, "demo")
		if err != nil || string(again.Ref.State) != string(second.Ref.State) {
			t.Errorf("a retry within the minute: got %+v, %v; want the original state", again, err)
		}
		if n := lean(); n != 0 {
			t.Errorf("%d members dropped the state early, want 0", n)
		}
		time.Sleep(4 * time.Second)
		if n := lean(); n != 3 {
			t.Errorf("%d members dropped the state after a minute, want 3", n)
		}
		_, err = c.members[1].answer(t, first.Ref, "demo")
		wantGone(t, err) // the reply is no longer retained
		_, err = c.members[2].answer(t, first.Ref, "other")
		wantGone(t, err)
		c.kill("member-0")
		third, err := c.members[1].answer(t, second.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		if b := c.members[1].guardRecord(t, first.Ref.Journey); b.Step != 3 || len(b.State) == 0 {
			t.Errorf("the guard record is %+v, want step 3 with its state", b)
		}
		time.Sleep(time.Second) // the cleanup scheduled for the previous step must not affect this one
		if b := c.members[1].guardRecord(t, first.Ref.Journey); len(b.State) == 0 {
			t.Error("the next step has lost its state early")
		}
		if done, err := c.members[2].answer(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("end: %+v, %v", done, err)
		}
	})
}

func mustDecodeClientState(t testing.TB, m *testMember, ref journey.Ref) *record.ClientPayload {
	t.Helper()
	got, err := record.DecodeClientPayload(ref.State, m.replicas.InternMemberID)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// TestClientSideLoginSurvivesReplacingAllMembers: after all members are replaced at once, each client-side login continues from the
// client's state, on any member. Of concurrent requests, only one set of answers is accepted, and the login
// creates one session.
func TestClientSideLoginSurvivesReplacingAllMembers(t *testing.T) {
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, runs := newClusterWithRegistry(t, n)
				defer c.close()
				refs := c.startPendingLogins(t, 12)
				c.replace(runs, c.ids()...)
				for i, ref := range refs {
					results := make([]attemptResult, n)
					var work sync.WaitGroup
					for k := range n {
						work.Go(func() {
							guess := fmt.Sprintf("guess %d", i%2*k) // all the same, or all different
							reply, err := c.members[n+k].answer(t, ref, guess)
							results[k] = attemptResult{guess, reply, err}
						})
					}
					work.Wait()
					made := map[string]journey.Ref{}
					for _, r := range results {
						if r.err == nil {
							made[r.nonce] = r.reply.Ref
						} else {
							wantGone(t, r.err)
						}
					}
					if len(made) != 1 {
						t.Fatalf("login %d accepted %d different answers, want 1: %+v", i, len(made), results)
					}
				}
				if len(runs.initialReplicas) != len(refs) {
					t.Errorf("%d of %d logins got a new replica set, want all", len(runs.initialReplicas), len(refs))
				}
			})
		})
	}
	t.Run("again and again", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c, runs := newClusterWithRegistry(t, 3)
			defer c.close()
			ref := c.members[0].start(t, "Choose").Ref
			for turn, r := range []journey.ResumeRequest{
				resumeChoice(ref), resumeWith(ref, "demo"), resumeWith(ref, "wrong"), resumeWith(ref, "demo"), resumeWith(ref, "secret"),
			} {
				r.Ref = ref
				m := c.alive()[turn%3]
				reply, err := m.Resume(t.Context(), r)
				if err != nil {
					t.Fatalf("turn %d: %v", turn, err)
				}
				if reply.Done != nil {
					if !reply.Done.Success || turn != 4 {
						t.Errorf("turn %d: %+v", turn, reply.Done)
					}
					break
				}
				ref = reply.Ref
				var ended []placement.MemberID
				for _, m := range c.alive() {
					ended = append(ended, m.config.Self)
				}
				c.replace(runs, ended...)
			}
			if len(c.sessions.byJourney) != 1 {
				t.Errorf("got %d sessions, want 1", len(c.sessions.byJourney))
			}
		})
	})
}

func resumeChoice(ref journey.Ref) journey.ResumeRequest {
	return journey.ResumeRequest{Ref: ref, Answers: []callback.Answer{newAnswer(callback.Choice, 0.0)}}
}

// TestRepairAndDrainMoveGuardRecords: repair and drain move guard records like any other record, before and after the
// state is dropped from them.
func TestRepairAndDrainMoveGuardRecords(t *testing.T) {
	for _, wait := range []time.Duration{0, 2 * replica.ReplyRetention} {
		t.Run(wait.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, runs := newClusterWithRegistry(t, 6)
				defer c.close()
				refs := c.startPendingLogins(t, 100)
				time.Sleep(wait)
				for dead := range 2 {
					c.net.crash(c.ids()[dead])
					runs.markExited(c.ids()[dead])
					c.setAllViews(c.ids()[dead+1:]...)
					c.waitForRepair(t, refs, 3, []int{1, 2, 3, 4, 5}[dead:]...)
				}
				c.setAllViews("member-2-", "member-3", "member-4", "member-5")
				if err := c.members[2].Drain(t.Context()); err != nil {
					t.Fatal(err)
				}
				c.net.crash("member-2")
				runs.markExited("member-2")
				c.setAllViews("member-3", "member-4", "member-5")
				c.finish(t, refs, 3, 4, 5)
				if len(runs.initialReplicas) != 0 {
					t.Errorf("%d logins got a new replica set from the store, want 0", len(runs.initialReplicas))
				}
			})
		})
	}
}

// TestMalformedClientStateIsRejected: a reference with malformed client state is rejected with a permanent error.
func TestMalformedClientStateIsRejected(t *testing.T) {
	m := newMember(t, time.Now)
	_, err := m.answer(t, journey.Ref{
		Journey: journey.ID{1}, Step: 2, Realm: "/", Store: realm.JWT, State: journey.ClientState{9}, Expires: time.Now().Add(time.Minute),
	}, "demo")
	if _, away := err.(*unavailable.Error); err == nil || away { //nolint:errorlint // not wrapped
		t.Errorf("malformed client state: got %v, want a permanent error", err)
	}
}
