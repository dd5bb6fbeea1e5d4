package smtp_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
)

// listed is an operator's list of one server.
type listed struct {
	*server

	address string
}

func (l listed) AllowsHost(host, port string) bool { return l.address == net.JoinHostPort(host, port) }

func (l listed) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return l.dial(ctx, network, address)
}

// A journey's mail server is asked where the operator lists it; else the deployment's is, as itself.
func TestServersOfJourneys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := newServer(t, func(*server) {}), newServer(t, func(*server) {})
		others := listed{theirs, "smtp.example.org:25"}
		both, out := newSender(t, ours, func(c *smtp.Config) { c.JourneyDialer = others })
		alone, _ := newSender(t, ours, func(c *smtp.Config) { c.Host, c.From, c.JourneyDialer = "", "", others })

		m := message("a1")
		m.Server = mail.Server{Host: "smtp.example.org", Port: 25, TLS: "none", From: "codes@example.org"}
		for _, s := range []*smtp.Sender{both, alone} {
			send(t, s, m)
			if got := theirs.wait(); !strings.Contains(got.from, "<codes@example.org>") {
				t.Errorf("its own server has a mail from %s", got.from)
			}
		}
		if ours.called() != 0 {
			t.Error("the deployment's server was asked too")
		}

		for id, change := range map[string]func(*mail.Server){
			"b1": func(s *mail.Server) { s.Port = 26 },
			"b2": func(s *mail.Server) { s.Host = "127.0.0.1" },
			"b3": func(s *mail.Server) { s.From = "" },
		} {
			m := m
			m.ID = id
			change(&m.Server)
			before := theirs.called()
			send(t, both, m)
			if got := ours.wait(); !strings.Contains(got.from, "<no-reply@example.com>") {
				t.Errorf("%s: the deployment's server has a mail from %s", id, got.from)
			}
			var unsent *mail.PermanentError
			for _, to := range []string{m.To, ""} { // who is nobody learns no less
				if m.To = to; !errors.As(alone.Send(m), &unsent) || !strings.Contains(unsent.Reason, "mail.host") {
					t.Errorf("%s: without a server of the deployment: %v", id, unsent)
				}
			}
			if theirs.called() != before {
				t.Errorf("%s: a server was asked that is not listed", id)
			}
		}
		if text := out.String(); !strings.Contains(text, "smtp.example.org:26 is not listed in scripts.hosts") {
			t.Errorf("the log says %s", text)
		}
		m.To, m.ID = "", "c1"
		send(t, both, m)
		synctest.Wait() // the mails before it have left
		if both.Metrics().Waiting != 0 {
			t.Error("a mail to nobody waits")
		}
	})
}

// gateway is one that says what it is told to.
type gateway struct {
	mu    sync.Mutex
	tried []string
	err   error
}

func (g *gateway) Deliver(_ context.Context, m mail.Message) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.tried = append(g.tried, m.To)
	return g.err
}

func (g *gateway) count() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.tried)
}

// Messages for a webhook wait with the mails, under the same limits, without any mail server. One
// that fails for good is not tried again, another one only for a while.
func TestGateway(t *testing.T) {
	for name, tt := range map[string]struct {
		err  error
		want int
		end  smtp.Metrics
	}{
		"taken":   {nil, 1, smtp.Metrics{Sent: 1}},
		"refused": {&mail.PermanentError{Reason: "no"}, 1, smtp.Metrics{Failed: 1}},
		"away":    {errors.New("away"), 4, smtp.Metrics{Failed: 1}},
	} {
		inBubble(t, name, func(t *testing.T) {
			to := &gateway{err: tt.err}
			sender, _ := newSender(t, nil, func(c *smtp.Config) { c.Host, c.From, c.Dial, c.Gateway = "", "", nil, to })
			m := mail.Message{ID: "a", To: "+15550109999", Webhook: "texts"}
			send(t, sender, m)
			send(t, sender, m)
			time.Sleep(time.Minute)
			if to.count() != tt.want || sender.Metrics() != tt.end {
				t.Errorf("tried %d times, %+v", to.count(), sender.Metrics())
			}
			for i := range 100 {
				m.ID = fmt.Sprint("b", i)
				send(t, sender, m)
			}
			time.Sleep(time.Minute)
			if to.count() != 18*tt.want {
				t.Errorf("somebody got %d messages in an hour", to.count())
			}
		})
	}
}
