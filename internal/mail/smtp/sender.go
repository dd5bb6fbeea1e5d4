// Package smtp sends emails through an SMTP server, and passes SMS messages to a Gateway. It makes single
// attempts: its caller queues and retries the messages.
package smtp

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"

	"sojourn/internal/cache"
	"sojourn/internal/mail"
	"sojourn/internal/redact"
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

// maxJourneyServers is the size of the cache of SMTP servers that journeys specify.
const maxJourneyServers = 100

// Sender delivers messages. It is safe for concurrent use.
type Sender struct {
	config Config
	server *server // the configured SMTP server, or nil

	mu             sync.Mutex
	journeyServers cache.Map[mail.Server, *server]
}

// New returns a Sender. It does not connect, so an unreachable SMTP server does not prevent startup.
func New(c Config) (*Sender, error) {
	if c.Log == nil {
		return nil, errors.New("smtp: a logger is required")
	}
	s := &Sender{config: c}
	if c.Host != "" || c.From != "" {
		var err error
		if s.server, err = newServer(c); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Route names the SMTP server or the webhook that delivers m. It returns a *mail.PermanentError if no
// SMTP server is usable.
func (s *Sender) Route(m mail.Message) (string, error) {
	if m.Webhook != "" {
		return "webhook " + m.Webhook + " in " + m.Realm, nil
	}
	srv, err := s.serverFor(m.Server)
	if err != nil {
		return "", err
	}
	return srv.address, nil
}

// Deliver makes one attempt to send m, through the Gateway or over a new SMTP connection. The server's
// refusal is a *mail.PermanentError, a *mail.ThrottledError or a *mail.SetupError, unless it is a temporary
// one for this recipient.
func (s *Sender) Deliver(ctx context.Context, m mail.Message) error {
	if m.Webhook != "" {
		return s.config.Gateway.Deliver(ctx, m)
	}
	srv, err := s.serverFor(m.Server)
	if err != nil {
		return err
	}
	err = srv.sendMessage(ctx, m)
	switch rejection, rejected := errors.AsType[*rejectionError](err); {
	case !rejected:
		return err
	case rejection.isPermanent():
		return &mail.PermanentError{Reason: err.Error()}
	case rejection.code/100 != 4:
		return &mail.SetupError{Reason: err.Error()}
	case strings.HasPrefix(rejection.status, "4.1."), strings.HasPrefix(rejection.status, "4.2."): // an address or a mailbox (RFC 3463)
		return err
	}
	return &mail.ThrottledError{Reason: err.Error()}
}

// serverFor returns the SMTP server that a journey requested if it is on the operator's allowlist,
// and otherwise the configured server. This prevents SSRF: journey authors must not reach arbitrary
// hosts in the operator's network.
func (s *Sender) serverFor(requested mail.Server) (*server, error) {
	if requested.Host == "" {
		if s.server == nil {
			return nil, &mail.PermanentError{Reason: "no SMTP server is configured: set mail.host"}
		}
		return s.server, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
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
