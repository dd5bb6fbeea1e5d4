// Package smtp queues emails and sends them through an SMTP server. SMS messages share the queue
// and its rate limit, and are delivered by a Gateway.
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

	"sojourn/internal/cache"
	"sojourn/internal/mail"
	"sojourn/internal/ratelimit"
	"sojourn/internal/redact"
	"sojourn/internal/telemetry"
	"sojourn/internal/unavailable"
)

// TLSMode specifies how the connection to the SMTP server is encrypted.
type TLSMode string

// TLS modes. With StartTLS, sending fails if the server does not offer STARTTLS. Email is sent
// unencrypted only with NoTLS.
const (
	StartTLS    TLSMode = "starttls" // port 587 by default
	ImplicitTLS TLSMode = "tls"      // port 465 by default
	NoTLS       TLSMode = "none"     // port 25 by default; meant for a server on the local machine
)

// Config configures a Sender. Host and From must be set together. Without them, email can only be
// sent through SMTP servers that journeys specify.
type Config struct {
	Host string
	Port int // zero selects the default port for the TLS mode
	// User and Password are empty if the server needs no authentication. They are never sent over a
	// connection without TLS.
	User     string
	Password Password
	// OAuth, if not nil, authenticates User with an access token instead of Password.
	OAuth *OAuth
	TLS   TLSMode // defaults to StartTLS
	// RootCAs verifies the configured SMTP server's certificate. Nil uses the system's CAs.
	RootCAs *x509.CertPool
	// JourneyRootCAs verifies the certificates of SMTP servers that journeys specify. Nil uses the
	// system's CAs.
	JourneyRootCAs *x509.CertPool
	// From is the sender address for emails whose template specifies none.
	From string
	Log  *slog.Logger
	// HeloName is the domain name with which Sojourn introduces itself in the SMTP EHLO command. If
	// it is empty, the machine's fully qualified host name or else its IP address is used.
	HeloName string
	// MemberCount returns the number of cluster members that send email, including this one. The
	// hourly limit per recipient is divided among them. Nil means one member.
	MemberCount func() int
	// Dial connects to the SMTP server. Nil uses a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// JourneyDialer connects to SMTP servers that journeys specify. Nil disallows such servers.
	JourneyDialer AllowlistDialer
	// Gateway delivers the messages that are sent through a webhook instead of SMTP, such as SMS.
	// It may be nil if there are no such messages.
	Gateway Gateway
}

// Gateway delivers messages by other means than email, such as SMS. If Deliver returns a
// *mail.PermanentError, the message is not retried.
type Gateway interface {
	Deliver(ctx context.Context, m mail.Message) error
}

// AllowlistDialer connects to SMTP servers that journey authors specify, if the operator's
// allowlist includes them. The allowlist prevents SSRF.
type AllowlistDialer interface {
	// AllowsHost reports whether the operator's allowlist permits journeys to use the SMTP server
	// at the given host and port.
	AllowsHost(host, port string) bool
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Check returns an error if the SMTP server settings in c are invalid.
func (c Config) Check() error {
	_, err := newServer(c)
	return err
}

// Password is an SMTP password. It prints as [redacted].
type Password string

func (Password) String() string       { return redact.Mark }
func (Password) GoString() string     { return redact.Mark }
func (Password) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Limits of the send queue and its rate limiter.
const (
	maxQueued         = 1024 // includes messages that await a retry; Send fails beyond this
	numWorkers        = 4
	shutdownGrace     = 5 * time.Second // how long Close waits for deliveries in progress
	maxRecent         = 1 << 15         // messages tracked for deduplication
	maxRecipients     = 1 << 16         // recipients that the rate limiter counts separately
	maxJourneyServers = 100             // size of the cache of SMTP servers that journeys specify
	// maxPerRecipientHourly is how many messages the cluster sends to one recipient in the hour
	// that begins with the first message. Further messages are dropped silently. The limit exists
	// because anonymous users can trigger emails. Logins are spread randomly across members, so
	// each member enforces an equal share of the limit, but at least minPerMemberHourly.
	maxPerRecipientHourly = 18
	minPerMemberHourly    = 5
)

// retryDelays returns the backoff before each retry. The message is dropped after the last retry
// fails. Webhook (SMS) messages get fewer retries, because users do not wait long for a code.
func (q queuedMessage) retryDelays() []time.Duration {
	delays := []time.Duration{time.Second, 5 * time.Second, 30 * time.Second, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 30 * time.Minute}
	if q.msg.Webhook != "" {
		return delays[:3]
	}
	return delays
}

// Sender sends messages asynchronously from a bounded queue, with retries and a rate limit per
// recipient. It is safe for concurrent use. The queue is in memory, so it is lost when the process
// exits.
type Sender struct {
	config Config
	server *server // the configured SMTP server, or nil

	queue   chan queuedMessage // has capacity maxQueued, so sends never block
	ctx     context.Context    // canceled by Close
	cancel  context.CancelFunc
	workers sync.WaitGroup

	closeOnce sync.Once

	rateLimiter  *ratelimit.Limiter[string] // messages per recipient
	rateLimitLog telemetry.LogMinutely

	mu             sync.Mutex
	recent         []acceptedMessage   // messages accepted in the last hour, oldest first
	recentIDs      map[string]struct{} // IDs of the messages in recent
	journeyServers cache.Map[mail.Server, *server]

	waiting, sent, failed atomic.Int64
}

// queuedMessage is a message that awaits delivery or a retry.
type queuedMessage struct {
	msg      mail.Message
	server   *server // nil if a webhook delivers the message
	failures int     // number of failed delivery attempts
}

// acceptedMessage records a message that Send queued, for deduplication.
type acceptedMessage struct {
	id string
	at time.Time
}

// New starts a Sender and its workers. It does not connect, so an unreachable SMTP server does not
// prevent startup. Call Close to stop it.
func New(c Config) (*Sender, error) {
	if c.Log == nil {
		return nil, errors.New("smtp: a logger is required")
	}
	s := &Sender{
		config: c, queue: make(chan queuedMessage, maxQueued), recentIDs: map[string]struct{}{},
		rateLimiter: ratelimit.New[string](maxRecipients, ratelimit.Refill{Attempts: maxPerRecipientHourly, Interval: time.Hour}),
	}
	if c.Host != "" || c.From != "" {
		var err error
		if s.server, err = newServer(c); err != nil {
			return nil, err
		}
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for range numWorkers {
		s.workers.Go(s.runWorker)
	}
	return s, nil
}

// Send queues m for delivery. It returns an *unavailable.Error if the queue is full or closed, and
// a *mail.PermanentError if no SMTP server is usable. It silently drops a message that has no
// recipient, whose ID was queued recently, or whose recipient has reached the rate limit. Errors do
// not depend on the recipient, so they cannot reveal whether an account has an address.
func (s *Sender) Send(m mail.Message) error {
	if err := s.ctx.Err(); err != nil {
		return &unavailable.Error{Reason: "this member is shutting down", RetryAfter: time.Second}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var srv *server
	if m.Webhook == "" {
		var err error
		if srv, err = s.serverFor(m.Server); err != nil {
			return err
		}
	}
	if s.waiting.Load() >= maxQueued {
		return &unavailable.Error{Reason: "the email queue is full", RetryAfter: 5 * time.Second}
	}
	if m.To == "" {
		return nil
	}
	now, recipient := time.Now(), cmp.Or(m.Account, recipientKey(m.To))
	s.pruneRecent(now)
	if _, duplicate := s.recentIDs[m.ID]; duplicate {
		return nil
	}
	if limit := s.hourlyLimit(); !s.rateLimiter.Try(recipient, limit, now).Allowed {
		if s.rateLimitLog.ShouldLog("") {
			s.config.Log.Warn("email rate limit reached for a recipient: further emails are blocked for up to an hour", "mails", limit)
		}
		return nil
	}
	s.waiting.Add(1)
	s.queue <- queuedMessage{msg: m, server: srv}
	s.recent = append(s.recent, acceptedMessage{m.ID, now})
	s.recentIDs[m.ID] = struct{}{}
	return nil
}

// serverFor returns the SMTP server that a journey requested if it is on the operator's allowlist,
// and otherwise the configured server. This prevents SSRF: journey authors must not reach arbitrary
// hosts in the operator's network. The caller must hold s.mu.
func (s *Sender) serverFor(requested mail.Server) (*server, error) {
	if requested.Host == "" {
		if s.server == nil {
			return nil, &mail.PermanentError{Reason: "no SMTP server is configured: set mail.host"}
		}
		return s.server, nil
	}
	if cached := s.journeyServers[requested]; cached != nil {
		return cached, nil
	}
	srv, err := newServer(Config{
		Host: requested.Host, Port: requested.Port, User: requested.User, Password: Password(requested.Password), TLS: TLSMode(requested.TLS), From: requested.From, HeloName: s.config.HeloName, RootCAs: s.config.JourneyRootCAs,
	})
	if err == nil && (s.config.JourneyDialer == nil || !s.config.JourneyDialer.AllowsHost(requested.Host, srv.port())) {
		err = fmt.Errorf("%.200s is not listed in scripts.hosts", srv.address)
	}
	switch {
	case err == nil:
		srv.config.Dial = s.config.JourneyDialer.DialContext
	case s.server == nil:
		return nil, &mail.PermanentError{Reason: fmt.Sprintf("cannot use the SMTP server that the journey specifies (%v), and mail.host is not set", err)}
	case strings.EqualFold(requested.Host, s.config.Host):
		srv = s.server
	default:
		s.config.Log.Warn("cannot use the SMTP server that a journey specifies: sending through mail.host instead", "err", err)
		srv = s.server
	}
	s.journeyServers.Put(requested, srv, maxJourneyServers)
	return srv, nil
}

// pruneRecent removes messages older than an hour from the deduplication window, and evicts the
// oldest ones if the window is full. The caller must hold s.mu.
func (s *Sender) pruneRecent(now time.Time) {
	for len(s.recent) > 0 && (len(s.recent) >= maxRecent || now.Sub(s.recent[0].at) >= time.Hour) {
		oldest := s.recent[0]
		s.recent = s.recent[1:]
		delete(s.recentIDs, oldest.id)
	}
}

// hourlyLimit returns how many messages this member may send to one recipient per hour.
func (s *Sender) hourlyLimit() int {
	if s.config.MemberCount == nil {
		return maxPerRecipientHourly
	}
	return max(maxPerRecipientHourly/max(s.config.MemberCount(), 1), minPerMemberHourly)
}

// recipientKey returns the rate limit key for an address: the lowercase address without a "+tag"
// suffix. For example, Ann+shop@example.com becomes ann@example.com.
func recipientKey(address string) string {
	at := strings.LastIndexByte(address, '@')
	name, _, _ := strings.Cut(address[:max(at, 0)], "+")
	return strings.ToLower(name + address[max(at, 0):])
}

// Metrics holds the queue length and delivery counters of a Sender.
type Metrics struct {
	Waiting      int64
	Sent, Failed int64 // totals since the Sender started
}

// Metrics returns the current queue length and delivery counters.
func (s *Sender) Metrics() Metrics {
	return Metrics{Waiting: s.waiting.Load(), Sent: s.sent.Load(), Failed: s.failed.Load()}
}

// Close stops accepting messages, waits up to shutdownGrace for deliveries in progress, and logs
// how many queued messages were not sent.
func (s *Sender) Close() {
	s.closeOnce.Do(func() {
		s.cancel()
		s.workers.Wait()
		if n := s.waiting.Load(); n > 0 {
			s.config.Log.Warn("queued emails were not sent before shutdown", "mails", n)
		}
	})
}

// runWorker delivers queued messages until the Sender is closed.
func (s *Sender) runWorker() {
	for s.ctx.Err() == nil {
		select {
		case <-s.ctx.Done():
			return
		case q := <-s.queue:
			s.deliver(q)
		}
	}
}

// deliver makes one attempt to send a message. After a temporary failure, it requeues the message
// with a backoff, so that the worker is free for other messages.
func (s *Sender) deliver(q queuedMessage) {
	err := s.attemptDelivery(q)
	rejection, rejected := errors.AsType[*rejectionError](err)
	_, permanent := errors.AsType[*mail.PermanentError](err)
	via := "webhook " + q.msg.Webhook
	if q.server != nil {
		via = q.server.config.Host
	}
	switch delays := q.retryDelays(); {
	case err == nil:
		s.waiting.Add(-1)
		s.sent.Add(1)
	case q.failures < len(delays) && !permanent && (!rejected || !rejection.isPermanent()):
		delay := delays[q.failures]
		q.failures++
		level := slog.LevelWarn
		if rejected && rejection.affectsAll && rejection.code/100 != 4 { // all emails fail until the operator fixes the cause
			level = slog.LevelError
		}
		s.config.Log.Log(context.Background(), level, "cannot send email: will retry", "server", via, "in", delay, "err", err)
		// Requeue the message after the delay. If the Sender is closed by then, the message stays
		// in the queue, and Close counts it as unsent.
		time.AfterFunc(delay, func() { s.queue <- q })
	default:
		s.waiting.Add(-1)
		s.failed.Add(1)
		s.config.Log.Error("cannot send email: giving up", "server", via, "err", err)
	}
}

// attemptDelivery makes one attempt to send a message: through the webhook gateway (for SMS), or
// else over a new SMTP connection. If the Sender is closed meanwhile, the attempt is canceled after
// shutdownGrace.
func (s *Sender) attemptDelivery(q queuedMessage) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.ctx))
	defer cancel()
	defer context.AfterFunc(s.ctx, func() { time.AfterFunc(shutdownGrace, cancel) })()
	if q.server == nil {
		return s.config.Gateway.Deliver(ctx, q.msg)
	}
	return q.server.sendMessage(ctx, q.msg)
}
