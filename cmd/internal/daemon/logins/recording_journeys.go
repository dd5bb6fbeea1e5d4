package logins

import (
	"context"
	"errors"
	"strings"

	"sojourn/actors/journey"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Journeys is the part of the journey engine that the REST API calls to start and continue logins.
type Journeys interface {
	Start(ctx context.Context, r journey.StartRequest) (journey.Reply, error)
	Resume(ctx context.Context, r journey.ResumeRequest) (journey.Reply, error)
	ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error)
}

// RecordingJourneys wraps the journey engine to observe events that no step report covers. It
// records failed requests in the login history, and reports each started login to OnStart.
type RecordingJourneys struct {
	Journeys

	History *History
	// OnStart is called for each login that a client starts, with the kind of storage that holds
	// the login's state.
	OnStart func(realm.JourneyStore)
}

// Start starts a login. It records a failed request in the login history, and calls OnStart for a
// new login.
func (j RecordingJourneys) Start(ctx context.Context, r journey.StartRequest) (journey.Reply, error) {
	reply, err := j.Journeys.Start(ctx, r)
	if err != nil {
		l := logbook.Login{Realm: string(r.Realm), Tree: cloneTruncated(r.Tree, maxNameBytes)}
		if r.Username != nil {
			l.User = cloneTruncated(*r.Username, maxNameBytes)
		}
		j.History.RecordRefusal(l, &r.Request, err)
		if r.Tree == "" && r.Goal == nil && errors.Is(err, journey.ErrNoTree) { // the default journey cannot run
			j.History.countOutage(l.Realm, describeError(err))
		}
		return reply, err
	}
	countsLater := len(reply.Ref.Trace) > 0 && journey.IsBackground(&r.Request) // see actors.Report.CountsStart
	if !reply.Existing && !countsLater {                                        // no login starts if the client already has a session
		j.OnStart(reply.Ref.Store)
	}
	return reply, nil
}

// Resume submits a step of a login, and records a failed request in the login history.
func (j RecordingJourneys) Resume(ctx context.Context, r journey.ResumeRequest) (journey.Reply, error) {
	reply, err := j.Journeys.Resume(ctx, r)
	if err != nil && !r.RepeatPrompt { // after a failed repeat, the page opens the link again
		j.History.RecordRefusal(logbook.Login{ID: formatJourneyID(r.Ref.Journey), Realm: string(r.Ref.Realm), Began: r.Ref.Started, Expires: r.Ref.Expires}, &r.Request, err)
	}
	return reply, err
}

// ResumeSuspended continues a suspended login, and records a failed request in the login history.
func (j RecordingJourneys) ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error) {
	reply, err := j.Journeys.ResumeSuspended(ctx, r)
	if err != nil {
		j.History.RecordRefusal(logbook.Login{Realm: string(r.Realm)}, &r.Request, err)
	}
	return reply, err
}

// describeError returns the reason that the login history shows to operators for a failed login
// request.
func describeError(err error) string {
	switch {
	case errors.Is(err, journey.ErrGone):
		return "the step expired or was already submitted"
	case errors.Is(err, journey.ErrCannotResume):
		return "the link was already used, has expired, or was opened in another browser"
	case errors.Is(err, journey.ErrOtherUser):
		return "a different user is already logged in"
	case errors.Is(err, journey.ErrNoTree):
		return strings.TrimPrefix(err.Error(), journey.ErrNoTree.Error()+": ")
	}
	if outage, ok := errors.AsType[*unavailable.Error](err); ok {
		return "unavailable: " + outage.Reason
	}
	return err.Error()
}
