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

// TestFrozenOwnerIsTriedLast: once the transport reports a frozen owner as unresponsive, requests try it last, so
// they succeed even with a short deadline. This lasts for as long as the owner is frozen. When it responds again,
// it is no longer suspected.
func TestFrozenOwnerIsTriedLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		waiting := []journey.Reply{c.startReplicatedLogin(), c.startReplicatedLogin(), c.startReplicatedLogin()}
		other := c.members[1]
		c.net.inject(func(_, to placement.MemberID) fault {
			if to == "member-0" {
				return fault{kind: faultHang}
			}
			return fault{}
		})
		c.net.setUnresponsive("member-0")
		for i, reply := range waiting {
			ctx, end := context.WithTimeout(t.Context(), 100*time.Millisecond)
			if _, err := other.Resume(ctx, resumeWith(reply.Ref, "secret")); err != nil {
				t.Fatalf("request %d, with a deadline of 100ms: %v", i, err)
			}
			end()
			c.net.setUnresponsive() // the connection was dropped, so only probes show that the owner is frozen
			time.Sleep(10 * time.Second)
		}
		c.net.inject(nil)
		time.Sleep(2 * time.Second)
		if !other.peers.AllHealthy() {
			t.Error("the member is still suspected after it responds again")
		}
	})
}

// TestRequestFailsOverAfterMissedPing: a request moves on to the next member when the owner misses a ping, without waiting for
// the connection to time out.
func TestRequestFailsOverAfterMissedPing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		waiting := c.startReplicatedLogin()
		c.net.inject(func(_, to placement.MemberID) fault {
			if to == "member-0" {
				return fault{kind: faultHang}
			}
			return fault{}
		})
		began := time.Now()
		if _, err := c.members[1].answer(t, waiting.Ref, "secret"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 500*time.Millisecond {
			t.Errorf("the step took %v, want at most 500ms", took)
		}
	})
}

// TestProbesAreCheap: a liveness probe does not make a member scan its logins, because a suspected member may
// already be overloaded.
func TestProbesAreCheap(t *testing.T) {
	c := newCluster(t, 1)
	m := c.members[0]
	for i := range 1000 {
		r := register.FirstRecord(register.InitialEpoch("member-0"), nil, register.ReplicaSet{"member-0"})
		r.Expires, r.Body = time.Now().Add(time.Hour).Unix(), (&record.Status{Kind: record.Waiting}).Encode()
		if said := m.sendAccept(t, journey.ID{byte(i), byte(i >> 8)}, r); !said.OK {
			t.Fatalf("%+v", said)
		}
	}
	body, err := record.Encode(&record.AcceptRequest{})
	if err != nil {
		t.Fatal(err)
	}
	allocations := testing.AllocsPerRun(1, func() {
		c.setAllViews("member-0") // a new view invalidates the cached statistics
		raw, err := m.Serve(t.Context(), "two", body)
		if a, bad := record.DecodeResponse(raw); err != nil || bad != nil || a.Err != nil {
			t.Errorf("answered %+v, %v", a, bad)
		}
	})
	if allocations > 100 {
		t.Errorf("a probe caused %v allocations, want at most 100", allocations)
	}
}
