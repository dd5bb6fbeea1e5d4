// Package notify emails users when the security settings of their account change, and when they are
// invited.
//
// notifier.go queues the changes that account.Editor reports and decides who is notified, message.go
// composes the email, and log.go limits how much is logged about failures. docs/guides/notifications.md
// describes the feature for operators.
package notify

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// TemplateName is the name of the email template with which a realm overrides the built-in text.
const TemplateName = "securityNotification"

const (
	// maxQueued limits the number of queued notifications. Further notifications are dropped.
	maxQueued = 1024
	// readTimeout limits one attempt to read a realm's settings and email template. retryInterval
	// is the pause between attempts.
	readTimeout   = 10 * time.Second
	retryInterval = time.Second
)

// Config holds the dependencies of a Notifier. Every field is required.
type Config struct {
	// Send queues an email for delivery.
	Send     func(mail.Message) error
	Settings func(context.Context, realm.Name) (*realm.Settings, error)
	// Document reads a realm's email template. It returns realm.ErrNoDocument if there is none.
	Document func(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// Value resolves a placeholder in a template, such as &{esv.mail.from}.
	Value func(name string) (string, bool)
	// Site is this server's public host name. Notification emails mention it, so that users know
	// which site their account belongs to.
	Site string
	// UserSuffix is the base DN at the end of every universal ID, the LDAP DN by which PingAM
	// identifies a user. It is needed to recognize changes that the account's owner made.
	UserSuffix string
	// Log receives a line for each failed notification. Pass a logger wrapped with ThrottleLog, so
	// that an SMTP outage does not flood the log.
	Log *slog.Logger
}

// Notifier sends security notifications in the background. It is safe for concurrent use. Queued
// notifications are only in memory.
type Notifier struct {
	config       Config
	translations map[string]translation
	queue        chan notification
	cancel       context.CancelFunc
	done         chan struct{}
}

// notification describes an account change to report to the account owner. It holds no credentials.
type notification struct {
	realm           realm.Name
	user, givenName string
	recipients      []string
	languages       []string
	changes         account.Changes
	origin          origin
	at              time.Time
}

// origin specifies who made a change.
type origin string

const (
	byUser          origin = "user"
	byAdministrator origin = "administrator"
	// byJourney means that a journey changed the account during a login in which the account's
	// owner was not the identified user: the login had identified someone else, or nobody.
	byJourney origin = "journey"
)

// New starts a Notifier. Close stops it.
func New(c Config) (*Notifier, error) {
	translations, err := loadTranslations()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &Notifier{config: c, translations: translations, queue: make(chan notification, maxQueued), cancel: cancel, done: make(chan struct{})}
	go n.run(ctx)
	return n, nil
}

// Close stops the Notifier and discards its queue.
func (n *Notifier) Close() {
	n.cancel()
	<-n.done
}

// Notify queues an email that notifies a user of a security-relevant change of their account. It
// ignores other changes, new accounts and imports. It never blocks, and drops the email if the
// queue is full.
func (n *Notifier) Notify(e account.Event) {
	if e.Actor.Bulk || e.Before.Name == "" || !e.Changes.NeedStrongestLogin() {
		return
	}
	notif := notification{
		realm: e.After.Realm, user: e.After.Name, givenName: e.Before.FirstValue("givenName"), recipients: recipientsOf(e),
		// Write the notification in the language that the account had before the reported change,
		// so that an attacker cannot switch the email to a language that the owner cannot read.
		languages: preferredLanguages(e.Before),
		changes:   e.Changes, origin: n.originOf(e), at: time.Now(),
	}
	if len(notif.recipients) == 0 {
		return
	}
	select {
	case n.queue <- notif:
	default:
		n.config.Log.Warn("security notification dropped: the queue is full", "realm", notif.realm, "user", notif.user)
	}
}

// recipientsOf returns the account's valid email address before the change, and the one after it if that differs.
func recipientsOf(e account.Event) []string {
	var recipients []string
	for _, user := range []identity.Identity{e.Before, e.After} {
		if address, err := mail.NormalizeAddress(user.FirstValue(identity.AttributeEmail)); err == nil {
			recipients = append(recipients, address)
		}
	}
	return slices.CompactFunc(recipients, strings.EqualFold)
}

// originOf reports whether an account was changed by its owner, by another user's login or by an
// administrator.
func (n *Notifier) originOf(e account.Event) origin {
	switch {
	case realm.IsSameUser(e.Actor.Cause.By, e.After.Realm.UniversalID(e.Before.Name, n.config.UserSuffix)):
		return byUser
	case e.Actor.Login != identity.Digest{}:
		return byJourney
	}
	return byAdministrator
}

// run delivers the queued notifications one at a time until ctx ends, and logs those that fail.
func (n *Notifier) run(ctx context.Context) {
	defer close(n.done)
	for {
		select {
		case <-ctx.Done():
			return
		case notif := <-n.queue:
			if err := n.deliver(ctx, notif); err != nil && ctx.Err() == nil {
				n.config.Log.Warn("security notification not sent", "realm", notif.realm, "user", notif.user, "err", err)
			}
		}
	}
}

// deliver passes a notification's emails to the sender. It waits while the store is unavailable, as it
// is during a leader election.
func (n *Notifier) deliver(ctx context.Context, notif notification) error {
	settings, override, err := n.readRealm(ctx, notif.realm, TemplateName)
	for isTemporary(err) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryInterval):
		}
		settings, override, err = n.readRealm(ctx, notif.realm, TemplateName)
	}
	if err != nil || !settings.Account.Notifications {
		return err
	}
	m := n.composeMessage(notif, settings, n.decodeTemplate(notif.realm, TemplateName, override))
	m.Account = string(notif.realm.Key()) + "\x00" + identity.Key(notif.user)
	for _, to := range notif.recipients {
		m.ID, m.To = rand.Text(), to
		if err := n.config.Send(m); err != nil {
			return err
		}
	}
	return nil
}

func isTemporary(err error) bool {
	_, isOutage := errors.AsType[*unavailable.Error](err)
	return isOutage || errors.Is(err, context.DeadlineExceeded)
}

// readRealm returns a realm's settings and its stored template, which is nil if there is none.
func (n *Notifier) readRealm(ctx context.Context, r realm.Name, templateName string) (*realm.Settings, json.RawMessage, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	settings, err := n.config.Settings(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	template, err := n.config.Document(ctx, realm.KindEmailTemplate, r, templateName)
	if errors.Is(err, realm.ErrNoDocument) {
		return settings, nil, nil
	}
	return settings, template.Body, err
}

// decodeTemplate returns a realm's template, or nil if the built-in text applies: a template that is
// disabled or invalid must not suppress notifications.
func (n *Notifier) decodeTemplate(r realm.Name, name string, stored json.RawMessage) *mail.Template {
	if stored == nil {
		return nil
	}
	template, err := mail.DecodeTemplate(node.ResolveDocument(stored, n.config.Value))
	switch {
	case err != nil:
		n.config.Log.Warn("invalid email template: using the built-in text", "realm", r, "template", name, "err", err)
		return nil
	case !template.Enabled:
		return nil
	case template.HasUnresolvedSender():
		n.config.Log.Warn("the template's sender has an unresolved placeholder: using mail.from", "realm", r, "template", name)
		template.From = ""
	}
	return &template
}
