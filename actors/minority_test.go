package actors

import (
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// TestMinorityRefusesToStartLogins: a member in a minority refuses to start logins, because it would be their only
// replica and they would be lost with it. It refuses immediately and without consulting the store, because a start
// must not depend on a Raft leader.
func TestMinorityRefusesToStartLogins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		var c *testCluster
		c = newClusterWith(t, 3, func(own *Config) {
			own.Registry = runs
			view := own.View
			own.InMinority = func() bool { return c != nil && 2*view().Len() <= len(runs.CachedLive()) }
		})
		defer c.close()
		c.quorum.Store(&unavailable.Error{Reason: "no quorum", RetryAfter: time.Second})
		starts := func() (errs []error) {
			for _, tree := range []string{"Login", "Steps"} {
				_, err := c.members[1].Start(t.Context(), journey.StartRequest{Realm: "/", Tree: tree})
				errs = append(errs, err)
			}
			return errs
		}
		runs.markStarted("member-0", "member-1", "member-2")
		c.setView(1, "member-1", "member-2")
		for _, err := range starts() {
			if err != nil {
				t.Errorf("starting with two of three members in the view: %v", err)
			}
		}
		cutOff := c.members[1].start(t, "Login") // its view has only one other member, which may be partitioned too
		c.net.inject(func(from, to placement.MemberID) fault {
			if from != to && (from == "member-1" || to == "member-1") {
				return fault{kind: faultRefuse}
			}
			return fault{}
		})
		if _, err := c.members[0].answer(t, cutOff.Ref, "demo", "guess"); err != nil {
			t.Errorf("submitting a partitioned member's first page to the majority: %v", err)
		}
		c.net.inject(nil)
		c.setView(1, "member-1")
		began := time.Now()
		for _, err := range starts() {
			wantUnavailable(t, err)
		}
		if time.Since(began) > 0 {
			t.Error("the member did not refuse immediately")
		}
		runs.markExited("member-0")
		runs.markExited("member-2")
		for _, err := range starts() {
			if err != nil {
				t.Errorf("starting on the last running member: %v", err)
			}
		}
	})
}

// TestStoredStartNeedsQuorum: a member does not notice immediately that it is in a minority partition. A
// login that is stored from its first page on must reach the majority or fail to start, because otherwise the
// majority would reject its client.
func TestStoredStartNeedsQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newFakeRegistry()
		c := newClusterWith(t, 5, func(own *Config) { own.Registry, own.DefaultReplicas = runs, 5 })
		defer c.close()
		runs.markStarted(c.ids()...)
		begin := func() (journey.Reply, error) {
			return c.members[0].Start(t.Context(), journey.StartRequest{Realm: "/", Tree: "Wait"})
		}
		if reply, err := begin(); err != nil || len(reply.Ref.Trace) > 0 {
			t.Fatalf("before the partition: got %+v, %v; want a stored login without a trace", reply, err)
		}
		few := register.ReplicaSet{"member-0", "member-1"}
		c.net.inject(func(from, to placement.MemberID) fault {
			if few.Has(from) != few.Has(to) {
				return fault{kind: faultRefuse}
			}
			return fault{}
		})
		c.setView(0, "member-0", "member-1", "member-4")
		c.setView(1, "member-0", "member-1", "member-4")
		_, err := begin()
		wantUnavailable(t, err)
	})
}
