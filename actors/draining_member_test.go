package actors

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// TestDraining: the logins of a draining member continue on other members, and it owns no new logins.
func TestDraining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		waiting := c.startReplicatedLogin()
		answered := c.members[0].start(t, "Login")
		first, err := c.members[0].answer(t, answered.Ref, "demo", "secret")
		if err != nil {
			t.Fatal(err)
		}
		c.setAllViews("member-0-", "member-1", "member-2")
		synctest.Wait() // otherwise a login may still be moving to another member

		before := c.net.total()
		third, err := c.members[1].answer(t, waiting.Ref, "secret")
		if err != nil {
			t.Fatalf("a journey of a draining member: %v", err)
		}
		if hops := c.net.total() - before; hops > 1 {
			t.Errorf("%d hops to a journey of a draining member", hops)
		}
		if _, err := c.members[0].answer(t, third.Ref, "yes"); err != nil {
			t.Errorf("at the draining member itself: %v", err)
		}
		again, err := c.members[2].answer(t, answered.Ref, "demo", "secret")
		if err != nil || again.Token != first.Token {
			t.Errorf("a repeated first answer: %v", err)
		}
		if n := len(c.sessions.byJourney); n != 2 {
			t.Errorf("%d sessions, want one for each journey", n)
		}

		long := journey.StartRequest{Realm: realm.Root, Tree: "Login", Request: node.Request{
			Headers:    map[string][]string{"X-Y": {"z"}},
			Parameters: map[string][]string{"x": {strings.Repeat("long", record.MaxTraceBytes)}},
		}}
		name, password := "demo", identity.Secret("secret")
		had := c.members[0].Metrics().Waiting
		for range 10 {
			traceless := c.members[0].start(t, "Steps")
			kept, err := c.members[0].Start(t.Context(), long)
			if err != nil || kept.Ask == nil {
				t.Fatalf("a start at a draining member: %+v, %v", kept, err)
			}
			for _, id := range []journey.ID{traceless.Ref.Journey, kept.Ref.Journey} {
				if c.ownerIndex(id) == 0 {
					t.Error("a draining member owns a new login")
				}
			}
			if _, err := c.members[0].answer(t, traceless.Ref, "demo"); err != nil {
				t.Error(err)
			}
			if done, err := c.members[1].answer(t, kept.Ref, "demo", "secret"); err != nil || !done.Done.Success {
				t.Errorf("the end of a journey begun at a draining member: %v", err)
			}
			zero := long
			zero.Username, zero.Password = &name, &password
			if done, err := c.members[0].Start(t.Context(), zero); err != nil || done.Done == nil || !done.Done.Success {
				t.Errorf("zero-page login at a draining member: %+v, %v", done, err)
			}
		}
		if n := c.members[0].Metrics().Waiting; n > had {
			t.Errorf("%d journeys wait at the draining member, %d before it began to leave", n, had)
		}
		c.setAllViews("member-0-", "member-1-", "member-2-")
		if reply := c.members[0].start(t, "Login"); c.views[0].Load().Len() != 3 || reply.Ref.Journey == (journey.ID{}) {
			t.Error("no login can start while all members are draining")
		}
	})
}

// TestStartOnMemberThatIsNotReady: a member that is not ready owns no logins, so another member owns the logins that
// start on it.
func TestStartOnMemberThatIsNotReady(t *testing.T) {
	c := newCluster(t, 3)
	c.setAllViews("member-0+", "member-1", "member-2-")
	if reply := c.members[0].start(t, "Steps"); c.ownerIndex(reply.Ref.Journey) != 1 {
		t.Errorf("a starting member created a login owned by member %d, want member 1", c.ownerIndex(reply.Ref.Journey))
	}
	c.setAllViews("member-0+", "member-1-", "member-2-")
	c.members[0].start(t, "Steps") // the login starts even if no member is ready
}

// TestDrainingMemberForwardsStart: a draining member forwards a start to the highest-ranked reachable member. If the
// outcome of that call is unknown, the error says so.
func TestDrainingMemberForwardsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		c.setAllViews("member-0-", "member-1", "member-2", "member-3")
		long := journey.StartRequest{Realm: realm.Root, Tree: "Login", Request: node.Request{
			Parameters: map[string][]string{"x": {strings.Repeat("long", record.MaxTraceBytes)}},
		}}
		for kind, unknown := range map[faultKind]bool{faultRefuse: false, faultLoseRequest: true, faultLoseResponse: true} {
			hits := 0
			for range 64 { // member-1 ranks first for a third of the logins
				time.Sleep(time.Second) // until member-1 is no longer suspected
				hit, calls := false, 0
				c.net.inject(func(_, to placement.MemberID) fault { // affects the forwarded start, not its replication
					if calls++; calls == 1 && to == "member-1" {
						hit = true
						return fault{kind: kind}
					}
					return fault{}
				})
				reply, err := c.members[0].Start(t.Context(), long)
				switch {
				case hit && unknown:
					if !wantUnavailable(t, err).Unknown {
						t.Errorf("fault %d: %v does not report an unknown outcome", kind, err)
					}
				case err != nil || reply.Ask == nil:
					t.Errorf("fault %d: %+v, %v", kind, reply, err)
				}
				hits += int(oneIf(hit))
			}
			if hits == 0 {
				t.Errorf("fault %d was never injected", kind)
			}
		}
		c.net.inject(func(_, _ placement.MemberID) fault { return fault{kind: faultRefuse} })
		_, err := c.members[0].Start(t.Context(), long)
		wantUnavailable(t, err)
		c.setAllViews("member-0-")
		if reply, err := c.members[0].Start(t.Context(), long); err != nil || reply.Ask == nil {
			t.Errorf("starting on the only member while it drains: got %+v, %v; want a prompt", reply, err)
		}
	})
}

// TestNewLoginsHaveLowPriorityOnAnyMember: a login whose first request has credentials gets a lower priority than logins in
// progress, on whichever member checks the password.
func TestNewLoginsHaveLowPriorityOnAnyMember(t *testing.T) {
	name, password := "demo", identity.Secret("secret")
	long := node.Request{Parameters: map[string][]string{"x": {strings.Repeat("long", record.MaxTraceBytes)}}}
	for about, request := range map[string]node.Request{"without a trace": long, "with a trace": {}} {
		t.Run(about, func(t *testing.T) {
			forEachStore(t, func(t *testing.T, in storeCase) {
				c := in.newCluster(t, 3)
				defer c.close()
				c.setAllViews("member-0-", "member-1", "member-2")
				_, err := c.members[0].Start(t.Context(), journey.StartRequest{
					Realm: realm.Root, Tree: "Login", Username: &name, Password: &password, Request: request,
				})
				if err != nil {
					t.Fatal(err)
				}
				if !c.users.newLogin.Load() {
					t.Error("the password check of a new login has the priority of a login in progress")
				}
				if _, err := c.members[0].answer(t, c.members[0].start(t, "Login").Ref, "demo", "secret"); err != nil {
					t.Fatal(err)
				}
				if c.users.newLogin.Load() {
					t.Error("the password check of a login in progress has the priority of a new login")
				}
			})
		})
	}
}

// TestMalformedAnswersLeaveNothing: malformed answers to a first page leave no state on any member, even if the
// login's first replica is draining.
func TestMalformedAnswersLeaveNothing(t *testing.T) {
	forEachStore(t, func(t *testing.T, in storeCase) {
		c := in.newCluster(t, 3)
		defer c.close()
		var refs []journey.Ref
		for range 50 {
			refs = append(refs, c.members[0].start(t, "Login").Ref)
		}
		c.setAllViews("member-0-", "member-1", "member-2")
		for _, ref := range refs {
			if _, err := c.members[1].answer(t, ref, "yes"); !errors.Is(err, callback.ErrType) {
				t.Fatalf("malformed answers: got %v, want ErrType", err)
			}
		}
		for i, m := range c.members {
			if got := m.Metrics(); got.Ended+got.Waiting+got.Stored != 0 {
				t.Errorf("member %d retains state for %d logins, want 0", i, got.Ended+got.Waiting+got.Stored)
			}
		}
		if done, err := c.members[1].answer(t, refs[0], "demo", "secret"); err != nil || !done.Done.Success {
			t.Errorf("valid answers afterward: got %+v, %v; want success", done.Done, err)
		}
	})
}
