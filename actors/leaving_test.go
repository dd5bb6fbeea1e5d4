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

// TestDraining: the journeys of a member that leaves go on at others, and it
// takes no new ones.
func TestDraining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		waiting := c.kept()
		answered := c.members[0].start(t, "Login")
		first, err := c.members[0].answer(t, answered.Ref, "demo", "secret")
		if err != nil {
			t.Fatal(err)
		}
		c.see("member-0-", "member-1", "member-2")
		synctest.Wait() // else a journey may be on its way to another member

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
				if c.at(id) == 0 {
					t.Error("a draining member began a journey of its own")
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
		c.see("member-0-", "member-1-", "member-2-")
		if reply := c.members[0].start(t, "Login"); c.views[0].Load().Len() != 3 || reply.Ref.Journey == (journey.ID{}) {
			t.Error("no start when all members leave")
		}
	})
}

// TestStartAtAMemberThatStarts: one that is not ready yet owns nothing, so what
// begins there is another's.
func TestStartAtAMemberThatStarts(t *testing.T) {
	c := newCluster(t, 3)
	c.see("member-0+", "member-1", "member-2-")
	if reply := c.members[0].start(t, "Steps"); c.at(reply.Ref.Journey) != 1 {
		t.Errorf("a member that starts minted a journey for member %d", c.at(reply.Ref.Journey))
	}
	c.see("member-0+", "member-1-", "member-2-")
	c.members[0].start(t, "Steps") // whoever owns it, it begins
}

// TestStartAtAMemberThatLeaves: the first member by rank that can be reached
// takes the journey; if it is not known whether one did, the client is told so.
func TestStartAtAMemberThatLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		defer c.close()
		c.see("member-0-", "member-1", "member-2", "member-3")
		long := journey.StartRequest{Realm: realm.Root, Tree: "Login", Request: node.Request{
			Parameters: map[string][]string{"x": {strings.Repeat("long", record.MaxTraceBytes)}},
		}}
		for kind, unknown := range map[faultKind]bool{refused: false, loseRequest: true, loseAnswer: true} {
			hits := 0
			for range 64 { // a third of them are that member's
				time.Sleep(time.Second) // until it is asked first again
				hit, calls := false, 0
				c.net.inject(func(_, to placement.MemberID) fault { // the start itself, no record of it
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
						t.Errorf("fault %d: %v claims to know", kind, err)
					}
				case err != nil || reply.Ask == nil:
					t.Errorf("fault %d: %+v, %v", kind, reply, err)
				}
				hits += int(oneIf(hit))
			}
			if hits == 0 {
				t.Errorf("fault %d hit nothing", kind)
			}
		}
		c.net.inject(func(_, _ placement.MemberID) fault { return fault{kind: refused} })
		_, err := c.members[0].Start(t.Context(), long)
		wantUnavailable(t, err)
		c.see("member-0-")
		if reply, err := c.members[0].Start(t.Context(), long); err != nil || reply.Ask == nil {
			t.Errorf("a leaving member alone: %+v, %v", reply, err)
		}
	})
}

// TestNewcomersKeepTheirRank: a login with credentials at its start comes after
// those that are in progress, whichever member checks the password.
func TestNewcomersKeepTheirRank(t *testing.T) {
	name, password := "demo", identity.Secret("secret")
	long := node.Request{Parameters: map[string][]string{"x": {strings.Repeat("long", record.MaxTraceBytes)}}}
	for about, request := range map[string]node.Request{"without a trace": long, "with a trace": {}} {
		t.Run(about, func(t *testing.T) {
			overStores(t, func(t *testing.T, in where) {
				c := in.cluster(t, 3)
				defer c.close()
				c.see("member-0-", "member-1", "member-2")
				_, err := c.members[0].Start(t.Context(), journey.StartRequest{
					Realm: realm.Root, Tree: "Login", Username: &name, Password: &password, Request: request,
				})
				if err != nil {
					t.Fatal(err)
				}
				if !c.users.newcomer.Load() {
					t.Error("its check has the rank of a journey that had begun")
				}
				if _, err := c.members[0].answer(t, c.members[0].start(t, "Login").Ref, "demo", "secret"); err != nil {
					t.Fatal(err)
				}
				if c.users.newcomer.Load() {
					t.Error("the check of a journey that had begun has the rank of a newcomer")
				}
			})
		})
	}
}

// TestStatesAmongReleases: a journey waits in a form that every member reads.
func TestStatesAmongReleases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 2)
		defer c.close()
		form := func(other int) byte {
			view := placement.NewView(c.version.Add(1),
				placement.Member{ID: "member-0", Protocol: placement.Protocol}, placement.Member{ID: "member-1", Protocol: other})
			c.views[0].Store(&view)
			next, err := c.members[0].answer(t, c.members[0].start(t, "Steps").Ref, "demo")
			if err != nil {
				t.Fatal(err)
			}
			b := c.members[0].guard(t, next.Ref.Journey)
			if done, err := c.members[1].answer(t, next.Ref, "secret"); err != nil || done.Ask == nil {
				t.Errorf("the other member does not go on: %+v, %v", done, err)
			}
			return b.State[0]
		}
		if old, now := form(placement.ProtocolBinaryLoginState-1), form(placement.ProtocolBinaryLoginState); old != 1 || now != 2 {
			t.Errorf("written in form %d and %d", old, now)
		}
	})
}

// TestMalformedAnswersLeaveNothing: of pages whose first member leaves no member
// remembers anything before one is answered with what fits.
func TestMalformedAnswersLeaveNothing(t *testing.T) {
	overStores(t, func(t *testing.T, in where) {
		c := in.cluster(t, 3)
		defer c.close()
		var refs []journey.Ref
		for range 50 {
			refs = append(refs, c.members[0].start(t, "Login").Ref)
		}
		c.see("member-0-", "member-1", "member-2")
		for _, ref := range refs {
			if _, err := c.members[1].answer(t, ref, "yes"); !errors.Is(err, callback.ErrType) {
				t.Fatalf("what does not fit is answered %v", err)
			}
		}
		for i, m := range c.members {
			if got := m.Metrics(); got.Ended+got.Waiting+got.Stored != 0 {
				t.Errorf("member %d keeps something of %d", i, got.Ended+got.Waiting+got.Stored)
			}
		}
		if done, err := c.members[1].answer(t, refs[0], "demo", "secret"); err != nil || !done.Done.Success {
			t.Errorf("what fits, after it: %+v, %v", done.Done, err)
		}
	})
}
