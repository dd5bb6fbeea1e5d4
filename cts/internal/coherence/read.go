package coherence

import (
	"context"
	"errors"
	"time"

	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const (
	// patience bounds how long a read waits for a lease.
	patience = 1500 * time.Millisecond
	// Lapse is for how long a member without a lease may only be late with the next one: the
	// leader's own is short, and while nobody reads it is confirmed with every second heartbeat
	// alone.
	Lapse = 200 * time.Millisecond
)

// Ready is nil when this member may answer a read that begins now. It waits
// for a lease, but not for long. The error is a *unavailable.Error.
func (l *Leases) Ready(ctx context.Context) error {
	if err := l.o.Gate.Err(); err != nil {
		return err
	}
	if l.Usable() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, l.o.Calls.Slow(patience))
	defer cancel()
	for {
		changed, closed := l.changed.Next(), l.o.Gate.Next()
		if err := l.o.Gate.Err(); err != nil {
			return err
		}
		if l.Usable() {
			return nil
		}
		l.want()
		select {
		case <-changed:
		case <-closed:
		case <-ctx.Done():
			return l.Why()
		}
	}
}

// Soon reports whether a read is answered now, or in a moment. It does not wait, and has
// a lease asked for if there is none.
func (l *Leases) Soon() bool {
	if l.o.Gate.Err() != nil {
		return false
	}
	if l.Usable() {
		return true
	}
	l.want()
	return int64(l.o.Clock()-l.o.Calls.Slow(Lapse)) < l.until.Load()
}

// Late reports whether the lease was not renewed when it should have been: this member may
// be cut off from whoever leads, or from those who would follow it.
func (l *Leases) Late() bool {
	return !l.Usable() || !l.o.Raft.Leads() && l.Left() < l.timing.Lease/2
}

// want has a lease asked for at once.
func (l *Leases) want() {
	if l.o.Raft.Leads() {
		replication.Signal(l.elected) // the voters confirm its lease
	} else {
		replication.Signal(l.asked)
	}
}

// Why says why there is no lease.
func (l *Leases) Why() error {
	if lacking := l.o.Raft.Lacking(); lacking != "" {
		return record.Unavailable("%s", lacking)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return record.Unavailable("this member cannot confirm that its data is current: %s", l.why)
}

// Next returns a channel that is closed when this member may have a lease.
func (l *Leases) Next() <-chan struct{} { return l.changed.Next() }

// Look reads the store for a caller that must not be told what is out of date.
func (l *Leases) Look(ctx context.Context, read func(state.View) error) error {
	if err := l.Ready(ctx); err != nil {
		return err
	}
	return l.View(read)
}

// View reads the store as this member has it now. What goes wrong is not known,
// not absent.
func (l *Leases) View(read func(state.View) error) error {
	if err := l.o.Gate.Err(); err != nil {
		return err
	}
	err := l.o.State.View(read)
	if errors.Is(err, state.ErrClosed) {
		return record.Unavailable("closing")
	}
	return err
}

// Applied is the index of the last entry whose effect can be read.
func (l *Leases) Applied() uint64 { return l.o.State.Applied() }

// Now is the clock by which leases are measured, for Written.
func (l *Leases) Now() time.Duration { return l.o.Clock() }

// later is when a lease must have been asked for so that whoever granted it was the leader
// at asked or later: what was acknowledged before asked has no higher index than it needs.
func (l *Leases) later(asked time.Duration) time.Duration {
	return asked + l.timing.Wait() - l.timing.Bound()
}

// Written waits until the entry of an index is applied; it is false when no
// write with that index was ever acknowledged before the instant asked.
func (l *Leases) Written(ctx context.Context, index uint64, asked time.Duration) (written bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = l.o.State.Wait(ctx, index) // or ctx has ended
	}()
	defer func() { <-done }()
	defer cancel()
	for {
		granted := l.changed.Next()
		l.mu.Lock()
		never := l.newest > l.later(asked) && index > l.need || l.sole && l.o.Writes.Term() != 0 && index > l.o.Raft.LastIndex()
		l.mu.Unlock()
		switch {
		case l.o.State.Applied() >= index:
			return true, nil
		case never:
			return false, nil
		}
		select {
		case <-granted:
		case <-done:
			if ctx.Err() != nil {
				return false, behind()
			}
		case <-ctx.Done():
			return false, behind()
		case <-l.o.Calls.Life.Done():
			return false, record.Unavailable("closing")
		}
	}
}

// CatchUp waits until this member has applied all that any member has acknowledged before
// the call. It costs a write.
func (l *Leases) CatchUp(ctx context.Context) error {
	result, err := l.o.Writes.Write(ctx, record.Touch{}) // of no session: what counts is its place in the log
	if err != nil {
		return err
	}
	return l.Apply(ctx, result.Index)
}

// Apply waits until this member has applied the entry of an index.
func (l *Leases) Apply(ctx context.Context, index uint64) error {
	if l.o.State.Wait(ctx, index) != nil {
		return behind()
	}
	return nil
}

func behind() error { return record.Unavailable("this member has not caught up") }
