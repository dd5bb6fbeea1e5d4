package cts

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/record"
	"sojourn/internal/telemetry"
)

// write is a message to the actor: a command, or several that are carried out in one step.
type write struct {
	commands [][]byte
	size     int
	begun    time.Time
	term     uint64
	done     chan outcome
	ended    <-chan struct{} // closed when nothing is answered any more
	// release is called once when the command is done or can never be; nil for
	// none. Until then its locks are held, even if nobody waits any more.
	release func()
}

type outcome struct {
	record.Done
	err error
}

func (w *write) end(o outcome) {
	if w.release != nil {
		w.release()
	}
	w.done <- o // has room for it
}

// wait returns what the first command came to, or that it is not known when ctx ends.
func (w *write) wait(ctx context.Context) (record.Done, error) {
	select {
	case o := <-w.done:
		return o.Done, o.err
	default:
	}
	select {
	case o := <-w.done:
		return o.Done, o.err
	case <-ctx.Done():
		return record.Done{}, record.Unknown("the write timed out")
	case <-w.ended:
		select {
		case o := <-w.done:
			return o.Done, o.err
		default: // it came too late to be refused
			return record.Done{}, record.Unavailable("closing")
		}
	}
}

// refusal tells "not done" from "not known".
func refusal(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return record.Elsewhere("no leader")
	case errors.Is(err, raft.ErrRaftShutdown):
		return record.Unknown("closing")
	default:
		return record.Unknown("the write was not confirmed")
	}
}

// Whether a write needs room: on a nearly full disk one that grows the store is refused.
const (
	grows  = true
	steady = false
)

// decision is how a write was decided.
type decision struct {
	// term is the one in which that was: in another one the write does nothing.
	term  uint64
	grows bool
	// release is called when nothing of the write can happen any more, whatever its
	// caller is told; it may be nil.
	release func()
}

// Do has commands carried out in one step, and returns what the first came to. They share a log
// entry, which every release applies as a whole.
func (a *Actor) Do(ctx context.Context, d decision, all ...record.Command) (record.Done, error) {
	err := a.o.Gate.Err()
	if err == nil {
		err = a.o.Room(d.grows)
	}
	var w *write
	if err == nil {
		w, err = a.send(d, all...)
	}
	if err == nil {
		return w.wait(ctx)
	}
	if d.release != nil {
		d.release()
	}
	return record.Done{}, err
}

// A decider says what is to be done with records as they are stored. It runs where all that
// was written before term is applied; if that is over when its commands are, they do nothing.
type decider func(term uint64) ([]record.Command, error)

// Change does what decide makes of the records under keys, which nobody else changes
// meanwhile. Without commands nothing is written, and Done has the term alone. It does not wait
// for a lock on a full disk: who has that may wait for room.
func (a *Actor) Change(ctx context.Context, room bool, decide decider, keys ...[]byte) (record.Done, error) {
	if err := a.o.Room(false); err != nil {
		return record.Done{}, err
	}
	unlock, err := a.locks.lock(ctx, keys...)
	if err != nil {
		return record.Done{}, err
	}
	term := a.Term()
	all, err := decide(term)
	if err != nil || len(all) == 0 {
		unlock()
		return record.Done{At: record.Place{Term: term}}, err
	}
	return a.Do(ctx, decision{term: term, grows: room, release: unlock}, all...)
}

// Force carries out a command that was decided in a term, whatever keeps the store from
// answering.
func (a *Actor) Force(ctx context.Context, term uint64, c record.Command) (record.Done, error) {
	w, err := a.send(decision{term: term}, c)
	if err != nil {
		return record.Done{}, err
	}
	return w.wait(ctx)
}

// Nudge makes an idle log move on: only with the next entry do members learn at
// once that the one before is committed.
func (a *Actor) Nudge() {
	if !a.nudging.CompareAndSwap(false, true) {
		return
	}
	done := func() { a.nudging.Store(false) }
	if _, err := a.send(decision{term: a.Term(), release: done}, record.Noop{}); err != nil {
		done()
	}
}

// Queue tells how many writes wait for their place in the log, and how long those that have
// one waited for it.
func (a *Actor) Queue() (waiting int64, waited telemetry.Snapshot) {
	return a.crowd.Load(), a.waits.Snapshot()
}

// Proposed counts the writes since Open, and the log entries that they were packed into.
func (a *Actor) Proposed() (commands, entries uint64) {
	return a.commands.Load(), a.entries.Load()
}
