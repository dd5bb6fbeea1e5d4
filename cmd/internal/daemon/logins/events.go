package logins

import (
	"context"
	"slices"
	"time"

	"sojourn/http/logbook"
	"sojourn/internal/ratelimit"
)

// Events stores the entries of users' timelines that are not logins. It has a History of its own, in which each
// event is a record without steps, so both have the same files, limits and search.
type Events struct {
	history *History
	repeats *ratelimit.Limiter[logbook.Event]
}

// A browser that a proxy refuses sends dozens of requests. Only one failure of each sort is stored in repeatInterval.
const (
	repeatInterval = time.Minute
	maxRepeats     = 10_000
)

// OpenEvents is like Open. c.Dir must not be that of the login history.
func OpenEvents(c Config) (*Events, error) {
	history, err := Open(c)
	return &Events{history: history, repeats: ratelimit.New[logbook.Event](maxRepeats, ratelimit.Refill{Attempts: 1, Interval: repeatInterval})}, err
}

// Close writes the remaining events to disk.
func (s *Events) Close() error { return s.history.Close() }

// Add records that e has just happened. It does not block.
func (s *Events) Add(e logbook.Event) {
	e.User = cloneTruncated(e.User, maxNameBytes)
	e.Text = cloneTruncated(e.Text, maxReasonBytes)
	e.Application = cloneTruncated(e.Application, maxApplicationBytes)
	now := s.history.config.Now()
	if e.User == "" || e.Failed && !s.repeats.Try(e, 1, now).Allowed {
		return
	}
	l := &logbook.Login{
		Realm: e.Realm, User: e.User, Tree: string(e.Kind), Reason: e.Text, Application: e.Application, Device: e.Author,
		Began: now, Latest: now, Outcome: logbook.Succeeded,
	}
	if e.Failed {
		l.Outcome = logbook.Failed
	}
	s.history.enqueue(s.archiveOf(e), l)
}

// archiveOf keeps the kinds apart, so that refusals and emails, which anyone can cause, displace no change.
func (s *Events) archiveOf(e logbook.Event) *archive {
	switch {
	case e.Kind == logbook.ChangeEvent:
		return &s.history.succeeded
	case e.Failed:
		return &s.history.failed
	}
	return &s.history.incomplete
}

func (s *Events) find(ctx context.Context, q logbook.Query) ([]logbook.Event, error) {
	records, err := s.history.Find(ctx, q)
	events := make([]logbook.Event, len(records))
	for i, l := range records {
		events[i] = logbook.Event{
			Time: l.Latest, Kind: logbook.EventKind(l.Tree), Realm: l.Realm, User: l.User, Text: l.Reason,
			Failed: l.Outcome == logbook.Failed, Application: l.Application, Author: l.Device,
		}
	}
	return events, err
}

// Timeline returns the most recent logins and other events that match q, from all members.
func (c Cluster) Timeline(ctx context.Context, q logbook.Query) ([]logbook.Event, error) {
	logins, err := c.Logins(ctx, q)
	if err != nil {
		return nil, err
	}
	responses, err := c.broadcast(ctx, peerRequest{Events: &q})
	var events []logbook.Event
	for _, resp := range responses {
		events = slices.Concat(events, resp.Events)
	}
	return logbook.Timeline(logins, events, q.Limit), err
}
