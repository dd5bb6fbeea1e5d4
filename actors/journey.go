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
//  1. The first message activates the actor on the member that executes the login ([activations]).
//  2. Receive handles one message at a time, in order of arrival. A step loads the login's record,
//     runs its nodes, and commits the next record before it replies (step.go).
//  3. If a step panics, the [supervisor] restarts the actor. That request fails, and the next one
//     continues from the last record.
//  4. The actor is passivated when its mailbox is empty. Only the record remains, a few hundred
//     bytes in the memory of several members, in the token store, or with the client.
//
// A step blocks its actor while it waits for the store, an external service or other members. Those
// members may need this member's replica of the same login meanwhile. Package replica serves them
// without the actor, so two members cannot deadlock.
type Journey struct {
	journeys *Journeys

	// current is the message that Receive is handling. Between messages, current and the fields
	// after it are zero.
	current *envelope
	stepRequest
	stepState
	stepResult
}

// Receive handles one message from the mailbox of a login's actor and replies to it. If the handler
// panics, the reply is an error, and is sent while the actor restarts.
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

// handleMessage dispatches a message to its handler. A message starts a login, answers a step,
// resumes a suspended login, or begins or completes a change of the login's replica set.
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
		j.journeys.replicas.HandleRepair(ctx, j.id, m)
	case replica.SettleMessage:
		j.journeys.replicas.HandleSettle(ctx, j.id)
	}
}

// errAlreadyStarted rejects a duplicate start message. The client gets its login from the reply to
// the first one.
var errAlreadyStarted = &unavailable.Error{Reason: "the login has already started", RetryAfter: time.Second}

// handleStart runs the first step of a new login.
func (j *Journey) handleStart(ctx context.Context, m *startMessage) {
	if j.journeys.replicas.Contains(j.id) {
		j.err = errAlreadyStarted
		return
	}
	j.start, j.callerSession, j.settings = m, m.Request.Session, m.Settings
	j.stepState = stepState{
		ref: journey.Ref{
			Journey: m.ID, Realm: m.Request.Realm, IndexType: m.Request.IndexType, IndexValue: m.Request.IndexValue, Store: m.Store,
			Started: m.state.Started, Expires: m.state.Deadline(m.plan.Plan, m.Settings),
		},
		catalogPlan: m.plan, plan: m.plan.Plan, state: m.state, verdict: verdictAdvance,
		env: j.journeys.newEnv(m.ID, record.Digest{}, m.Settings, &m.Request.Request),
	}
	j.next, j.env.Now = m.step, m.state.Started
	if m.Settings.AllowlistClaims {
		j.journeys.setAllowlistValue(&j.ref)
	}
	j.runStep(ctx)
	j.reportStep()
}

// handleAnswer processes a client's answers to the login step that its authId names.
func (j *Journey) handleAnswer(ctx context.Context, m *answerMessage) {
	if time.Until(m.Deadline) <= 0 { // the request's deadline passed while it was queued
		j.err = unavailable.FromContextError(context.DeadlineExceeded)
		return
	}
	j.answer, j.callerSession, j.settings = m, m.Request.Session, m.Settings
	j.ref, j.step, j.digest = m.Request.Ref, m.Request.Ref.Step, m.Digest
	if j.err = j.decodeRef(); j.err != nil {
		return
	}
	j.runStep(ctx)
	j.reportStep()
}

// decodeRef decodes the optional parts of the request's authId into j: the data for replaying a
// first page that was not stored (the trace), and the state of a client-side login.
func (j *Journey) decodeRef() (err error) {
	if len(j.ref.Trace) > 0 {
		j.trace, err = record.DecodeTrace(j.ref.Trace, j.journeys.replicas.InternMemberID)
	}
	if err == nil && len(j.ref.State) > 0 {
		j.clientPayload, err = record.DecodeClientPayload(j.ref.State, j.journeys.replicas.InternMemberID)
	}
	return err
}

// handlePanic logs a panic and fails the current message.
func (j *Journey) handlePanic(info *panicInfo) {
	j.journeys.logger.Error("a journey step panicked", "realm", j.ref.Realm, "tree", j.treeName(), "journey", j.id,
		"fault", info.valueType, "stack", info.stack)
	j.err = fmt.Errorf("a step of journey %s panicked", j.treeName())
}

// completeMessage clears the actor's state and replies to the current message. It marks the message
// as finished before it replies, so that the sender's next message does not count as queued. It
// must not block, because from then on the actor may be reused for another login.
func (j *Journey) completeMessage() {
	e, leadership := j.current, j.leadership
	if j.err != nil {
		e.reply.Err = j.err
	} else {
		e.reply.Reply, e.reply.DelegatedRecord = j.reply, j.delegatedRecord
	}
	*j = Journey{journeys: j.journeys}
	j.journeys.activations.release(e.id)
	if leadership != nil {
		j.journeys.replicas.Settle(leadership)
	}
	close(e.done)
}

// stepRequest holds the inputs of one login step. They do not change while the step runs.
type stepRequest struct {
	id        journey.ID
	startedAt time.Time
	// answer is the message that continues a login, and start the one that begins a login; exactly
	// one is set. The fields step and digest identify the submitted answers, and are zero for a
	// start.
	answer        *answerMessage
	start         *startMessage
	step          uint32
	digest        record.Digest
	callerSession *session.Session
	// suspended is the stored state that a resumeMessage continues from, and otherwise nil.
	suspended *suspendedLogin
	// settings and replicaCount come from the login's realm. The other two fields are decoded from
	// the authId, if it contains them: trace is the data for rebuilding a first page that the
	// server did not store, and clientPayload is the login's state if the client carries it.
	settings      *realm.Settings
	replicaCount  int
	trace         record.Trace
	clientPayload *record.ClientPayload
}

// stepState holds the login's loaded state and the classification of the request, while one step
// runs.
type stepState struct {
	ref journey.Ref
	// store is the backend that persists the login's record between requests. Loading the record
	// sets storedToken if it is in the token store, and otherwise leadership, this member's right
	// to write it as Paxos leader. status is the decoded body of the newest record.
	store             loginStore
	leadership        *replica.Leadership
	storedToken       *loginToken
	status            record.Status
	verdict           verdict
	allowlistAdvanced bool // this step's answers are recorded in the login's allowlist token
	localCopyStale    bool // the request is for a later step than the local record, which forces a takeover

	catalogPlan *catalog.Plan // the compiled journey; set only when the login's start is run or replayed
	plan        *journey.Plan
	state       journey.State
	env         journey.Env
}

// stepResult holds the result of one login step. It is discarded if a concurrent request commits
// the step first.
type stepResult struct {
	next         journey.Step
	ask          *journey.Ask
	done         *journey.Done
	sessionToken session.TokenID
	// needsCommit is true if the record of the login's success must reach a quorum before the
	// reply. Normally the stored session is proof enough, but a client-side session is not stored,
	// and a session quota could deny a retry what it allowed before.
	needsCommit bool
	// deniedSession identifies the session that the user's session quota prevented this login from
	// creating.
	deniedSession session.Handle
	// previousFrames is where the login was before this step. replayedVisits is the number of the
	// state's visits that belong to the replayed start.
	previousFrames []journey.Frame
	replayedVisits int
	// replacedSession is the old session of a session upgrade. It is revoked after the login's
	// result is committed.
	replacedSession *session.Session
	// pendingRelease is a postponed write to the user's lockout counter. Each password attempt is
	// counted before it is verified, and this write removes the count once the password proved
	// correct. It waits so that it can be stored together with the new session.
	pendingRelease *identity.Release

	// reply or err is the result that is returned to the message's sender. delegatedRecord is set
	// if the login's next record still lacks one vote for a quorum: it goes with the reply to the
	// member that forwarded the request, which must store it.
	reply           journey.Reply
	err             error
	delegatedRecord []byte
}

// verdict classifies a request's answers relative to the login's stored record.
type verdict byte

const (
	verdictError     verdict = iota // the login could not be loaded; Journey.err holds the error
	verdictAdvance                  // the answers are for the current step, which should run
	verdictDuplicate                // the request is a retry of the last step, and gets the same reply
	verdictStale                    // the step has already accepted other answers
	verdictAhead                    // the answers are for a later step than this member knows
)

// ceilUnix returns t as Unix time in seconds, rounded up.
func ceilUnix(t time.Time) int64 { return t.Add(time.Second - 1).Unix() }
