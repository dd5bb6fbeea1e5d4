package logbook

import (
	"cmp"
	"slices"
	"time"
)

// Event is one entry of a user's timeline.
type Event struct {
	Time  time.Time `json:"time"`
	Kind  EventKind `json:"kind"`
	Realm string    `json:"realm"`
	User  string    `json:"user"`
	// Text says in plain language what has happened. Failed is true if the user did not get in, or did not get an email.
	Text   string `json:"text"`
	Failed bool   `json:"failed"`
	// Application is the OAuth client or the site of a login or a refusal.
	Application string `json:"application,omitempty"`
	// Author made a change, and is named as in the change history. It is empty for a login or a background task.
	Author string `json:"author,omitempty"`
	// Login is set for the kind LoginEvent.
	Login *Login `json:"login,omitempty"`
}

// EventKind says what an Event is about. The values are stored.
type EventKind string

// The kinds of events.
const (
	LoginEvent   EventKind = "login"
	RefusalEvent EventKind = "refusal" // an application's access rule has refused the user
	EmailEvent   EventKind = "email"   // the result of sending an email or a text message
	ChangeEvent  EventKind = "change"  // a change of the account
)

// Timeline returns the newest limit of the given logins and other events, newest first.
func Timeline(logins []Login, others []Event, limit int) []Event {
	all := slices.Clone(others)
	for i := range logins {
		l := &logins[i]
		all = append(all, Event{
			Time: l.Latest, Kind: LoginEvent, Realm: l.Realm, User: l.User, Text: cmp.Or(l.Reason, string(l.Outcome)),
			Failed: l.isFailure(), Application: l.Application, Login: l,
		})
	}
	slices.SortStableFunc(all, func(a, b Event) int { return b.Time.Compare(a.Time) })
	return all[:min(len(all), limit)]
}

func (l *Login) isFailure() bool {
	return l.Outcome == Failed || l.Outcome == TimedOut || l.Outcome == Refused
}
