package smtp

import (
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

// How long the server may take (RFC 5321, section 4.5.3.2). Whoever gives up
// sooner sends a mail again that was taken.
const (
	dialTime  = 10 * time.Second // to a connection, with its TLS
	replyTime = 5 * time.Minute  // to the reply to a command
	lastTime  = 10 * time.Minute // from the end of a mail to the word that it is taken
)

type server struct {
	config   Config
	address  string
	security *tls.Config
	login    *login
}

func newServer(c Config) (*server, error) {
	if _, _, err := mail.Sender(c.From); err != nil {
		return nil, fmt.Errorf("smtp: from: %w", err)
	}
	port := c.Port
	usual := map[TLS]int{StartTLS: 587, Implicit: 465, None: 25}
	c.TLS = cmp.Or(c.TLS, StartTLS)
	switch {
	case c.Host == "":
		return nil, errors.New("smtp: a host is required")
	case usual[c.TLS] == 0:
		return nil, fmt.Errorf("smtp: %q is not one of starttls, tls, none", c.TLS)
	case c.TLS == None && c.User != "":
		return nil, errors.New("smtp: authentication requires TLS")
	case port == 0:
		port = usual[c.TLS]
	case port < 0 || port > 65535:
		return nil, fmt.Errorf("smtp: %d is not a valid port", port)
	}
	if c.Dial == nil {
		c.Dial = new(net.Dialer).DialContext
	}
	return &server{
		config: c, address: net.JoinHostPort(c.Host, strconv.Itoa(port)), login: &login{turn: make(chan struct{}, 1), refused: map[string]*refusal{}},
		security: &tls.Config{ServerName: c.Host, RootCAs: c.Authorities, MinVersion: tls.VersionTLS12},
	}, nil
}

func (s *server) port() string { _, port, _ := net.SplitHostPort(s.address); return port }

// refusal is what the server, or its lack of something, says against a mail. Its
// text has no word of the server's, which may quote addresses and the mail.
type refusal struct {
	stage   string
	code    int    // 0: the server has not said it
	status  string // as "5.1.1", if the server gave one (RFC 3463)
	general bool   // it is not about this mail: none is taken until somebody mends what is wrong
}

func (r *refusal) Error() string {
	if r.code == 0 {
		return r.stage
	}
	return strings.TrimSpace(fmt.Sprintf("%s: refused with code %d %s", r.stage, r.code, r.status))
}

// final reports whether another try would end in the same way.
func (r *refusal) final() bool { return !r.general && (r.code == 0 || r.code >= 500) }

// take gives the server a mail, over a connection that ends with ctx. After nil
// the mail is the server's, however the connection ends.
func (s *server) take(ctx context.Context, m mail.Message) error {
	m.From = cmp.Or(m.From, s.config.From)
	e, err := seal(m)
	if err != nil {
		return err
	}
	c, err := s.open(ctx)
	if err != nil {
		return err
	}
	defer c.conn.Close() //nolint:errcheck // what counts has been said
	defer context.AfterFunc(ctx, func() { _ = c.conn.Close() })()
	if s.config.User != "" {
		if err := s.login.with(c, s.ways(c)); err != nil {
			return err
		}
	}
	if e.international && !c.can("SMTPUTF8") {
		return &refusal{stage: "an address has non-ASCII characters before the @, but the server does not support SMTPUTF8"}
	}
	if err := c.send(e); err != nil {
		return err
	}
	c.quit()
	return nil
}

// Try says why a server would take no mails, as far as it shows without a password.
func Try(ctx context.Context, c Config) error {
	s, err := newServer(c)
	if err != nil {
		return err
	}
	to, err := s.open(ctx)
	if err != nil {
		return err
	}
	to.quit()
	_ = to.conn.Close()
	return nil
}

// open comes to the point where the server may be shown a password.
func (s *server) open(ctx context.Context) (*client, error) {
	conn, err := s.connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	c := &client{conn: conn, text: textproto.NewConn(conn), host: s.config.Host}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := s.greet(c); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return c, nil
}

func (s *server) connect(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	conn, err := s.config.Dial(ctx, "tcp", s.address)
	if err != nil || s.config.TLS != Implicit {
		return conn, err
	}
	secure := tls.Client(conn, s.security)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return secure, nil
}

// greet says who we are, inside TLS if that is configured.
func (s *server) greet(c *client) error {
	if _, _, err := c.await(replyTime, 220); err != nil {
		return c.refusedAll("greeting", err)
	}
	name := greeting(s.config.Name, c.conn.LocalAddr())
	if err := c.hello(name); err != nil {
		return c.refusedAll("EHLO "+name, err)
	}
	if s.config.TLS != StartTLS {
		return nil
	}
	if !c.can("STARTTLS") {
		return errors.New("the SMTP server does not offer STARTTLS, so nothing was sent: check mail.tls and mail.port")
	}
	return c.refusedAll("STARTTLS", c.protect(s.security))
}

// greeting is a name that servers take in EHLO (RFC 5321, section 4.1.1.1): that of the
// site, or this machine's if it is whole, as none is in a container; else our address.
func greeting(site string, from net.Addr) string {
	machine, _ := os.Hostname()
	for _, name := range []string{site, machine} {
		name, err := idna.Lookup.ToASCII(strings.TrimSuffix(name, "."))
		if err == nil && strings.Contains(name, ".") && net.ParseIP(name) == nil {
			return name
		}
	}
	ip := net.IPv4(127, 0, 0, 1)
	if tcp, ok := from.(*net.TCPAddr); ok {
		ip = tcp.IP
	}
	if ip.To4() == nil {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}

// envelope is a mail and its way.
type envelope struct {
	from, to      string
	international bool
	message       *gomail.Msg
}

func seal(m mail.Message) (envelope, error) {
	name, from, err := mail.Sender(m.From)
	if err != nil {
		return envelope{}, &refusal{stage: "the sender is " + err.Error()}
	}
	to, err := mail.Mailbox(m.To)
	if err != nil {
		return envelope{}, &refusal{stage: "the recipient is " + err.Error()}
	}
	message := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	sender, err := netmail.ParseAddress(from)
	if err = errors.Join(err, message.To(to)); err != nil {
		return envelope{}, &refusal{stage: "the addresses are not valid in an email header"}
	}
	sender.Name = name
	message.FromMailAddress(sender)
	message.Subject(m.Subject)
	message.SetDate()
	message.SetMessageIDWithValue(m.ID + from[strings.LastIndexByte(from, '@'):])
	message.SetGenHeader("Auto-Submitted", "auto-generated")
	kind := gomail.TypeTextPlain
	if m.HTML {
		kind = gomail.TypeTextHTML
	}
	message.SetBodyString(kind, m.Body)
	return envelope{from, to, mail.International(from) || mail.International(to), message}, nil
}
