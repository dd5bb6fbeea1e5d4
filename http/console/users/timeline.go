package users

import (
	"slices"

	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
)

// maxEventsPerUser limits the timeline on a user's page.
const maxEventsPerUser = 20

// timeline is a user's latest events, newest first.
type timeline []event

// event is an entry of a timeline. Row is set for a login.
type event struct {
	logbook.Event

	Row *logins.Row
}

func fetchTimeline(r *ui.Request, username string) (timeline, error) {
	events, err := r.Client.UserTimeline(r.Context(), r.RealmPath(), username, maxEventsPerUser)
	t := make(timeline, len(events))
	for i, e := range events {
		t[i].Event = e
		if e.Login != nil {
			t[i].Row = new(logins.NewRow(r, *e.Login))
		}
	}
	return t, err
}

func (t timeline) latest(matches func(event) bool) *event {
	if i := slices.IndexFunc(t, matches); i >= 0 {
		return &t[i]
	}
	return nil
}

// lastFailed returns the latest event of one of the given kinds if it has failed, and otherwise nil.
func (t timeline) lastFailed(kinds ...logbook.EventKind) *event {
	if e := t.latest(func(e event) bool { return slices.Contains(kinds, e.Kind) }); e != nil && e.Failed {
		return e
	}
	return nil
}

// UnsentEmail returns the latest email if it has not been sent.
func (t timeline) UnsentEmail() *event { return t.lastFailed(logbook.EmailEvent) }

// LastSuccess returns the most recent successful login, or nil.
func (t timeline) LastSuccess() *event {
	return t.latest(func(e event) bool { return e.Row != nil && e.Row.Outcome == logbook.Succeeded })
}

// Label names the event's kind.
func (e event) Label() string {
	return map[logbook.EventKind]string{
		logbook.LoginEvent: "Login", logbook.RefusalEvent: "Refused", logbook.EmailEvent: "Message", logbook.ChangeEvent: "Change",
		logbook.AccessEvent: "Application", logbook.GapEvent: "Incomplete",
	}[e.Kind]
}
