package actors

import (
	"testing"
	"testing/synctest"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
)

// TestNonBlockingStepIsServedInline: a step that the forwarding member commits is served inline, without blocking the connection. A
// step that would block changes nothing, and is left to Serve.
func TestNonBlockingStepIsServedInline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		leader, asker := c.members[0], c.members[1].config.Self
		advance := func(ref journey.Ref, values ...string) (record.Response, bool) {
			t.Helper()
			request := resumeWith(ref, values...)
			d, err := newDigester(digestKey()).HashAnswers(request.Answers)
			if err != nil {
				t.Fatal(err)
			}
			body, err := record.Encode(&record.ForwardedStep{Digest: d, Forwarder: asker, Request: request})
			if err != nil {
				t.Fatal(err)
			}
			raw, done := leader.TryServeInline(string(asker), body)
			if !done {
				return record.Response{}, false
			}
			a, err := record.DecodeResponse(raw)
			if err != nil {
				t.Fatal(err)
			}
			return a, true
		}
		first := leader.start(t, "Steps")
		id := first.Ref.Journey
		unblock := leader.blockJourney(t, id)
		if _, done := advance(first.Ref, "demo"); done {
			t.Error("a step was served inline while the login's actor was busy")
		}
		unblock()
		a, done := advance(first.Ref, "demo")
		if !done || a.Err != nil || a.DelegatedRecord == nil || a.Reply.Ask == nil || a.Reply.Ask.Callbacks[0].Type != callback.Password {
			t.Fatalf("a step that only prompts: served inline %v, response %+v; want the password prompt and a delegated record", done, a)
		}
		if err := c.members[1].replicas.AcceptDelegated(id, a.DelegatedRecord); err != nil {
			t.Fatal(err)
		}
		c.waitForReplication()
		again, done := advance(first.Ref, "demo")
		if !done || again.Err != nil || again.DelegatedRecord != nil || again.Reply.Ref.Step != a.Reply.Ref.Step {
			t.Errorf("a retry: served inline %v, response %+v; want the same step and no delegated record", done, again)
		}
		third, err := c.members[1].answer(t, a.Reply.Ref, "secret")
		if err != nil {
			t.Fatal(err)
		}
		c.waitForReplication()
		before := leader.replicas.Lookup(id).Record
		if _, done := advance(third.Ref, "yes"); done || leader.replicas.Lookup(id).Record.Compare(before) != 0 {
			t.Errorf("a step that checks a password changed the record or was served inline (served inline: %v)", done)
		}
		if reply, err := c.members[1].answer(t, third.Ref, "yes"); err != nil || reply.Done == nil || !reply.Done.Success {
			t.Errorf("the same step through Serve: got %+v, %v; want success", reply, err)
		}
		if n := leader.activations.Active(); n != 0 {
			t.Errorf("%d journeys are still active", n)
		}
	})
}
