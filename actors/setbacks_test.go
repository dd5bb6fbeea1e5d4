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

func TestUnavailableKeepsTheJourney(t *testing.T) { overStores(t, testUnavailableKeepsTheJourney) }

func testUnavailableKeepsTheJourney(t *testing.T, in where) {
	t.Helper()
	m := in.member(t, time.Now)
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
				t.Fatalf("store away: %v", err)
			}
			m.users.err.Store(nil)
			m.sessions.err.Store(&unavailable.Error{Reason: "full"})
			var away *unavailable.Error
			if _, err := m.answer(t, ref, last...); !errors.As(err, &away) {
				t.Fatalf("sessions away: %v", err)
			}
			m.sessions.err.Store(nil)
			done, err := m.answer(t, ref, last...)
			if err != nil || !done.Done.Success {
				t.Fatalf("after the store is back: %+v %v", done, err)
			}
		})
	}
}

// TestEndedSessionStaysEnded: the answer that created a session, sent again
// when this member has forgotten the journey and the session has ended, is one
// to a journey that is over.
func TestEndedSessionStaysEnded(t *testing.T) { overStores(t, testEndedSessionStaysEnded) }

func testEndedSessionStaysEnded(t *testing.T, in where) {
	t.Helper()
	m := in.member(t, time.Now)
	first := m.start(t, "Login")
	m.sessions.ended.Store(true)
	if _, err := m.answer(t, first.Ref, "demo", "secret"); !errors.Is(err, journey.ErrGone) {
		t.Errorf("the answer of an ended session: %v, want ErrGone", err)
	}
}

func TestPanicIsContained(t *testing.T) { overStores(t, testPanicIsContained) }

func testPanicIsContained(t *testing.T, in where) {
	t.Helper()
	m := in.member(t, time.Now)
	first := m.start(t, "Login")
	m.users.panics.Store(true)
	if _, err := m.answer(t, first.Ref, "demo", "secret"); err == nil {
		t.Fatal("a panicking store gave a reply")
	}
	m.users.panics.Store(false)
	if reply, err := m.answer(t, first.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
		t.Fatalf("after the panic: %+v %v", reply, err)
	}
}

// brokenNode asks a name and breaks on the answer.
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

// TestNodePanicIsContained: who answers is told at once, all who wait for the same
// step as well, and nothing of the journey stays in memory.
func TestNodePanicIsContained(t *testing.T) {
	bubbles(t, func(t *testing.T, in where) {
		m := in.member(t, time.Now)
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
				t.Errorf("answered after %v: %v", time.Since(begun), err)
			}
			cancel()
		}
		if n := m.activations.Active(); n != 0 {
			t.Errorf("%d journeys stay active", n)
		}
	})
}
