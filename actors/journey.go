package actors

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"sojourn/actors/catalog"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cluster/placement"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

// Journey is the virtual actor of one login in progress. Nobody makes it and nobody ends it:
//
//  1. The first request to a journey wakes it, at the member that works on it ([Journeys.do]).
//  2. Receive gives requests their turn, one after the other in the order in which they came. Who has
//     it has the journey's fields, and takes the step (run): load learns how the journey stands,
//     decide what the answers mean to it, drive calls its nodes, and finish has what came of that
//     accepted as the journey's next record, before anybody is told.
//  3. Who writes the record anew because members came or left waits for a turn as well.
//  4. With the last of them it falls asleep. What remains is its record, some hundred bytes, where the
//     store has it: in the memory of several members, in the token store, or with the client.
//
// A step waits for disks, mails and other members, which may ask this one about the same journey
// meanwhile. So the actor never waits: a step runs on the goroutine of its request, and package
// replica answers for records.
type Journey struct {
	all *Journeys

	// Whether somebody is at the journey, and who waits: Receive's alone.
	taken   bool
	waiting []*visitor

	// The request that has its turn.
	asked
	standing
	outcome
}

// Receive implements actor.Actor: it lets one visitor in at a time.
func (j *Journey) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *visitor:
		j.waiting = append(j.waiting, m)
	case leaves:
		j.taken = false
	}
	for !j.taken && len(j.waiting) > 0 {
		next := j.waiting[0]
		j.waiting = j.waiting[1:]
		if next.settled.CompareAndSwap(false, true) {
			j.taken, next.to = true, j
			close(next.called)
		}
	}
	if len(j.waiting) == 0 {
		j.waiting = nil
	}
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

// Requests to a journey.
type (
	// startMessage hands over a journey that has just started and must be kept.
	startMessage struct {
		stepOptions
		ID      journey.ID
		Store   realm.JourneyStore
		Request journey.StartRequest
		plan    *catalog.Plan
		state   journey.State
		step    journey.Step // nil: it goes on with an effect
	}
	// answerMessage answers a journey's current step.
	answerMessage struct {
		stepOptions
		Request journey.ResumeRequest
		Digest  record.Digest
		// Asker, if not empty, is another member that may be given the record to
		// accept with the reply.
		Asker placement.MemberID
		// back is set by who comes back to a suspended journey, with no answers.
		back *back
	}
	// stepOptions are those of the work: when it is to be given up, whether the journey began
	// with this request (whoever goes on with one comes first where there is a queue), and
	// what the realm says.
	stepOptions struct {
		Until    time.Time
		Newcomer bool
		Settings *realm.Settings
	}
)

// request is what a journey's turn is for.
type request interface {
	target() (journey.ID, realm.Name)
	options() *stepOptions
	// put gives the request to the journey, which nobody else is at.
	put(j *Journey)
}

func (m *startMessage) target() (journey.ID, realm.Name) { return m.ID, m.Request.Realm }

func (m *answerMessage) target() (journey.ID, realm.Name) {
	return m.Request.Ref.Journey, m.Request.Ref.Realm
}

func (t *stepOptions) options() *stepOptions { return t }

// do works a request once it is its turn at the journey. The step may take up to
// shutdown.Grain longer than the request has, and goes on though the client has gone, so
// that a retry finds the result.
func (all *Journeys) do(ctx context.Context, r request) record.Answer {
	id, _ := r.target()
	turn, err := all.awake.enter(ctx, id, mailboxSize)
	if err != nil {
		return record.Answer{Err: err}
	}
	own := all.running.Until(r.options().Until)
	if r.options().Newcomer {
		own = userstore.AsNewcomer(own)
	}
	return turn.work(own, r) //nolint:contextcheck // see above
}

// errBegun is the answer to a start that arrived twice. The first gives the
// journey to its client.
var errBegun = &unavailable.Error{Reason: "the login has already started", RetryAfter: time.Second}

func (m *startMessage) put(j *Journey) {
	j.asked = asked{id: m.ID, start: m, caller: m.Request.Session, settings: m.Settings}
	j.standing = standing{
		ref: journey.Ref{
			Journey: m.ID, Realm: m.Request.Realm, IndexType: m.Request.IndexType, IndexValue: m.Request.IndexValue, Store: m.Store,
			Started: m.state.Started, Expires: m.state.Deadline(m.plan.Plan, m.Settings),
		},
		opens: m.plan, plan: m.plan.Plan, state: m.state, verdict: advances,
		env: j.all.env(m.ID, record.Digest{}, m.Settings, &m.Request.Request),
	}
	j.next, j.env.Now = m.step, m.state.Started
	if m.Settings.Allowlists {
		j.all.list(&j.ref)
	}
	if j.all.replicas.Knows(j.id) {
		j.err = errBegun
	}
}

func (m *answerMessage) put(j *Journey) {
	ref := &m.Request.Ref
	j.asked = asked{id: ref.Journey, answer: m, step: ref.Step, digest: m.Digest, caller: m.Request.Session, settings: m.Settings}
	j.ref = *ref
	if time.Until(m.Until) <= 0 {
		j.err = unavailable.OutOfTime(context.DeadlineExceeded)
		return
	}
	if len(ref.Trace) > 0 {
		j.trace, j.err = record.DecodeTrace(ref.Trace, j.all.replicas.Name)
	}
	if j.err == nil && len(ref.State) > 0 {
		j.carried, j.err = record.DecodeCarried(ref.State, j.all.replicas.Name)
	}
}

// work takes a request to its end and tells of it. Then the journey knows nothing of it, and lets
// the next one in.
func (t turn) work(ctx context.Context, r request) record.Answer {
	defer func() { //nolint:contextcheck // Settle goes on after the request
		lead := t.lead
		t.asked, t.standing, t.outcome = asked{}, standing{}, outcome{}
		t.leave()
		if lead != nil {
			t.all.replicas.Settle(lead)
		}
	}()
	t.run(ctx, r)
	t.report()
	if t.err != nil {
		return record.Answer{Err: t.err}
	}
	return record.Answer{Reply: t.reply, Record: t.delegated}
}
