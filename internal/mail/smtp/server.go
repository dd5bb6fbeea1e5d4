package smtp

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"net/textproto"
	"os"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"golang.org/x/net/idna"

	"sojourn/internal/mail"
)

// SMTP timeouts (RFC 5321, section 4.5.3.2). With shorter ones, the client could resend an email
// that the server has already accepted.
const (
	dialTimeout  = 10 * time.Second // for connecting, including an implicit TLS handshake
	replyTimeout = 5 * time.Minute  // for the reply to a command
	dataTimeout  = 10 * time.Minute // for sending the message body, and again for the server to accept it
)

// server holds the connection settings and authentication state for one SMTP server.
type server struct {
	config    Config
	address   string
	tlsConfig *tls.Config
	auth      *authenticator
	tokens    *tokenCache // nil without OAuth
}

// newServer validates the SMTP settings in c and applies their defaults. It does not connect.
func newServer(c Config) (*server, error) {
	if _, _, err := mail.ParseSender(c.From); err != nil {
		return nil, fmt.Errorf("smtp: from: %w", err)
	}
	port := c.Port
	defaultPorts := map[TLSMode]int{StartTLS: 587, ImplicitTLS: 465, NoTLS: 25}
	c.TLS = cmp.Or(c.TLS, StartTLS)
	switch {
	case c.Host == "":
		return nil, errors.New("smtp: a host is required")
	case defaultPorts[c.TLS] == 0:
		return nil, fmt.Errorf("smtp: %q is not one of starttls, tls, none", c.TLS)
	case c.TLS == NoTLS && c.User != "":
		return nil, errors.New("smtp: authentication requires TLS")
	case port == 0:
		port = defaultPorts[c.TLS]
	case port < 0 || port > 65535:
		return nil, fmt.Errorf("smtp: %d is not a valid port", port)
	}
	if c.Dial == nil {
		c.Dial = new(net.Dialer).DialContext
	}
	var tokens *tokenCache
	if c.OAuth != nil {
		tokens = &tokenCache{config: *c.OAuth, sem: make(chan struct{}, 1)}
	}
	return &server{
		config: c, tokens: tokens, address: net.JoinHostPort(c.Host, strconv.Itoa(port)), auth: &authenticator{sem: make(chan struct{}, 1), rejected: map[string]*rejectionError{}},
		tlsConfig: &tls.Config{ServerName: c.Host, RootCAs: c.RootCAs, MinVersion: tls.VersionTLS12},
	}, nil
}

func (s *server) port() string { _, port, _ := net.SplitHostPort(s.address); return port }

// rejectionError reports that the SMTP server rejected an email, or that the email cannot be sent
// to it. The error message never includes the server's reply text, which may quote addresses or
// content.
type rejectionError struct {
	stage      string
	code       int    // SMTP reply code, or 0 if the client detected the problem
	status     string // enhanced status code such as "5.1.1" (RFC 3463), if any
	affectsAll bool   // every email will fail until the configuration or the server is fixed
}

func (e *rejectionError) Error() string {
	if e.code == 0 {
		return e.stage
	}
	return strings.TrimSpace(fmt.Sprintf("%s: refused with code %d %s", e.stage, e.code, e.status))
}

// isPermanent reports whether a retry is pointless. Rejections that affect all emails are not
// permanent, because the operator can fix their cause.
func (e *rejectionError) isPermanent() bool { return !e.affectsAll && (e.code == 0 || e.code >= 500) }

// sendMessage delivers m over a new SMTP connection, which is closed if ctx is canceled. A nil
// result means that the server accepted the email, even if QUIT failed afterward.
func (s *server) sendMessage(ctx context.Context, m mail.Message) error {
	m.From = cmp.Or(m.From, s.config.From)
	env, err := newEnvelope(m)
	if err != nil {
		return err
	}
	c, err := s.openSession(ctx)
	if err != nil {
		return err
	}
	defer c.conn.Close() //nolint:errcheck // the delivery result is already known
	defer context.AfterFunc(ctx, func() { _ = c.conn.Close() })()
	if err := s.authenticate(ctx, c); err != nil {
		return err
	}
	if env.international && !c.hasExtension("SMTPUTF8") {
		return &rejectionError{stage: "an address has non-ASCII characters before the @, but the server does not support SMTPUTF8"}
	}
	if err := c.sendMail(env); err != nil {
		return err
	}
	c.quit()
	return nil
}

// authenticate logs in to the SMTP server, if credentials are configured.
func (s *server) authenticate(ctx context.Context, c *client) error {
	switch {
	case s.config.User == "":
		return nil
	case s.tokens != nil:
		return s.authenticateWithToken(ctx, c)
	}
	return s.auth.authenticate(c, s.usableMechanisms(c))
}

// SendNow makes one attempt to deliver m through the configured SMTP server, without the queue and its
// rate limit. The caller must limit who receives it, and how often.
func SendNow(ctx context.Context, c Config, m mail.Message) error {
	s, err := newServer(c)
	if err != nil {
		return err
	}
	return s.sendMessage(ctx, m)
}

// Probe checks that the configured SMTP server is reachable and completes the EHLO and TLS
// handshakes. With OAuth it also authenticates. It never tries a password, because a wrong one
// could lock the account, and it sends no email.
func Probe(ctx context.Context, c Config) error {
	s, err := newServer(c)
	if err != nil {
		return err
	}
	session, err := s.openSession(ctx)
	if err != nil {
		return err
	}
	defer session.conn.Close() //nolint:errcheck // the result is already known
	defer context.AfterFunc(ctx, func() { _ = session.conn.Close() })()
	if s.tokens != nil {
		err = s.authenticate(ctx, session)
	}
	session.quit()
	return err
}

// openSession connects to the SMTP server and completes the handshake. The returned client is ready
// for AUTH.
func (s *server) openSession(ctx context.Context) (*client, error) {
	conn, err := s.connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	c := &client{conn: conn, text: textproto.NewConn(conn), host: s.config.Host}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := s.handshake(c); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return c, nil
}

// connect dials the SMTP server and, in ImplicitTLS mode, completes the TLS handshake.
func (s *server) connect(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := s.config.Dial(ctx, "tcp", s.address)
	if err != nil || s.config.TLS != ImplicitTLS {
		return conn, err
	}
	secure := tls.Client(conn, s.tlsConfig)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return secure, nil
}

// handshake reads the server's greeting, sends EHLO, and runs STARTTLS if it is configured.
func (s *server) handshake(c *client) error {
	if _, _, err := c.readReply(replyTimeout, 220); err != nil {
		return c.wrapSessionError("greeting", err)
	}
	name := chooseHeloName(s.config.HeloName, c.conn.LocalAddr())
	if err := c.sendHello(name); err != nil {
		return c.wrapSessionError("EHLO "+name, err)
	}
	if s.config.TLS != StartTLS {
		return nil
	}
	if !c.hasExtension("STARTTLS") {
		return errors.New("the SMTP server does not offer STARTTLS, so nothing was sent: check mail.tls and mail.port")
	}
	return c.wrapSessionError("STARTTLS", c.startTLS(s.tlsConfig))
}

// chooseHeloName returns a valid EHLO argument (RFC 5321, section 4.1.1.1): siteName or else the
// machine's host name, if fully qualified. Otherwise, as is usual in containers, it returns
// localAddr as an address literal.
func chooseHeloName(siteName string, localAddr net.Addr) string {
	hostname, _ := os.Hostname()
	for _, name := range []string{siteName, hostname} {
		name, err := idna.Lookup.ToASCII(strings.TrimSuffix(name, "."))
		if err == nil && strings.Contains(name, ".") && net.ParseIP(name) == nil {
			return name
		}
	}
	ip := net.IPv4(127, 0, 0, 1)
	if tcp, ok := localAddr.(*net.TCPAddr); ok {
		ip = tcp.IP
	}
	if ip.To4() == nil {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}

// envelope is a MIME message with its SMTP sender and recipient.
type envelope struct {
	from, to      string
	international bool
	message       *gomail.Msg
}

// newEnvelope validates the addresses of m and builds its MIME message.
func newEnvelope(m mail.Message) (envelope, error) {
	name, from, err := mail.ParseSender(m.From)
	if err != nil {
		return envelope{}, &rejectionError{stage: "the sender is " + err.Error()}
	}
	to, err := mail.NormalizeAddress(m.To)
	if err != nil {
		return envelope{}, &rejectionError{stage: "the recipient is " + err.Error()}
	}
	message := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	sender, err := netmail.ParseAddress(from)
	if err = errors.Join(err, message.To(to)); err != nil {
		return envelope{}, &rejectionError{stage: "the addresses are not valid in an email header"}
	}
	sender.Name = cmp.Or(name, m.SenderName)
	message.FromMailAddress(sender)
	message.Subject(m.Subject)
	message.SetDate()
	message.SetMessageIDWithValue(m.ID + from[strings.LastIndexByte(from, '@'):])
	message.SetGenHeader("Auto-Submitted", "auto-generated")
	contentType := gomail.TypeTextPlain
	if m.HTML {
		contentType = gomail.TypeTextHTML
	}
	message.SetBodyString(contentType, m.Body)
	if m.Alternative != "" {
		message.AddAlternativeString(gomail.TypeTextHTML, m.Alternative)
	}
	if logo := m.Logo; logo != nil {
		message.EmbedReadSeeker(logo.Name, bytes.NewReader(logo.Data), gomail.WithFileContentType(gomail.ContentType(logo.ContentType)))
	}
	return envelope{from, to, mail.IsInternational(from) || mail.IsInternational(to), message}, nil
}
