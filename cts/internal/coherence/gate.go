package coherence

import (
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/replication"
	"sojourn/internal/unavailable"
)

// Reason is one not to answer.
type Reason int

// Reasons. Of several the first is told.
const (
	failed     Reason = iota // the log cannot be applied
	Ending                   // Close was called
	Restoring                // a restore is incomplete
	Installing               // a snapshot of another member takes the store's place
	Forming                  // a cluster that this member founds has not enough members
	reasons
)

// Gate is open while there is no reason not to answer.
type Gate struct {
	closed  atomic.Pointer[unavailable.Error] // nil while open
	failure atomic.Pointer[error]             // why the store will never answer again
	failed  chan struct{}                     // closed with failure
	changed *replication.Notifier

	mu      sync.Mutex
	reasons [reasons]string
}

// NewGate returns an open Gate.
func NewGate() *Gate { return &Gate{failed: make(chan struct{}), changed: replication.NewNotifier()} }

// Set gives a reason not to answer; an empty text takes it back.
func (g *Gate) Set(r Reason, text string) {
	g.mu.Lock()
	g.reasons[r] = text
	g.closed.Store(g.first(reasons))
	g.mu.Unlock()
	g.changed.Notify()
}

// first is the reason that is told, without one of them. mu is held.
func (g *Gate) first(without Reason) *unavailable.Error {
	for r, text := range g.reasons {
		if text != "" && Reason(r) != without {
			return &unavailable.Error{Reason: text, RetryAfter: time.Second}
		}
	}
	return nil
}

// Fail closes the gate for good. Only the first failure counts.
func (g *Gate) Fail(err error) {
	if g.failure.CompareAndSwap(nil, &err) {
		g.Set(failed, err.Error())
		close(g.failed)
	}
}

// Failed is closed when the gate is closed for good.
func (g *Gate) Failed() <-chan struct{} { return g.failed }

// Failure is what the gate was closed for good with, nil if it was not.
func (g *Gate) Failure() error {
	if err := g.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// Err is nil while the store answers, or a *unavailable.Error.
func (g *Gate) Err() error {
	if closed := g.closed.Load(); closed != nil {
		return closed
	}
	return nil
}

// Besides is Err for whoever does not mind one of the reasons.
func (g *Gate) Besides(r Reason) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if closed := g.first(r); closed != nil {
		return closed
	}
	return nil
}

// Next returns a channel that is closed at the next change.
func (g *Gate) Next() <-chan struct{} { return g.changed.Next() }
