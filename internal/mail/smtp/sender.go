// Package smtp sends mails through a mail server, and has a gateway pass on text messages, which
// wait in the same queue.
package smtp

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/internal/mail"
	"sojourn/internal/redact"
	"sojourn/internal/unavailable"
)

// TLS says how a connection to the server is protected.
type TLS string

// The ways. STARTTLS that the server does not offer is an error: nothing is ever
// sent in the clear unless that is configured.
const (
	StartTLS TLS = "starttls" // port 587 by default
	Implicit TLS = "tls"      // port 465 by default
	None     TLS = "none"     // port 25 by default; for a server on this machine
)

// Config is how mail is sent. Host and From are required together: without them only
// servers that journeys name are there.
type Config struct {
	Host string
	Port int // zero is that of TLS
	// User and Password are empty for a server that asks for none. Over a
	// connection without TLS none are ever sent.
	User     string
	Password Password
	TLS      TLS // empty is StartTLS
	// Authorities vouch for the server's certificate; nil: the system's.
	Authorities *x509.CertPool
	// Known vouch for servers that journeys name; nil: the system's.
	Known *x509.CertPool
	// From is the sender of mails whose template names none.
	From string
	Log  *slog.Logger
	// Name is the domain name of this site, for greetings; empty for none.
	Name string
	// Members is how many members send mails, this one among them; nil for one.
	Members func() int
	// Dial connects to the server; nil: over the network.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Others leads to servers that journeys name; nil: to none.
	Others Others
	// Gateway passes on messages that are for webhooks; nil: there are none.
	Gateway Gateway
}

// Gateway passes messages on in another way than by mail. A *mail.UnsentError is one that is not
// to be tried again.
type Gateway interface {
	Deliver(ctx context.Context, m mail.Message) error
}

// Others connects to servers that are not the operator's choice, but may be called.
type Others interface {
	// Covers reports whether the operator lists a host.
	Covers(host, port string) bool
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Check says what of a configuration New would refuse.
func (c Config) Check() error {
	_, err := newServer(c)
	return err
}

// Password prints as [redacted].
type Password string

func (Password) String() string       { return redact.Mark }
func (Password) GoString() string     { return redact.Mark }
func (Password) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Bounds of what waits.
const (
	maxWaiting = 1024 // mails, those that are set aside among them; beyond that Send refuses
	workers    = 4
	stopTime   = 5 * time.Second // Close waits that long for what is being sent
	maxRecent  = 1 << 15         // mails of the last hour that are remembered
	maxOthers  = 100             // servers of journeys that are remembered
	// Strangers can have a journey write to somebody. Whoever asks for more than this in
	// an hour gets no mail, and sees what everybody sees. The members share the number
	// out among them: each journey is at one that chance has chosen.
	maxHourly  = 18
	leastShare = 5
)

// pauses are how long a mail waits before it is tried again; after the last it
// is given up. Whoever asks for a code by a gateway does not wait for long.
func (l letter) pauses() []time.Duration {
	all := []time.Duration{time.Second, 5 * time.Second, 30 * time.Second, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 30 * time.Minute}
	if l.mail.Webhook != "" {
		return all[:3]
	}
	return all
}

// Sender sends mails, each when its turn comes. It is safe for concurrent use.
// What waits is in memory: it is lost with the process.
type Sender struct {
	config Config
	server *server // nil for none

	queue  chan letter     // has room for all that may wait
	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	work   sync.WaitGroup

	closing sync.Once

	mu     sync.Mutex
	recent []taken             // of the last hour, the oldest first
	ids    map[string]struct{} // theirs
	people map[string]int      // how many of them each recipient gets
	others map[mail.Server]*server

	waiting, sent, failed atomic.Int64
}

type letter struct {
	mail  mail.Message
	to    *server // nil for a webhook
	tries int     // that have failed
}

// taken is a mail that was taken over.
type taken struct {
	id, to string
	at     time.Time
}

// New starts a sender. It does not connect: a server that is away is no
// obstacle to a start. Close ends it.
func New(c Config) (*Sender, error) {
	if c.Log == nil {
		return nil, errors.New("smtp: a logger is required")
	}
	s := &Sender{config: c, queue: make(chan letter, maxWaiting), ids: map[string]struct{}{}, people: map[string]int{}, others: map[mail.Server]*server{}}
	if c.Host != "" || c.From != "" {
		var err error
		if s.server, err = newServer(c); err != nil {
			return nil, err
		}
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for range workers {
		s.work.Go(s.run)
	}
	return s, nil
}

// Send takes a mail over. The error is a *unavailable.Error when too many
// wait, and a *mail.UnsentError when there is no server for it. A mail that was taken a
// moment ago, known by its ID, is not taken again, and one to somebody who has got too
// many is dropped. One to nobody has the same errors, and goes nowhere.
func (s *Sender) Send(m mail.Message) error {
	if err := s.ctx.Err(); err != nil {
		return &unavailable.Error{Reason: "this member is shutting down", RetryAfter: time.Second}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var through *server
	if m.Webhook == "" {
		var err error
		if through, err = s.serverFor(m.Server); err != nil {
			return err
		}
	}
	if m.To == "" {
		return nil
	}
	now, to := time.Now(), cmp.Or(m.Account, person(m.To))
	s.forget(now)
	if _, again := s.ids[m.ID]; again || s.people[to] >= s.share() {
		return nil
	}
	if s.waiting.Load() >= maxWaiting {
		return &unavailable.Error{Reason: "the email queue is full", RetryAfter: 5 * time.Second}
	}
	s.waiting.Add(1)
	s.queue <- letter{mail: m, to: through}
	s.recent = append(s.recent, taken{m.ID, to, now})
	s.ids[m.ID] = struct{}{}
	if s.people[to]++; s.people[to] == s.share() {
		s.config.Log.Warn("email rate limit reached for a recipient: further emails are blocked for up to an hour", "mails", s.people[to])
	}
	return nil
}

// serverFor is the server that a journey names, where the operator lists it, else that of the
// deployment: who may write journeys must not thereby reach each host of the operator's network.
func (s *Sender) serverFor(named mail.Server) (*server, error) {
	if named.Host == "" {
		if s.server == nil {
			return nil, &mail.UnsentError{Text: "no SMTP server is configured: set mail.host"}
		}
		return s.server, nil
	}
	if known := s.others[named]; known != nil {
		return known, nil
	}
	other, err := newServer(Config{
		Host: named.Host, Port: named.Port, User: named.User, Password: Password(named.Password), TLS: TLS(named.TLS), From: named.From, Name: s.config.Name, Authorities: s.config.Known,
	})
	if err == nil && (s.config.Others == nil || !s.config.Others.Covers(named.Host, other.port())) {
		err = fmt.Errorf("%.200s is not listed in scripts.hosts", other.address)
	}
	switch {
	case err == nil:
		other.config.Dial = s.config.Others.DialContext
	case s.server == nil:
		return nil, &mail.UnsentError{Text: fmt.Sprintf("cannot use the SMTP server that the journey specifies (%v), and mail.host is not set", err)}
	case strings.EqualFold(named.Host, s.config.Host):
		other = s.server
	default:
		s.config.Log.Warn("cannot use the SMTP server that a journey specifies: sending through mail.host instead", "err", err)
		other = s.server
	}
	if len(s.others) == maxOthers {
		clear(s.others)
	}
	s.others[named] = other
	return other, nil
}

// forget drops what is older than an hour, and beyond what is remembered.
func (s *Sender) forget(now time.Time) {
	for len(s.recent) > 0 && (len(s.recent) >= maxRecent || now.Sub(s.recent[0].at) >= time.Hour) {
		oldest := s.recent[0]
		s.recent = s.recent[1:]
		delete(s.ids, oldest.id)
		if s.people[oldest.to]--; s.people[oldest.to] == 0 {
			delete(s.people, oldest.to)
		}
	}
}

// share is how many mails one person may get from this member in an hour.
func (s *Sender) share() int {
	if s.config.Members == nil {
		return maxHourly
	}
	return max(maxHourly/max(s.config.Members(), 1), leastShare)
}

// person is whom an address belongs to, as far as it shows: ann+shop@example.com is ann.
func person(address string) string {
	at := strings.LastIndexByte(address, '@')
	name, _, _ := strings.Cut(address[:max(at, 0)], "+")
	return strings.ToLower(name + address[max(at, 0):])
}

// Metrics counts mails.
type Metrics struct {
	Waiting      int64
	Sent, Failed int64 // since the start
}

// Metrics reads the counters.
func (s *Sender) Metrics() Metrics {
	return Metrics{Waiting: s.waiting.Load(), Sent: s.sent.Load(), Failed: s.failed.Load()}
}

// Close takes no more mails, gives what is being sent a moment, and says how
// many were not sent.
func (s *Sender) Close() {
	s.closing.Do(func() {
		s.cancel()
		s.work.Wait()
		if n := s.waiting.Load(); n > 0 {
			s.config.Log.Warn("queued emails were not sent before shutdown", "mails", n)
		}
	})
}

func (s *Sender) run() {
	for s.ctx.Err() == nil {
		select {
		case <-s.ctx.Done():
			return
		case l := <-s.queue:
			s.deliver(l)
		}
	}
}

// deliver tries to send a mail. When the server is away or says so the mail is set
// aside for a while, out of the way of the others.
func (s *Sender) deliver(l letter) {
	err := s.try(l)
	final, refused := errors.AsType[*refusal](err)
	_, unsent := errors.AsType[*mail.UnsentError](err)
	by := "webhook " + l.mail.Webhook
	if l.to != nil {
		by = l.to.config.Host
	}
	switch all := l.pauses(); {
	case err == nil:
		s.waiting.Add(-1)
		s.sent.Add(1)
	case l.tries < len(all) && !unsent && (!refused || !final.final()):
		pause := all[l.tries]
		l.tries++
		level := slog.LevelWarn
		if refused && final.general && final.code >= 500 { // until somebody mends it
			level = slog.LevelError
		}
		s.config.Log.Log(context.Background(), level, "cannot send email: will retry", "server", by, "in", pause, "err", err)
		// After Close nobody takes it: it is among those that Close counts.
		time.AfterFunc(pause, func() { s.queue <- l })
	default:
		s.waiting.Add(-1)
		s.failed.Add(1)
		s.config.Log.Error("cannot send email: giving up", "server", by, "err", err)
	}
}

// try sends a mail over a connection of its own. One that has begun when Close
// is called has a moment to end.
func (s *Sender) try(l letter) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.ctx))
	defer cancel()
	defer context.AfterFunc(s.ctx, func() { time.AfterFunc(stopTime, cancel) })()
	if l.to == nil {
		return s.config.Gateway.Deliver(ctx, l.mail)
	}
	return l.to.take(ctx, l.mail)
}
