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

// Journeys are those that clients reach.
type Journeys interface {
	Start(ctx context.Context, r journey.StartRequest) (journey.Reply, error)
	Resume(ctx context.Context, r journey.ResumeRequest) (journey.Reply, error)
	ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error)
}

// Watched are journeys of which others learn also what no journey can tell: the Book, that a
// request was refused, and Begun, that one was not.
type Watched struct {
	Journeys

	Book *Book
	// Begun is told where each journey waits that a client has begun.
	Begun func(realm.JourneyStore)
}

// Start is described at package actors.
func (w Watched) Start(ctx context.Context, r journey.StartRequest) (journey.Reply, error) {
	reply, err := w.Journeys.Start(ctx, r)
	if err != nil {
		l := logbook.Login{Realm: string(r.Realm), Tree: kept(r.Tree, maxName)}
		if r.Username != nil {
			l.User = kept(*r.Username, maxName)
		}
		w.Book.Refused(l, &r.Request, err)
	} else if !reply.Existing { // a session that was found begins none
		w.Begun(reply.Ref.Store)
	}
	return reply, err
}

// Resume is described at package actors.
func (w Watched) Resume(ctx context.Context, r journey.ResumeRequest) (journey.Reply, error) {
	reply, err := w.Journeys.Resume(ctx, r)
	if err != nil {
		w.Book.Refused(logbook.Login{ID: idOf(r.Ref.Journey), Realm: string(r.Ref.Realm), Began: r.Ref.Started, Expires: r.Ref.Expires}, &r.Request, err)
	}
	return reply, err
}

// ResumeSuspended is described at package actors.
func (w Watched) ResumeSuspended(ctx context.Context, r journey.ResumeSuspendedRequest) (journey.Reply, error) {
	reply, err := w.Journeys.ResumeSuspended(ctx, r)
	if err != nil {
		w.Book.Refused(logbook.Login{Realm: string(r.Realm)}, &r.Request, err)
	}
	return reply, err
}

// plain says what an error means to an operator.
func plain(err error) string {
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
	if away, ok := errors.AsType[*unavailable.Error](err); ok {
		return "unavailable: " + away.Reason
	}
	return err.Error()
}
