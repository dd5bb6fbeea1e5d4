package logout

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/job"
	"sojourn/cts/session"
)

// maxEventAge is the age above which Follow ignores an event. Such an event reaches a member that is
// catching up, and the other members have handled it.
const maxEventAge = time.Minute

// Follow queues the notifications for sessions that the store ends by itself, because of a quota or a
// timeout. It reads session events by calling the function next, until that returns an error.
//
// Every member follows the events, so that a notification survives the failure of any of them.
func (s *Service) Follow(ctx context.Context, next func() (session.Event, error)) {
	var group errgroup.Group
	group.SetLimit(maxConcurrentWrites)
	for e, err := next(); err == nil; e, err = next() {
		sid, mayHaveGrants := e.Session.OIDCSessionID()
		if e.Kind != session.EventEnded || e.Reason == session.Upgraded || e.Session.ClientSide || !mayHaveGrants || s.config.Now().Sub(e.At) > maxEventAge {
			continue
		}
		user := e.Session.Principal
		group.Go(func() error {
			job.RetryUntilDone(ctx, func() error { return s.NotifySession(ctx, user.Realm, user.Username, sid, e.Reason) })
			return nil
		})
	}
	_ = group.Wait() // the goroutines return no errors
}
