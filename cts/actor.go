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
	// maxWaiting bounds the writes that wait for their place in the log.
	maxWaiting = 4096
	// maxTogether and maxTogetherBytes bound what one log entry packs.
	maxTogether      = 256
	maxTogetherBytes = 256 << 10
	// busyTime is how long whoever sends to the actor waits for raft to take an entry.
	busyTime = time.Millisecond
)

// Actor is the CTS actor: it persists completed sessions, and whatever else the store keeps,
// in Badger. Creations, ends and touches come in; those that come together share one entry of
// raft's log and one flush of the disk; and when they are answered, Badger has them.
//
// It is a virtual actor: whoever writes need not know where it is. Each member has one, and
// writes go to that of the member that leads.
//
// # The life of one write
//
// Somebody has logged in, at any member, and its Store.Create gets the session.
//
//  1. Create hands a record.Create to Write (forward.go). If another member leads, the
//     operation goes there as a whole; if nobody does, it waits for a leader, but not for long.
//  2. Where the leader is, the rules for its kind decide what it comes to (decide.go,
//     sessions_write.go): a record.PutSession, or with a quota one that also ends other
//     sessions. What depends on what is stored is decided under a lock (write.go).
//  3. The command is sent to the actor. Receive packs what waits into one log entry and hands
//     that to raft. One entry is on its way at a time: what comes meanwhile gathers in the
//     next. Whoever sends runs the mailbox, so that a message wakes nobody.
//  4. raft has a majority of members flush the entry. From then on it is never lost.
//  5. Every member applies it in one transaction of Badger (internal/state/apply.go), where
//     each command does what package record says, and tells its memory (observe.go).
//  6. The actor gives each who waits what its command came to.
//  7. If a read elsewhere could contradict the write, as after a logout, the leader waits until
//     all other members know of it (internal/coherence/invalidate.go). Then Create returns.
type Actor struct {
	o      actorOptions
	system *actor.ActorSystem
	self   *actor.PID

	// In office.
	locks *locks
	duty  duty
	// term is the one in which this member leads and is up to date, 0 while it
	// does not. What is decided in one term is only carried out in it.
	term    atomic.Uint64
	nudging atomic.Bool // an entry that moves an idle log on is under way

	// What senders look at, too.
	crowd             atomic.Int64 // who waits
	entries, commands atomic.Uint64
	waits             telemetry.Histogram // for a place in the log
	closing           atomic.Bool
	ended             chan struct{} // closed when every write has come to its end

	// What only the actor does.
	waiting []*write
	flying  int // writes in the entry that is on its way
	most    int // that waited or were on their way at one time since the entry before
	pace    pace
	// expected is for how many writes the next entry waits, 0 if it does not; due says
	// that it has waited long enough.
	expected int
	due      bool
	timer    *time.Timer // tells that it is due; nil if nothing has waited yet
}

// Messages to the actor, beside writes.
type (
	landed struct{}               // the entry has come to its end
	due    struct{ entry uint64 } // the next entry waits no longer, if it has that number
	closes struct{}
)

// actorOptions are those of an Actor.
type actorOptions struct {
	Raft  *replication.Node
	Calls *replication.Endpoint
	Gate  *coherence.Gate
	Log   *slog.Logger
	// Room reports whether there is room for a write that grows the store, or for one
	// that does not.
	Room func(grows bool) error
	// Decide carries an operation out where the leader is.
	Decide func(context.Context, record.Operation) (record.Outcome, error)
}

// newActor returns an actor, which does not write before this member leads.
func newActor(o actorOptions) *Actor {
	a := &Actor{o: o, locks: newLocks(), system: actorsystem.New(o.Log), ended: make(chan struct{})}
	a.self = a.system.Root.Spawn(actorsystem.Props(func() actor.Actor { return a }))
	return a
}

// Close ends the actor once the entry that is on its way has come to its end; what waits is
// refused. raft is closed after that: it forgets what is committed and not yet applied, and
// whoever waits for such an entry waits for ever.
func (a *Actor) Close() {
	a.closing.Store(true)
	a.tell(closes{})
	<-a.ended
	a.system.Shutdown()
}

func (a *Actor) tell(message any) { a.system.Root.Send(a.self, message) }

// send gives the actor commands to carry out. It does not call d.release if there is an error.
func (a *Actor) send(d decision, all ...record.Command) (*write, error) {
	if d.term == 0 {
		return nil, record.Elsewhere("no leader")
	}
	w := &write{begun: time.Now(), term: d.term, done: make(chan outcome, 1), ended: a.ended, release: d.release}
	for _, c := range all {
		b, err := record.Append(nil, c)
		if err != nil {
			return nil, err
		}
		w.commands = append(w.commands, b)
		w.size += len(b) + 4
	}
	switch {
	case a.closing.Load():
		w.end(outcome{err: record.Unavailable("closing")})
	case a.crowd.Add(1) > maxWaiting:
		a.crowd.Add(-1)
		w.end(outcome{err: record.Unavailable("the write queue is full (%d writes)", maxWaiting)})
	default:
		a.tell(w)
	}
	return w, nil
}

// Receive implements actor.Actor. A fault ends the process: protoactor would catch it, and the
// writes that it concerns would wait for ever at a member that goes on leading.
func (a *Actor) Receive(c actor.Context) {
	defer func() {
		if fault := recover(); fault != nil {
			stack := debug.Stack()
			go panic(fmt.Sprintf("store actor: %v\n%s", fault, stack))
		}
	}()
	switch m := c.Message().(type) {
	case *write:
		a.waiting = append(a.waiting, m)
		a.most = max(a.most, a.flying+len(a.waiting))
	case landed:
		a.flying = 0
	case due:
		a.due = m.entry == a.entries.Load()
	case closes:
	default:
		return
	}
	switch {
	case a.flying > 0:
	case a.closing.Load():
		a.refuse()
	case len(a.waiting) > 0 && a.leaves():
		a.flush()
	}
}

// leaves reports whether the next entry leaves now. Where others are expected it waits for
// them, and is told when that has been long enough.
func (a *Actor) leaves() bool {
	if a.due || a.expected > 0 {
		return a.due || len(a.waiting) >= a.expected
	}
	next := due{a.entries.Load()}
	switch all := a.pace.gathers(); {
	case len(a.waiting) < all:
		a.expected = all
		a.timer = time.AfterFunc(gatherTime, func() { a.tell(next) })
		return false
	case a.pace.meet():
		a.expected = math.MaxInt
		runtime.Gosched() // others may come at this moment, and stand before this message
		a.tell(next)
		return false
	}
	return true
}

// flush has an entry carried through the log with what waits and fits.
func (a *Actor) flush() {
	n, size := 0, 0
	for ; n < min(len(a.waiting), maxTogether) && a.waiting[n].term == a.waiting[0].term; n++ {
		if size += a.waiting[n].size; n > 0 && size > maxTogetherBytes {
			break
		}
	}
	together := a.waiting[:n:n]
	a.waiting = append([]*write(nil), a.waiting[n:]...)
	a.crowd.Add(-int64(n))
	now := time.Now()
	for _, w := range together {
		a.waits.Observe(now.Sub(w.begun))
	}
	a.pace.flown(now, n, a.most)
	a.flying, a.most, a.expected, a.due = n, n+len(a.waiting), 0, false
	if a.timer != nil {
		a.timer.Stop()
	}
	a.entries.Add(1)
	a.commands.Add(uint64(n))
	entry := pack(together)
	future := a.o.Raft.Apply(entry, busyTime)
	go func() {
		err := future.Error()
		if errors.Is(err, raft.ErrEnqueueTimeout) {
			future = a.o.Raft.Apply(entry, 0)
			err = future.Error()
		}
		answer(together, future, err)
		a.tell(landed{})
	}()
}

// pack is the log entry of writes.
func pack(all []*write) []byte {
	entry, size := record.Entry{Term: all[0].term, Commands: make([][]byte, 0, len(all))}, 16
	for _, w := range all {
		entry.Commands = append(entry.Commands, w.commands...)
		size += w.size
	}
	return record.AppendEntry(make([]byte, 0, size), entry)
}

// answer tells those who wait what came of their entry.
func answer(all []*write, future raft.ApplyFuture, err error) {
	var results state.Results
	if err == nil {
		var ok bool
		if results, ok = future.Response().(state.Results); !ok {
			results.Err = errors.New("no result")
		}
	}
	first := 0 // of the write's commands
	for _, w := range all {
		at := first
		first += len(w.commands)
		switch {
		case err != nil:
			w.end(outcome{err: refusal(err)})
		case results.Err != nil:
			w.end(outcome{err: record.Unknown("the write could not be applied")})
		case errors.Is(results.Each[at].Err, record.ErrStale):
			w.end(outcome{err: record.Elsewhere("the leader has changed")})
		default:
			w.end(outcome{Done: record.Done{Result: results.Each[at], At: record.Place{Term: w.term, Index: future.Index()}}})
		}
	}
}

// refuse ends what waits when the actor does.
func (a *Actor) refuse() {
	for _, w := range a.waiting {
		w.end(outcome{err: record.Unavailable("closing")})
	}
	a.waiting = nil
	select {
	case <-a.ended:
	default:
		close(a.ended)
	}
}
