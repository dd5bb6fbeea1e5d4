// Package notify emails users when the security settings of their account change, and when they are
// invited.
//
// notifier.go decides who is notified of the changes that account.Editor reports, invitation.go prepares
// invitations, and message.go composes the emails. Both are jobs, whose email is composed when package
// outbox sends it. docs/guides/notifications.md describes the feature for operators.
package notify

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/outbox"
	"sojourn/cts/job"
	"sojourn/cts/token"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// TemplateName is the name of the email template with which a realm overrides the built-in text.
const TemplateName = "securityNotification"

// Config holds the dependencies of a Notifier. Every field is required.
type Config struct {
	// Prepare returns the write that queues a job.
	Prepare func(job.Job) (token.Put, error)
	// Destination names the mail server. Its result is empty if this member cannot send email.
	Destination func() string
	Now         func() time.Time
	Settings    func(context.Context, realm.Name) (*realm.Settings, error)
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
	Log        *slog.Logger
}

// Notifier prepares and composes security notifications and invitations. It is safe for concurrent use.
type Notifier struct {
	config       Config
	translations map[string]translation
}

// notification describes an account change to report to the account owner. It holds no credentials. Its
// JSON is the payload of a job.
type notification struct {
	Realm     realm.Name `json:"realm"`
	User      string     `json:"user"`
	GivenName string     `json:"givenName"`
	To        string     `json:"to"`
	Languages []string   `json:"languages"`
	Changes   []string   `json:"changes"` // from changeNames
	Origin    origin     `json:"origin"`
	At        time.Time  `json:"at"`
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

// New returns a Notifier.
func New(c Config) (*Notifier, error) {
	translations, err := loadTranslations()
	if err != nil {
		return nil, err
	}
	return &Notifier{config: c, translations: translations}, nil
}

// Prepare returns the writes that queue the emails about a security-relevant change of an account, so
// that they can be committed with the change. There are none for other changes, new or deleted accounts, and imports.
// It does no I/O.
func (n *Notifier) Prepare(e account.Event) ([]token.Put, error) {
	if e.Actor.Bulk || e.Before.Name == "" || e.After.Name == "" || !e.Changes.NeedStrongestLogin() || n.config.Destination() == "" {
		return nil, nil
	}
	notif := notification{
		Realm: e.After.Realm, User: e.After.Name, GivenName: givenNameOf(e.Before),
		// Write the notification in the language that the account had before the reported change,
		// so that an attacker cannot switch the email to a language that the owner cannot read.
		Languages: preferredLanguages(e.Before),
		Changes:   changeNames(e.Changes), Origin: n.originOf(e), At: n.config.Now(),
	}
	var puts []token.Put
	for _, to := range recipientsOf(e) {
		notif.To = to
		put, err := n.prepareJob(job.Job{Kind: outbox.Notification, Realm: notif.Realm, Subject: notif.User}, notif)
		if err != nil {
			return nil, err
		}
		puts = append(puts, put)
	}
	return puts, nil
}

// givenNameOf returns a user's given name, shortened so that it cannot make a job too large to store.
func givenNameOf(user identity.Identity) string {
	return fmt.Sprintf("%.2000s", user.FirstValue("givenName"))
}

func (n *Notifier) prepareJob(j job.Job, payload any) (put token.Put, err error) {
	j.Destination = n.config.Destination()
	if j.Payload, err = json.Marshal(payload); err != nil {
		return put, err
	}
	return n.config.Prepare(j)
}

// recipientsOf returns the valid email addresses that the account had before the change, and the one after it.
func recipientsOf(e account.Event) (recipients []string) {
	standard := []string{e.Before.FirstValue(identity.AttributeEmail), e.After.FirstValue(identity.AttributeEmail)}
	for _, value := range append(standard, e.Changes.FormerRecipients[:min(len(e.Changes.FormerRecipients), 1)]...) {
		address, err := mail.NormalizeAddress(value)
		if err == nil && !slices.ContainsFunc(recipients, func(other string) bool { return strings.EqualFold(other, address) }) {
			recipients = append(recipients, address)
		}
	}
	return recipients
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

// Compose returns the email of a job that this package has prepared. It returns job.ErrObsolete if the
// realm sends no notifications.
func (n *Notifier) Compose(ctx context.Context, j job.Job) (m mail.Message, err error) {
	if j.Kind == outbox.Invitation {
		m, err = n.composeInvitation(ctx, j)
	} else {
		m, err = n.composeNotification(ctx, j)
	}
	m.ID = hex.EncodeToString(j.ID[:])
	return m, err
}

var errMalformed = errors.New("the stored email is malformed")

func (n *Notifier) composeNotification(ctx context.Context, j job.Job) (mail.Message, error) {
	var notif notification
	if json.Unmarshal(j.Payload, &notif) != nil {
		return mail.Message{}, job.Permanent(errMalformed)
	}
	settings, override, err := n.readRealm(ctx, notif.Realm, TemplateName)
	if err != nil {
		return mail.Message{}, err
	}
	if !settings.Account.Notifications {
		return mail.Message{}, job.ErrObsolete
	}
	m := n.composeMessage(notif, settings, n.decodeTemplate(notif.Realm, TemplateName, override))
	m.To = notif.To
	m.Account = string(notif.Realm.Key()) + "\x00" + identity.Key(notif.User)
	return m, nil
}

// readRealm returns a realm's settings and its stored template, which is nil if there is none.
func (n *Notifier) readRealm(ctx context.Context, r realm.Name, templateName string) (*realm.Settings, json.RawMessage, error) {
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
