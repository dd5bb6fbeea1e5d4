package coherence

import (
	"cmp"
	"context"
	"errors"
	"time"

	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const (
	// leaseWaitTimeout limits how long a read waits for a read lease.
	leaseWaitTimeout = 1500 * time.Millisecond
	// LeaseGracePeriod is how long after its lease expires a member is still assumed to be about to
	// renew it. The leader's lease is short, and an idle leader renews it only with every second
	// heartbeat.
	LeaseGracePeriod = 200 * time.Millisecond
)

// AwaitLease returns nil once this member may serve a read that starts now. It waits up to
// leaseWaitTimeout for a read lease and a confirmed wall clock, and otherwise returns a
// *unavailable.Error.
func (l *Leases) AwaitLease(ctx context.Context) error {
	if err := l.o.Gate.Err(); err != nil {
		return err
	}
	if l.CanRead() && l.o.Gate.ClockErr() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, l.o.RPC.Scale(leaseWaitTimeout))
	defer cancel()
	for {
		changed, gateChanged := l.changed.Next(), l.o.Gate.Next()
		if err := cmp.Or(l.o.Gate.Err(), l.o.Gate.ClockSkew()); err != nil {
			return err
		}
		if l.CanRead() && l.o.Gate.ClockErr() == nil {
			return nil
		}
		l.triggerRenewal()
		select {
		case <-changed:
		case <-gateChanged:
		case <-ctx.Done():
			return l.NoLeaseError()
		}
	}
}

// CanReadSoon reports whether the store is available and its read lease is valid or expired less
// than LeaseGracePeriod ago. It does not block, and triggers a renewal if the lease has expired.
func (l *Leases) CanReadSoon() bool {
	if l.o.Gate.Err() != nil || l.o.Gate.ClockErr() != nil {
		return false
	}
	if l.CanRead() {
		return true
	}
	l.triggerRenewal()
	return int64(l.o.Clock()-l.o.RPC.Scale(LeaseGracePeriod)) < l.until.Load()
}

// IsRenewalOverdue reports whether the read lease has not been renewed on time, which suggests that
// this member is partitioned from the leader or from its followers.
func (l *Leases) IsRenewalOverdue() bool {
	return !l.CanRead() || !l.o.Raft.IsLeader() && l.Remaining() < l.timing.Lease/2
}

// triggerRenewal starts a renewal of the read lease at once, without waiting for the result.
func (l *Leases) triggerRenewal() {
	if l.o.Raft.IsLeader() {
		replication.Signal(l.confirmNow) // the leader renews its lease by having the voters confirm its term
	} else {
		replication.Signal(l.renewNow)
	}
}

// NoLeaseError returns an "unavailable" error that explains why this member cannot serve reads.
func (l *Leases) NoLeaseError() error {
	if err := l.o.Gate.ClockSkew(); err != nil {
		return err
	}
	if err := l.o.Gate.ClockErr(); err != nil && l.CanRead() {
		return err
	}
	if msg := l.o.Raft.DescribeQuorumLoss(); msg != "" {
		return record.Unavailable("%s", msg)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return record.Unavailable("this member cannot confirm that its data is current: %s", l.noLeaseReason)
}

// Next returns a channel that is closed when this member's read lease may have changed.
func (l *Leases) Next() <-chan struct{} { return l.changed.Next() }

// ConsistentView waits for a read lease and then calls read with a view of the local data, so that
// read never sees stale data.
func (l *Leases) ConsistentView(ctx context.Context, read func(state.View) error) error {
	if err := l.AwaitLease(ctx); err != nil {
		return err
	}
	return l.LocalView(read)
}

// LocalView calls read with a view of the local data without checking the read lease, so the data
// may be stale. A closed store yields an "unavailable" error, never missing records.
func (l *Leases) LocalView(read func(state.View) error) error {
	if err := l.o.Gate.Err(); err != nil {
		return err
	}
	err := l.o.State.View(read)
	if errors.Is(err, state.ErrClosed) {
		return record.Unavailable("closing")
	}
	return err
}

// Applied returns the index of the last log entry that is visible to readers on this member.
func (l *Leases) Applied() uint64 { return l.o.State.Applied() }

// Now returns the current reading of the lease clock, for use with AwaitIndexIfWritten.
func (l *Leases) Now() time.Duration { return l.o.Clock() }

// conclusiveGrantTime returns the time after which a lease must have been requested to prove that
// its granter was the leader at since or later. Such a lease requires an index at least as high as
// any write that was acknowledged before since.
func (l *Leases) conclusiveGrantTime(since time.Duration) time.Duration {
	return since + l.timing.Wait() - l.timing.LeaseWithDrift()
}

// AwaitIndexIfWritten waits until the log entry at index is applied and returns true. It returns
// false once it is certain that no write with that index was acknowledged before since, which is a
// result of Now.
func (l *Leases) AwaitIndexIfWritten(ctx context.Context, index uint64, since time.Duration) (written bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = l.o.State.WaitApplied(ctx, index) // Wait fails if ctx is done, which the loop below checks
	}()
	defer func() { <-done }()
	defer cancel()
	for {
		granted := l.changed.Next()
		l.mu.Lock()
		neverWritten := l.lastGrantStart > l.conclusiveGrantTime(since) && index > l.lastGrantIndex || l.soleVoter && l.o.Writes.LeaderTerm() != 0 && index > l.o.Raft.LastIndex()
		l.mu.Unlock()
		switch {
		case l.o.State.Applied() >= index:
			return true, nil
		case neverWritten:
			return false, nil
		}
		select {
		case <-granted:
		case <-done:
			if ctx.Err() != nil {
				return false, notCaughtUpError()
			}
		case <-ctx.Done():
			return false, notCaughtUpError()
		case <-l.o.RPC.Ctx.Done():
			return false, record.Unavailable("closing")
		}
	}
}

// CatchUp waits until this member has applied every write that was acknowledged before the call. It
// costs one empty raft write.
func (l *Leases) CatchUp(ctx context.Context) error {
	result, err := l.o.Writes.Write(ctx, record.Touch{}) // an empty write, which is needed only for its log index
	if err != nil {
		return err
	}
	return l.AwaitApplied(ctx, result.Index)
}

// AwaitApplied waits until this member has applied the log entry at index. It returns an
// "unavailable" error if ctx is done first.
func (l *Leases) AwaitApplied(ctx context.Context, index uint64) error {
	if l.o.State.WaitApplied(ctx, index) != nil {
		return notCaughtUpError()
	}
	return nil
}

func notCaughtUpError() error { return record.Unavailable("this member has not caught up") }
