package smtp_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"mime/quotedprintable"
	netmail "net/mail"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// log captures a sender's log output.
type log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// retrier repeats a Sender's attempts in the background, and logs their errors, as the job queue does.
type retrier struct {
	*smtp.Sender
	t        testing.TB
	log      *slog.Logger
	attempts sync.WaitGroup

	mu     sync.Mutex
	counts counts
}

type counts struct{ Waiting, Sent, Failed int64 }

func (r *retrier) Metrics() counts {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.counts
}

func (r *retrier) Send(m mail.Message) error {
	if _, err := r.Route(m); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts.Waiting++
	r.attempts.Go(func() {
		outcome := &r.counts.Failed
		if r.deliverWithRetries(m) {
			outcome = &r.counts.Sent
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.counts.Waiting--
		*outcome++
	})
	return nil
}

func (r *retrier) deliverWithRetries(m mail.Message) bool {
	for delay := time.Second; ; delay = min(2*delay, time.Minute) {
		err := r.Deliver(r.t.Context(), m)
		if err == nil {
			return true
		}
		if _, isPermanent := errors.AsType[*mail.PermanentError](err); isPermanent {
			r.log.Error("giving up", "err", err)
			return false
		}
		level := slog.LevelWarn
		if _, needsOperator := errors.AsType[*mail.SetupError](err); needsOperator {
			level = slog.LevelError
		}
		r.log.Log(r.t.Context(), level, "will retry", "err", err)
		select {
		case <-time.After(delay):
		case <-r.t.Context().Done():
			return false
		}
	}
}

func newSender(t testing.TB, s *server, change func(*smtp.Config)) (*retrier, *log) {
	t.Helper()
	out := &log{}
	c := smtp.Config{
		Host: "127.0.0.1", TLS: smtp.NoTLS, From: "Accounts <no-reply@example.com>",
		Log: slog.New(slog.NewTextHandler(io.MultiWriter(out, t.Output()), nil)),
	}
	if s != nil {
		c.Dial = s.dial
	}
	change(&c)
	sender, err := smtp.New(c)
	if err != nil {
		t.Fatal(err)
	}
	r := &retrier{Sender: sender, t: t, log: c.Log}
	t.Cleanup(r.attempts.Wait)
	return r, out
}

func message(id string) mail.Message {
	return mail.Message{ID: id, To: "ann@example.org", Subject: "Grüße", Body: "<p>Hallo, <a href=\"https://a.example/?x=1&amp;y=2\">weiter</a></p>\n.\nEnde", HTML: true}
}

// An email arrives intact over each kind of connection.
func TestSend(t *testing.T) {
	security, authorities := certificate(t)
	for name, kind := range map[string]struct {
		server func(*server)
		sender func(*smtp.Config)
		user   string
	}{
		"in the clear": {func(*server) {}, func(*smtp.Config) {}, ""},
		"STARTTLS": {
			func(s *server) { s.tls, s.user = security, "robot s3cret" },
			func(c *smtp.Config) {
				withRobotAuth(authorities)(c)
			}, "robot s3cret",
		},
		"TLS": {
			func(s *server) { s.tls, s.implicit = security, true },
			func(c *smtp.Config) { c.TLS, c.RootCAs = smtp.ImplicitTLS, authorities }, "",
		},
		"TLS with a password": {
			func(s *server) { s.tls, s.implicit, s.user = security, true, "robot s3cret" },
			func(c *smtp.Config) {
				c.TLS, c.RootCAs, c.User, c.Password = smtp.ImplicitTLS, authorities, "robot", "s3cret"
			}, "robot s3cret",
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			server := newServer(t, kind.server)
			sender, out := newSender(t, server, kind.sender)
			if err := sender.Send(message("a1")); err != nil {
				t.Fatal(err)
			}
			got := server.wait()
			if !strings.Contains(got.from, "<no-reply@example.com>") || got.to != "TO:<ann@example.org>" || got.user != kind.user {
				t.Errorf("from %q to %q as %q", got.from, got.to, got.user)
			}
			m, err := netmail.ReadMessage(strings.NewReader(got.data))
			if err != nil {
				t.Fatal(err)
			}
			var decoder mime.WordDecoder
			subject, err := decoder.DecodeHeader(m.Header.Get("Subject"))
			if err != nil || subject != "Grüße" {
				t.Errorf("subject %q, %v", subject, err)
			}
			for header, want := range map[string]string{
				"From": `"Accounts" <no-reply@example.com>`, "To": "<ann@example.org>", "Message-Id": "<a1@example.com>",
				"Auto-Submitted": "auto-generated", "Bcc": "",
			} {
				if m.Header.Get(header) != want {
					t.Errorf("%s: %q, want %q", header, m.Header.Get(header), want)
				}
			}
			body, err := io.ReadAll(quotedprintable.NewReader(m.Body))
			if want := message("").Body; err != nil || strings.ReplaceAll(strings.TrimSpace(string(body)), "\r\n", "\n") != want {
				t.Errorf("body %q, %v", body, err)
			}
			if strings.Contains(out.String(), "ann@") || strings.Contains(out.String(), "s3cret") {
				t.Errorf("the log contains the recipient or the password: %s", out)
			}
		})
	}
}

// A temporary rejection is retried for long enough to pass greylisting. A permanent rejection is not retried, and
// is logged without the recipient's address.
func TestOnlyTemporaryRejectionsAreRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		server := newServer(t, func(s *server) {
			s.quirk = func(verb, rest string) string {
				switch {
				case verb != "RCPT":
				case strings.Contains(rest, "nobody"):
					return "550 5.1.1 nobody@example.org is nobody"
				case time.Since(begun) < 5*time.Minute:
					return "451 4.7.1 greylisted"
				}
				return ""
			}
		})
		sender, out := newSender(t, server, func(*smtp.Config) {})
		send(t, sender, message("a1"))
		server.wait()
		waitFor(t, func() bool { return sender.Metrics() == counts{Sent: 1} })
		if text := out.String(); !strings.Contains(text, "code 451 4.7.1") || strings.Contains(text, "ann@") {
			t.Errorf("want the reply code in the log, without the recipient: %s", text)
		}
		calls := server.connectionCount()
		m := message("a2")
		m.To = "nobody@example.org"
		send(t, sender, m)
		waitFor(t, func() bool { return sender.Metrics() == counts{Sent: 1, Failed: 1} })
		time.Sleep(time.Hour)
		if n := server.connectionCount() - calls; n != 1 {
			t.Errorf("got %d attempts for an unknown recipient, want 1", n)
		}
		if text := out.String(); !strings.Contains(text, "the recipient: refused with code 550 5.1.1") || strings.Contains(text, "nobody@") {
			t.Errorf("want the rejection in the log, without the recipient: %s", text)
		}
	})
}

// An email that the server has accepted is not sent again, however slow the reply is and however the connection
// ends. An email that it has not accepted is sent again with the same Message-ID.
func TestAcceptedEmailIsNotResent(t *testing.T) {
	for name, reply := range map[string]func(verb string, nth int) string{
		"no answer to QUIT": func(verb string, _ int) string {
			if verb == "QUIT" {
				return hangUp
			}
			return ""
		},
		"QUIT refused": func(verb string, _ int) string {
			if verb == "QUIT" {
				return "421 4.4.2 no time"
			}
			return ""
		},
		"nine minutes of thought": func(verb string, _ int) string {
			if verb == "taken" {
				time.Sleep(9 * time.Minute)
			}
			return ""
		},
		"minutes for each command": func(verb string, _ int) string {
			if verb != "taken" {
				time.Sleep(4 * time.Minute)
			}
			return ""
		},
		"lost before the last word": func(verb string, nth int) string {
			if verb == "taken" && nth == 1 {
				return hangUp
			}
			return ""
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			nth := 0
			server := newServer(t, func(s *server) {
				s.quirk = func(verb, _ string) string {
					if verb == "taken" {
						nth++
					}
					return reply(verb, nth)
				}
			})
			sender, _ := newSender(t, server, func(*smtp.Config) {})
			send(t, sender, message("a1"))
			time.Sleep(2 * time.Hour)
			server.mu.Lock()
			defer server.mu.Unlock()
			if len(server.mails) != 1 || !strings.Contains(server.mails[0].data, "<a1@example.com>") || sender.Metrics() != (counts{Sent: 1}) {
				t.Errorf("%d emails arrived, and the metrics are %+v; want exactly one", len(server.mails), sender.Metrics())
			}
		})
	}
}

// Probe checks that the server accepts a connection with the required TLS, without sending a password or an email.
func TestProbe(t *testing.T) {
	security, authorities := certificate(t)
	_, others := certificate(t)
	for name, tt := range map[string]struct {
		security    *tls.Config
		authorities *x509.CertPool
		refusal     string
		want        string
	}{
		"good":        {security, authorities, "", ""},
		"no STARTTLS": {nil, authorities, "", "does not offer STARTTLS"},
		"not vouched": {security, others, "", "unknown authority"},
		"refused":     {security, authorities, "554 5.7.1 no", "EHLO login.example.com: refused with code 554 5.7.1"},
	} {
		inBubble(t, name, func(t *testing.T) {
			server := newServer(t, func(s *server) {
				s.tls, s.user = tt.security, "robot s3cret"
				s.quirk = func(verb, _ string) string {
					if verb == "AUTH" || verb == "MAIL" {
						t.Errorf("Probe sent the command %s", verb)
					}
					return tt.refusal
				}
			})
			err := smtp.Probe(t.Context(), smtp.Config{
				Host: "127.0.0.1", From: "a@b.example", User: "robot", RootCAs: tt.authorities, HeloName: "login.example.com", Dial: server.dial,
			})
			if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
}

// The log attributes a rejection to its real cause: authentication, relaying, the recipient or the EHLO name.
func TestRejectionCauseIsLogged(t *testing.T) {
	for reply, want := range map[string]string{
		"530 5.7.0 Authentication required":                       "mail.user",
		"550 5.7.1 Client was not authenticated":                  "mail.user",
		"554 5.7.1 <a@b.example>: Relay access denied":            "does not relay",
		"550 5.1.1 <helo@relay.example>: no authenticate@x there": "the recipient: refused",
		"501 <x>: EHLO needs a domain":                            "the EHLO name",
	} {
		inBubble(t, reply, func(t *testing.T) {
			server := newServer(t, func(s *server) {
				s.quirk = func(verb, _ string) string {
					if verb == "RCPT" {
						return reply
					}
					return ""
				}
			})
			sender, out := newSender(t, server, func(*smtp.Config) {})
			send(t, sender, message("a1"))
			waitFor(t, func() bool { return strings.Contains(out.String(), want) })
		})
	}
}

// An address is converted to a form that the server supports. If that is impossible, the email fails.
func TestAddressesAreConvertedForServer(t *testing.T) {
	for _, tt := range []struct {
		to, rcpt string
		utf8     bool
	}{
		{" ann@example.org ", "TO:<ann@example.org>", false},
		{"ann@münchen.example", "TO:<ann@xn--mnchen-3ya.example>", false},
		{`"ann lee"@example.org`, `TO:<"ann lee"@example.org>`, false},
		{"jörg@münchen.example", "TO:<jörg@xn--mnchen-3ya.example>", true},
		{"jörg@münchen.example", "", false},
		{"ann@example.org, bob@example.org", "", true},
	} {
		inBubble(t, fmt.Sprint(tt.to, tt.utf8), func(t *testing.T) {
			server := newServer(t, func(s *server) { s.utf8 = tt.utf8 })
			sender, out := newSender(t, server, func(*smtp.Config) {})
			m := message("a1")
			m.To = tt.to
			send(t, sender, m)
			if tt.rcpt == "" {
				waitFor(t, func() bool { return sender.Metrics() == counts{Failed: 1} })
				if text := out.String(); !strings.Contains(text, "level=ERROR") || strings.Contains(text, "example") {
					t.Errorf("want an error in the log, without the address: %s", text)
				}
				return
			}
			got := server.wait()
			if got.to != tt.rcpt || strings.Contains(got.from, "SMTPUTF8") != tt.utf8 {
				t.Errorf("the envelope has the recipient %q and the sender %q", got.to, got.from)
			}
		})
	}
}

// A rate limit slows all emails, whereas a problem of one mailbox must not.
func TestOnlyRateLimitsAreReportedAsThrottling(t *testing.T) {
	for reply, want := range map[string]bool{
		"421 4.4.2 Message submission rate exceeded": true,
		"451 slow down":              true,
		"452 4.2.2 Mailbox full":     false,
		"450 4.1.2 Domain not found": false,
	} {
		inBubble(t, reply, func(t *testing.T) {
			server := newServer(t, func(s *server) {
				s.quirk = func(verb, _ string) string { return map[string]string{"RCPT": reply}[verb] }
			})
			sender, _ := newSender(t, server, func(*smtp.Config) {})
			err := sender.Deliver(t.Context(), message("a1"))
			if _, got := errors.AsType[*mail.ThrottledError](err); got != want || err == nil {
				t.Errorf("got %#v", err)
			}
		})
	}
}

// inBubble runs a subtest under virtual time.
func inBubble(t *testing.T, name string, f func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, f) })
}

func send(t *testing.T, s *retrier, m mail.Message) {
	t.Helper()
	if err := s.Send(m); err != nil {
		t.Fatal(err)
	}
}

func waitFor(t *testing.T, reached func() bool) {
	t.Helper()
	deadline := time.After(time.Hour)
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for !reached() {
		select {
		case <-tick.C:
		case <-deadline:
			t.Fatal("timed out waiting for the condition")
		}
	}
}
