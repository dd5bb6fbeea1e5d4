package actors

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"sojourn/actors/journey"
	"sojourn/internal/actorsystem"
	"sojourn/internal/unavailable"
)

const (
	// mailboxSize bounds those who are at a journey or wait for their turn: more than clients
	// send in good faith.
	mailboxSize = 64
	// maxParked bounds the actors of a shard that wait for another journey.
	maxParked = 16
	shards    = 64
)

// errMailboxFull is the answer to whoever comes beyond mailboxSize.
var errMailboxFull = &unavailable.Error{Reason: "too many concurrent requests for one login", RetryAfter: time.Second}

// awake has the actors of the journeys that somebody is at. A journey is addressed by its id:
// the first to come wakes it, and it falls asleep with the last.
//
// An actor only passes turns on, which takes no time. So its messages are handled by whoever
// sends them, and a step runs on the goroutine that waits for its outcome: nobody has to be
// woken for either.
type awake struct {
	base   context.Context
	system *actor.ActorSystem
	props  *actor.Props
	shards [shards]shard
}

// shard has some journeys, and actors that are parked between two of them: making one
// and unmaking it costs more than most steps.
type shard struct {
	sync.Mutex
	byID   map[journey.ID]*activation
	parked []*actor.PID
}

type activation struct {
	pid      *actor.PID
	visitors int // inside and waiting
}

// newAwake starts the actor system. Nobody waits for a turn after the end of base; close ends the
// system.
func newAwake(base context.Context, logger *slog.Logger, all *Journeys) *awake {
	a := &awake{base: base, system: actorsystem.New(logger)}
	a.props = actorsystem.Props(func() actor.Actor { return &Journey{all: all} })
	for i := range a.shards {
		a.shards[i].byID = map[journey.ID]*activation{}
	}
	return a
}

// close ends the actor system. Nobody may be at a journey.
func (a *awake) close() { a.system.Shutdown() }

// turn is somebody's at a journey, whose fields are theirs until they leave, once.
type turn struct {
	*Journey
	awake *awake
	id    journey.ID
	pid   *actor.PID
}

// TryEnter implements replica.Turns.
func (a *awake) TryEnter(id journey.ID) (leave func(), ok bool) {
	t, err := a.enter(a.base, id, 1)
	return t.leave, err == nil
}

// enter waits for the caller's turn at a journey, at which there may be most with the caller: one
// is let in at once, or not at all. Its errors are errMailboxFull and the cause of the end of ctx, or
// of that of newAwake.
func (a *awake) enter(ctx context.Context, id journey.ID, most int) (turn, error) {
	t := turn{awake: a, id: id, pid: a.visit(id, most)}
	if t.pid == nil {
		return turn{}, errMailboxFull
	}
	v := &visitor{called: make(chan struct{})}
	a.system.Root.Send(t.pid, v)
	select { // most are let in by now: ctx need not start its timer
	case <-v.called:
		t.Journey = v.to
		return t, nil
	default:
	}
	var why error
	select {
	case <-v.called:
		t.Journey = v.to
		return t, nil
	case <-ctx.Done():
		why = context.Cause(ctx)
	case <-a.base.Done():
		why = context.Cause(a.base) //nolint:contextcheck // this member ends, not the request
	}
	if v.settled.CompareAndSwap(false, true) {
		a.forget(t.id)
	} else { // called in this moment
		t.leave()
	}
	return turn{}, why
}

// leave lets the next one in.
func (t turn) leave() {
	t.awake.system.Root.Send(t.pid, leaves{})
	t.awake.forget(t.id)
}

// visit counts a visitor of a journey that has less than most, and returns its actor.
func (a *awake) visit(id journey.ID, most int) *actor.PID {
	s := &a.shards[id[0]%shards]
	s.Lock()
	defer s.Unlock()
	at := s.byID[id]
	if at == nil {
		at = &activation{}
		if last := len(s.parked) - 1; last < 0 {
			at.pid = a.system.Root.Spawn(a.props)
		} else {
			at.pid, s.parked = s.parked[last], s.parked[:last]
		}
		s.byID[id] = at
	}
	if at.visitors >= most {
		return nil
	}
	at.visitors++
	return at.pid
}

// forget uncounts a visitor. After the last one the actor may be given another journey:
// it has been told of everything that concerns this one.
func (a *awake) forget(id journey.ID) {
	s := &a.shards[id[0]%shards]
	s.Lock()
	defer s.Unlock()
	at := s.byID[id]
	if at.visitors--; at.visitors > 0 {
		return
	}
	delete(s.byID, id)
	if len(s.parked) < maxParked {
		s.parked = append(s.parked, at.pid)
		return
	}
	a.system.Root.Stop(at.pid)
}

// Active counts the journeys that somebody is at.
func (a *awake) Active() int {
	n := 0
	for i := range a.shards {
		s := &a.shards[i]
		s.Lock()
		n += len(s.byID)
		s.Unlock()
	}
	return n
}

// visitor waits to be called to a journey. Whoever settles it first decides: the actor that
// calls it, or the visitor that waits no longer.
type visitor struct {
	to      *Journey
	called  chan struct{}
	settled atomic.Bool
}

// leaves says that whoever was at the journey has left.
type leaves struct{}
