package branding_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const invitationPath = "/branding/emails/edit?name=invitation"

func storeTemplate(s *consoletest.Server, name, body string) {
	s.Docs.PutDocument(s.T.Context(), realm.Document{Kind: realm.KindEmailTemplate, Realm: "/", ID: name, Body: []byte(body)}, realm.Precondition{})
}

func TestEditAndResetEmail(t *testing.T) {
	s, b := newServer(t, nil)
	storeTemplate(s, "resetPassword", apitest.BuiltInTemplate)
	b.Get("/branding/emails").Expect(http.StatusOK, "no SMTP server is configured", "Invitation", "Password reset")
	for name, afterReset := range map[string]string{"invitation": "", "resetPassword": apitest.BuiltInTemplate} {
		form, changes := b.Get("/branding/emails/edit?language=de&name="+name), url.Values{"subject": {markup}}
		expectFrame(t, form.Submit("Update the preview", changes), "&lt;script&gt;", "Hallo bjensen")
		form.Submit("Save changes", url.Values{"body": {"No link"}}).Expect(http.StatusBadRequest, "No link The body is invalid: users need the link")
		form.Submit("Save changes", url.Values{"subject": {"{{#if object.x}}"}}).Expect(http.StatusBadRequest, "The subject is invalid")
		expectHTML(t, form.Submit("Save changes", changes).Expect(http.StatusOK, "sojourn emails set "+name+" --language de --subject", "Edited"))
		form.Submit("Save changes", changes).Expect(http.StatusOK, "already has this text")
		expectHTML(t, form.Submit("Save changes", url.Values{"subject": {"Late"}}).Expect(http.StatusPreconditionFailed), `value="Late"`)

		stale := b.Get("/branding/emails/reset?name=" + name)
		b.Get("/branding/emails/edit?language=it&name="+name).Submit("Save changes", url.Values{"subject": {"Benvenuto"}}).Expect(http.StatusOK)
		stale.Submit("Reset", nil).Expect(http.StatusPreconditionFailed)
		b.Get("/branding/emails/reset?name="+name).Expect(http.StatusOK, "2 languages: de and it").Submit("Reset", nil).Expect(http.StatusOK, "Built-in")
		if got := storedDocument(s, realm.KindEmailTemplate, name); got != afterReset {
			t.Errorf("%s is %s after the reset", name, got)
		}
	}
}

func TestHTMLEmailStaysInItsFrame(t *testing.T) {
	s, b := newServer(t, nil)
	storeTemplate(s, "imported", `{"subject":{"en":"Hello"},"html":{"en":"\"></iframe>`+markup+`"}}`)
	expectFrame(t, b.Get("/branding/emails/preview?name=imported"), `sandbox srcdoc="&#34;&gt;&lt;/iframe&gt;`)
	expectHTML(t, b.Get("/branding/emails/edit?name=imported").Expect(http.StatusOK, "Body (HTML)"))
	b.Get("/branding/emails/reset?name=imported").Expect(http.StatusNotFound, "no built-in text")
}

func TestTestEmail(t *testing.T) {
	const button = "Send me a test email"
	_, unconfigured := newServer(t, nil)
	unconfigured.Get(invitationPath).Submit(button, nil).Expect(http.StatusConflict, "no SMTP server is configured")

	var sent []mail.Message
	var refusal error
	s, b := newServer(t, func(c *apitest.Config) {
		c.Admin.Emails.Delivery = func() wire.EmailDelivery { return wire.DeliverySMTP }
		c.Admin.Emails.Send = func(_ context.Context, m mail.Message) error {
			sent = append(sent, m)
			return refusal
		}
	})
	form := b.Get(invitationPath)
	expectHTML(t, form.Submit(button, url.Values{"subject": {"Unsaved"}}).Expect(http.StatusOK, "accepted the test email to chief@example.com"), `value="Unsaved"`)
	if len(sent) != 1 || sent[0].To != "chief@example.com" || sent[0].Subject != "[Test] Unsaved" || storedDocument(s, realm.KindEmailTemplate, "invitation") != "" {
		t.Fatalf("sent %d emails, or the wrong one, or stored it", len(sent))
	}

	token, _ := s.Login("/", "chief")
	response := s.Do(apitest.Request{Path: "/realm-config/sojourn/emails?_action=test", Cookie: token, Body: `{"to":"other@example.com","template":` + apitest.BuiltInTemplate + `}`})
	if response.Code != http.StatusBadRequest || !strings.Contains(response.Body.String(), "only to your own address") {
		t.Errorf("another recipient: got %d %s", response.Code, response.Body)
	}
	s.AddUser("/", "nomail", "administrator", func(user *identity.Identity) { delete(user.Attributes, "mail") })
	s.SignIn("/", "nomail").Get(invitationPath).Submit(button, nil).Expect(http.StatusConflict, "your account has no valid email address")

	refusal = errors.New("550 sender not allowed")
	for range 9 {
		form.Submit(button, nil).Expect(http.StatusBadGateway, "did not accept the test email: 550 sender not allowed")
	}
	if form.Submit(button, nil).Expect(http.StatusTooManyRequests, "10 per hour"); len(sent) != 10 {
		t.Errorf("%d attempts, want 10", len(sent))
	}
}

// BenchmarkEmailList measures the list, which reads no users and no OAuth clients.
func BenchmarkEmailList(b *testing.B) {
	s, browser := newServer(b, nil)
	for i := range 50 {
		storeTemplate(s, fmt.Sprint("template", i), apitest.BuiltInTemplate)
	}
	for b.Loop() {
		browser.Get("/branding/emails")
	}
}
