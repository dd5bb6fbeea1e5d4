package cts

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/raft"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/actorsystem"
	"sojourn/internal/telemetry"
)

const (
	// maxQueuedWrites limits the writes waiting to be proposed to raft. Further writes fail as
	// unavailable (backpressure).
	maxQueuedWrites = 4096
	// maxBatchWrites and maxBatchBytes limit how many writes, and how many bytes, are batched into
	// one raft log entry.
	maxBatchWrites = 256
	maxBatchBytes  = 256 << 10
	// enqueueTimeout limits how long the actor that batches writes blocks while handing a log entry
	// to raft. After the timeout, a background goroutine retries. The timeout is short because the
	// actor runs on the goroutine that sent it a message, and blocks that sender meanwhile.
	enqueueTimeout = time.Millisecond
)

// Actor is the store's write path. It persists sessions and all other data through raft into
// Badger, using group commit: concurrent writes share one raft log entry and one disk flush. A
// write returns only after it has been applied to Badger.
//
// It is a virtual actor, so callers need not know where it runs. Every member has an Actor, and
// writes are forwarded to the one on the leader.
//
// # The life of one write
//
// A user has logged in on some member, which calls Store.Create with the new session.
//
//  1. Create passes a record.Create to Write (forward.go). A follower forwards the whole
//     operation to the leader. If there is no leader, Write waits briefly for one.
//  2. The leader turns the operation into a raft command (dispatch.go, sessions_write.go): a
//     record.PutSession or, with a quota, a command that also evicts other sessions. A command
//     that depends on stored data is prepared under a lock (write.go).
//  3. The command is sent to the actor. Receive batches the queued commands into one log entry
//     and proposes it to raft. Only one entry is in flight at a time, and commands that arrive
//     meanwhile join the next one. The sender's goroutine runs the mailbox, so a message
//     causes no goroutine wakeup.
//  4. Raft waits until a quorum of members has flushed the entry. The write is now durable.
//  5. Every member applies the entry in one Badger transaction (internal/state/apply.go), as
//     package record defines for each command, and updates its caches (observe.go).
//  6. The actor delivers each command's result to its waiting caller.
//  7. If a read on another member could contradict the write, as after a logout, the leader
//     waits until all members know of it (internal/coherence/invalidate.go). Then Create returns.
type Actor struct {
	opts   actorOptions
	system *actor.ActorSystem
	self   *actor.PID

	// locks serializes writes to the same record, and activeWrites counts the writes in progress.
	// Both are used only while this member is the leader.
	locks        *stripedLocks
	activeWrites writeTracker
	// term is the current raft term while this member is the leader and has applied all entries of
	// earlier terms. Otherwise it is 0. Writes are tagged with it, so that a write prepared before
	// a change of leader has no effect afterward.
	term        atomic.Uint64
	noopPending atomic.Bool // true while a no-op entry that announces the commit index is pending

	// The following fields are also accessed from outside the actor, so they are safe for
	// concurrent use.
	queueLen          atomic.Int64 // number of writes waiting to be proposed to raft
	entries, commands atomic.Uint64
	queueLatency      telemetry.Histogram // time that writes wait before being proposed to raft
	closing           atomic.Bool
	drained           chan struct{} // closed at shutdown, once every write has finished or been rejected

	// The following fields need no locking, because only the actor's message handler (Receive)
	// accesses them.
	queue       []*pendingWrite
	inFlight    int // number of writes in the log entry that raft is committing
	peakWriters int // peak number of queued and in-flight writes since the previous entry was proposed
	pacer       groupCommitPacer
	// The leader may briefly delay a raft log entry to batch more writes into it. batchTarget is
	// the number of queued writes that ends the delay, or 0 if no entry is delayed. batchTimedOut
	// is set when the delay has expired.
	batchTarget   int
	batchTimedOut bool
	batchTimer    *time.Timer // sends batchTimeout; nil until a batch has been delayed for the first time
}

// The messages that the actor receives in addition to writes.
type (
	entryFinished struct{}               // the in-flight log entry has been applied or has failed
	batchTimeout  struct{ entry uint64 } // ends the batching delay, if entry still identifies the next log entry
	closeRequest  struct{}
)

// actorOptions holds the dependencies of an Actor.
type actorOptions struct {
	Raft  *replication.Node
	Calls *replication.Endpoint
	Gate  *coherence.Gate
	Log   *slog.Logger
	Now   func() time.Time
	// CheckDiskSpace returns an error if there is too little disk space for a write. Writes that
	// add data need more free space than other writes.
	CheckDiskSpace func(addsData bool) error
	// Execute runs a write operation. It is called only on the leader.
	Execute func(context.Context, record.Operation) (record.OperationResult, error)
	// BeforeWrite and AfterWrite are those of Config.
	BeforeWrite, AfterWrite func(context.Context) error
	// OnLeadership is called after each call of SetLeaderTerm.
	OnLeadership func()
}

// newActor starts the store's write actor. The actor proposes no log entries until this member
// becomes the leader.
func newActor(opts actorOptions) *Actor {
	a := &Actor{opts: opts, locks: newStripedLocks(), system: actorsystem.New(opts.Log), drained: make(chan struct{})}
	a.self = a.system.Root.Spawn(actorsystem.InlineProps(func() actor.Actor { return a }))
	return a
}

// Close waits for the in-flight log entry, rejects all queued writes and stops the actor. Close the
// actor before raft, because raft's shutdown abandons entries that are committed but not yet
// applied, and their callers would block forever.
func (a *Actor) Close() {
	a.closing.Store(true)
	a.sendMessage(closeRequest{})
	<-a.drained
	a.system.Shutdown()
}

func (a *Actor) sendMessage(message any) { a.system.Root.Send(a.self, message) }

// enqueue queues commands for a single raft log entry and returns the pending write to wait on. If
// it returns an error, the caller must free the write's locks itself, because the callback
// opts.release will not run.
func (a *Actor) enqueue(opts writeOptions, commands ...record.Command) (*pendingWrite, error) {
	if opts.term == 0 {
		return nil, record.NotLeader("no leader")
	}
	w := &pendingWrite{queuedAt: time.Now(), term: opts.term, done: make(chan writeResult, 1), actorDrained: a.drained, release: opts.release}
	for _, c := range commands {
		b, err := record.AppendCommand(nil, c)
		if err != nil {
			return nil, err
		}
		w.commands = append(w.commands, b)
		w.size += len(b) + 4
	}
	switch {
	case a.closing.Load():
		w.complete(writeResult{err: record.Unavailable("closing")})
	case a.queueLen.Add(1) > maxQueuedWrites:
		a.queueLen.Add(-1)
		w.complete(writeResult{err: record.Unavailable("the write queue is full (%d writes)", maxQueuedWrites)})
	default:
		a.sendMessage(w)
	}
	return w, nil
}

// Receive implements actor.Actor. It queues writes and proposes them to raft in batches (group
// commit). A panic deliberately crashes the process: if protoactor recovered it, the affected
// writes would wait forever on a member that is still the leader.
func (a *Actor) Receive(c actor.Context) {
	defer func() {
		if panicValue := recover(); panicValue != nil {
			stack := debug.Stack()
			go panic(fmt.Sprintf("store actor: %v\n%s", panicValue, stack))
		}
	}()
	switch m := c.Message().(type) {
	case *pendingWrite:
		a.queue = append(a.queue, m)
		a.peakWriters = max(a.peakWriters, a.inFlight+len(a.queue))
	case entryFinished:
		a.inFlight = 0
	case batchTimeout:
		a.batchTimedOut = m.entry == a.entries.Load()
	case closeRequest:
	default:
		return
	}
	switch {
	case a.inFlight > 0:
	case a.closing.Load():
		a.rejectQueued()
	case len(a.queue) > 0 && a.shouldPropose():
		a.proposeBatch()
	}
}

// shouldPropose reports whether the queued writes should be proposed to raft now. If more
// concurrent writes are expected, it returns false and schedules a batchTimeout message that ends
// the delay.
func (a *Actor) shouldPropose() bool {
	if a.batchTimedOut || a.batchTarget > 0 {
		return a.batchTimedOut || len(a.queue) >= a.batchTarget
	}
	timeout := batchTimeout{a.entries.Load()}
	switch target := a.pacer.targetBatchSize(); {
	case len(a.queue) < target:
		a.batchTarget = target
		a.batchTimer = time.AfterFunc(maxBatchDelay, func() { a.sendMessage(timeout) })
		return false
	case a.pacer.hasConcurrentWriters():
		a.batchTarget = math.MaxInt
		runtime.Gosched() // yield, so that concurrent writers can queue ahead of the timeout message
		a.sendMessage(timeout)
		return false
	}
	return true
}

// proposeBatch proposes as many queued writes as fit in one raft log entry. A goroutine waits for
// the commit, delivers the results and then notifies the actor.
func (a *Actor) proposeBatch() {
	n, size := 0, 0
	for ; n < min(len(a.queue), maxBatchWrites) && a.queue[n].term == a.queue[0].term; n++ {
		if size += a.queue[n].size; n > 0 && size > maxBatchBytes {
			break
		}
	}
	batch := a.queue[:n:n]
	a.queue = append([]*pendingWrite(nil), a.queue[n:]...)
	a.queueLen.Add(-int64(n))
	now := time.Now()
	for _, w := range batch {
		a.queueLatency.Observe(now.Sub(w.queuedAt))
	}
	a.pacer.recordBatch(now, n, a.peakWriters)
	a.inFlight, a.peakWriters, a.batchTarget, a.batchTimedOut = n, n+len(a.queue), 0, false
	if a.batchTimer != nil {
		a.batchTimer.Stop()
	}
	a.entries.Add(1)
	a.commands.Add(uint64(n))
	entry := encodeEntry(batch)
	future := a.opts.Raft.Apply(entry, enqueueTimeout)
	go func() {
		err := future.Error()
		if errors.Is(err, raft.ErrEnqueueTimeout) {
			future = a.opts.Raft.Apply(entry, 0)
			err = future.Error()
		}
		deliverResults(batch, future, err)
		a.sendMessage(entryFinished{})
	}()
}

// encodeEntry encodes the commands of all writes as one raft log entry.
func encodeEntry(writes []*pendingWrite) []byte {
	entry, size := record.Entry{Term: writes[0].term, Commands: make([][]byte, 0, len(writes))}, 16
	for _, w := range writes {
		entry.Commands = append(entry.Commands, w.commands...)
		size += w.size
	}
	return record.AppendEntry(make([]byte, 0, size), entry)
}

// deliverResults completes each write of a raft log entry with the result of the write's first
// command. If raft failed with err, all of the writes fail.
func deliverResults(writes []*pendingWrite, future raft.ApplyFuture, err error) {
	var results state.Results
	if err == nil {
		var ok bool
		if results, ok = future.Response().(state.Results); !ok {
			results.Err = errors.New("no result")
		}
	}
	nextCommand := 0 // position in results.Each of the next write's first command
	for _, w := range writes {
		firstCommand := nextCommand
		nextCommand += len(w.commands)
		switch {
		case err != nil:
			w.complete(writeResult{err: classifyRaftError(err)})
		case results.Err != nil:
			w.complete(writeResult{err: record.UnknownOutcome("the write could not be applied")})
		case errors.Is(results.Each[firstCommand].Err, record.ErrStaleTerm):
			w.complete(writeResult{err: record.NotLeader("the leader has changed")})
		default:
			w.complete(writeResult{AppliedResult: record.AppliedResult{Result: results.Each[firstCommand], Position: record.LogPosition{Term: w.term, Index: future.Index()}}})
		}
	}
}

// rejectQueued fails all queued writes at shutdown and signals that the actor is drained.
func (a *Actor) rejectQueued() {
	for _, w := range a.queue {
		w.complete(writeResult{err: record.Unavailable("closing")})
	}
	a.queue = nil
	select {
	case <-a.drained:
	default:
		close(a.drained)
	}
}
