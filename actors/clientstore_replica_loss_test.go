package actors

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cluster/placement"
	"sojourn/cts/session"
	"sojourn/internal/unavailable"
)

// TestClientSideLoginSurvivesLossOfTwoReplicas: a client-side login continues after two of its three replicas exit. The survivor may hold
// the step that the client last received, the previous step, or an uncommitted step. In the last case, only the
// answers that produced the uncommitted step are accepted.
func TestClientSideLoginSurvivesLossOfTwoReplicas(t *testing.T) {
	for _, survivor := range []string{"has the guard", "missed the last step", "has a step that was told to nobody"} {
		t.Run(survivor, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, runs := newClusterWithRegistry(t, 3)
				defer c.close()
				page := c.members[0].start(t, "Steps")
				lead := c.ownerIndex(page.Ref.Journey)
				second, err := c.members[lead].answer(t, page.Ref, "demo")
				if err != nil {
					t.Fatal(err)
				}
				synctest.Wait() // all three replicas have the record
				ref, answers, left := second.Ref, []string{"secret", "yes"}, (lead+1)%3
				switch survivor {
				case "missed the last step":
					c.net.injectForMember(c.members[left].config.Self, faultRefuse, 9)
					third, err := c.members[lead].runStepLocally(t, ref, "secret")
					if err != nil {
						t.Fatal(err)
					}
					ref, answers = third.Ref, answers[1:]
				case "has a step that was told to nobody":
					left = lead
					c.net.inject(func(_, _ placement.MemberID) fault { return fault{kind: faultRefuse} })
					if _, err := c.members[lead].runStepLocally(t, ref, "secret"); err == nil {
						t.Fatal("a step succeeded with only one of three replicas")
					}
				}
				synctest.Wait()
				c.net.inject(nil)
				c.replace(runs, c.members[(left+1)%3].config.Self, c.members[(left+2)%3].config.Self)
				if survivor == "has a step that was told to nobody" {
					_, err := c.members[4].answer(t, ref, "wrong")
					wantGone(t, err)
				}
				for i, value := range answers {
					reply, err := c.members[[]int{3, left}[i]].answer(t, ref, value)
					if err != nil {
						t.Fatalf("%s: %v", value, err)
					}
					if ref = reply.Ref; i == len(answers)-1 && !reply.Done.Success {
						t.Errorf("end: %+v", reply.Done)
					}
				}
			})
		})
	}
}

// TestNoReassignmentDuringMoveToExitedMembers: if a login was moving to members that have exited, it gets no new replica set while its old
// replicas could still continue it. No member can know whether the move was committed.
func TestNoReassignmentDuringMoveToExitedMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newClusterWithRegistry(t, 6)
		defer c.close()
		ref := c.startPendingLogins(t, 1)[0]
		c.waitForReplication()
		client := mustDecodeClientState(t, c.members[0], ref)
		var old, others []int
		for i, id := range c.ids() {
			if client.Set.Has(id) {
				old = append(old, i)
			} else {
				others = append(others, i)
			}
		}
		h := c.members[old[0]].replicas.Lookup(ref.Journey)
		slices.SortFunc(old, func(a, b int) int { // the leader, which starts the move, comes first
			return int(oneIf(c.ids()[b] == h.Record.Epoch.Member)) - int(oneIf(c.ids()[a] == h.Record.Epoch.Member))
		})
		to := register.ReplicaSet{c.ids()[others[0]], c.ids()[others[1]], c.ids()[others[2]]}
		joint := register.BeginChange(h.Record, to)
		for _, i := range append(others, old[0], old[1]) { // all but the third old replica
			if said := c.members[i].sendAccept(t, ref.Journey, joint); !said.OK {
				t.Fatalf("member %d does not accept the move", i)
			}
		}
		c.replace(runs, to...)
		ref.State = record.ClientPayload{Set: to, State: client.State}.Encode()
		if _, err := c.members[old[2]].runStepLocally(t, ref, "secret"); !errors.Is(err, record.ErrNoQuorum) {
			t.Errorf("got %v, want ErrNoQuorum", err)
		}
		if len(runs.initialReplicas) != 0 {
			t.Error("the login got a new replica set, want none")
		}
	})
}

// TestNoReassignmentWhileGuardRecordMaySurvive: a client-side login gets no new replica set while a member that may hold its guard
// record could return or is unreachable.
func TestNoReassignmentWhileGuardRecordMaySurvive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newClusterWithRegistry(t, 3)
		defer c.close()
		ref := c.startPendingLogins(t, 1)[0]
		for range 3 {
			runs.markStarted(c.add().config.Self)
		}
		refused := func(what string) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			_, err := c.members[3].Resume(ctx, resumeWith(ref, "secret"))
			wantUnavailable(t, err)
			if len(runs.initialReplicas) != 0 {
				t.Errorf("%s: the login got a new replica set too early", what)
			}
		}
		for i := range 3 {
			c.kill(c.ids()[i])
		}
		c.setAllViews("member-3", "member-4", "member-5")
		runs.markExited("member-0")
		refused("one of three is over")
		runs.markExited("member-1")
		refused("another one runs unseen")
		runs.markExited("member-2")
		c.net.injectForMember("member-5", faultHang, 1000)
		refused("one of those that run now cannot be asked")
		c.net.inject(nil)
		c.finish(t, []journey.Ref{ref}, 4)
	})
}

// TestNoReassignmentAfterHandoverToUnseenMember: the only replica of a guard record hands it over and exits. A member that cannot see the
// new replica must not choose a new replica set.
func TestNoReassignmentAfterHandoverToUnseenMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 3, func(own *Config) { own.Registry, own.ReplicaChoices, own.DefaultReplicas = runs, runs, 1 })
		defer c.close()
		clientLoginStore().configure(c.members[0])
		runs.markStarted(c.ids()...)
		ref := c.startPendingLogins(t, 1)[0]
		at := c.ownerIndex(ref.Journey)
		ids := c.ids()
		ids[at] += "-"
		c.setAllViews(ids...)
		if err := c.members[at].Drain(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.kill(c.members[at].config.Self)
		runs.markExited(c.members[at].config.Self)
		has, other := (at+1)%3, (at+2)%3
		if !c.members[has].replicas.Contains(ref.Journey) {
			has, other = other, has
		}
		self := c.members[other].config.Self
		c.setAllViews(self)
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		_, err := c.members[other].Resume(ctx, resumeWith(ref, "wrong"))
		wantUnavailable(t, err)
		if len(runs.initialReplicas) != 0 {
			t.Error("the login got a new replica set while its replica was still running")
		}
		c.setAllViews(self, c.members[has].config.Self)
		c.finish(t, []journey.Ref{ref}, other)
	})
}

// TestFinalAnswersCommitFirstAfterReplicaLoss: the final answers are committed before the session is created, even after all replicas were
// lost.
func TestFinalAnswersCommitFirstAfterReplicaLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newClusterWithRegistry(t, 3)
		defer c.close()
		third, err := c.members[0].answer(t, c.startPendingLogins(t, 1)[0], "secret")
		if err != nil {
			t.Fatal(err)
		}
		c.replace(runs, c.ids()...)
		c.sessions.err.Store(&unavailable.Error{Reason: "full", RetryAfter: time.Second})
		_, err = c.members[3].answer(t, third.Ref, "yes")
		wantUnavailable(t, err)
		c.sessions.err.Store(nil)
		_, err = c.members[4].Resume(t.Context(), journey.ResumeRequest{Ref: third.Ref, Answers: []callback.Answer{
			{Type: callback.TextOutput}, {Type: callback.Confirmation, Values: []any{"0"}}, // the same button
		}})
		wantGone(t, err)
		if done, err := c.members[5].answer(t, third.Ref, "yes"); err != nil || !done.Done.Success {
			t.Errorf("retrying the chosen answers: got %+v, %v; want success", done, err)
		}
	})
}

// TestOlderStepReplaysOnlyAfterReplicaLoss: an older step can be replayed only after all replicas of the login are lost. The replay
// forks the login, and the previously newest authId must then be rejected instead of running on the fork's state.
func TestOlderStepReplaysOnlyAfterReplicaLoss(t *testing.T) {
	for _, wait := range []time.Duration{0, 2 * replica.ReplyRetention} { // before and after the members drop the fork's state
		t.Run(wait.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, runs := newClusterWithRegistry(t, 3)
				defer c.close()
				second := c.startPendingLogins(t, 1)[0]
				third, err := c.members[0].answer(t, second, "secret")
				if err != nil {
					t.Fatal(err)
				}
				_, err = c.members[1].answer(t, second, "wrong")
				wantGone(t, err)
				c.replace(runs, c.ids()...)
				other, err := c.members[4].answer(t, second, "wrong")
				if err != nil {
					t.Fatalf("the older step after the loss: %v", err)
				}
				time.Sleep(wait)
				_, err = c.members[5].answer(t, third.Ref, "yes")
				wantGone(t, err)
				if reply, err := c.members[3].answer(t, other.Ref, "yes"); err != nil || reply.Done.Success {
					t.Errorf("continuing the fork: got %+v, %v; want a failed login", reply, err)
				}
				if len(c.sessions.byJourney) != 0 {
					t.Error("a wrong password created a session")
				}
			})
		})
	}
}

// TestClientSideSessionIDsDifferAfterReplicaLoss: after all replicas of a finished login are lost, its page can be submitted again.
// Different users then get client-side sessions with different IDs, so that one user's logout does not affect the
// other.
func TestClientSideSessionIDsDifferAfterReplicaLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, runs := newClusterWithRegistry(t, 1)
		defer c.close()
		memoryLoginStore().configure(c.members[0])
		c.members[0].changeSettings(clientSideSessionSettings)
		page := c.members[0].start(t, "Login")
		ids := map[session.ID]int{}
		for i, user := range []string{"demo", "other", "DEMO"} {
			done, err := c.members[i].answer(t, page.Ref, user, "secret")
			if err != nil || !done.Done.Session.ClientSide {
				t.Fatalf("%s: %+v, %v", user, done.Done, err)
			}
			ids[done.Done.Session.ID]++
			c.replace(runs, c.members[i].config.Self)
		}
		if len(ids) != 2 {
			t.Errorf("got %d session IDs for two users, want 2: %v", len(ids), ids)
		}
	})
}
