package effect

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"time"

	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Mailer queues emails for delivery.
type Mailer interface {
	// Send queues a message and returns without waiting for delivery, so that response times do not
	// reveal which accounts exist. It returns an *unavailable.Error if the queue is full, and a
	// *mail.PermanentError if there is no server for the message. A message without a recipient is
	// discarded.
	Send(m mail.Message) error
}

// codeLifetime is how long the delivery of a one-time code is retried. The node that verifies the code
// has its own limit, which the sending node does not know.
const codeLifetime = 15 * time.Minute

// DocumentReader reads email templates and webhooks. Document returns realm.ErrNoDocument if the
// document does not exist.
type DocumentReader interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
}

// sendTemplateEmail renders one of the realm's email templates and queues the message. A retried
// step sends the email again with the same message ID, so the queue and email clients
// can discard the duplicate.
func (e *Runner) sendTemplateEmail(ctx context.Context, inv Invocation, r realm.Name, s node.SendMail) (node.MailSent, error) {
	if e.config.Mail == nil {
		return node.MailSent{ErrorMessage: "no SMTP server is configured: set mail.host"}, nil
	}
	template, err := e.readEmailTemplate(ctx, r, s.Template)
	templateErr, isTemplateErr := errors.AsType[*templateError](err)
	switch {
	case isTemplateErr:
		return node.MailSent{ErrorMessage: templateErr.Error()}, nil
	case err != nil:
		return node.MailSent{}, err
	}
	to, err := mail.NormalizeAddress(s.To)
	if err != nil {
		e.config.Logger.Warn("cannot send email", "realm", r, "template", s.Template, "err", err)
		return node.MailSent{}, nil
	}
	locales := append(append([]string(nil), s.Locales...), template.DefaultLocale)
	m := template.Compose(to, mail.Content{
		Brand: mail.NewBrand(inv.Settings, e.config.Host), Values: s.Values, LinkLifetime: s.LinkLifetime,
		Localize: func(translations map[string]string) string { return node.Localize(translations, locales, "") },
	})
	m.Lifetime = s.LinkLifetime
	if s.Values[node.KeyOTP] != nil {
		m.Lifetime = codeLifetime
	}
	id := inv.idempotencyKey("mail", string(r), s.Template, s.To)
	return e.enqueueMessage(ctx, inv, m, r, id)
}

// sendTextMessage queues a message that a node has composed, such as a one-time code, for delivery
// by webhook or email.
func (e *Runner) sendTextMessage(ctx context.Context, inv Invocation, r realm.Name, s node.SendMessage) (node.MailSent, error) {
	if e.config.Mail == nil {
		return node.MailSent{ErrorMessage: "no SMTP server is configured: set mail.host"}, nil
	}
	id := inv.idempotencyKey("text", string(r), s.To)
	if s.Webhook != "" {
		_, err := e.config.Documents.Document(ctx, realm.KindWebhook, r, s.Webhook)
		if errors.Is(err, realm.ErrNoDocument) {
			return node.MailSent{ErrorMessage: fmt.Sprintf("the realm has no webhook %q to deliver the message: create it, or change smsGatewayImplementationClass", s.Webhook)}, nil
		}
		if err != nil {
			return node.MailSent{}, err
		}
		return e.enqueueMessage(ctx, inv, mail.Message{To: s.To, Subject: s.Subject, Body: string(s.Body), Webhook: s.Webhook, Lifetime: codeLifetime}, r, id)
	}
	to, err := mail.NormalizeAddress(s.To)
	if err != nil && s.To != "" {
		e.config.Logger.Warn("cannot send a one-time code", "realm", r, "err", err)
	}
	if s.PasswordLabel != "" && e.config.LookupPlaceholder != nil {
		if password, ok := e.config.LookupPlaceholder(s.PasswordLabel); ok {
			s.Server.Password = mail.Secret(password)
		}
	}
	body := string(s.Body)
	m := mail.Message{To: to, Subject: s.Subject, Body: body, HTML: htmlTagPattern.MatchString(body), Server: s.Server}
	if s.Layout.Language != "" { // also without a recipient, so that the response time does not reveal whether there is one
		m = mail.NewBrand(inv.Settings, e.config.Host).Apply(m, s.Layout)
	}
	m.Lifetime = codeLifetime
	return e.enqueueMessage(ctx, inv, m, r, id)
}

// htmlTagPattern matches an HTML tag. A message body that contains one is sent as HTML.
var htmlTagPattern = regexp.MustCompile(`(?i)</?[a-z][^<>]*>`)

// enqueueMessage passes m to the Mailer with the given message ID. A missing mail server is
// reported in the result, not as an error.
func (e *Runner) enqueueMessage(ctx context.Context, inv Invocation, m mail.Message, r realm.Name, id identity.Digest) (node.MailSent, error) {
	m.ID = hex.EncodeToString(id[:])
	m.Realm = string(r)
	m.User = inv.User
	m.Client = inv.clientAddressKey()
	m.Account = e.findBudgetAccount(ctx, inv, r, m)
	err := e.config.Mail.Send(m)
	if unsent, ok := errors.AsType[*mail.PermanentError](err); ok {
		return node.MailSent{ErrorMessage: unsent.Reason}, nil
	}
	return node.MailSent{OK: err == nil && m.To != ""}, err
}

type templateError struct{ message string }

func (e *templateError) Error() string { return e.message }

// readEmailTemplate reads a realm's email template and resolves its placeholders. It returns a
// *templateError if the template is missing, invalid or disabled. Templates are small and rarely
// needed, so they are not cached.
func (e *Runner) readEmailTemplate(ctx context.Context, r realm.Name, name string) (mail.Template, error) {
	d, err := e.config.Documents.Document(ctx, realm.KindEmailTemplate, r, name)
	if errors.Is(err, realm.ErrNoDocument) {
		return mail.Template{}, &templateError{fmt.Sprintf("the realm has no email template %q", name)}
	}
	if err != nil {
		return mail.Template{}, err
	}
	if e.config.UpgradeTemplate != nil {
		d.Body = e.config.UpgradeTemplate(name, d.Body)
	}
	t, err := mail.DecodeTemplate(node.ResolveDocument(d.Body, e.config.LookupPlaceholder))
	switch {
	case err != nil:
		return t, &templateError{fmt.Sprintf("template %q: %v", name, err)}
	case !t.Enabled:
		return t, &templateError{fmt.Sprintf("email template %q is disabled", name)}
	case t.HasUnresolvedSender():
		e.config.Logger.Warn("the placeholder in an email template's sender has no value: using mail.from", "realm", r, "template", name, "from", t.From)
		t.From = ""
	}
	return t, nil
}
