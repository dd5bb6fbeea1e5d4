package shutdown

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A context is canceled within Granularity of its deadline. Steps with the same deadline share a context, and the
// pool forgets a context once it is done.
func TestDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		base, cancel := context.WithCancel(t.Context())
		defer cancel()
		d := newDeadlinePool(base)
		begun := time.Now()
		first := d.contextFor(begun.Add(time.Second))
		if d.contextFor(begun.Add(time.Second)) != first {
			t.Error("two steps with one deadline got two contexts")
		}
		later := d.contextFor(begun.Add(2 * time.Second))
		<-first.Done()
		if took := time.Since(begun); took < time.Second || took > time.Second+Granularity {
			t.Errorf("canceled after %s, want 1s to 1.1s", took)
		}
		if !errors.Is(context.Cause(first), context.DeadlineExceeded) {
			t.Errorf("the cause is %v, want DeadlineExceeded", context.Cause(first))
		}
		synctest.Wait()
		if later.Err() != nil || len(d.active) != 1 {
			t.Errorf("a later step: %v; %d contexts open, want 1", later.Err(), len(d.active))
		}
		cancel()
		synctest.Wait()
		if later.Err() == nil || len(d.active) != 0 {
			t.Errorf("after the base context was canceled: got %v and %d open contexts, want an error and 0", later.Err(), len(d.active))
		}
	})
}

// An error from the watchdog cancels the open contexts, but not those that are created later. The watchdog is not
// called while no context is open.
func TestWatchdogCancelsOpenContexts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New()
		defer g.Close(errors.New("the end"))
		why := errors.New("cut off")
		var away atomic.Bool
		var asked atomic.Int64
		g.SetWatchdog(Granularity, func() error {
			if asked.Add(1); away.Load() {
				return why
			}
			return nil
		})
		for range 2 {
			ctx := g.ContextUntil(time.Now().Add(time.Second))
			time.Sleep(Granularity + Granularity/2)
			away.Store(true)
			time.Sleep(Granularity)
			if !errors.Is(context.Cause(ctx), why) {
				t.Errorf("the cause is %v, want the watchdog's error", context.Cause(ctx))
			}
			away.Store(false)
			later := g.ContextUntil(time.Now().Add(time.Second))
			time.Sleep(time.Second - Granularity)
			if later.Err() != nil {
				t.Errorf("a later context was canceled early: %v", context.Cause(later))
			}
			time.Sleep(3 * Granularity)
			before := asked.Load()
			if time.Sleep(time.Minute); asked.Load() != before {
				t.Errorf("the watchdog was called %d times while no context was open", asked.Load()-before)
			}
		}
	})
}

// A deadline without a monotonic reading would move when the wall clock jumps. This test uses the
// real clock, because virtual time has no monotonic readings. It does not wait.
func TestDeadlinesUseMonotonicClock(t *testing.T) {
	deadline, _ := newDeadlinePool(t.Context()).contextFor(time.Now().Add(time.Hour)).Deadline()
	if !strings.Contains(deadline.String(), " m=") {
		t.Errorf("the deadline %v has no monotonic reading", deadline)
	}
}
