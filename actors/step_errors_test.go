package actors

import (
	"context"
	"errors"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

func TestUnavailableKeepsTheJourney(t *testing.T) { forEachStore(t, testUnavailableKeepsTheJourney) }

func testUnavailableKeepsTheJourney(t *testing.T, in storeCase) {
	t.Helper()
	m := in.newMember(t, time.Now)
	for _, tree := range []string{"Login", "Steps"} {
		t.Run(tree, func(t *testing.T) {
			reply := m.start(t, tree)
			ref := reply.Ref
			last := []string{"demo", "secret"}
			if tree == "Steps" {
				for _, value := range []string{"demo", "secret"} {
					next, err := m.answer(t, ref, value)
					if err != nil {
						t.Fatal(err)
					}
					ref = next.Ref
				}
				last = []string{"yes"}
			}
			m.users.err.Store(&identity.ErrUnavailable)
			if _, err := m.answer(t, ref, last...); !errors.Is(err, identity.ErrUnavailable) {
				t.Fatalf("with the user store down: got %v, want ErrUnavailable", err)
			}
			m.users.err.Store(nil)
			m.sessions.err.Store(&unavailable.Error{Reason: "full"})
			var away *unavailable.Error
			if _, err := m.answer(t, ref, last...); !errors.As(err, &away) {
				t.Fatalf("with the session store down: got %v, want unavailable", err)
			}
			m.sessions.err.Store(nil)
			done, err := m.answer(t, ref, last...)
			if err != nil || !done.Done.Success {
				t.Fatalf("after the store is back: %+v %v", done, err)
			}
		})
	}
}

// TestEndedSessionStaysEnded: a retry of a login's last step gets ErrGone if the member has no record of the login
// and its session was revoked.
func TestEndedSessionStaysEnded(t *testing.T) { forEachStore(t, testEndedSessionStaysEnded) }

func testEndedSessionStaysEnded(t *testing.T, in storeCase) {
	t.Helper()
	m := in.newMember(t, time.Now)
	first := m.start(t, "Login")
	m.sessions.alreadyRevoked.Store(true)
	if _, err := m.answer(t, first.Ref, "demo", "secret"); !errors.Is(err, journey.ErrGone) {
		t.Errorf("a retry after the session was revoked: got %v, want ErrGone", err)
	}
}

func TestPanicIsContained(t *testing.T) { forEachStore(t, testPanicIsContained) }

func testPanicIsContained(t *testing.T, in storeCase) {
	t.Helper()
	m := in.newMember(t, time.Now)
	first := m.start(t, "Login")
	m.users.panics.Store(true)
	if _, err := m.answer(t, first.Ref, "demo", "secret"); err == nil {
		t.Fatal("a panic in the user store returned no error")
	}
	m.users.panics.Store(false)
	if reply, err := m.answer(t, first.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
		t.Fatalf("after the panic: %+v %v", reply, err)
	}
}

// brokenNode prompts for a name and panics on the answer.
type brokenNode struct{}

func brokenType() node.Type {
	return node.Type{Name: "BrokenNode", Title: "Broken", Pure: true, New: func(*node.Config) (node.Node, error) { return brokenNode{}, nil }}
}

func (brokenNode) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		return node.Ask{Callbacks: []callback.Callback{callback.NewName("Name", "")}}, nil
	}
	panic("a node that breaks on an answer")
}

// TestNodePanicIsContained: a panic in a node fails the request immediately, and the login's actor does not stay
// active.
func TestNodePanicIsContained(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		defer m.Close()
		m.publishTree(testTree{"Broken", []testNode{
			{"brA", "UsernameCollectorNode", "", "outcome>brB"},
			{"brB", "BrokenNode", "", "outcome>ok"},
		}})
		m.publishTree(testTree{"Broken at once", []testNode{{"brB", "BrokenNode", "", "outcome>ok"}}})
		second, err := m.answer(t, m.start(t, "Broken").Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		for _, ref := range []journey.Ref{m.start(t, "Broken at once").Ref, second.Ref} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			begun := time.Now()
			if _, err := m.Resume(ctx, resumeWith(ref, "demo")); err == nil || time.Since(begun) > 0 {
				t.Errorf("the request returned after %v with %v, want an immediate error", time.Since(begun), err)
			}
			cancel()
		}
		if n := m.activations.Active(); n != 0 {
			t.Errorf("%d journeys stay active", n)
		}
	})
}
