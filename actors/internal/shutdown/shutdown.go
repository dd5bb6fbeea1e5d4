// Package shutdown tracks a member's requests and background tasks, so that a graceful shutdown can
// cancel them and wait for them.
package shutdown

import (
	"context"
	"sync"
	"time"
)

// Group tracks the requests in flight and the background tasks of one member.
type Group struct {
	// Ctx is the context for the group's background work. It is canceled when the group is closed.
	Ctx       context.Context
	cancel    context.CancelCauseFunc
	deadlines *deadlinePool
	tasks     sync.WaitGroup

	// enterMu guards the flag closed, so that no new request is admitted once Close has started to
	// wait for the running ones.
	enterMu  sync.RWMutex
	closed   bool
	requests sync.WaitGroup
}

// New returns an open Group with no requests or tasks.
func New() *Group {
	g := &Group{}
	g.Ctx, g.cancel = context.WithCancelCause(context.Background())
	g.deadlines = newDeadlinePool(g.Ctx)
	return g
}

// Enter registers a request in flight, which Close waits for until Leave is called. It returns
// false after Close. After startup, only a registered request or a task of the group may start new
// tasks.
func (g *Group) Enter() bool {
	g.enterMu.RLock()
	defer g.enterMu.RUnlock()
	if !g.closed {
		g.requests.Add(1)
	}
	return !g.closed
}

// Leave ends a request that Enter registered.
func (g *Group) Leave() { g.requests.Done() }

// Go runs f in a new goroutine that Close waits for. The goroutine may outlive the request that
// started it.
func (g *Group) Go(f func()) { g.tasks.Go(f) }

// RunEvery calls f once per interval in a background goroutine, until the group is closed.
func (g *Group) RunEvery(interval time.Duration, f func()) {
	g.Go(func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				f()
			case <-g.Ctx.Done():
				return
			}
		}
	})
}

// BeginTask registers background work that has no goroutine, such as a pending timer. Close waits
// until EndTask is called.
func (g *Group) BeginTask() { g.tasks.Add(1) }

// EndTask ends the work that BeginTask registered.
func (g *Group) EndTask() { g.tasks.Done() }

// ContextUntil returns a shared context that expires at t or up to Granularity later. Closing the
// group also cancels it.
func (g *Group) ContextUntil(t time.Time) context.Context { return g.deadlines.contextFor(t) }

// SetWatchdog makes the group call check once per interval while any context from ContextUntil is
// active. If check returns an error, all those contexts are canceled with that cause. Call
// SetWatchdog before the first ContextUntil.
func (g *Group) SetWatchdog(interval time.Duration, check func() error) {
	g.deadlines.startWatchdog = func() {
		g.Go(func() {
			for Sleep(g.Ctx, interval); g.Ctx.Err() == nil && !g.deadlines.stopWatchdogIfIdle(); Sleep(g.Ctx, interval) {
				if cause := check(); cause != nil {
					g.deadlines.cancelAll(cause)
				}
			}
		})
	}
}

// Close rejects new requests, cancels Ctx with the given cause, and waits for all requests and
// tasks to finish.
func (g *Group) Close(cause error) {
	g.enterMu.Lock()
	g.closed = true
	g.enterMu.Unlock()
	g.cancel(cause)
	g.requests.Wait()
	g.tasks.Wait()
}

// Sleep waits for the duration d, or until ctx is done.
func Sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
