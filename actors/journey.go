package actors

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"sojourn/actors/catalog"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Journey is the virtual actor of one login in progress. Only Receive touches its fields.
//
//  1. The first message activates the journey on the member that executes it ([activations]).
//  2. Receive handles one message at a time, in order of arrival. A step loads the journey's record,
//     runs its nodes, and commits the next record before it replies (run.go).
//  3. If a step panics, the [supervisor] restarts the actor. That request fails, and the next one
//     continues from the last record.
//  4. The journey is passivated when its mailbox is empty. Only its record remains, a few hundred
//     bytes in the memory of several members, in the token store, or with the client.
//
// A step blocks its actor while it waits for the store, an external service or other members.
// Those members may need this member's replica of the same journey meanwhile. Package replica
// serves them without the actor, so two members cannot deadlock.
type Journey struct {
	all *Journeys

	// The message in Receive and the state of its step. All are zero between messages.
	current *envelope
	asked
	standing
	outcome
}

// Receive implements actor.Actor.
func (j *Journey) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *envelope:
		j.current = m
		if m.claim() {
			j.handleMessage(m.ctx, m.message)
		}
		j.completeMessage()
	case *actor.Restarting: // handleMessage panicked
		j.handlePanic(j.current.panicInfo)
		j.completeMessage()
	}
}

func (j *Journey) handleMessage(ctx context.Context, message any) {
	j.id = j.current.id
	switch m := message.(type) {
	case *startMessage:
		j.handleStart(ctx, m)
	case *answerMessage:
		j.handleAnswer(ctx, m)
	case *resumeMessage:
		j.suspended = m.suspended
		j.handleAnswer(ctx, &m.answerMessage)
	case replica.RepairMessage:
		j.all.replicas.HandleRepair(ctx, j.id, m)
	case replica.SettleMessage:
		j.all.replicas.HandleSettle(ctx, j.id)
	}
}

// errBegun rejects a start message that arrived twice. The reply to the first one gives the client
// its journey.
var errBegun = &unavailable.Error{Reason: "the login has already started", RetryAfter: time.Second}

// handleStart runs the first step of a new journey.
func (j *Journey) handleStart(ctx context.Context, m *startMessage) {
	if j.all.replicas.Knows(j.id) {
		j.err = errBegun
		return
	}
	j.start, j.caller, j.settings = m, m.Request.Session, m.Settings
	j.standing = standing{
		ref: journey.Ref{
			Journey: m.ID, Realm: m.Request.Realm, IndexType: m.Request.IndexType, IndexValue: m.Request.IndexValue, Store: m.Store,
			Started: m.state.Started, Expires: m.state.Deadline(m.plan.Plan, m.Settings),
		},
		opens: m.plan, plan: m.plan.Plan, state: m.state, verdict: advances,
		env: j.all.env(m.ID, record.Digest{}, m.Settings, &m.Request.Request),
	}
	j.next, j.env.Now = m.step, m.state.Started
	if m.Settings.AllowlistClaims {
		j.all.list(&j.ref)
	}
	j.run(ctx)
	j.report()
}

// handleAnswer runs the step that the message's reference names.
func (j *Journey) handleAnswer(ctx context.Context, m *answerMessage) {
	if time.Until(m.Until) <= 0 { // expired in the mailbox
		j.err = unavailable.FromContextError(context.DeadlineExceeded)
		return
	}
	j.answer, j.caller, j.settings = m, m.Request.Session, m.Settings
	j.ref, j.step, j.digest = m.Request.Ref, m.Request.Ref.Step, m.Digest
	if j.err = j.decodeRef(); j.err != nil {
		return
	}
	j.run(ctx)
	j.report()
}

// decodeRef decodes the trace and the client-side state in the journey's reference, if it has them.
func (j *Journey) decodeRef() (err error) {
	if len(j.ref.Trace) > 0 {
		j.trace, err = record.DecodeTrace(j.ref.Trace, j.all.replicas.Name)
	}
	if err == nil && len(j.ref.State) > 0 {
		j.carried, err = record.DecodeCarried(j.ref.State, j.all.replicas.Name)
	}
	return err
}

// handlePanic logs a panic and fails the current message.
func (j *Journey) handlePanic(info *panicInfo) {
	j.all.logger.Error("a journey step panicked", "realm", j.ref.Realm, "tree", j.tree(), "journey", j.id,
		"fault", info.valueType, "stack", info.stack)
	j.err = fmt.Errorf("a step of journey %s panicked", j.tree())
}

// completeMessage clears the actor's state and replies to the current message. It releases the
// journey before it replies, so that the sender's next message does not count as queued. It must not
// block: after the release, the actor may already have another journey's message in its mailbox.
func (j *Journey) completeMessage() {
	e, lead := j.current, j.lead
	if j.err != nil {
		e.reply.Err = j.err
	} else {
		e.reply.Reply, e.reply.Record = j.reply, j.delegated
	}
	*j = Journey{all: j.all}
	j.all.activations.release(e.id)
	if lead != nil {
		j.all.replicas.Settle(lead)
	}
	close(e.done)
}

// asked is what a request wants, and never changes.
type asked struct {
	id    journey.ID
	began time.Time
	// One of them is set. A start has no digest, and its step is zero.
	answer *answerMessage
	start  *startMessage
	step   uint32
	digest record.Digest
	caller *session.Session
	// suspended is the stored state that a resumeMessage continues from, and otherwise nil.
	suspended *back
	// What the realm says; trace and carried are what the reference holds of the
	// journey, if anything.
	settings *realm.Settings
	replicas int
	trace    record.Trace
	carried  *record.Carried
}

// standing is how the journey stands, and what the answers mean to it.
type standing struct {
	ref journey.Ref
	// store is where the journey is kept. What it has found of it is lead among
	// members, and version in the token store; body is of the newest record.
	store   store
	lead    *replica.Lead
	version *version
	body    record.Status
	verdict verdict
	allowed bool // the store has agreed to the answers
	behind  bool // the answers are to a step that is not known here

	opens *catalog.Plan // the plan as journeys are begun on it: set when the start is run, also again
	plan  *journey.Plan
	state journey.State
	env   journey.Env
}

// outcome is what came of the step. It is dropped whole when another answer was faster.
type outcome struct {
	next  journey.Step
	ask   *journey.Ask
	done  *journey.Done
	token session.TokenID
	// undecided says that nothing but the journey's own record decides the end: there
	// is no session in the store, or a quota may deny it to one member and not to
	// another.
	undecided bool
	// denied is the session that a quota has denied.
	denied session.Handle
	// replaced is the session that is to end once the journey's end is committed.
	replaced *session.Session
	// permit is the release of a correct password's permit, while it waits to be written with the session.
	permit *identity.Release

	// What is answered. delegated is the record that the asker is to accept.
	reply     journey.Reply
	err       error
	delegated []byte
}

// verdict is what an answer to a journey means.
type verdict byte

const (
	failedAlready verdict = iota // err says why
	advances                     // it answers the current step
	duplicate                    // it answered the last step: its reply is known
	stale                        // it answers a step that is over
	unknown                      // the journey is further than is known here
)

// ceil is t in seconds of Unix time, or up to a second later.
func ceil(t time.Time) int64 { return t.Add(time.Second - 1).Unix() }
