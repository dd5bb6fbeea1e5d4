package effect

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"regexp"

	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Mailer takes mails to be sent.
type Mailer interface {
	// Send takes a mail over; it does not wait until the mail has arrived, so
	// that nobody can tell by the time who was written to. The error is a
	// *unavailable.Error when too many mails wait, and a *mail.UnsentError when
	// there is no server for this one. A mail to nobody ends there.
	Send(m mail.Message) error
}

// Documents is where the templates of mails are read. It returns realm.ErrNoDocument
// when there is none with an id.
type Documents interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
}

// sendMail makes a mail of a realm's template and hands it over. A step that is
// run again sends the mail again, under the same id: mail programs take the two
// for one, and so does a member that has just sent it.
func (e *Runner) sendMail(ctx context.Context, once Once, r realm.Name, s node.SendMail) (node.MailSent, error) {
	if e.config.Mail == nil {
		return node.MailSent{Fault: "no SMTP server is configured: set mail.host"}, nil
	}
	template, err := e.template(ctx, r, s.Template)
	fault, refused := errors.AsType[*templateError](err)
	switch {
	case refused:
		return node.MailSent{Fault: fault.Error()}, nil
	case err != nil:
		return node.MailSent{}, err
	}
	to, err := mail.NormalizeAddress(s.To)
	if err != nil {
		e.config.Logger.Warn("cannot send email", "realm", r, "template", s.Template, "err", err)
		return node.MailSent{}, nil
	}
	locales := append(append([]string(nil), s.Locales...), template.DefaultLocale)
	values := map[string]any{"site": e.config.Host}
	maps.Copy(values, s.Values)
	m := template.Render(to, func(texts map[string]string) string { return node.Localize(texts, locales, "") }, values)
	id := once.mark("mail", string(r), s.Template, s.To)
	return e.handOver(m, id)
}

// sendText hands over a text that a node has put together.
func (e *Runner) sendText(ctx context.Context, once Once, r realm.Name, s node.SendText) (node.MailSent, error) {
	if e.config.Mail == nil {
		return node.MailSent{Fault: "no SMTP server is configured: set mail.host"}, nil
	}
	id := once.mark("text", string(r), s.To)
	if s.Webhook != "" {
		_, err := e.config.Documents.Document(ctx, realm.KindWebhook, r, s.Webhook)
		if errors.Is(err, realm.ErrNoDocument) {
			return node.MailSent{Fault: fmt.Sprintf("the realm has no webhook %q to deliver the message: create it, or change smsGatewayImplementationClass", s.Webhook)}, nil
		}
		if err != nil {
			return node.MailSent{}, err
		}
		return e.handOver(mail.Message{To: s.To, Subject: s.Subject, Body: string(s.Text), Realm: string(r), Webhook: s.Webhook}, id)
	}
	to, err := mail.NormalizeAddress(s.To)
	if err != nil && s.To != "" {
		e.config.Logger.Warn("cannot send a one-time code", "realm", r, "err", err)
	}
	if s.PasswordLabel != "" && e.config.Value != nil {
		if password, ok := e.config.Value(s.PasswordLabel); ok {
			s.Server.Password = mail.Secret(password)
		}
	}
	text := string(s.Text)
	return e.handOver(mail.Message{To: to, Subject: s.Subject, Body: text, HTML: tag.MatchString(text), Server: s.Server}, id)
}

// tag is what only HTML has.
var tag = regexp.MustCompile(`(?i)</?[a-z][^<>]*>`)

func (e *Runner) handOver(m mail.Message, id identity.Digest) (node.MailSent, error) {
	m.ID = hex.EncodeToString(id[:])
	err := e.config.Mail.Send(m)
	if unsent, ok := errors.AsType[*mail.PermanentError](err); ok {
		return node.MailSent{Fault: unsent.Reason}, nil
	}
	return node.MailSent{OK: err == nil && m.To != ""}, err
}

type templateError struct{ text string }

func (f *templateError) Error() string { return f.text }

// template reads a realm's template: it is asked for rarely, and small.
func (e *Runner) template(ctx context.Context, r realm.Name, name string) (mail.Template, error) {
	d, err := e.config.Documents.Document(ctx, realm.KindEmailTemplate, r, name)
	if errors.Is(err, realm.ErrNoDocument) {
		return mail.Template{}, &templateError{fmt.Sprintf("the realm has no email template %q", name)}
	}
	if err != nil {
		return mail.Template{}, err
	}
	t, err := mail.DecodeTemplate(node.ResolveDocument(d.Body, e.config.Value))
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
