package actors

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// TestFirstPageSurvivesReplacingInitialReplicas: a first page can be submitted after all members of its initial replica set were replaced.
// Concurrent submissions to several members result in one login.
func TestFirstPageSurvivesReplacingInitialReplicas(t *testing.T) {
	t.Run("and again", func(t *testing.T) { // a single-page login leaves no record, so its step can be repeated
		synctest.Test(t, func(t *testing.T) {
			runs := newFakeRegistry()
			c := newClusterWith(t, 1, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
			defer c.close()
			runs.markStarted("member-0")
			page := c.members[0].start(t, "Login")
			var first journey.Reply
			for i := range 3 {
				old := c.ids()[i]
				next := c.add()
				runs.markStarted(next.config.Self)
				c.net.crash(old)
				runs.markExited(old)
				c.setAllViews(next.config.Self)
				reply, err := next.answer(t, page.Ref, "demo", "secret")
				if err != nil || i > 0 && reply.Token != first.Token {
					t.Errorf("after %d restarts: %v", i+1, err)
				}
				first = reply
			}
		})
	})
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				runs := newFakeRegistry()
				c := newClusterWith(t, n, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
				defer c.close()
				runs.markStarted(c.ids()...)
				old := c.ids()
				pages := make([]journey.Reply, 10)
				for i := range pages {
					pages[i] = c.members[i%n].start(t, "Steps")
				}
				for i := range old {
					runs.markStarted(c.add().config.Self)
					c.net.crash(old[i])
					runs.markExited(old[i])
				}
				c.setAllViews(c.ids()[n:]...)
				for i, page := range pages {
					replies := make([]journey.Reply, n)
					var work sync.WaitGroup
					for k := range n {
						work.Go(func() {
							var err error
							if replies[k], err = c.members[n+k].answer(t, page.Ref, "demo"); err != nil {
								t.Errorf("page %d at member %d: %v", i, k, err)
							}
						})
					}
					work.Wait()
					for _, r := range replies {
						if r.Ref.Step != replies[0].Ref.Step {
							t.Errorf("page %d: concurrent submissions reached different steps: %v and %v", i, r.Ref, replies[0].Ref)
						}
					}
					c.finish(t, []journey.Ref{replies[0].Ref}, n)
				}
				if runs.chooseCalls == 0 || len(runs.initialReplicas) != len(pages) {
					t.Errorf("%d logins got a new replica set, want %d", len(runs.initialReplicas), len(pages))
				}
			})
		})
	}
}

// TestNoReassignmentWhileInitialReplicaMayReturn: a login gets no new replica set while a member that may have started it could return, or
// is running but unreachable.
func TestNoReassignmentWhileInitialReplicaMayReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 3, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
		defer c.close()
		runs.markStarted(c.ids()...)
		page := c.members[0].start(t, "Steps")
		for range 3 {
			runs.markStarted(c.add().config.Self)
		}
		refused := func(what string) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			_, err := c.members[3].Resume(ctx, resumeWith(page.Ref, "demo"))
			wantUnavailable(t, err)
			if len(runs.initialReplicas) != 0 {
				t.Errorf("%s: the login got a new replica set too early", what)
			}
		}
		for i := range 3 {
			c.net.crash(c.ids()[i])
		}
		c.setAllViews("member-3", "member-4", "member-5")
		runs.markExited("member-0")
		refused("one of three is over")
		runs.markExited("member-1")
		refused("another one runs unseen")
		runs.markExited("member-2")
		next, err := c.members[3].answer(t, page.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		c.finish(t, []journey.Ref{next.Ref}, 4)
	})
}

// TestUncommittedFirstRecordDoesNotBlockLogin: a member cannot commit a login's first record, because one other replica has exited and the
// third has crashed. The uncommitted record must not prevent the login from starting later, when the same answers
// reach several members concurrently.
func TestUncommittedFirstRecordDoesNotBlockLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 3, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
		defer c.close()
		runs.markStarted(c.ids()...)
		pages := make([]journey.Reply, 10)
		for i := range pages {
			pages[i] = c.members[1].start(t, "Steps") // member-1 comes first in each replica set
		}
		replace := func(dead placement.MemberID) {
			runs.markStarted(c.add().config.Self)
			runs.markExited(dead)
		}
		c.net.crash("member-2")
		replace("member-2") // by member-3
		c.net.crash("member-0")
		c.setAllViews("member-0", "member-1", "member-3") // the crash of member-0 is not detected yet
		for i, page := range pages {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			_, err := c.members[1].Resume(ctx, resumeWith(page.Ref, "demo"))
			cancel()
			if err == nil {
				t.Fatalf("page %d succeeded with only one of three replicas", i)
			}
			wantUnavailable(t, err)
		}
		replace("member-0") // by member-4
		c.setAllViews("member-1", "member-3", "member-4")
		for i, page := range pages {
			var work sync.WaitGroup
			replies := make([]journey.Reply, 3)
			for k, at := range []int{1, 3, 4} {
				work.Go(func() {
					var err error
					if replies[k], err = c.members[at].answer(t, page.Ref, "demo"); err != nil {
						t.Errorf("page %d at member-%d: %v", i, at, err)
					}
				})
			}
			work.Wait()
			c.finish(t, []journey.Ref{replies[i%3].Ref}, 1, 3, 4)
		}
	})
}

// TestLoginIsGoneAfterMostReplicasExit: a login is gone once two of its three replicas have exited, because the last
// committed step is unknown. The client gets ErrGone and can start again.
func TestLoginIsGoneAfterMostReplicasExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 5, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
		defer c.close()
		runs.markStarted(c.ids()...)
		ref := c.startPendingLogins(t, 1)[0]
		c.waitForReplication()
		set := c.members[0].replicas.Lookup(ref.Journey).Record.Replicas
		c.replace(runs, set[0], set[1])
		for _, m := range c.alive() {
			_, err := m.answer(t, ref, "secret")
			wantGone(t, err)
		}
	})
}
