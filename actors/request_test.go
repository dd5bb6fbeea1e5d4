package actors

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/internal/unavailable"
)

// A step continues after its client disconnects, and a retry gets its result.
func TestStepOutlivesItsClient(t *testing.T) {
	m := newMember(t, time.Now)
	m.users.gate, m.users.entered = make(chan struct{}), make(chan struct{})
	first := m.start(t, "Login")
	ctx, leave := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = m.Resume(ctx, resumeWith(first.Ref, "demo", "secret")) // nobody reads the answer
	}()
	<-m.users.entered
	leave()
	m.users.gate <- struct{}{}
	<-ended
	if reply, err := m.answer(t, first.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
		t.Errorf("the retry: %+v, %v", reply, err)
	}
	if n := m.users.checks.Load(); n != 1 {
		t.Errorf("the password was checked %d times", n)
	}
}

// A step is canceled at its request's deadline, and leaves the login unchanged.
func TestStepEndsAtTheDeadline(t *testing.T) {
	m := newMember(t, time.Now)
	m.users.gate = make(chan struct{})
	first := m.start(t, "Login")
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	var away *unavailable.Error
	if _, err := m.Resume(ctx, resumeWith(first.Ref, "demo", "secret")); !errors.As(err, &away) {
		t.Errorf("a step past its deadline: got %v, want unavailable", err)
	}
	close(m.users.gate)
	if reply, err := m.answer(t, first.Ref, "demo", "secret"); err != nil || !reply.Done.Success {
		t.Errorf("the retry: got %+v, %v; want success", reply, err)
	}
}

// At most mailboxSize requests wait for one login, and the others get errMailboxFull.
func TestFullMailboxRejectsRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t, time.Now)
		defer m.Close()
		m.users.gate = make(chan struct{})
		first := m.start(t, "Login")
		const many = 3 * mailboxSize
		var tokens, crowded atomic.Int64
		var wg sync.WaitGroup
		for range many {
			wg.Go(func() {
				reply, err := m.answer(t, first.Ref, "demo", "secret")
				switch {
				case err == nil && reply.Token != "":
					tokens.Add(1)
				case errors.Is(err, errMailboxFull):
					crowded.Add(1)
				default:
					t.Errorf("%+v, %v", reply, err)
				}
			})
		}
		synctest.Wait()
		if crowded.Load() != many-mailboxSize {
			t.Errorf("%d of %d requests got errMailboxFull, want all but mailboxSize", crowded.Load(), many)
		}
		m.users.gate <- struct{}{}
		wg.Wait()
		if tokens.Load() != mailboxSize {
			t.Errorf("%d of %d got their session", tokens.Load(), mailboxSize)
		}
	})
}

// TestPanicInOnStepFailsOneRequest: a panic in OnStep fails only that request, and the login can continue.
func TestPanicInOnStepFailsOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen atomic.Int64
		c := newClusterWith(t, 1, func(c *Config) {
			c.OnStep = func(Report) {
				if seen.Add(1) == 1 {
					panic("no room to note it")
				}
			}
		})
		defer c.close()
		m := c.members[0]
		page := m.start(t, "Steps")
		if _, err := m.answer(t, page.Ref, "demo"); err == nil {
			t.Error("a request whose observer panicked succeeded")
		}
		if next, err := m.answer(t, page.Ref, "demo"); err != nil || next.Ask == nil {
			t.Errorf("the same answer again: %+v, %v", next, err)
		}
	})
}
