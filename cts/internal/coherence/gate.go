package coherence

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cluster/clock"
	"sojourn/cts/internal/replication"
	"sojourn/internal/unavailable"
)

// Reason identifies a condition that makes the store unavailable.
type Reason int

// These are the reasons why the store can be unavailable. If several apply, the first in this list
// is reported.
const (
	failed     Reason = iota // a raft log entry could not be applied
	Closing                  // the store is shutting down
	Disputed                 // the leader has tried to replace a log entry that this member has applied
	Standby                  // this member belongs to a standby site
	Returning                // this member has restarted, and does not know yet whether the standby site was promoted
	Restoring                // a restore from backup is incomplete
	Installing               // a snapshot from another member is replacing the local data
	Forming                  // a cluster that this member bootstrapped does not have enough members yet
	numReasons
)

// Gate tracks whether the store is available. It is open while no Reason is set.
type Gate struct {
	closed  atomic.Pointer[unavailable.Error] // the error to return to callers, or nil while the store is available
	failure atomic.Pointer[error]             // the fatal error that made the store permanently unavailable
	failed  chan struct{}                     // closed when failure is set
	changed *replication.Notifier
	// checkClock returns an error while this member's wall clock cannot be trusted. Unlike the
	// other causes of unavailability, it is evaluated at every use and does not block access to the
	// local data.
	checkClock func() error

	mu      sync.Mutex
	reasons [numReasons]string
}

// NewGate returns an open Gate, which means that the store is available. checkClock returns an
// error while this member must not act on its wall clock.
func NewGate(checkClock func() error) *Gate {
	return &Gate{failed: make(chan struct{}), changed: replication.NewNotifier(), checkClock: checkClock}
}

// ClockErr returns an error while this member must not act on its wall clock.
func (g *Gate) ClockErr() error { return g.checkClock() }

// ClockSkew is like ClockErr, but returns nil while the clock merely waits to be compared.
func (g *Gate) ClockSkew() error {
	if err := g.checkClock(); !errors.Is(err, clock.ErrPending) {
		return err
	}
	return nil
}

// Notify wakes the callers of Next, after the result of ClockErr has changed.
func (g *Gate) Notify() { g.changed.Notify() }

// Set makes the store unavailable for reason r, with msg as the error message. An empty msg clears
// the reason.
func (g *Gate) Set(r Reason, msg string) {
	g.mu.Lock()
	g.reasons[r] = msg
	g.closed.Store(g.firstError(numReasons))
	g.mu.Unlock()
	g.changed.Notify()
}

// IsSet reports whether reason r makes the store unavailable.
func (g *Gate) IsSet(r Reason) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.reasons[r] != ""
}

// firstError returns the error for the first reason that is set, other than ignore, or nil. The
// caller must hold g.mu.
func (g *Gate) firstError(ignore Reason) *unavailable.Error {
	for r, msg := range g.reasons {
		if msg != "" && Reason(r) != ignore {
			return &unavailable.Error{Reason: msg, RetryAfter: time.Second}
		}
	}
	return nil
}

// Fail makes the store permanently unavailable because of err. Only the first call has an effect.
func (g *Gate) Fail(err error) {
	if g.failure.CompareAndSwap(nil, &err) {
		g.Set(failed, err.Error())
		close(g.failed)
	}
}

// Failed returns a channel that is closed when the store has failed permanently.
func (g *Gate) Failed() <-chan struct{} { return g.failed }

// Failure returns the error that was passed to Fail, or nil if the store has not failed.
func (g *Gate) Failure() error {
	if err := g.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// Err returns nil while the store is available, and a *unavailable.Error otherwise.
func (g *Gate) Err() error {
	if closed := g.closed.Load(); closed != nil {
		return closed
	}
	return nil
}

// ErrExcept returns a *unavailable.Error if the store is unavailable, and nil otherwise. The reason
// passed as ignore does not count.
func (g *Gate) ErrExcept(ignore Reason) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if closed := g.firstError(ignore); closed != nil {
		return closed
	}
	return nil
}

// Next returns a channel that is closed the next time a reason is set or cleared.
func (g *Gate) Next() <-chan struct{} { return g.changed.Next() }
