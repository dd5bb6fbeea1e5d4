// Package notify emails users when the security settings of their account change.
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
	// maxQueued limits the changes that wait for their realm's settings to be read.
	maxQueued = 1024
	// readTimeout limits one attempt to read the settings and the template, and retryInterval is the
	// pause before the next.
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
	// Site is the host name under which users know this server.
	Site string
	// UserSuffix is the suffix of universal IDs.
	UserSuffix string
	// Log receives a line for each failure: see ThrottleLog.
	Log *slog.Logger
}

// Notifier sends security notifications in the background. It is safe for concurrent use. Queued
// notifications are only in memory.
type Notifier struct {
	config Config
	texts  map[string]texts
	queue  chan notification
	cancel context.CancelFunc
	done   chan struct{}
}

// notification is a change to report. It holds no credentials.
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
	// byJourney is a journey that ran for another user, or had identified no user.
	byJourney origin = "journey"
)

// New starts a Notifier. Close stops it.
func New(c Config) (*Notifier, error) {
	texts, err := loadTexts()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &Notifier{config: c, texts: texts, queue: make(chan notification, maxQueued), cancel: cancel, done: make(chan struct{})}
	go n.run(ctx)
	return n, nil
}

// Close stops the Notifier and discards its queue.
func (n *Notifier) Close() {
	n.cancel()
	<-n.done
}

// Notify queues the notification for a stored change, if it needs one. It never blocks.
func (n *Notifier) Notify(e account.Event) {
	if e.Actor.Bulk || e.Before.Name == "" || !e.Changes.NeedStrongestLogin() {
		return
	}
	next := notification{
		realm: e.After.Realm, user: e.After.Name, givenName: firstValue(e.Before, "givenName"), recipients: recipientsOf(e),
		// The edit itself must not switch the email to a language that the owner cannot read.
		languages: preferredLanguages(e.Before),
		changes:   e.Changes, origin: n.originOf(e), at: time.Now(),
	}
	if len(next.recipients) == 0 {
		return
	}
	select {
	case n.queue <- next:
	default:
		n.config.Log.Warn("security notification dropped: the queue is full", "realm", next.realm, "user", next.user)
	}
}

// recipientsOf returns the account's valid email address before the change, and the one after it if that differs.
func recipientsOf(e account.Event) []string {
	var recipients []string
	for _, who := range []identity.Identity{e.Before, e.After} {
		if address, err := mail.NormalizeAddress(firstValue(who, identity.AttributeEmail)); err == nil {
			recipients = append(recipients, address)
		}
	}
	return slices.CompactFunc(recipients, strings.EqualFold)
}

func firstValue(who identity.Identity, attribute string) string {
	if values := who.Values(attribute); len(values) > 0 {
		return values[0]
	}
	return ""
}

func (n *Notifier) originOf(e account.Event) origin {
	switch {
	case realm.IsSameUser(e.Actor.Cause.By, e.After.Realm.UniversalID(e.After.Name, n.config.UserSuffix)):
		return byUser
	case e.Actor.Login != identity.Digest{}:
		return byJourney
	}
	return byAdministrator
}

func (n *Notifier) run(ctx context.Context) {
	defer close(n.done)
	for {
		select {
		case <-ctx.Done():
			return
		case next := <-n.queue:
			if err := n.deliver(ctx, next); err != nil && ctx.Err() == nil {
				n.config.Log.Warn("security notification not sent", "realm", next.realm, "user", next.user, "err", err)
			}
		}
	}
}

// deliver passes a notification's emails to the sender. It waits while the store is unavailable, as it
// is during a leader election.
func (n *Notifier) deliver(ctx context.Context, next notification) error {
	settings, override, err := n.readRealm(ctx, next.realm)
	for isTemporary(err) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryInterval):
		}
		settings, override, err = n.readRealm(ctx, next.realm)
	}
	if err != nil || !settings.Account.Notifications {
		return err
	}
	m := n.composeMessage(next, settings.Locale, n.decodeTemplate(next.realm, override))
	m.Account = string(next.realm.Key()) + "\x00" + identity.Key(next.user)
	for _, to := range next.recipients {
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
func (n *Notifier) readRealm(ctx context.Context, r realm.Name) (*realm.Settings, json.RawMessage, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	settings, err := n.config.Settings(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	template, err := n.config.Document(ctx, realm.KindEmailTemplate, r, TemplateName)
	if errors.Is(err, realm.ErrNoDocument) {
		return settings, nil, nil
	}
	return settings, template.Body, err
}

// decodeTemplate returns a realm's template, or nil if the built-in text applies: a template that is
// disabled or invalid must not suppress notifications.
func (n *Notifier) decodeTemplate(r realm.Name, stored json.RawMessage) *mail.Template {
	if stored == nil {
		return nil
	}
	template, err := mail.DecodeTemplate(node.ResolveDocument(stored, n.config.Value))
	switch {
	case err != nil:
		n.config.Log.Warn("invalid email template: security notifications use the built-in text", "realm", r, "template", TemplateName, "err", err)
		return nil
	case !template.Enabled:
		return nil
	case template.HasUnresolvedSender():
		n.config.Log.Warn("the template's sender has an unresolved placeholder: security notifications use mail.from", "realm", r, "template", TemplateName)
		template.From = ""
	}
	return &template
}
