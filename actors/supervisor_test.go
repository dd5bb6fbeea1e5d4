package actors

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/unavailable"
)

const (
	// panicUser is the username for which panicNode panics.
	panicUser = "panic"
	// panicValue stands for a secret in the value of a panic.
	panicValue = "correct horse battery staple"
)

// panicNode panics if the username is panicUser.
type panicNode struct{}

func panicType() node.Type {
	return node.Type{Name: "PanicNode", Title: "Panic", New: func(*node.Config) (node.Node, error) { return panicNode{}, nil }}
}

func (panicNode) Process(c *node.Context) (node.Action, error) {
	if c.State.GetString(node.KeyUsername) == panicUser {
		panic(panicValue)
	}
	return node.Goto(node.Next), nil
}

// startPanicJourney returns a journey that has a record and waits for a username and a password. If
// the password is correct, a panicNode runs next.
func (m *testMember) startPanicJourney(t *testing.T) journey.Ref {
	t.Helper()
	m.publishTree(testTree{"Panic", []testNode{
		{"pnA", "UsernameCollectorNode", "", "outcome>pnB"},
		{"pnB", "PageNode", `,"nodes":[{"_id":"` + userID + `","nodeType":"UsernameCollectorNode"},{"_id":"` + passID + `","nodeType":"PasswordCollectorNode"}]`, "outcome>pnC"},
		{"pnC", "DataStoreDecisionNode", "", "true>pnD false>bad"},
		{"pnD", "PanicNode", "", "outcome>ok"},
	}})
	reply, err := m.answer(t, m.start(t, "Panic").Ref, "demo")
	if err != nil {
		t.Fatal(err)
	}
	return reply.Ref
}

// checkPanicError fails the test unless err reports a panic as an internal error, which the HTTP API
// turns into status 500.
func checkPanicError(t *testing.T, err error) {
	t.Helper()
	_, retryable := errors.AsType[*unavailable.Error](err)
	if err == nil || retryable || err.Error() != "a step of journey Panic panicked" {
		t.Errorf("the request that panicked returned %v", err)
	}
}

// TestPanicFailsOneRequest: each panic fails only its own request, also beyond the ten restarts that
// protoactor allows by default. The request queued behind them continues from the last record, and
// no password permit leaks.
func TestPanicFailsOneRequest(t *testing.T) {
	forEachStoreInBubble(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		defer m.Close()
		ref := m.startPanicJourney(t)
		m.users.gate = make(chan struct{})
		var requests sync.WaitGroup
		for range 20 {
			requests.Go(func() {
				_, err := m.answer(t, ref, panicUser, "secret")
				checkPanicError(t, err)
			})
		}
		synctest.Wait()
		requests.Go(func() {
			if reply, err := m.answer(t, ref, "demo", "secret"); err != nil || !reply.Done.Success {
				t.Errorf("the request behind the panics: %+v, %v", reply, err)
			}
		})
		synctest.Wait()
		close(m.users.gate)
		requests.Wait()
		if active, permits := m.activations.Active(), m.users.permits.Load(); active != 0 || permits != 0 {
			t.Errorf("%d journeys are active and %d permits are held", active, permits)
		}
	})
}

// TestPanicInForwardedRequest: the member that forwarded a request gets the error and does not retry
// the step elsewhere. The log locates the panic without its value, and the journey continues.
func TestPanicInForwardedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log safeBuffer
		c := newClusterWith(t, 3, func(c *Config) {
			c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		})
		defer c.close()
		ref := c.members[0].startPanicJourney(t)
		_, err := c.members[1].answer(t, ref, panicUser, "secret")
		checkPanicError(t, err)
		if calls, checks := c.net.total(), c.users.checks.Load(); calls != 1 || checks != 1 {
			t.Errorf("the request was forwarded %d times and checked %d passwords", calls, checks)
		}
		if reply, err := c.members[2].answer(t, ref, "demo", "secret"); err != nil || !reply.Done.Success {
			t.Errorf("after the panic: %+v, %v", reply, err)
		}
		got := log.String()
		for _, want := range []string{"a journey step panicked", "tree=Panic", "fault=string", "panicNode.Process"} {
			if !strings.Contains(got, want) {
				t.Errorf("the log lacks %q:\n%s", want, got)
			}
		}
		if strings.Contains(got, panicValue) {
			t.Errorf("the log contains the panic's value:\n%s", got)
		}
	})
}
