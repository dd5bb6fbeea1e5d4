package actors

import (
	"context"
	"errors"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// runStep executes one login step: it loads the record, runs the nodes and commits the result. If a
// concurrent request commits first, runStep checks against the new record whether this request is a
// duplicate or outdated. It leaves the reply or the error in j.
func (j *Journey) runStep(ctx context.Context) {
	j.startedAt, j.replicaCount, j.store = j.journeys.config.Now(), j.settings.JourneyReplicas, storeFor(j.ref.Store)
	if j.replicaCount == 0 {
		j.replicaCount = j.journeys.config.DefaultReplicas
	}
	if j.start != nil {
		j.store.initNew(j)
	} else if err := j.loadRecord(ctx); err != nil {
		j.err = err
		return
	}
	j.applyVerdict(ctx)
	for j.answer != nil && errors.Is(j.err, errWriteConflict) {
		if j.err = unavailable.FromContextError(checkMayBlock(ctx)); j.err != nil {
			return
		}
		j.stepResult = stepResult{}
		j.classifyAndRestore(ctx)
		j.applyVerdict(ctx)
	}
}

// loadRecord fetches the login's newest record, and sets j.verdict to whether the request is new, a
// retry, outdated or ahead of that record. For a new request it also restores the login's state.
func (j *Journey) loadRecord(ctx context.Context) error {
	if len(j.ref.Trace) > 0 { // do not take the login over if this member lacks its journey version
		if err := j.loadTracePlan(ctx); err != nil {
			return err
		}
	}
	if err := j.store.fetch(ctx, j); err != nil {
		return err
	}
	j.classifyAndRestore(ctx)
	if j.verdict == verdictAhead && j.leadership != nil && !j.leadership.Prepared { // the local copy may be stale, so consult the other replicas
		j.localCopyStale = true
		if err := j.store.fetch(ctx, j); err != nil {
			return err
		}
		j.classifyAndRestore(ctx)
	}
	return nil
}

// treeName returns the name of the journey definition that this login runs, or "" if it is not
// loaded yet.
func (j *Journey) treeName() string {
	if j.plan == nil {
		return ""
	}
	return j.plan.Name
}

// errWriteConflict means that a concurrent request committed the step first. Its record is now
// loaded, and the request must be classified again.
var errWriteConflict = errors.New("another request answered the step first")

// applyVerdict handles the request according to j.verdict. For new answers it runs and commits a
// step, for a retry it repeats the stored reply, and otherwise it sets j.err.
func (j *Journey) applyVerdict(ctx context.Context) {
	switch j.verdict {
	case verdictAdvance:
		j.err = j.runNodes(ctx)
		if j.err == nil || errors.Is(j.err, journey.ErrOtherUser) && !j.status.AnswersChosen {
			if err := j.commitStep(ctx); err != nil {
				j.err = err
			}
		}
	case verdictDuplicate, verdictStale:
		if j.err = j.store.ensureCommitted(ctx, j); j.err != nil {
			return
		}
		switch {
		case j.verdict == verdictDuplicate && j.status.Kind == record.Suspended && len(j.status.State) > 0:
			j.err = j.storeSuspended(ctx, &j.status)
		default:
			j.err = j.journeys.revokeReplacedOnRetry(ctx, j.status.FinalReply)
		}
		if j.err == nil {
			j.replyFromRecord()
		}
	case verdictAhead:
		j.err = record.ErrLoginNotFound
	case verdictError:
	}
}

// errWouldBlock is the cancellation cause of Journeys.noWaitCtx. A step on the non-blocking fast
// path fails with it, before any side effect, if it would have to wait.
var errWouldBlock = errors.New("the step has to wait")

// checkMayBlock returns nil if a login step may begin a blocking operation, and otherwise the
// cancellation cause of ctx. This stops a step at its deadline. A step that must never block runs
// under a context that is already canceled, and so gets errWouldBlock.
func checkMayBlock(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return nil
}

// replyFromRecord rebuilds the original reply to a retried request from the login's committed
// record. It sets journey.ErrGone if the request is outdated or the reply is no longer retained.
func (j *Journey) replyFromRecord() {
	switch {
	case j.verdict == verdictStale, (j.status.ClientSide || j.status.Kind == record.Suspended) && len(j.status.State) == 0,
		j.status.Kind.IsFinal() && (j.status.FinalReply == nil || !j.journeys.config.Now().Before(j.status.Expires)):
		j.err = journey.ErrGone
		return
	case j.status.Kind.IsFinal():
		j.reply = j.status.FinalReply.ToReply(j.ref.Realm)
	default:
		state, err := j.status.DecodeState()
		if err != nil {
			j.err = err
			return
		}
		j.reply = journey.Reply{Ref: j.newRef(&j.status), Ask: &state.Asked, Realm: j.ref.Realm}
	}
	j.journeys.counts.replayed.Add(1)
}

// commitStep commits the result of a step as the login's next record, and builds the reply. If the
// login succeeded with a server-side session, commitStep does not wait for a quorum: the answers
// and the session are already stored, so a retry gives the same result. It does wait if a session
// quota could have denied that session.
func (j *Journey) commitStep(ctx context.Context) error {
	if j.err != nil { // the login authenticated a different user than the request's session, so it fails
		return j.storeResult(ctx, record.Ended, &record.FinalReply{Message: j.err.Error()})
	}
	if j.done != nil {
		kind := record.Ended
		if j.done.Success && !j.done.NoSession && !j.needsCommit {
			kind = record.SessionCreated
		}
		if err := j.storeResult(ctx, kind, newFinalReply(j)); err != nil {
			return err
		}
		j.logResult() //nolint:contextcheck // logging does not depend on the request's context
		if err := j.revokeReplacedSession(ctx); err != nil {
			return err
		}
		j.reply = journey.Reply{Realm: j.plan.Realm, Done: j.done, Token: j.sessionToken}
		return nil
	}
	if j.answer != nil && j.state.Step == j.step { // a validateOnly request does not advance the login, so there is nothing to commit
		j.reply = journey.Reply{Ref: j.answer.Request.Ref, Ask: j.ask, Realm: j.plan.Realm}
		return nil
	}
	state, err := j.state.Encode(journey.FormatWithLogin)
	if err != nil {
		return err
	}
	j.ref.Started = j.state.Started
	expires := j.state.Deadline(j.plan, j.env.Settings)
	status := record.Status{Kind: record.Waiting, Step: j.state.Step, Digest: j.digest, Expires: expires, ReplicaCount: j.replicaCount, State: state}
	if j.state.Suspended != nil {
		status.Kind = record.Suspended
		if j.ref.Store != realm.CTS && j.ref.Expires.Before(expires) {
			// The link resumes the login from the store. The record in memory only answers retries of
			// this request, so a long-lived link must not occupy it for longer.
			status.Expires = j.ref.Expires
		}
	}
	if err := j.store.commit(ctx, j, &status); err != nil {
		return err
	}
	status.Expires = expires
	if status.Kind == record.Suspended {
		if err := j.storeSuspended(ctx, &status); err != nil {
			return err
		}
	}
	j.reply = journey.Reply{Ref: j.newRef(&status), Ask: j.ask, Realm: j.plan.Realm}
	return nil
}

// newRef returns the reference (the content of the authId) with which the client can answer the
// step that status describes.
func (j *Journey) newRef(status *record.Status) journey.Ref {
	ref := j.ref
	ref.Step, ref.Expires, ref.Trace, ref.Index, ref.State = status.Step, status.Expires, nil, 0, nil
	if j.storedToken != nil {
		ref.Index = j.storedToken.Index
	}
	switch {
	case status.ClientSide:
		ref.State = record.ClientPayload{Set: j.leadership.Record.Replicas, State: status.State}.Encode()
	case ref.Store == realm.JWT: // a suspended client-side login leaves no state with the client
		ref.Store = realm.InMemory
	}
	if ref.Allowlist != [16]byte{} {
		j.journeys.setAllowlistValue(&ref)
	}
	return ref
}

// storeResult writes the final record of a finished login and commits it. For the kind
// record.SessionCreated the write is only best effort, because the stored session already proves
// the result.
func (j *Journey) storeResult(ctx context.Context, kind record.Kind, reply *record.FinalReply) error {
	if j.start != nil { // the login ended in its first request, so no authId exists that could be retried
		return nil
	}
	status := record.Status{Kind: kind, Step: j.step, Digest: j.digest, Expires: j.ref.Expires, ReplicaCount: j.replicaCount, FinalReply: reply}
	if kind != record.SessionCreated {
		return j.store.commit(ctx, j, &status)
	}
	j.store.writeBestEffort(ctx, j, &status)
	return nil
}

// Report describes one executed login step for Config.OnStep. The step ended with a prompt, a
// suspension or the login's result.
type Report struct {
	Journey journey.ID
	Realm   realm.Name
	Tree    string
	// Attribution holds the login's version number and application.
	Attribution journey.Attribution
	// CountsStart is true for the first answer to a background login, whose start has not been counted.
	CountsStart bool
	Store       realm.JourneyStore
	// User is the username that the login refers to so far, or empty if there is none yet.
	User string
	// IsVerified is true if a failed login has verified a credential of that user.
	IsVerified bool
	// AuthLevel is the authentication level that the login has reached.
	AuthLevel int
	// Started is when the login began. StepStarted and At are when this step began and ended.
	// Expires is when the login times out unless the client continues it.
	Started, StepStarted, At, Expires time.Time

	Request *node.Request
	Visits  []journey.Visit
	// Suspended is true if the login now waits for the user to open a resume link. Resumed is true
	// if this step was triggered by such a link.
	Suspended, Resumed bool
	// Rejected says why this step rejected a credential or a login at an identity provider without
	// ending the login. It is empty if nothing was rejected or the login has ended.
	Rejected string
	// Done is set if the login has finished. For a failed login, FailureText describes the cause,
	// and FailureReason is its code if it has one.
	Done          *journey.Done
	FailureText   string
	FailureReason node.Reason
}

// reportStep passes the executed step to Config.OnProgress and Config.OnStep. Retries and steps that
// failed with an error are not reported, because they do not change the login.
func (j *Journey) reportStep() {
	if j.err != nil || j.verdict != verdictAdvance {
		return
	}
	progress := Progress{Realm: j.ref.Realm, Visits: j.state.Visits(), Done: j.done}
	countsStart := journey.IsBackground(&j.trace.Request)
	if !countsStart {
		progress.From = j.previousFrames
		progress.Visits = progress.Visits[j.replayedVisits:]
	}
	j.journeys.reportProgress(progress, &j.state)
	if j.journeys.config.OnStep == nil {
		return
	}
	r := Report{
		Journey: j.id, Realm: j.ref.Realm, Tree: j.treeName(), User: j.state.UserForLog(), AuthLevel: int(j.state.Values.GetNumber(node.KeyAuthLevel)), Started: j.state.Started, StepStarted: j.startedAt, At: j.journeys.config.Now(),
		Expires: j.reply.Ref.Expires, Request: j.env.Request, Visits: j.state.Visits(), Suspended: j.state.Suspended != nil, Resumed: j.isResuming(), Done: j.done,
		Attribution: j.state.Attribution, CountsStart: countsStart, Store: j.ref.Store,
	}
	switch {
	case j.done == nil:
		r.Rejected = j.describeRejection()
	case j.done.Success:
		r.User = j.done.Session.Principal.Username
	case j.deniedSession != "":
		r.FailureText = "the user has reached the session limit"
	default:
		failure := j.done.ExplainFailure(r.Visits)
		r.FailureText, r.FailureReason = failure.Text, failure.Reason
		r.IsVerified = j.state.HasVerifiedUser()
	}
	j.journeys.config.OnStep(r)
}

// classifyAndRestore compares the request with the loaded record, and sets j.verdict to whether it
// is new, a retry, outdated or ahead. For a new request it also restores the login's state: from
// the record, from the saved state of a suspended login, or by replaying the login's start.
func (j *Journey) classifyAndRestore(ctx context.Context) {
	raw, written := j.store.latestBody(j)
	if written && j.suspended == nil {
		if j.status, j.err = record.DecodeStatus(raw); j.err != nil {
			j.verdict, j.err = verdictError, record.ErrNewerFormat
			return
		}
		if j.verdict = classifyAnswers(&j.status, j.step, j.digest); j.verdict != verdictAdvance {
			return
		}
	}
	j.verdict = verdictAdvance
	switch {
	case j.suspended != nil:
		j.err = j.restoreSuspended(ctx)
	case !written, j.status.AnswersChosen && len(j.status.State) == 0: // no state is stored yet, so rebuild it from the first page's trace
		j.err = j.replayStart(ctx)
	default:
		if j.state, j.err = j.status.DecodeState(); j.err == nil {
			j.err = j.loadPlan(ctx)
		}
	}
	if j.err == nil {
		j.err = j.acceptOwnSession(ctx)
	}
	if j.err != nil {
		j.verdict = verdictError
	}
}

// validateFirstAnswers checks the answers to a login's first page, as far as that is possible
// without side effects. It runs before Paxos phase 1, so that invalid requests cannot fill the
// members' memory with promises, which are retained until the page expires.
func (j *Journey) validateFirstAnswers(ctx context.Context) error {
	err := j.replayStart(ctx)
	if err == nil {
		_, _, err = journey.Advance(j.plan, j.state, journey.Input{Answers: j.answer.Request.Answers}, j.env)
	}
	if errors.Is(err, journey.ErrNeedsEffect) {
		return nil
	}
	return err
}

// classifyAnswers compares a request's step number and answer digest with the login's stored
// status. It determines whether the request advances the login, is a retry, is outdated, or is
// ahead of the status.
func classifyAnswers(status *record.Status, step uint32, digest record.Digest) verdict {
	finished, next := status.Kind.IsFinal(), status.Step
	if finished {
		next++
	}
	switch {
	case step+1 == next && digest == status.Digest:
		return verdictDuplicate
	case step > status.Step:
		return verdictAhead
	case finished || status.Kind == record.Suspended || step != status.Step || status.AnswersChosen && digest != status.ChosenDigest || status.ClientSide && len(status.State) == 0:
		return verdictStale
	}
	return verdictAdvance
}

// loadPlan loads the compiled journey version that the login started with, and sets up the
// environment for its nodes.
func (j *Journey) loadPlan(ctx context.Context) error {
	plan, err := j.journeys.config.Catalog.PlanAtVersion(ctx, j.ref.Realm, j.state.Tree, j.state.Version)
	if err != nil {
		return err
	}
	j.plan = plan.Plan
	j.env = j.journeys.newEnv(j.id, j.digest, j.settings, &j.answer.Request.Request)
	return nil
}

// newEnv returns the environment in which the nodes of one login step run. It has no effect
// function yet, so a node that needs a side effect fails.
func (js *Journeys) newEnv(id journey.ID, answersDigest record.Digest, settings *realm.Settings, req *node.Request) journey.Env {
	env := journey.Env{
		Now: js.config.Now(), Rand: js.config.Rand, Settings: settings, Request: req,
		SuspendIDs: js, JourneyID: id, AnswersDigest: answersDigest,
	}
	if js.config.LoginPage != nil {
		env.LoginPage = js.config.LoginPage()
	}
	return env
}

// loadTracePlan loads the compiled journey version that the authId of the login's first page names,
// into j.plan. If this member lacks that version, it returns record.ErrLoginNotFound, so that the
// request is tried on other members.
func (j *Journey) loadTracePlan(ctx context.Context) error {
	if j.catalogPlan != nil {
		j.plan = j.catalogPlan.Plan
		return nil
	}
	plan, err := j.journeys.config.Catalog.PlanAtVersion(ctx, j.ref.Realm, j.trace.Tree, j.trace.Version)
	if errors.Is(err, journey.ErrGone) {
		return record.ErrLoginNotFound
	}
	if err == nil {
		j.catalogPlan, j.plan = plan, plan.Plan
	}
	return err
}

// replayStart rebuilds the state of a login's first page, which is not stored. It runs the first
// nodes again, with the journey version and request data that the authId carries.
func (j *Journey) replayStart(ctx context.Context) error {
	if len(j.ref.Trace) == 0 {
		return record.ErrLoginNotFound
	}
	if err := j.loadTracePlan(ctx); err != nil {
		return err
	}
	j.env = j.journeys.newEnv(j.id, j.digest, j.settings, &j.answer.Request.Request)
	startEnv := j.env
	startEnv.Now, startEnv.Rand, startEnv.Request = j.ref.Started, noRandom{}, &j.trace.Request
	state, step, err := j.catalogPlan.Start(startEnv, j.trace.NoSession, nil)
	if _, prompts := step.(journey.Ask); err != nil || !prompts || state.MustStore || state.Step != j.ref.Step {
		return errors.New("replaying the start of the login gave a different result")
	}
	j.state = state
	j.state.Attribution = j.trace.Attribution
	return nil
}

// noRandom is an io.Reader that always fails. It is the random source for replaying a login's
// start, which must be deterministic.
type noRandom struct{}

var errReplayRandom = errors.New("a replayed start must not use random bytes")

func (noRandom) Read([]byte) (int, error) { return 0, errReplayRandom }
