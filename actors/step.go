package actors

import (
	"context"
	"errors"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// run executes one step: it loads the record, runs the nodes and commits the result. It leaves the
// reply or the error in j.
func (j *Journey) run(ctx context.Context) {
	j.began, j.replicas, j.store = j.all.config.Now(), j.settings.JourneyReplicas, storeOf(j.ref.Store)
	if j.replicas == 0 {
		j.replicas = j.all.config.Replicas
	}
	if j.start != nil {
		j.store.begin(j)
	} else if err := j.load(ctx); err != nil {
		j.err = err
		return
	}
	j.act(ctx)
	for j.answer != nil && errors.Is(j.err, errOvertaken) {
		if j.err = unavailable.FromContextError(mayWait(ctx)); j.err != nil {
			return
		}
		j.outcome = outcome{}
		j.decide(ctx)
		j.act(ctx)
	}
}

// load learns how the journey stands, and what the answers mean to it.
func (j *Journey) load(ctx context.Context) error {
	if len(j.ref.Trace) > 0 { // without its tree the journey is better left where it is
		if err := j.recall(ctx); err != nil {
			return err
		}
	}
	if err := j.store.find(ctx, j); err != nil {
		return err
	}
	j.decide(ctx)
	if j.verdict == unknown && j.lead != nil && !j.lead.Asked { // others may know more
		j.behind = true
		if err := j.store.find(ctx, j); err != nil {
			return err
		}
		j.decide(ctx)
	}
	return nil
}

// tree is the name of the journey's tree, empty while that is not known.
func (j *Journey) tree() string {
	if j.plan == nil {
		return ""
	}
	return j.plan.Name
}

// errOvertaken says that another answer to the step was faster. What that has
// left is the newest record now, which tells what to make of this one.
var errOvertaken = errors.New("another request answered the step first")

// act does what the verdict on the answers says.
func (j *Journey) act(ctx context.Context) {
	switch j.verdict {
	case advances:
		j.err = j.drive(ctx)
		if j.err == nil || errors.Is(j.err, journey.ErrOtherUser) && !j.body.Taken {
			if err := j.finish(ctx); err != nil {
				j.err = err
			}
		}
	case duplicate, stale:
		if j.err = j.store.confirm(ctx, j); j.err != nil {
			return
		}
		switch {
		case j.verdict == duplicate && j.body.Kind == record.Suspends && len(j.body.State) > 0:
			j.err = j.storeSuspended(ctx, &j.body)
		default:
			j.err = j.all.endReplacedAgain(ctx, j.body.End)
		}
		if j.err == nil {
			j.repeat()
		}
	case unknown:
		j.err = record.ErrNotHere
	case failedAlready:
	}
}

// errWaits is why Journeys.instant has ended: whoever works a step on it may wait for
// nothing. What would have to wait says so before it has done anything.
var errWaits = errors.New("the step has to wait")

// mayWait returns the cause of ctx's end, if it has ended. It is asked before a step waits for
// anybody.
func mayWait(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return nil
}

// repeat answers by what the journey's record says, which is certain.
func (j *Journey) repeat() {
	switch {
	case j.verdict == stale, (j.body.Carried || j.body.Kind == record.Suspends) && len(j.body.State) == 0,
		j.body.Kind.Ends() && (j.body.End == nil || !j.all.config.Now().Before(j.body.Expires)):
		j.err = journey.ErrGone
		return
	case j.body.Kind.Ends():
		j.reply = j.body.End.Reply(j.ref.Realm)
	default:
		state, err := j.body.Waiting()
		if err != nil {
			j.err = err
			return
		}
		j.reply = journey.Reply{Ref: j.refer(&j.body), Ask: &state.Asked, Realm: j.ref.Realm}
	}
	j.all.counts.replayed.Add(1)
}

// finish has what came of a step accepted by a majority, and makes its reply.
// The success of a journey is the exception: which answers make its session a
// majority knows already (choose), the command that created it has decided the
// rest, and whoever runs the step again comes to the same. A session that its
// holder keeps is created by no command, and one that a quota may deny is not
// always: their end is one like any other.
func (j *Journey) finish(ctx context.Context) error {
	if j.err != nil { // another user's: the journey is over
		return j.end(ctx, record.Failed, &record.End{Message: j.err.Error()})
	}
	if j.done != nil {
		kind := record.Failed
		if j.done.Success && !j.done.NoSession && !j.undecided {
			kind = record.Decided
		}
		if err := j.end(ctx, kind, endedOf(j)); err != nil {
			return err
		}
		j.audit() //nolint:contextcheck // a log line is not the request's
		if err := j.endReplaced(ctx); err != nil {
			return err
		}
		j.reply = journey.Reply{Realm: j.plan.Realm, Done: j.done, Token: j.token}
		return nil
	}
	if j.answer != nil && j.state.Step == j.step { // values were judged, and the step waits as it did
		j.reply = journey.Reply{Ref: j.answer.Request.Ref, Ask: j.ask, Realm: j.plan.Realm}
		return nil
	}
	state, err := j.state.Encode(j.all.stateFormat())
	if err != nil {
		return err
	}
	j.ref.Started = j.state.Started
	expires := j.state.Deadline(j.plan, j.env.Settings)
	b := record.Status{Kind: record.Waits, Step: j.state.Step, Digest: j.digest, Expires: expires, Replicas: j.replicas, State: state}
	if j.state.Suspended != nil {
		b.Kind = record.Suspends
	}
	if err := j.store.commit(ctx, j, &b); err != nil {
		return err
	}
	if b.Kind == record.Suspends {
		if err := j.storeSuspended(ctx, &b); err != nil {
			return err
		}
	}
	j.reply = journey.Reply{Ref: j.refer(&b), Ask: j.ask, Realm: j.plan.Realm}
	return nil
}

// refer is a reference to the step that the journey waits in as b says.
func (j *Journey) refer(b *record.Status) journey.Ref {
	ref := j.ref
	ref.Step, ref.Expires, ref.Trace, ref.Index, ref.State = b.Step, b.Expires, nil, 0, nil
	if j.version != nil {
		ref.Index = j.version.Index
	}
	switch {
	case b.Carried:
		ref.State = record.Carried{Set: j.lead.Record.Replicas, State: b.State}.Encode()
	case ref.Store == realm.JWT: // suspended: its client carries nothing
		ref.Store = realm.InMemory
	}
	if ref.Allowlist != [16]byte{} {
		j.all.list(&ref)
	}
	return ref
}

// end notes that the journey is over.
func (j *Journey) end(ctx context.Context, kind record.Kind, e *record.End) error {
	if j.start != nil { // nobody holds a reference to a journey that ended as it started
		return nil
	}
	b := record.Status{Kind: kind, Step: j.step, Digest: j.digest, Expires: j.ref.Expires, Replicas: j.replicas, End: e}
	if kind != record.Decided {
		return j.store.commit(ctx, j, &b)
	}
	j.store.note(ctx, j, &b)
	return nil
}

// Report is what a request has done to a journey: it has come to its end, to a question, or
// to a suspension.
type Report struct {
	Journey journey.ID
	Realm   realm.Name
	Tree    string
	// User is whom the journey speaks of, empty while that is nobody.
	User string
	// Level is the authentication level that it has reached.
	Level int
	// Started is when the journey began, Asked when its turn came to do the step, At when it came
	// to where it is, and Expires when it ends if nobody goes on with it.
	Started, Asked, At, Expires time.Time

	Request *node.Request
	Visits  []journey.Visit
	// Suspended says that the journey waits for somebody to come back to it, Resumed that
	// somebody has.
	Suspended, Resumed bool
	// Rejected says why the step rejected a password or code, if the login continues nevertheless.
	Rejected string
	// Done is set at the journey's end. Why then says what it has failed by, and Cause the
	// same as a value, for what has one.
	Done  *journey.Done
	Why   string
	Cause node.Reason
}

// report tells of a step that was done. One that was not, or that was done before, changes
// nothing.
func (j *Journey) report() {
	if j.all.config.Report == nil || j.err != nil || j.verdict != advances {
		return
	}
	r := Report{
		Journey: j.id, Realm: j.ref.Realm, Tree: j.tree(), User: j.state.UserForLog(), Level: int(j.state.Values.GetNumber(node.KeyAuthLevel)), Started: j.state.Started, Asked: j.began, At: j.all.config.Now(),
		Expires: j.reply.Ref.Expires, Request: j.env.Request, Visits: j.state.Visits(), Suspended: j.state.Suspended != nil, Resumed: j.comes(), Done: j.done,
	}
	switch {
	case j.done == nil:
		r.Rejected = j.describeRejection()
	case j.done.Success:
		r.User = j.done.Session.Principal.Username
	case j.denied != "":
		r.Why = "the user has reached the session limit"
	default:
		why := j.done.ExplainFailure(r.Visits)
		r.Why, r.Cause = why.Text, why.Reason
	}
	j.all.config.Report(r)
}

// decide says what the answer means to the journey as this member knows it.
func (j *Journey) decide(ctx context.Context) {
	raw, written := j.store.newest(j)
	if written && j.suspended == nil {
		if j.body, j.err = record.DecodeStatus(raw); j.err != nil {
			j.verdict, j.err = failedAlready, record.ErrNewer
			return
		}
		if j.verdict = judge(&j.body, j.step, j.digest); j.verdict != advances {
			return
		}
	}
	j.verdict = advances
	switch {
	case j.suspended != nil:
		j.err = j.comeBack(ctx)
	case !written, j.body.Taken && len(j.body.State) == 0: // all that is written, if anything, is who answers it
		j.err = j.replay(ctx)
	default:
		if j.state, j.err = j.body.Waiting(); j.err == nil {
			j.err = j.prepare(ctx)
		}
	}
	if j.err != nil {
		j.verdict = failedAlready
	}
}

// fits says what is wrong with the answers to a journey's first question, as far as that is
// known without an effect. It is asked before any member has to promise something of a
// journey that may never begin: promises are kept for as long as its page is good.
func (j *Journey) fits(ctx context.Context) error {
	err := j.replay(ctx)
	if err == nil {
		_, _, err = journey.Advance(j.plan, j.state, journey.Input{Answers: j.answer.Request.Answers}, j.env)
	}
	if errors.Is(err, journey.ErrNeedsEffect) {
		return nil
	}
	return err
}

// judge says what answers to a step mean to a journey of this body.
func judge(b *record.Status, step uint32, d record.Digest) verdict {
	over, next := b.Kind.Ends(), b.Step
	if over {
		next++
	}
	switch {
	case step+1 == next && d == b.Digest:
		return duplicate
	case step > b.Step:
		return unknown
	case over || b.Kind == record.Suspends || step != b.Step || b.Taken && d != b.Chosen || b.Carried && len(b.State) == 0:
		return stale
	}
	return advances
}

// prepare finds the plan of the step's journey.
func (j *Journey) prepare(ctx context.Context) error {
	plan, err := j.all.config.Catalog.PlanAtVersion(ctx, j.ref.Realm, j.state.Tree, j.state.Version)
	if err != nil {
		return err
	}
	j.plan = plan.Plan
	j.env = j.all.env(j.id, j.digest, j.settings, &j.answer.Request.Request)
	return nil
}

// env is what a step is computed with, but for its World.
func (all *Journeys) env(id journey.ID, answers record.Digest, settings *realm.Settings, r *node.Request) journey.Env {
	return journey.Env{
		Now: all.config.Now(), Rand: all.config.Rand, Settings: settings, Request: r,
		SuspendIDs: all, JourneyID: id, AnswersDigest: answers, LoginPage: all.config.LoginPage, MixedCluster: all.mixed(),
	}
}

// mixed reports whether the cluster has members of release 0.3.0 or earlier.
func (all *Journeys) mixed() bool {
	if all.config.Mixed != nil {
		return all.config.Mixed()
	}
	return !all.config.View().AllSupport(placement.ProtocolAccountSecurity)
}

// stateFormat returns the newest format of a waiting journey that all members read.
func (all *Journeys) stateFormat() journey.Format {
	switch {
	case !all.mixed():
		return journey.FormatWithLogin
	case all.config.View().AllSupport(placement.ProtocolBinaryLoginState):
		return journey.FormatBinary
	}
	return journey.FormatJSON
}

// recall finds the plan that a trace names. A member that began such a journey
// has it.
func (j *Journey) recall(ctx context.Context) error {
	if j.opens != nil {
		j.plan = j.opens.Plan
		return nil
	}
	plan, err := j.all.config.Catalog.PlanAtVersion(ctx, j.ref.Realm, j.trace.Tree, j.trace.Version)
	if errors.Is(err, journey.ErrGone) {
		return record.ErrNotHere
	}
	if err == nil {
		j.opens, j.plan = plan, plan.Plan
	}
	return err
}

// replay makes a waiting journey of its trace.
func (j *Journey) replay(ctx context.Context) error {
	if len(j.ref.Trace) == 0 {
		return record.ErrNotHere
	}
	if err := j.recall(ctx); err != nil {
		return err
	}
	j.env = j.all.env(j.id, j.digest, j.settings, &j.answer.Request.Request)
	then := j.env
	then.Now, then.Rand, then.Request = j.ref.Started, noRandom{}, &j.trace.Request
	state, step, err := j.opens.Start(then, j.trace.NoSession, nil)
	if _, asks := step.(journey.Ask); err != nil || !asks || state.MustStore || state.Step != j.ref.Step {
		return errors.New("replaying the start of the login gave a different result")
	}
	j.state = state
	return nil
}

// noRandom is the random source of a replay: a start that draws is not one
// that can be replayed.
type noRandom struct{}

var errReplayRandom = errors.New("a replayed start must not use random bytes")

func (noRandom) Read([]byte) (int, error) { return 0, errReplayRandom }
