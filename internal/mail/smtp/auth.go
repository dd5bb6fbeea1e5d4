package smtp

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"
)

const (
	// loginPause is how long a password that was refused is not shown again in the
	// same way: servers lock accounts after some.
	loginPause = 15 * time.Minute
	loginStage = "SMTP authentication (check mail.user and mail.passwordFile, or the node's credentials)"
)

// login is what the server has said of our ways to log in. Servers list some that they
// cannot check a password in, so a refusal counts for one way alone.
type login struct {
	turn    chan struct{}       // has room for the one who shows the password
	good    string              // the way that was taken last
	refused map[string]*refusal // by way
	at      time.Time           // of the last refusal
}

// way is one to log in, by its name in RFC 4422's register.
type way struct {
	name string
	auth smtp.Auth
}

// ways are those that the server offers and the library has. Passwords are shown inside
// TLS alone: there the plain ways are as good as any, and a server can check a password
// in them however it stores it.
func (s *server) ways(c *client) []way {
	conn, secure := c.conn.(*tls.Conn)
	if !secure {
		return nil
	}
	state := conn.ConnectionState()
	user, secret := s.config.User, string(s.config.Password)
	domain, account, ofWindows := strings.Cut(user, `\`)
	if !ofWindows {
		domain, account = "", user
	}
	return slices.DeleteFunc([]way{
		{"PLAIN", smtp.PlainAuth("", user, secret, s.config.Host, false)},
		{"LOGIN", smtp.LoginAuth(user, secret, s.config.Host, false)},
		{"SCRAM-SHA-256-PLUS", smtp.ScramSHA256PlusAuth(user, secret, &state)},
		{"SCRAM-SHA-256", smtp.ScramSHA256Auth(user, secret)},
		{"SCRAM-SHA-1-PLUS", smtp.ScramSHA1PlusAuth(user, secret, &state)},
		{"SCRAM-SHA-1", smtp.ScramSHA1Auth(user, secret)},
		{"CRAM-MD5", smtp.CRAMMD5Auth(user, secret)},
		{"NTLM", smtp.NTLMAuth(account, secret, domain)},
	}, func(w way) bool {
		return !slices.ContainsFunc(c.offers["AUTH"], func(offer string) bool { return strings.EqualFold(offer, w.name) })
	})
}

// with shows the password in one way after the other until the server takes it. A way
// that was refused a moment ago is passed over.
func (l *login) with(c *client, ways []way) error {
	l.turn <- struct{}{}
	defer func() { <-l.turn }()
	if time.Since(l.at) >= loginPause {
		clear(l.refused)
	}
	if i := slices.IndexFunc(ways, func(w way) bool { return w.name == l.good }); i > 0 {
		ways[0], ways[i] = ways[i], ways[0]
	}
	last := fmt.Errorf("the SMTP server offers no supported authentication mechanism, only %.100q", strings.Join(c.offers["AUTH"], " "))
	for _, w := range ways {
		if was := l.refused[w.name]; was != nil {
			last = was
			continue
		}
		err := c.refusedAll(loginStage, c.login(w.auth))
		r, refused := errors.AsType[*refusal](err)
		switch {
		case err == nil:
			l.good = w.name
			return nil
		case !refused:
			return err
		case r.code >= 500:
			l.refused[w.name], l.at = r, time.Now()
		}
		last = err
	}
	return last
}
