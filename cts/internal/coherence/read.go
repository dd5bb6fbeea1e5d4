package coherence

import (
	"cmp"
	"context"
	"errors"
	"time"

	"sojourn/cts/internal/latency"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const (
	// leaseWaitTimeout limits how long a read waits for this member to get a read lease. The read
	// then fails with an error that reports the store as unavailable.
	leaseWaitTimeout = 1500 * time.Millisecond
	// LeaseGracePeriod is how long a member still counts as able to serve reads after its read
	// lease has expired, because a renewal is expected. Brief gaps are normal on an idle leader,
	// which renews its short lease only with every second heartbeat.
	LeaseGracePeriod = 200 * time.Millisecond
)

// AwaitLease returns nil once this member may serve a read that starts now. That takes a lease that
// ends after now, even if it has expired by the time it is usable. AwaitLease waits up to
// leaseWaitTimeout for one and for a confirmed wall clock, and otherwise returns a
// *unavailable.Error.
func (l *Leases) AwaitLease(ctx context.Context) error {
	if err := l.o.Gate.Err(); err != nil {
		return err
	}
	if l.CanRead() && l.o.Gate.ClockErr() == nil {
		return nil
	}
	start := int64(l.o.Clock())
	ctx, cancel := context.WithTimeout(ctx, l.readTimeout())
	defer cancel()
	for {
		changed, gateChanged := l.changed.Next(), l.o.Gate.Next()
		if err := cmp.Or(l.o.Gate.Err(), l.o.Gate.ClockSkew()); err != nil {
			return err
		}
		if start < l.until.Load() && l.o.Gate.ClockErr() == nil {
			return nil
		}
		if !l.UsesReadIndex() || l.requestedAt.Load() <= start || l.renewalFailed.Load() { // one read index request covers all earlier reads
			l.triggerRenewal()
		}
		select {
		case <-changed:
		case <-gateChanged:
		case <-ctx.Done():
			return l.NoLeaseError()
		}
	}
}

// readTimeout returns how long a read waits for a lease. A slow disk lengthens it, because a lease
// is usable only after up to two pending flushes.
func (l *Leases) readTimeout() time.Duration {
	return l.o.RPC.Timeout(leaseWaitTimeout) + latency.Allowance(l.o.Raft.Delays().Flush, 2)
}

// CanReadSoon reports whether the store is available, the wall clock is confirmed and
// HasRecentLease is true.
func (l *Leases) CanReadSoon() bool {
	return l.o.Gate.Err() == nil && l.o.Gate.ClockErr() == nil && l.HasRecentLease()
}

// HasRecentLease reports whether a read that starts now can be expected to succeed, because the
// read lease is valid or has only just expired. A member that uses read indexes never has a valid
// lease, so it must have applied a recent read index. HasRecentLease does not block, and triggers a
// renewal of an expired lease.
func (l *Leases) HasRecentLease() bool {
	if l.CanRead() {
		return true
	}
	if l.UsesReadIndex() {
		return l.expiredWithin(l.readTimeout() * 2 / 3)
	}
	l.triggerRenewal()
	return l.expiredWithin(l.o.RPC.Timeout(LeaseGracePeriod))
}

// expiredWithin reports whether the read lease is valid or expired less than d ago.
func (l *Leases) expiredWithin(d time.Duration) bool { return int64(l.o.Clock()-d) < l.until.Load() }

// IsRenewalOverdue reports whether the read lease has not been renewed on time, which suggests that
// this member is partitioned from the leader or from its followers.
func (l *Leases) IsRenewalOverdue() bool {
	valid, distance := l.CanRead(), l.o.RPC.Timeout(0)
	switch {
	case l.UsesReadIndex():
		return !l.expiredWithin(l.timing.Lease/2 + distance + latency.Allowance(l.o.Raft.Delays().Flush, 2))
	case l.o.Raft.IsLeader():
		return !valid && !l.expiredWithin(distance)
	}
	return !l.expiredWithin(distance - l.timing.Lease/2)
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
	if err := l.o.Gate.ClockErr(); err != nil && l.HasRecentLease() {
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

// AwaitIndexIfWritten waits until this member has applied the log entry at index, and returns true.
// The index comes from a client's token and may never have been written. The result is false once
// it is certain that no write at index had been acknowledged when the read began. The parameter
// since is that start time, as returned by Leases.Now.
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
