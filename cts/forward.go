package cts

import (
	"context"
	"errors"
	"sync"
	"time"

	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
	"sojourn/internal/unavailable"
)

// leaderWaitTimeout limits how long a write waits for a leader that accepts it. It applies both on
// the member that received the write and on a newly elected leader that cannot write yet.
const leaderWaitTimeout = 2500 * time.Millisecond

// LeaderTerm returns the raft term in which this member is the leader and has applied all earlier
// entries. It returns 0 if this member is not ready to lead.
func (a *Actor) LeaderTerm() uint64 { return a.term.Load() }

// SetLeaderTerm enables writes on this member for the given raft term, and wakes the writes that
// are waiting for a leader. A term of 0 disables writes.
func (a *Actor) SetLeaderTerm(term uint64) {
	a.term.Store(term)
	a.opts.Raft.LeaderChanged.Notify()
	a.opts.OnLeadership()
}

// Write executes a write operation on the leader, forwarding it if this member is a follower. For
// up to leaderWaitTimeout, it retries attempts that were certainly not applied, and attempts with
// an unknown outcome if the operation is idempotent.
func (a *Actor) Write(ctx context.Context, op record.Operation) (record.OperationResult, error) {
	if err := a.opts.BeforeWrite(ctx); err != nil {
		return record.OperationResult{}, err
	}
	result, err := a.writeWithRetries(ctx, op)
	if err == nil {
		err = a.opts.AfterWrite(ctx)
	}
	return result, err
}

func (a *Actor) writeWithRetries(ctx context.Context, op record.Operation) (record.OperationResult, error) {
	result, err := a.tryWrite(ctx, op)
	if !isRetryable(op, err) {
		return result, err
	}
	deadline := time.NewTimer(a.opts.Calls.Timeout(leaderWaitTimeout))
	defer deadline.Stop()
	maybeApplied := record.IsUnknownOutcome(err) // true once any attempt may have been applied
	for {
		changed := a.opts.Raft.LeaderChanged.Next()
		poll := time.NewTimer(replication.PollInterval)
		select {
		case <-changed:
		case <-poll.C:
		case <-deadline.C:
			return record.OperationResult{}, a.noLeaderError(maybeApplied, err)
		case <-ctx.Done():
			return record.OperationResult{}, a.noLeaderError(maybeApplied, err)
		case <-a.opts.Calls.Ctx.Done():
			return record.OperationResult{}, a.noLeaderError(maybeApplied, err)
		}
		poll.Stop()
		if result, err = a.tryWrite(ctx, op); !isRetryable(op, err) {
			return result, err
		}
		maybeApplied = maybeApplied || record.IsUnknownOutcome(err)
	}
}

// noLeaderError returns the error for a write that gave up waiting for a leader. If maybeApplied is
// true, the error reports an unknown outcome, and otherwise that the store is unavailable. The
// message describes the loss of quorum if there is one, and otherwise repeats the reason in
// lastErr.
func (a *Actor) noLeaderError(maybeApplied bool, lastErr error) error {
	reason := a.opts.Raft.DescribeQuorumLoss()
	if unavailableErr, ok := errors.AsType[*unavailable.Error](lastErr); ok && reason == "" {
		reason = unavailableErr.Reason
	}
	if maybeApplied {
		return record.UnknownOutcome(reason)
	}
	return record.Unavailable("%s", reason)
}

// isRetryable reports whether a write that failed with err can safely be retried: either it was not
// applied because it did not reach the leader, or its outcome is unknown and op is idempotent.
func isRetryable(op record.Operation, err error) bool {
	return err != nil && (record.IsNotLeader(err) || record.IsUnknownOutcome(err) && record.IsIdempotent(op))
}

// tryWrite makes one attempt to execute a write operation, locally if this member is the leader and
// otherwise by forwarding it to the leader.
func (a *Actor) tryWrite(ctx context.Context, op record.Operation) (record.OperationResult, error) {
	if a.LeaderTerm() != 0 {
		return a.executeAsLeader(ctx, op)
	}
	if err := a.opts.Gate.Err(); err != nil {
		return record.OperationResult{}, err
	}
	leader := a.opts.Raft.RemoteLeader()
	if leader == "" {
		return record.OperationResult{}, record.NotLeader("no leader")
	}
	if err := a.checkUnderstood(op, leader); err != nil {
		return record.OperationResult{}, err
	}
	body, err := a.encodeWriteRequest(ctx, op)
	if err != nil {
		return record.OperationResult{}, err
	}
	ctx, cancel := a.withLeaderCancel(ctx, leader)
	defer cancel()
	resp, err := a.opts.Calls.Call(ctx, leader, body)
	switch {
	case err != nil && a.opts.Calls.IsUndelivered(err):
		return record.OperationResult{}, record.NotLeader("the leader is unreachable")
	case err != nil:
		return record.OperationResult{}, record.UnknownOutcome("the leader did not respond")
	}
	return decodeWriteResponse(resp)
}

// decodeWriteResponse decodes the leader's response to a forwarded write into a result or an error.
func decodeWriteResponse(body []byte) (record.OperationResult, error) {
	resp, err := record.DecodeMessage(body)
	if err != nil {
		return record.OperationResult{}, record.UnknownOutcome("cannot decode the leader's response")
	}
	switch msg := resp.(type) {
	case record.OperationResult:
		return msg, nil
	case *record.Failure:
		return record.OperationResult{}, record.FailureToError(msg)
	default:
		return record.OperationResult{}, record.UnknownOutcome("cannot decode the leader's response")
	}
}

// withLeaderCancel returns a context that is canceled when the given leader loses leadership or
// this store closes, so that a forwarded write stops waiting for its response.
func (a *Actor) withLeaderCancel(ctx context.Context, leader string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := a.opts.Raft.LeaderChanged.Watch(func() {
		if _, currentLeader := a.opts.Raft.LeaderWithID(); string(currentLeader) != leader {
			cancel()
		}
	})
	stopAfterFunc := context.AfterFunc(a.opts.Calls.Ctx, cancel)
	return ctx, func() {
		stop()
		stopAfterFunc()
		cancel()
	}
}

// HandleForwardedWrite executes a write operation that another member has forwarded, and fails if
// this member is not the leader. A newly elected leader first waits until it can write.
func (a *Actor) HandleForwardedWrite(ctx context.Context, op record.Operation) (record.OperationResult, error) {
	if err := a.awaitLeaderReady(ctx); err != nil {
		return record.OperationResult{}, err
	}
	return a.executeAsLeader(ctx, op)
}

// awaitLeaderReady waits up to leaderWaitTimeout until this member, as a newly elected leader, can
// write. It fails immediately if this member is not the leader.
func (a *Actor) awaitLeaderReady(ctx context.Context) error {
	if a.LeaderTerm() != 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, a.opts.Calls.Timeout(leaderWaitTimeout))
	defer cancel()
	for {
		changed := a.opts.Raft.LeaderChanged.Next()
		switch {
		case a.LeaderTerm() != 0:
			return nil
		case !a.opts.Raft.IsLeader():
			return record.NotLeader("this member is not the leader")
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return record.NotLeader("this member is the leader but cannot write yet")
		}
	}
}

// executeAsLeader executes a write operation on this member, unless a leadership transfer is in
// progress.
func (a *Actor) executeAsLeader(ctx context.Context, op record.Operation) (record.OperationResult, error) {
	if !a.activeWrites.tryBegin() {
		return record.OperationResult{}, record.NotLeader("a leadership transfer is in progress")
	}
	defer a.activeWrites.end()
	return a.opts.Execute(ctx, op)
}

// writeTracker counts the writes that this member is executing as the leader, and rejects new
// writes during a leadership transfer.
type writeTracker struct {
	mu        sync.Mutex
	suspended bool
	running   int
	drained   chan struct{} // closed when running drops to 0; nil unless SuspendWrites is waiting for that
}

// tryBegin registers a new write and returns true, or returns false if writes are suspended.
func (t *writeTracker) tryBegin() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.suspended {
		t.running++
	}
	return !t.suspended
}

// end unregisters a finished write. If it was the last one, end closes the channel that
// SuspendWrites returned.
func (t *writeTracker) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running--; t.running == 0 && t.drained != nil {
		close(t.drained)
		t.drained = nil
	}
}

// SuspendWrites rejects new writes on this member until ResumeWrites is called. The returned
// channel is closed once all running writes have finished.
func (a *Actor) SuspendWrites() <-chan struct{} {
	t := &a.activeWrites
	t.mu.Lock()
	defer t.mu.Unlock()
	t.suspended = true
	drained := make(chan struct{})
	if t.running == 0 {
		close(drained)
	} else {
		t.drained = drained
	}
	return drained
}

// ResumeWrites lets this member execute writes again after SuspendWrites.
func (a *Actor) ResumeWrites() {
	a.activeWrites.mu.Lock()
	defer a.activeWrites.mu.Unlock()
	a.activeWrites.suspended, a.activeWrites.drained = false, nil
}
