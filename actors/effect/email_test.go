package effect

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// outbox is a Mailer that records the messages.
type outbox struct {
	mu    sync.Mutex
	mails []mail.Message
	err   error
}

func (o *outbox) Send(m mail.Message) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.err == nil {
		o.mails = append(o.mails, m)
	}
	return o.err
}

func TestSendMail(t *testing.T) {
	docs, box := &catalogtest.Store{}, &outbox{}
	docs.Put(realm.KindEmailTemplate, "welcome", `{"defaultLocale":"fr","from":"A <a@b.example>",
		"subject":{"en":"Hello {{object.givenName}}","fr":"Bonjour"},"message":{"en":"<p>{{object.link}}</p>","fr":"<p>bonjour</p>"}}`)
	docs.Put(realm.KindEmailTemplate, "off", `{"enabled":false,"subject":{"en":"x"},"message":{"en":"x"}}`)
	docs.Put(realm.KindEmailTemplate, "broken", `{"subject":{"en":"x"},"message":{"en":"{{#if x}}"}}`)
	docs.Put(realm.KindEmailTemplate, "set", `{"from":"&{esv.from}","subject":{"en":"&{esv.site|Us}"},"message":{"en":"x"}}`)
	operator := map[string]string{}
	value := func(name string) (string, bool) { text, ok := operator[name]; return text, ok }
	e := &Runner{config: Config{Mail: box, Documents: docs, LookupPlaceholder: value, Logger: slog.New(slog.DiscardHandler)}}
	once := Invocation{Journey: journey.ID{1}, Step: 2, Digest: [16]byte{3}, Expires: time.Now().Add(time.Minute)}
	send := func(o Invocation, s node.SendMail) (node.MailSent, error) {
		result, err := e.Run(t.Context(), o, realm.Root, s)
		sent, _ := result.(node.MailSent)
		return sent, err
	}
	to := func(template, address string, locales ...string) node.SendMail {
		return node.SendMail{To: address, Template: template, Locales: locales, Values: map[string]any{"givenName": "Ann", "link": mail.Secret("https://x/?a&b")}}
	}

	for _, locale := range []string{"en-GB", "de"} {
		if sent, err := send(once, to("welcome", "ann@example.com", locale)); err != nil || !sent.OK {
			t.Fatalf("%s: %+v, %v", locale, sent, err)
		}
	}
	english, french := box.mails[0], box.mails[1]
	if english.Subject != "Hello Ann" || english.Body != "<p>https://x/?a&amp;b</p>" || english.From != "A <a@b.example>" || french.Body != "<p>bonjour</p>" {
		t.Errorf("sent %q %q %q, %q", english.Subject, english.Body, english.From, french.Body)
	}
	if english.ID == "" || english.ID != french.ID {
		t.Errorf("a repeated step changed the email's ID from %q to %q", english.ID, french.ID)
	}
	others := []Invocation{{Journey: journey.ID{2}, Step: 2, Digest: [16]byte{3}}, {Journey: journey.ID{1}, Step: 3, Digest: [16]byte{3}}, {Journey: journey.ID{1}, Step: 2, Digest: [16]byte{4}}}
	for _, o := range others {
		if _, err := send(o, to("welcome", "ann@example.com", "en")); err != nil {
			t.Fatal(err)
		}
	}
	ids := map[string]bool{}
	for _, m := range box.mails {
		ids[m.ID] = true
	}
	if len(ids) != 1+len(others) {
		t.Errorf("got %d distinct IDs for %d emails", len(ids), 1+len(others))
	}

	for _, from := range []string{"", "Us <us@example.com>"} {
		if from != "" {
			operator["esv.from"], operator["esv.site"] = from, "Ours"
		}
		if _, err := send(once, to("set", "ann@example.com", "en")); err != nil {
			t.Fatal(err)
		}
		if m := box.mails[len(box.mails)-1]; m.From != from || m.Subject != map[bool]string{true: "Us", false: "Ours"}[from == ""] {
			t.Errorf("with %v: %q, from %q", operator, m.Subject, m.From)
		}
	}

	before := len(box.mails)
	for name, c := range map[string]struct {
		mail  node.SendMail
		fault string
	}{
		"no template":             {to("nothing", "ann@example.com"), "no email template"},
		"switched off":            {to("off", "ann@example.com"), "is disabled"},
		"broken":                  {to("broken", "ann@example.com"), "is not closed"},
		"no address":              {to("welcome", "ann"), ""},
		"a header in the address": {to("welcome", "ann@example.com\r\nBcc: bob@example.com"), ""},
		"two addresses":           {to("welcome", "ann@example.com, bob@example.com"), ""},
	} {
		sent, err := send(once, c.mail)
		if err != nil || sent.OK || (c.fault == "") != (sent.ErrorMessage == "") || !strings.Contains(sent.ErrorMessage, c.fault) {
			t.Errorf("%s: %+v, %v", name, sent, err)
		}
	}
	if len(box.mails) != before {
		t.Error("an invalid email was sent")
	}
	var away *unavailable.Error
	box.err = &unavailable.Error{Reason: "full"}
	if _, err := send(once, to("welcome", "ann@example.com")); !errors.As(err, &away) {
		t.Errorf("full queue: got %v, want an unavailable.Error", err)
	}
	e.config.Mail = nil
	if sent, err := send(once, to("welcome", "ann@example.com")); err != nil || !strings.Contains(sent.ErrorMessage, "mail.host") {
		t.Errorf("without a server: %+v, %v", sent, err)
	}
	e.config.Mail, e.config.Documents = box, failingDocuments{docs}
	if _, err := send(once, to("welcome", "ann@example.com")); !errors.As(err, &away) {
		t.Errorf("store unavailable: got %v, want an unavailable.Error", err)
	}
	if len(box.mails) != before {
		t.Error("an email was sent despite the errors")
	}
}

// failingDocuments is a store that is unavailable.
type failingDocuments struct{ *catalogtest.Store }

func (failingDocuments) Document(context.Context, realm.DocumentKind, realm.Name, string) (realm.Document, error) {
	return realm.Document{}, &unavailable.Error{Reason: "no quorum"}
}

// A node's own message text is sent as HTML if it contains tags. An SMTP password from the operator's file
// overrides the one in the node.
func TestSendText(t *testing.T) {
	box := &outbox{}
	value := func(name string) (string, bool) { return "of the file", name == "am.password" }
	e := &Runner{config: Config{Mail: box, LookupPlaceholder: value, Logger: slog.New(slog.DiscardHandler)}}
	server := mail.Server{Host: "smtp.example.org", Password: "of the node"}
	for text, html := range map[string]bool{"Code: 123456": false, "1 < 2 and 3 > 2": false, "123456.</p><p>Bye": true} {
		for label, password := range map[string]mail.Secret{"": "of the node", "am.password": "of the file", "am.other": "of the node"} {
			sent, err := e.Run(t.Context(), Invocation{}, realm.Root, node.SendMessage{To: " ann@example.com", Subject: "S", Body: mail.Secret(text), Server: server, PasswordLabel: label})
			m := box.mails[len(box.mails)-1]
			if err != nil || sent != (node.MailSent{OK: true}) || m.To != "ann@example.com" || m.Body != text || m.HTML != html || m.Server.Password != password {
				t.Errorf("%s, %s: %+v, %v, HTML %v", text, label, sent, err, m.HTML)
			}
		}
	}
	for _, to := range []string{"", "ann", "ann@example.com, bob@example.com"} {
		if sent, err := e.Run(t.Context(), Invocation{}, realm.Root, node.SendMessage{To: to}); err != nil || sent != (node.MailSent{}) || box.mails[len(box.mails)-1].To != "" {
			t.Errorf("to %q: %+v, %v", to, sent, err)
		}
	}
	docs := &catalogtest.Store{}
	docs.Put(realm.KindWebhook, "texts", `{}`)
	e.config.Documents = docs
	for webhook, want := range map[string]node.MailSent{"texts": {OK: true}, "others": {ErrorMessage: `the realm has no webhook "others" to deliver the message: create it, or change smsGatewayImplementationClass`}} {
		sent, err := e.Run(t.Context(), Invocation{}, realm.Root, node.SendMessage{To: "+15550109999", Body: "x", Webhook: webhook})
		if m := box.mails[len(box.mails)-1]; err != nil || sent != want || m.Webhook != "texts" && want.OK || m.To != "+15550109999" && want.OK {
			t.Errorf("webhook %s: got %+v, %v", webhook, sent, err)
		}
	}
	box.err = &mail.PermanentError{Reason: "no server"}
	if sent, err := e.Run(t.Context(), Invocation{}, realm.Root, node.SendMessage{}); err != nil || sent != (node.MailSent{ErrorMessage: "no server"}) {
		t.Errorf("got %+v, %v; want a permanent failure to be reported in ErrorMessage", sent, err)
	}
}
