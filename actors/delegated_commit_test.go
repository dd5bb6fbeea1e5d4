package actors

import (
	"errors"
	"testing"
	"testing/synctest"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// TestDelegatedCommitNeedsQuorum: a record that is delegated to the forwarding member with the reply does not count as committed
// until a majority has it.
func TestDelegatedCommitNeedsQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		ref := c.wrongPassword()
		synctest.Wait()
		c.users.gate, c.users.entered = make(chan struct{}, 9), make(chan struct{}, 9)
		// The owner receives requests, but its calls to other members and its response to member-1 fail.
		c.net.inject(func(from, to placement.MemberID) fault {
			switch {
			case from == "member-0":
				return fault{kind: faultRefuse}
			case from == "member-1" && to == "member-0":
				return fault{kind: faultLoseResponse}
			}
			return fault{}
		})
		results := make(chan error, 2)
		ask := func(i int) {
			m, request := c.members[i], resumeWith(ref, "guess")
			d, err := newDigester(digestKey()).HashAnswers(request.Answers)
			if err != nil {
				t.Error(err)
			}
			body, err := record.Encode(&record.ForwardedStep{Digest: d, Forwarder: m.config.Self, Request: request})
			if err != nil {
				t.Error(err)
			}
			a, err := m.peers.CallByID(t.Context(), "member-0", body)
			if err == nil && a.DelegatedRecord != nil {
				err = m.replicas.AcceptDelegated(ref.Journey, a.DelegatedRecord)
			}
			results <- err
		}
		go ask(1)
		<-c.users.entered
		go ask(2)
		synctest.Wait()
		c.users.gate <- struct{}{}
		for range 2 {
			if err := <-results; err == nil || errors.Is(err, journey.ErrGone) {
				t.Errorf("a forwarded request returned %v, want an error other than ErrGone", err)
			}
		}
		if h := c.members[0].replicas.Lookup(ref.Journey); h.Committed || !h.IsLeader("member-0") {
			t.Errorf("got committed %v and record %v; want an uncommitted record led by member-0", h.Committed, h.Record)
		}
		for _, value := range []string{"guess", "another guess"} {
			_, err := c.members[0].runStepLocally(t, ref, value)
			if !errors.Is(err, record.ErrNoQuorum) {
				t.Errorf("submitting %q to the owner: got %v, want ErrNoQuorum", value, err)
			}
		}
		c.kill("member-0")
		c.net.inject(nil)
		c.users.gate <- struct{}{}
		if reply, err := c.members[2].answer(t, ref, "another guess"); err != nil || reply.Ask == nil {
			t.Errorf("different answers to the uncommitted step: got %+v, %v; want the next prompt", reply, err)
		}
	})
}

// TestForwardingMemberAcceptsDelegatedCommit: with a delegated commit, the owner and the forwarding member both have the step when the reply
// is sent, and the owner learns that it is committed.
func TestForwardingMemberAcceptsDelegatedCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		second := c.startReplicatedLogin()
		c.waitForReplication()
		before := c.members[0].Metrics().AcceptsSent
		if _, err := c.members[1].answer(t, second.Ref, "secret"); err != nil {
			t.Fatal(err)
		}
		c.waitForReplication()
		if n := c.members[0].Metrics().AcceptsSent - before; n != 1 {
			t.Errorf("%d records were sent in addition to the delegated one, want 1", n)
		}
		for i, m := range c.members {
			h := m.replicas.Lookup(second.Ref.Journey)
			if b, err := record.DecodeStatus(h.Record.Body); err != nil || b.Step != second.Ref.Step+1 || i < 2 && !h.Committed {
				t.Errorf("member %d: got step %d, committed %v, %v; want the new step, committed on members 0 and 1", i, b.Step, h.Committed, err)
			}
		}
	})
}
