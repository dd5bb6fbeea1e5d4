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
	// Application is the OAuth client or the site of a login, an access or a refusal.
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
	AccessEvent  EventKind = "access"  // the user has opened an OAuth client with a session
	RefusalEvent EventKind = "refusal" // an application's access rule has refused the user
	EmailEvent   EventKind = "email"   // the result of sending an email or a text message
	ChangeEvent  EventKind = "change"  // a change of the account
	GapEvent     EventKind = "gap"     // a notice, never stored, that members have not reported their events
)

// Timeline returns the newest limit of the given logins and other events, newest first.
func Timeline(logins []Login, others []Event, limit int) []Event {
	all := slices.Clone(others)
	for i := range logins {
		l := &logins[i]
		all = append(all, Event{
			Time: l.Latest, Kind: LoginEvent, Realm: l.Realm, User: l.User, Text: l.Summary(),
			Failed: l.isFailure(), Application: l.Application, Login: l,
		})
	}
	slices.SortStableFunc(all, func(a, b Event) int { return b.Time.Compare(a.Time) })
	return all[:min(len(all), limit)]
}

// Summary says in a few words how the login has ended, or what it is waiting for.
func (l *Login) Summary() string {
	words := map[Outcome]string{Succeeded: "signed in", Waits: "login not finished yet", Suspended: "emailed link not opened yet"}
	return cmp.Or(l.Reason, words[l.Outcome], "login "+string(l.Outcome))
}

func (l *Login) isFailure() bool {
	return l.Outcome == Failed || l.Outcome == TimedOut || l.Outcome == Refused
}
