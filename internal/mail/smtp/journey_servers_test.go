package smtp_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
)

// listed is an operator's allowlist with one SMTP server.
type listed struct {
	*server

	address string
}

func (l listed) AllowsHost(host, port string) bool { return l.address == net.JoinHostPort(host, port) }

func (l listed) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return l.dial(ctx, network, address)
}

// A journey's own SMTP server is used only if the operator has allowed it. Otherwise the email goes through the
// deployment's server, with the deployment's sender address.
func TestJourneySMTPServerMustBeAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := newServer(t, func(*server) {}), newServer(t, func(*server) {})
		others := listed{theirs, "smtp.example.org:25"}
		both, out := newSender(t, ours, func(c *smtp.Config) { c.JourneyDialer = others })
		alone, _ := newSender(t, ours, func(c *smtp.Config) { c.Host, c.From, c.JourneyDialer = "", "", others })

		m := message("a1")
		m.Server = mail.Server{Host: "smtp.example.org", Port: 25, TLS: "none", From: "codes@example.org"}
		for _, s := range []*retrier{both, alone} {
			send(t, s, m)
			if got := theirs.wait(); !strings.Contains(got.from, "<codes@example.org>") {
				t.Errorf("the journey's server received an email from %s, want the journey's sender", got.from)
			}
		}
		if ours.connectionCount() != 0 {
			t.Error("the deployment's server was also contacted")
		}

		for id, change := range map[string]func(*mail.Server){
			"b1": func(s *mail.Server) { s.Port = 26 },
			"b2": func(s *mail.Server) { s.Host = "127.0.0.1" },
			"b3": func(s *mail.Server) { s.From = "" },
		} {
			m := m
			m.ID = id
			change(&m.Server)
			before := theirs.connectionCount()
			send(t, both, m)
			if got := ours.wait(); !strings.Contains(got.from, "<no-reply@example.com>") {
				t.Errorf("%s: the deployment's server received an email from %s, want the deployment's sender", id, got.from)
			}
			var unsent *mail.PermanentError
			for _, to := range []string{m.To, ""} { // an empty recipient gets the same error
				if m.To = to; !errors.As(alone.Send(m), &unsent) || !strings.Contains(unsent.Reason, "mail.host") {
					t.Errorf("%s: without a deployment server, got %v; want a PermanentError that mentions mail.host", id, unsent)
				}
			}
			if theirs.connectionCount() != before {
				t.Errorf("%s: the journey's server was contacted although its settings are not allowed", id)
			}
		}
		if text := out.String(); !strings.Contains(text, "smtp.example.org:26 is not listed in scripts.hosts") {
			t.Errorf("the log does not report the unlisted server: %s", text)
		}
	})
}

// gateway is a webhook gateway that refuses every message.
type gateway struct{}

func (gateway) Deliver(_ context.Context, m mail.Message) error { return errors.New("refused " + m.To) }

func TestWebhookMessageNeedsNoSMTPServer(t *testing.T) {
	sender, _ := newSender(t, nil, func(c *smtp.Config) { *c = smtp.Config{Gateway: gateway{}, Log: c.Log} })
	m := mail.Message{To: "+15550109999", Realm: "/alpha", Webhook: "texts"}
	destination, err := sender.Route(m)
	if got := fmt.Sprint(destination, err, sender.Deliver(t.Context(), m)); got != "webhook texts in /alpha<nil> refused +15550109999" {
		t.Errorf("got %s", got)
	}
}
