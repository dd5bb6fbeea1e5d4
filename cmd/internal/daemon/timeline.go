package daemon

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/outbox"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cts/job"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// loginQueries implements admin.Logins.
type loginQueries struct {
	logins.Cluster

	members memberAdmin
	now     func() time.Time
}

// Timeline returns a user's events from all members. It begins with a notice if some have not reported theirs.
func (l loginQueries) Timeline(ctx context.Context, q logbook.Query) ([]logbook.Event, error) {
	events, responded, err := l.Cluster.Timeline(ctx, q)
	if err != nil {
		return nil, err
	}
	members, err := l.members.store.Cluster.Members(ctx)
	if missing := l.members.nameMissing(members, responded); len(missing) > 0 {
		text := "events may be missing, because these members did not respond: " + strings.Join(missing, ", ")
		gap := logbook.Event{Time: l.now(), Kind: logbook.GapEvent, Realm: q.Realm, User: q.User, Text: text, Failed: true}
		events = logbook.Timeline(nil, append(events, gap), q.Limit)
	}
	return events, err
}

// recordAuthorization adds to a user's timeline that an OAuth client has got a code or a device's approval.
func (d *Daemon) recordAuthorization(r realm.Name, clientID, username, grantType string) {
	text := "opened with single sign-on"
	switch grantType {
	case realm.GrantTypeDeviceCode:
		text = "approved for a device"
	case realm.GrantTypePassword:
		text = "opened with the password grant"
	}
	d.logins.Events.Add(logbook.Event{Kind: logbook.AccessEvent, Realm: string(r), User: username, Application: clientID, Text: text})
}

// recordAccountChange adds a stored change to the timeline of its user. Imports and restores are left out,
// because one of them could displace all other changes.
func (d *Daemon) recordAccountChange(e account.Event) {
	user := existingVersion(e.Before, e.After)
	if e.Actor.Bulk || identity.IsPseudoRealm(user.Realm) {
		return
	}
	phrases := e.Describe()
	if len(phrases) == 0 {
		return
	}
	event := logbook.Event{Kind: logbook.ChangeEvent, Realm: string(user.Realm), Text: strings.Join(phrases, "; ")}
	if e.Actor.Tracking == "" {
		event.Author, _ = realm.ParseAuthor(e.Actor.Cause.By)
	} else if e.Actor.SelfService {
		event.Text += " (self-service)"
	}
	for _, event.User = range slices.Compact([]string{e.Before.Name, e.After.Name}) {
		d.logins.Events.Add(event)
	}
}

// recordDelivery adds the result of sending a message to the timeline of its user. It omits the subject, which
// may contain a code.
func (d *Daemon) recordDelivery(r outbox.Result) {
	what := cmp.Or(map[job.Kind]string{
		outbox.Invitation: "invitation", outbox.Notification: "security notification",
		outbox.UserMessage: "code or link", outbox.LoginMessage: "code or link",
	}[r.Job.Kind], "email")
	text := what + " sent to " + r.To
	switch {
	case r.WillRetry:
		text = what + " delayed: " + r.Failure
	case r.Failure != "":
		text = what + " not sent: " + r.Failure
	}
	d.logins.Events.Add(logbook.Event{Kind: logbook.EmailEvent, Realm: string(r.Job.Realm), User: r.Job.Subject, Text: text, Failed: r.Failure != ""})
}
