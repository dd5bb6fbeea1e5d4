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

// patience bounds how long a write waits for a leader that takes it, at the
// member that was asked for it and at one that is elected and cannot write yet.
const patience = 2500 * time.Millisecond

// Term is the one in which this member leads and is up to date, 0 while it does not.
func (a *Actor) Term() uint64 { return a.term.Load() }

// Lead has this member write in a term, and those who wait for that go on; 0 ends it.
func (a *Actor) Lead(term uint64) {
	a.term.Store(term)
	a.o.Raft.LeaderChanged.Notify()
}

// Write carries an operation out where the leader is. It waits for a leader, but
// not for long, and asks again what may be asked twice.
func (a *Actor) Write(ctx context.Context, o record.Operation) (record.Outcome, error) {
	result, err := a.attempt(ctx, o)
	if !again(o, err) {
		return result, err
	}
	giveUp := time.NewTimer(a.o.Calls.Scale(patience))
	defer giveUp.Stop()
	maybe := record.IsUnknown(err) // an attempt may have been carried out
	for {
		changed := a.o.Raft.LeaderChanged.Next()
		look := time.NewTimer(replication.PollInterval)
		select {
		case <-changed:
		case <-look.C:
		case <-giveUp.C:
			return record.Outcome{}, a.undone(maybe, err)
		case <-ctx.Done():
			return record.Outcome{}, a.undone(maybe, err)
		case <-a.o.Calls.Ctx.Done():
			return record.Outcome{}, a.undone(maybe, err)
		}
		look.Stop()
		if result, err = a.attempt(ctx, o); !again(o, err) {
			return result, err
		}
		maybe = maybe || record.IsUnknown(err)
	}
}

// undone is the answer to a write for which there was no leader in time, who may have carried
// it out, by what the last attempt came to.
func (a *Actor) undone(maybe bool, last error) error {
	reason := a.o.Raft.DescribeQuorumLoss()
	if down, ok := errors.AsType[*unavailable.Error](last); ok && reason == "" {
		reason = down.Reason
	}
	if maybe {
		return record.Unknown(reason)
	}
	return record.Unavailable("%s", reason)
}

// again reports whether an attempt that ended with err may be repeated.
func again(o record.Operation, err error) bool {
	return err != nil && (record.IsElsewhere(err) || record.IsUnknown(err) && record.Idempotent(o))
}

// attempt carries an operation out here, or asks the leader to, once.
func (a *Actor) attempt(ctx context.Context, o record.Operation) (record.Outcome, error) {
	if a.Term() != 0 {
		return a.perform(ctx, o)
	}
	if err := a.o.Gate.Err(); err != nil {
		return record.Outcome{}, err
	}
	leader := a.o.Raft.RemoteLeader()
	if leader == "" {
		return record.Outcome{}, record.Elsewhere("no leader")
	}
	body, err := record.AppendMessage(nil, record.Write{Operation: o})
	if err != nil {
		return record.Outcome{}, err
	}
	ctx, cancel := a.while(ctx, leader)
	defer cancel()
	answer, err := a.o.Calls.Call(ctx, leader, body)
	switch {
	case err != nil && a.o.Calls.IsUndelivered(err):
		return record.Outcome{}, record.Elsewhere("the leader is unreachable")
	case err != nil:
		return record.Outcome{}, record.Unknown("the leader did not respond")
	}
	return resultOf(answer)
}

// resultOf reads the answer to a Write.
func resultOf(body []byte) (record.Outcome, error) {
	answer, err := record.DecodeMessage(body)
	if err != nil {
		return record.Outcome{}, record.Unknown("cannot decode the leader's response")
	}
	switch said := answer.(type) {
	case record.Outcome:
		return said, nil
	case *record.Failure:
		return record.Outcome{}, record.ErrorOf(said)
	default:
		return record.Outcome{}, record.Unknown("cannot decode the leader's response")
	}
}

// while returns a context that ends when another store than the given one leads, and when
// this one is closed: what is under way there is then not worth waiting for.
func (a *Actor) while(ctx context.Context, leader string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := a.o.Raft.LeaderChanged.Watch(func() {
		if _, now := a.o.Raft.LeaderWithID(); string(now) != leader {
			cancel()
		}
	})
	unlink := context.AfterFunc(a.o.Calls.Ctx, cancel)
	return ctx, func() {
		stop()
		unlink()
		cancel()
	}
}

// Answer carries an operation out for another member, if this one leads. It waits while
// this member is elected and does not write yet.
func (a *Actor) Answer(ctx context.Context, o record.Operation) (record.Outcome, error) {
	if err := a.awaitOffice(ctx); err != nil {
		return record.Outcome{}, err
	}
	return a.perform(ctx, o)
}

func (a *Actor) awaitOffice(ctx context.Context) error {
	if a.Term() != 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, a.o.Calls.Scale(patience))
	defer cancel()
	for {
		changed := a.o.Raft.LeaderChanged.Next()
		switch {
		case a.Term() != 0:
			return nil
		case !a.o.Raft.IsLeader():
			return record.Elsewhere("this member is not the leader")
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return record.Elsewhere("this member is the leader but cannot write yet")
		}
	}
}

func (a *Actor) perform(ctx context.Context, o record.Operation) (record.Outcome, error) {
	if !a.duty.begin() {
		return record.Outcome{}, record.Elsewhere("a leadership transfer is in progress")
	}
	defer a.duty.end()
	return a.o.Decide(ctx, o)
}

// duty counts the writes that this member carries out as the leader, and keeps new
// ones away while it hands that over.
type duty struct {
	mu        sync.Mutex
	suspended bool
	running   int
	quiet     chan struct{} // closed when nothing runs any more; nil when nobody waits
}

// begin is false while no write begins here.
func (d *duty) begin() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.suspended {
		d.running++
	}
	return !d.suspended
}

func (d *duty) end() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.running--; d.running == 0 && d.quiet != nil {
		close(d.quiet)
		d.quiet = nil
	}
}

// Suspend keeps new writes away from this member until Resume. What it returns is closed
// when those that had begun here have ended.
func (a *Actor) Suspend() <-chan struct{} {
	d := &a.duty
	d.mu.Lock()
	defer d.mu.Unlock()
	d.suspended = true
	quiet := make(chan struct{})
	if d.running == 0 {
		close(quiet)
	} else {
		d.quiet = quiet
	}
	return quiet
}

// Resume lets writes begin here again.
func (a *Actor) Resume() {
	a.duty.mu.Lock()
	defer a.duty.mu.Unlock()
	a.duty.suspended, a.duty.quiet = false, nil
}
