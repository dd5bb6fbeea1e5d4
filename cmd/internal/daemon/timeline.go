package daemon

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/outbox"
	"sojourn/cts/job"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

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
