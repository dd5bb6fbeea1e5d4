package actors

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/placement"
)

// TestDrain: a draining member hands over its logins, including those with only one replica. Afterward, no record
// lists it as a replica.
func TestDrain(t *testing.T) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprint(replicas), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newClusterWith(t, 3, func(own *Config) { own.DefaultReplicas = replicas })
				defer c.close()
				refs := c.startPendingLogins(t, 300)
				page := c.members[0].start(t, "Steps")
				c.setAllViews("member-0-", "member-1", "member-2")
				if err := c.members[0].Drain(t.Context()); err != nil {
					t.Fatal(err)
				}
				for i, m := range c.members {
					if said, err := m.MemberStats(t.Context(), m.config.Self, "member-0"); err != nil || said.Referencing != 0 {
						t.Errorf("member %d: got %+v, %v; want no records that list the drained member", i, said, err)
					}
				}
				if n := c.members[0].Metrics().Waiting; n != 0 {
					t.Errorf("%d logins remain on the drained member, want 0", n)
				}
				// A drained member still serves requests by forwarding them.
				next, err := c.members[0].answer(t, page.Ref, "demo")
				if err != nil {
					t.Errorf("submitting a first page to a drained member: %v", err)
				}
				c.net.crash("member-0")
				c.setAllViews("member-1", "member-2")
				c.finish(t, append(refs, next.Ref), 1, 2)
			})
		})
	}
}

// TestDrainUnderLoad: logins that advance and finish while their member drains are not lost.
func TestDrainUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.net.injectRandomFaults(1, 0, 5*time.Millisecond, faultNone)
		refs := c.startPendingLogins(t, 120)
		var work sync.WaitGroup
		for i := range 6 {
			work.Go(func() {
				for k := i; k < len(refs); k += 6 {
					next, err := c.members[k%3].answer(t, refs[k], "secret")
					if err != nil {
						t.Errorf("journey %d: %v", k, err)
						return
					}
					time.Sleep(20 * time.Millisecond)
					if next, err = c.members[1+k%2].answer(t, next.Ref, "yes"); err != nil || !next.Done.Success {
						t.Errorf("end of journey %d: %v", k, err)
					}
				}
			})
		}
		time.Sleep(30 * time.Millisecond)
		c.setAllViews("member-0-", "member-1", "member-2")
		if err := c.members[0].Drain(t.Context()); err != nil {
			t.Error(err)
		}
		work.Wait()
	})
}

// TestDrainAmidSessions: logins that create a session while their member is draining do not delay the drain.
// Committing their final answers and their result already moves them to other members.
func TestDrainAmidSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.net.injectRandomFaults(1, 0, 5*time.Millisecond, faultNone)
		refs := c.startPendingLogins(t, 60)
		for i, ref := range refs {
			next, err := c.members[i%3].answer(t, ref, "secret")
			if err != nil {
				t.Fatal(err)
			}
			refs[i] = next.Ref
		}
		c.setAllViews("member-0-", "member-1", "member-2")
		var work sync.WaitGroup
		for i, ref := range refs {
			work.Go(func() {
				if done, err := c.members[1+i%2].answer(t, ref, "yes"); err != nil || !done.Done.Success {
					t.Errorf("end of journey %d: %v", i, err)
				}
			})
		}
		work.Wait()
		begun := time.Now()
		if err := c.members[0].Drain(t.Context()); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(begun); took >= drainFallbackDelay {
			t.Errorf("the drain took %v, so it waited for the fallback delay", took)
		}
	})
}

// TestDrainEnds: Drain returns an error if no member can accept the logins, or if the other members do not
// respond.
func TestDrainEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startPendingLogins(t, 30)
		c.setAllViews("member-0-", "member-1-", "member-2+")
		if err := c.members[0].Drain(t.Context()); !errors.Is(err, ErrNoDrainTarget) {
			t.Errorf("with no other active member: got %v, want ErrNoDrainTarget", err)
		}
		c.setAllViews("member-0-", "member-1", "member-2")
		c.net.inject(func(_, _ placement.MemberID) fault { return fault{kind: faultHang} })
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		begun := time.Now()
		err := c.members[0].Drain(ctx)
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(fmt.Sprint(err), "logins still have a replica on this member") {
			t.Errorf("with unresponsive members: got %v, want a timeout that reports the remaining logins", err)
		}
		if took := time.Since(begun); took > 12*time.Second {
			t.Errorf("took %v", took)
		}
		c.net.inject(nil)
		if err := c.members[0].Drain(t.Context()); err != nil {
			t.Errorf("after the network healed: %v", err)
		}
	})
}

// Draining members do not hand over a login that has created its session. A retry of its last step
// must get the same session from the one remaining replica.
func TestFinishedLoginOutlivesItsReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 3, func(own *Config) { own.Registry, own.ReplicaChoices = runs, runs })
		defer c.close()
		runs.markStarted(c.ids()...)
		survivor := c.members[0]
		last, err := survivor.answer(t, c.startPendingLogins(t, 1)[0], "secret")
		if err != nil {
			t.Fatal(err)
		}
		done, err := survivor.answer(t, last.Ref, "yes")
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // the final record reaches all replicas
		leader := c.members[0].replicas.Lookup(last.Ref.Journey).Record.Epoch.Member
		if leader == survivor.config.Self { // a leader would answer without a takeover
			survivor = c.members[1]
		}
		for _, id := range c.ids() {
			if id != survivor.config.Self {
				c.kill(id)
				runs.markExited(id)
			}
		}
		c.setAllViews(survivor.config.Self)
		again, err := survivor.answer(t, last.Ref, "yes")
		if err != nil || again.Done == nil || again.Token != done.Token {
			t.Errorf("the retry got %+v, %v; want the same session", again.Done, err)
		}
	})
}
