package actors

import (
	"context"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/internal/actorsystem"
	"sojourn/internal/unavailable"
)

const (
	// mailboxSize limits the pending messages of one journey actor, including the one in Receive.
	// protoactor's bounded mailboxes block the sender or drop a message, so send enforces the
	// limit.
	mailboxSize = 64
	// shardCount is the number of independently locked parts into which the map of active login
	// actors is split.
	shardCount = 64
	// maxSpareActors limits the idle actors that each shard pools for reuse by other logins. Reuse
	// saves spawning and stopping an actor for every step.
	maxSpareActors = 16
)

// errMailboxFull rejects a message to a login whose actor has too many pending messages.
var errMailboxFull = &unavailable.Error{Reason: "too many concurrent requests for one login", RetryAfter: time.Second}

// activations implements virtual actors for logins: senders address a login by its journey ID, and
// never create or stop its actor. The first message activates the actor, and the actor is
// passivated as soon as its mailbox is empty. A login has at most one activation on this member.
type activations struct {
	tasks      *shutdown.Group
	system     *actor.ActorSystem
	dispatcher actorsystem.PoolDispatcher
	props      *actor.Props
	shards     [shardCount]shard
}

// shard holds the activations of the logins whose journey IDs map to it.
type shard struct {
	mu     sync.Mutex
	active map[journey.ID]activation
	spare  []*actor.PID // passivated actors, which hold no state
}

// activation is the actor that currently represents a login.
type activation struct {
	pid     *actor.PID
	pending int // number of messages in the mailbox or in Receive
}

// newActivations starts the actor system that runs this member's logins.
func newActivations(js *Journeys) *activations {
	a := &activations{tasks: js.tasks, system: actorsystem.New(js.logger)}
	a.props = actor.PropsFromProducer(
		func() actor.Actor { return &Journey{journeys: js} },
		actor.WithDispatcher(&a.dispatcher),
		actor.WithMailbox(actor.UnboundedLockfree()),
		actor.WithGuardian(supervisor{}),
	)
	for i := range a.shards {
		a.shards[i].active = map[journey.ID]activation{}
	}
	return a
}

// close stops the actor system. Call it after closing the shutdown group, which waits for all
// pending messages.
func (a *activations) close() {
	a.system.Shutdown()
	a.dispatcher.Close()
}

func (a *activations) shardOf(id journey.ID) *shard { return &a.shards[id[0]%shardCount] }

// send puts a message in the mailbox of a login's actor, which it starts if necessary, and reports
// whether other messages are ahead of it. It returns errMailboxFull if the login already has the
// given limit of pending messages, and errClosing during shutdown. A limit of 1 thus delivers only
// to an idle login. The count and the delivery happen under one lock, so that no slow step can get
// ahead of such a message.
func (a *activations) send(e *envelope, limit int) (queued bool, err error) {
	s := a.shardOf(e.id)
	s.mu.Lock()
	defer s.mu.Unlock()
	current := s.active[e.id]
	if current.pending >= limit {
		return false, errMailboxFull
	}
	if !a.tasks.Enter() { // release makes the matching Leave call
		return false, errClosing
	}
	if current.pid == nil {
		current.pid = a.takeActor(s)
	}
	current.pending++
	s.active[e.id] = current
	a.system.Root.Send(current.pid, e)
	return current.pending > 1, nil
}

// takeActor returns an idle actor from the shard's pool for reuse, or spawns a new one. The caller
// must hold the shard's lock.
func (a *activations) takeActor(s *shard) *actor.PID {
	last := len(s.spare) - 1
	if last < 0 {
		return a.system.Root.Spawn(a.props)
	}
	pid := s.spare[last]
	s.spare = s.spare[:last]
	return pid
}

// release records that a login's actor has finished a message and cleared its state. If no other
// message is pending, the actor is detached from the login, and is either pooled for reuse or
// stopped.
func (a *activations) release(id journey.ID) {
	defer a.tasks.Leave()
	s := a.shardOf(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	current := s.active[id]
	if current.pending--; current.pending > 0 {
		s.active[id] = current
		return
	}
	delete(s.active, id)
	if len(s.spare) < maxSpareActors {
		s.spare = append(s.spare, current.pid)
	} else {
		a.system.Root.Stop(current.pid)
	}
}

// TrySend implements replica.Actors. It delivers the message only if the login's actor is idle.
func (a *activations) TrySend(ctx context.Context, id journey.ID, message any) bool {
	_, err := a.send(newEnvelope(ctx, id, message), 1)
	return err == nil
}

// Active returns the number of logins whose actor is handling a message or has one queued.
func (a *activations) Active() int {
	n := 0
	for i := range a.shards {
		s := &a.shards[i]
		s.mu.Lock()
		n += len(s.active)
		s.mu.Unlock()
	}
	return n
}
