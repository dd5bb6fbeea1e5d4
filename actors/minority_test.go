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

// TestNothingBeginsInAMinority: a journey that a member begins while it is cut
// off would name it alone, and end with it. It says so at once, and without
// asking the store: a start needs no leader.
func TestNothingBeginsInAMinority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newTestRuns()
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
		runs.begin("member-0", "member-1", "member-2")
		c.sees(1, "member-1", "member-2")
		for _, err := range starts() {
			if err != nil {
				t.Errorf("two of three: %v", err)
			}
		}
		cutOff := c.members[1].start(t, "Login") // its view has one other left, who may be cut off as well
		c.net.inject(func(from, to placement.MemberID) fault {
			if from != to && (from == "member-1" || to == "member-1") {
				return fault{kind: refused}
			}
			return fault{}
		})
		if _, err := c.members[0].answer(t, cutOff.Ref, "demo", "guess"); err != nil {
			t.Errorf("a page of a member that is cut off, at the majority: %v", err)
		}
		c.net.inject(nil)
		c.sees(1, "member-1")
		began := time.Now()
		for _, err := range starts() {
			wantUnavailable(t, err)
		}
		if time.Since(began) > 0 {
			t.Error("the refusal was waited for")
		}
		runs.end("member-0")
		runs.end("member-2")
		for _, err := range starts() {
			if err != nil {
				t.Errorf("the last one: %v", err)
			}
		}
	})
}

// TestNothingBeginsAtTheMinorityAlone: a member that is cut off with others does not
// know it at once. A journey that is kept from its start on is held by the majority too,
// or does not begin: its client would be turned away everywhere else.
func TestNothingBeginsAtTheMinorityAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := newTestRuns()
		c := newClusterWith(t, 5, func(own *Config) { own.Registry, own.DefaultReplicas = runs, 5 })
		defer c.close()
		runs.begin(c.ids()...)
		begin := func() (journey.Reply, error) {
			return c.members[0].Start(t.Context(), journey.StartRequest{Realm: "/", Tree: "Wait"})
		}
		if reply, err := begin(); err != nil || len(reply.Ref.Trace) > 0 {
			t.Fatalf("before: %+v %v", reply, err)
		}
		few := register.ReplicaSet{"member-0", "member-1"}
		c.net.inject(func(from, to placement.MemberID) fault {
			if few.Has(from) != few.Has(to) {
				return fault{kind: refused}
			}
			return fault{}
		})
		c.sees(0, "member-0", "member-1", "member-4")
		c.sees(1, "member-0", "member-1", "member-4")
		_, err := begin()
		wantUnavailable(t, err)
	})
}
