package actors

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// TestFrozenOwnerIsAskedLast: the first request may be lost in a member that
// stands still; once that owes a sign of life, none is, however short their
// time, and however long it stands still. When it answers again it is asked
// first again.
func TestFrozenOwnerIsAskedLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		waiting := []journey.Reply{c.kept(), c.kept(), c.kept()}
		other := c.members[1]
		c.net.inject(func(_, to placement.MemberID) fault {
			if to == "member-0" {
				return fault{kind: frozen}
			}
			return fault{}
		})
		c.net.quiet("member-0")
		for i, reply := range waiting {
			ctx, end := context.WithTimeout(t.Context(), 100*time.Millisecond)
			if _, err := other.Resume(ctx, resumeWith(reply.Ref, "secret")); err != nil {
				t.Fatalf("request %d, of 100 ms: %v", i, err)
			}
			end()
			c.net.quiet() // the link has given it up: only the probes tell
			time.Sleep(10 * time.Second)
		}
		c.net.inject(nil)
		time.Sleep(2 * time.Second)
		if !other.peers.AllHealthy() {
			t.Error("a member that answers is suspected")
		}
	})
}

// TestSilentMemberIsLeft: who waits for a member goes on to the next one when that gives no
// sign of life, and not only when the link gives it up.
func TestSilentMemberIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		waiting := c.kept()
		c.net.inject(func(_, to placement.MemberID) fault {
			if to == "member-0" {
				return fault{kind: frozen}
			}
			return fault{}
		})
		began := time.Now()
		if _, err := c.members[1].answer(t, waiting.Ref, "secret"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 500*time.Millisecond {
			t.Errorf("the next one was asked after %v", took)
		}
	})
}

// TestProbesAreCheap: a member that is busy enough to be suspected is not made to
// go through its journeys by those who ask whether it is there.
func TestProbesAreCheap(t *testing.T) {
	c := newCluster(t, 1)
	m := c.members[0]
	for i := range 1000 {
		r := register.FirstRecord(register.InitialEpoch("member-0"), nil, register.ReplicaSet{"member-0"})
		r.Expires, r.Body = time.Now().Add(time.Hour).Unix(), (&record.Status{Kind: record.Waiting}).Encode()
		if said := m.accepts(t, journey.ID{byte(i), byte(i >> 8)}, r); !said.OK {
			t.Fatalf("%+v", said)
		}
	}
	body, err := record.Encode(&record.AcceptRequest{})
	if err != nil {
		t.Fatal(err)
	}
	allocations := testing.AllocsPerRun(1, func() {
		c.see("member-0") // no figure is known of a new view
		raw, err := m.Serve(t.Context(), "two", body)
		if a, bad := record.DecodeResponse(raw); err != nil || bad != nil || a.Err != nil {
			t.Errorf("answered %+v, %v", a, bad)
		}
	})
	if allocations > 100 {
		t.Errorf("%v allocations to say that it is there", allocations)
	}
}
