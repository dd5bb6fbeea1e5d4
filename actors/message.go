package actors

import (
	"context"
	"sync/atomic"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
	"sojourn/internal/users/userstore"
)

// startMessage starts a login that needs a stored record from its first step on.
type startMessage struct {
	stepOptions
	ID      journey.ID
	Store   realm.JourneyStore
	Request journey.StartRequest
	// plan is the compiled journey to start. state and step are the result of running its first
	// nodes in advance, with side effects disabled. step is nil if that run stopped at a node that
	// needs a side effect.
	plan  *catalog.Plan
	state journey.State
	step  journey.Step
}

// answerMessage submits a client's answers to the current step of a login.
type answerMessage struct {
	stepOptions
	Request journey.ResumeRequest
	Digest  record.Digest
	// Forwarder is the member that received the client's request and forwarded it here, if any. To
	// save a round trip, the login's next record may be sent to that member with the reply, and its
	// copy then completes the quorum.
	Forwarder placement.MemberID
}

// resumeMessage continues a suspended login, for example from an emailed link. Its request has no
// answers.
type resumeMessage struct {
	answerMessage
	suspended *suspendedLogin
}

// stepOptions are the fields common to all messages that run a step.
type stepOptions struct {
	// Deadline is the time at which the running step is canceled.
	Deadline time.Time
	// NewLogin is true if the client request that causes this step also started the login. Under
	// overload, logins that were already in progress have priority over such steps.
	NewLogin bool
	Settings *realm.Settings
}

// request is a message that runs a step and has a reply.
type request interface {
	target() (journey.ID, realm.Name)
	options() *stepOptions
}

func (m *startMessage) target() (journey.ID, realm.Name) { return m.ID, m.Request.Realm }

func (m *answerMessage) target() (journey.ID, realm.Name) {
	return m.Request.Ref.Journey, m.Request.Ref.Realm
}

func (o *stepOptions) options() *stepOptions { return o }

// envelope is one delivery of a message to a journey actor. It replaces actor.Future, which cannot
// be canceled through a context.
type envelope struct {
	id      journey.ID
	message any
	// ctx sets the deadline for handling the message. It is separate from the client's context, so
	// that a step continues after the client disconnects.
	ctx context.Context

	claimed atomic.Bool
	// panicInfo is set by the supervisor if handling the message panicked.
	panicInfo *panicInfo
	// reply is the actor's response to the message. The sender may read it only after the channel
	// done is closed.
	reply record.Response
	done  chan struct{}
}

func newEnvelope(ctx context.Context, id journey.ID, message any) *envelope {
	return &envelope{id: id, message: message, ctx: ctx, done: make(chan struct{})}
}

// claim returns true to its first caller only. The actor claims a message to handle it, and the
// sender claims it to withdraw it.
func (e *envelope) claim() bool { return e.claimed.CompareAndSwap(false, true) }

// awaitReply blocks until the actor has finished the message.
func (e *envelope) awaitReply() record.Response {
	<-e.done
	return e.reply
}

// askActor sends a request to the login's actor on this member and returns the reply. Canceling ctx
// withdraws a request that is still queued, but not a step that has begun. Such a step runs until
// its deadline (plus at most shutdown.Granularity), so that a client's retry finds the result.
// askActor keeps waiting for it, so that the step still counts toward the limit on concurrent
// requests.
func (js *Journeys) askActor(ctx context.Context, r request) record.Response {
	stepCtx := js.tasks.ContextUntil(r.options().Deadline)
	if r.options().NewLogin {
		stepCtx = userstore.WithNewLogin(stepCtx)
	}
	id, _ := r.target()
	e := newEnvelope(stepCtx, id, r) //nolint:contextcheck // the step outlives the client
	queued, err := js.activations.send(e, mailboxSize)
	if err != nil {
		return record.Response{Err: err}
	}
	if queued { // ctx.Done starts a timer, which most requests do not need
		select {
		case <-e.done:
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-js.tasks.Ctx.Done():
			err = errClosing
		}
		if err != nil && e.claim() {
			return record.Response{Err: err}
		}
	}
	return e.awaitReply()
}
