package smtp_test

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/mail/smtp"
	"sojourn/internal/testenv"
)

// No email is sent over a connection that is less secure than the configuration requires.
func TestTLSIsNotOptional(t *testing.T) {
	security, authorities := certificate(t)
	_, others := certificate(t)
	for name, kind := range map[string]struct {
		server func(*server)
		sender func(*smtp.Config)
	}{
		"the server offers none": {func(*server) {}, func(c *smtp.Config) { c.TLS, c.RootCAs = smtp.StartTLS, authorities }},
		"nobody vouches for it":  {func(s *server) { s.tls = security }, func(c *smtp.Config) { c.TLS, c.RootCAs = smtp.StartTLS, others }},
	} {
		inBubble(t, name, func(t *testing.T) {
			server := newServer(t, kind.server)
			sender, out := newSender(t, server, kind.sender)
			if err := sender.Send(message("a1")); err != nil {
				t.Fatal(err)
			}
			waitFor(t, func() bool { return strings.Contains(out.String(), "will retry") })
			server.mu.Lock()
			defer server.mu.Unlock()
			if len(server.mails) > 0 {
				t.Error("an email was sent without verified TLS")
			}
		})
	}
	for name, change := range map[string]func(*smtp.Config){
		"a password in the clear": func(c *smtp.Config) { c.User, c.Password = "robot", "s3cret" },
		"another way":             func(c *smtp.Config) { c.TLS = "maybe" },
		"no host":                 func(c *smtp.Config) { c.Host = "" },
		"no sender":               func(c *smtp.Config) { c.From = "" },
		"two senders":             func(c *smtp.Config) { c.From = "a@b.example, c@d.example" },
	} {
		c := smtp.Config{Host: "127.0.0.1", TLS: smtp.NoTLS, From: "a@b.example", Log: slog.New(slog.DiscardHandler)}
		change(&c)
		if _, err := smtp.New(c); err == nil {
			t.Errorf("the configuration with %s was accepted", name)
		}
	}
	if text := fmt.Sprintf("%v %+v %#v", smtp.Config{Password: "s3cret"}, smtp.Config{Password: "s3cret"}, smtp.Password("s3cret")); strings.Contains(text, "s3cret") {
		t.Error("formatting the configuration reveals the password")
	}
}

// After the server permanently rejects the password, it is not sent again for a while, however many emails are
// waiting. After a temporary failure, it is retried soon. No email is lost in either case.
func TestRejectedPasswordIsNotRetriedAtOnce(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	security, authorities := certificate(t)
	for refusal, again := range map[string]bool{"535 5.7.8 wrong": false, "554 5.7.0 no": false, "454 4.7.0 later": true} {
		inBubble(t, refusal, func(t *testing.T) {
			var shown atomic.Int64
			server := newServer(t, func(s *server) {
				s.tls, s.user = security, "robot s3cret"
				s.quirk = func(verb, _ string) string {
					if verb == "AUTH" && shown.Add(1) == 1 {
						return refusal
					}
					return ""
				}
			})
			sender, out := newSender(t, server, withRobotAuth(authorities))
			const mails = 6
			for i := range mails {
				send(t, sender, message(fmt.Sprint("a", i)))
			}
			time.Sleep(10 * time.Minute)
			if again {
				if sender.Metrics() != (counts{Sent: mails}) {
					t.Errorf("got the metrics %+v, want all emails sent; log: %s", sender.Metrics(), out)
				}
				return
			}
			if shown.Load() != 1 || sender.Metrics() != (counts{Waiting: mails}) {
				t.Errorf("got %d AUTH attempts and the metrics %+v, want one attempt and all emails waiting", shown.Load(), sender.Metrics())
			}
			if text := out.String(); !strings.Contains(text, "level=ERROR") || !strings.Contains(text, "mail.passwordFile") || strings.Contains(text, "s3cret") {
				t.Errorf("want an error that mentions mail.passwordFile but not the password; log: %s", text)
			}
			time.Sleep(10 * time.Minute)
			if sender.Metrics() != (counts{Sent: mails}) {
				t.Errorf("got the metrics %+v, want all emails sent; log: %s", sender.Metrics(), out)
			}
		})
	}
}

// withRobotAuth configures the sender to authenticate as the user robot, over STARTTLS.
func withRobotAuth(authorities *x509.CertPool) func(*smtp.Config) {
	return func(c *smtp.Config) {
		c.TLS, c.RootCAs, c.User, c.Password = smtp.StartTLS, authorities, "robot", "s3cret"
	}
}

// A server may advertise authentication mechanisms that do not work. The sender then tries the next mechanism, and
// remembers the one that works.
func TestAuthMechanismFallback(t *testing.T) {
	security, authorities := certificate(t)
	for _, tt := range []struct {
		offers, works, refusal string
		user                   string // the credentials that the server expects
		tries                  int
	}{
		{"AUTH CRAM-MD5 PLAIN LOGIN", "PLAIN", "535 5.7.8 no", "robot s3cret", 1},
		{"AUTH NTLM LOGIN", "LOGIN", "535 5.7.3 no", "robot s3cret", 1},
		{"AUTH PLAIN LOGIN", "LOGIN", "504 5.7.4 what", "robot s3cret", 2},
		{"auth login Plain CRAM-MD5 X", "CRAM-MD5", "534 5.7.9 too weak", "robot s3cret", 3},
		{"AUTH PLAIN LOGIN", "LOGIN", "535 good-bye", "robot s3cret", 2},
		{"AUTH PLAIN LOGIN", "LOGIN", "454 4.7.0 cannot look", "robot s3cret", 2},
		{"AUTH=LOGIN", "LOGIN", "", "robot s3cret", 1},
		{"AUTH NTLM", "NTLM", "", "CORP robot", 1},
	} {
		inBubble(t, tt.offers+", "+tt.refusal, func(t *testing.T) {
			var tries atomic.Int64
			ends := false // whether to close the connection at the next command
			server := newServer(t, func(s *server) {
				s.tls, s.user, s.offers = security, tt.user, tt.offers
				s.quirk = func(verb, rest string) string {
					switch {
					case ends:
						ends = false
						return hangUp
					case verb != "AUTH":
						return ""
					}
					tries.Add(1)
					if !strings.HasPrefix(rest, tt.works) {
						ends = strings.Contains(tt.refusal, "bye")
						return tt.refusal
					}
					return ""
				}
			})
			sender, out := newSender(t, server, func(c *smtp.Config) {
				withRobotAuth(authorities)(c)
				if tt.works == "NTLM" {
					c.User = `CORP\robot`
				}
			})
			send(t, sender, message("a1"))
			if got := server.wait(); got.user != tt.user || tries.Load() != int64(tt.tries) {
				t.Errorf("authenticated after %d attempts as %q; log: %s", tries.Load(), got.user, out)
			}
			send(t, sender, message("a2"))
			server.wait()
			if tries.Load() != int64(tt.tries)+1 {
				t.Errorf("the next email needed %d authentication attempts, want 1", tries.Load()-int64(tt.tries))
			}
		})
	}
}

// Servers require a fully qualified name in EHLO, but may reject the name only at RCPT. That must be retried, and
// not be treated as a rejection of the recipient.
func TestRejectedEHLONameIsRetried(t *testing.T) {
	for site, want := range map[string]string{
		"login.example.com": "login.example.com", "Login.München.example": "login.xn--mnchen-3ya.example",
		"": "", "localhost": "", "192.0.2.7": "", "2001:db8::7": "", "lo_gin.example.com": "",
	} {
		inBubble(t, site, func(t *testing.T) {
			begun, name := time.Now(), ""
			server := newServer(t, func(s *server) {
				s.quirk = func(verb, rest string) string {
					switch {
					case verb == "EHLO":
						name = rest
					case verb == "RCPT" && time.Since(begun) < 10*time.Minute:
						return "504 5.5.2 <" + name + ">: Helo command rejected: I do not know you"
					}
					return ""
				}
			})
			sender, out := newSender(t, server, func(c *smtp.Config) { c.HeloName = site })
			send(t, sender, message("a1"))
			server.wait()
			whole := name == want || want == "" && (name == "[127.0.0.1]" || strings.Contains(name, ".") && name != site)
			if text := out.String(); !whole || !strings.Contains(text, "http.publicURL") || strings.Contains(text, "recipient") {
				t.Errorf("sent EHLO %s, want a fully qualified name and a log line that mentions http.publicURL; log: %s", name, text)
			}
		})
	}
}
