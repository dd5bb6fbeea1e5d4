package shutdown

import (
	"context"
	"sync"
	"time"
)

// deadlinePool shares contexts among callers with similar deadlines. Deadlines are rounded up to a
// multiple of Granularity, so a login step usually needs neither its own timer nor its own child
// context of base.
type deadlinePool struct {
	base context.Context // parent of all contexts in the pool
	// origin is the reference time from which the pool measures all deadlines. It has a monotonic
	// clock reading, so that a jump of the wall clock moves no deadline.
	origin time.Time

	mu              sync.Mutex
	active          map[int64]sharedContext // keyed by the deadline, in units of Granularity since origin
	startWatchdog   func()                  // starts the goroutine that may cancel the contexts early; may be nil
	watchdogRunning bool
}

type sharedContext struct {
	context.Context
	cancel context.CancelCauseFunc
}

// Granularity is the maximum time by which a context from Group.ContextUntil outlives the requested
// deadline.
const Granularity = 100 * time.Millisecond

func newDeadlinePool(base context.Context) *deadlinePool {
	return &deadlinePool{base: base, origin: time.Now(), active: map[int64]sharedContext{}}
}

// contextFor returns a shared context that expires at t or up to Granularity later. If the pool has
// a watchdog, a goroutine that may cancel its contexts early, contextFor makes sure that it is
// running.
func (p *deadlinePool) contextFor(t time.Time) context.Context {
	bucket := int64(t.Sub(p.origin)/Granularity) + 1
	p.mu.Lock()
	defer p.mu.Unlock()
	if shared, ok := p.active[bucket]; ok {
		return shared.Context
	}
	timed, release := context.WithDeadline(p.base, p.origin.Add(time.Duration(bucket)*Granularity))
	ctx, cancel := context.WithCancelCause(timed)
	p.active[bucket] = sharedContext{ctx, cancel}
	context.AfterFunc(ctx, func() {
		release()
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.active[bucket].Context == ctx {
			delete(p.active, bucket)
		}
	})
	if p.startWatchdog != nil && !p.watchdogRunning {
		p.watchdogRunning = true
		p.startWatchdog()
	}
	return ctx
}

// stopWatchdogIfIdle reports whether the pool has no active context left to watch. If so, it marks
// the watchdog (the goroutine that may cancel the contexts early) as stopped, and that goroutine
// must exit.
func (p *deadlinePool) stopWatchdogIfIdle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watchdogRunning = len(p.active) > 0
	return !p.watchdogRunning
}

// cancelAll cancels every active context in the pool with the given cause.
func (p *deadlinePool) cancelAll(cause error) {
	p.mu.Lock()
	active := p.active
	p.active = map[int64]sharedContext{}
	p.mu.Unlock()
	for _, ctx := range active {
		ctx.cancel(cause)
	}
}
