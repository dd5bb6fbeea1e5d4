package cts

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/record"
	"sojourn/internal/telemetry"
)

// pendingWrite is a message that asks the actor to commit one or more commands atomically.
type pendingWrite struct {
	commands     [][]byte
	size         int
	queuedAt     time.Time
	term         uint64
	done         chan writeResult
	actorDrained <-chan struct{} // closed once the actor has stopped and delivers no more results
	// release, if set, is called once when the write has been applied or can no longer be applied.
	// It frees the write's locks, which stay held until then even if the caller has stopped
	// waiting.
	release func()
}

type writeResult struct {
	record.AppliedResult
	err error
}

// complete releases the write's locks and delivers result to the waiting caller.
func (w *pendingWrite) complete(result writeResult) {
	if w.release != nil {
		w.release()
	}
	w.done <- result // the channel is buffered, so this never blocks
}

// wait blocks until the write completes and returns the result of its first command. If ctx is done
// first, it returns an error that reports an unknown outcome.
func (w *pendingWrite) wait(ctx context.Context) (record.AppliedResult, error) {
	select {
	case result := <-w.done:
		return result.AppliedResult, result.err
	default:
	}
	select {
	case result := <-w.done:
		return result.AppliedResult, result.err
	case <-ctx.Done():
		return record.AppliedResult{}, record.UnknownOutcome("the write timed out")
	case <-w.actorDrained:
		select {
		case result := <-w.done:
			return result.AppliedResult, result.err
		default: // the write was queued after the actor had stopped
			return record.AppliedResult{}, record.Unavailable("closing")
		}
	}
}

// classifyRaftError converts a raft error into one that reports whether the write was certainly not
// applied, and can be retried on the leader, or has an unknown outcome.
func classifyRaftError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return record.NotLeader("no leader")
	case errors.Is(err, raft.ErrRaftShutdown):
		return record.UnknownOutcome("closing")
	default:
		return record.UnknownOutcome("the write was not confirmed")
	}
}

// Values for the addsData argument of ReadModifyWrite. A write that adds data is rejected when the
// disk is nearly full.
const (
	needsSpace   = true
	needsNoSpace = false
)

// writeOptions describes the conditions under which a write's commands were prepared.
type writeOptions struct {
	// term is the raft term in which the commands were prepared. They have no effect in any other
	// term (fencing).
	term     uint64
	addsData bool
	// release, if set, is called once the write has been applied or can no longer be applied, even
	// if the caller has already timed out.
	release func()
}

// Commit replicates and applies commands atomically, and returns the result of the first one. The
// commands share one raft log entry, which every release applies as a whole.
func (a *Actor) Commit(ctx context.Context, opts writeOptions, commands ...record.Command) (record.AppliedResult, error) {
	err := a.opts.Gate.Err()
	if err == nil {
		err = a.opts.CheckDiskSpace(opts.addsData)
	}
	var w *pendingWrite
	if err == nil {
		w, err = a.enqueue(opts, commands...)
	}
	if err == nil {
		return w.wait(ctx)
	}
	if opts.release != nil {
		opts.release()
	}
	return record.AppliedResult{}, err
}

// commandBuilder reads stored records and returns the raft commands that update them. It runs after
// all entries from before term have been applied. If the term ends before the commands are
// appended, they have no effect.
type commandBuilder func(term uint64) ([]record.Command, error)

// ReadModifyWrite locks keys, calls build, and commits the commands that build returns before it
// unlocks. If there are no commands, nothing is written and the result holds only the term. On a
// full disk it fails without locking, because the current lock holder may be waiting for disk
// space.
func (a *Actor) ReadModifyWrite(ctx context.Context, addsData bool, build commandBuilder, keys ...[]byte) (record.AppliedResult, error) {
	if err := a.opts.CheckDiskSpace(false); err != nil {
		return record.AppliedResult{}, err
	}
	unlock, err := a.locks.lock(ctx, keys...)
	if err != nil {
		return record.AppliedResult{}, err
	}
	term := a.LeaderTerm()
	commands, err := build(term)
	if err != nil || len(commands) == 0 {
		unlock()
		return record.AppliedResult{Position: record.LogPosition{Term: term}}, err
	}
	return a.Commit(ctx, writeOptions{term: term, addsData: addsData, release: unlock}, commands...)
}

// ForceCommit commits a command that was prepared in the given raft term. Unlike Commit, it
// proceeds even if the store is marked unavailable or is low on disk space.
func (a *Actor) ForceCommit(ctx context.Context, term uint64, cmd record.Command) (record.AppliedResult, error) {
	w, err := a.enqueue(writeOptions{term: term}, cmd)
	if err != nil {
		return record.AppliedResult{}, err
	}
	return w.wait(ctx)
}

// ProposeNoop appends a no-op entry to the raft log, unless one is already pending. This makes
// followers apply the preceding entries sooner, because each new entry carries the leader's commit
// index.
func (a *Actor) ProposeNoop() {
	if !a.noopPending.CompareAndSwap(false, true) {
		return
	}
	done := func() { a.noopPending.Store(false) }
	if _, err := a.enqueue(writeOptions{term: a.LeaderTerm(), release: done}, record.Noop{}); err != nil {
		done()
	}
}

// QueueStats returns the number of writes waiting to be proposed to raft, and a histogram of how
// long earlier writes waited.
func (a *Actor) QueueStats() (queued int64, latency telemetry.Snapshot) {
	return a.queueLen.Load(), a.queueLatency.Snapshot()
}

// ProposalCounts returns the number of writes proposed to raft since the store was opened, and the
// number of log entries into which they were batched.
func (a *Actor) ProposalCounts() (commands, entries uint64) {
	return a.commands.Load(), a.entries.Load()
}
