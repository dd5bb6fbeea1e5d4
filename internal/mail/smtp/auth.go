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
	// authBackoff is how long the sender avoids an SMTP authentication (SASL) mechanism after the
	// server rejected the password with it. Retrying sooner could make the server lock the account.
	authBackoff = 15 * time.Minute
	authStage   = "SMTP authentication (check the stored server's credentials, mail.user and mail.passwordFile, or the node's credentials)"
	// noPasswordsStage describes the reply of a Microsoft 365 tenant that has turned passwords off.
	noPasswordsStage = "SMTP authentication (the server does not accept passwords: set mail.oauthClientID and the other OAuth keys)"
)

// authenticator remembers which SASL mechanisms an SMTP server has accepted or rejected. Some
// servers advertise mechanisms in which they cannot verify passwords, so a rejection applies only
// to that mechanism.
type authenticator struct {
	sem           chan struct{}              // semaphore that allows one authentication attempt at a time
	lastAccepted  string                     // name of the mechanism that succeeded most recently
	rejected      map[string]*rejectionError // keyed by mechanism name
	lastRejection time.Time
}

// mechanism is a SASL mechanism with its registered name (RFC 4422).
type mechanism struct {
	name string
	auth smtp.Auth
}

// usableMechanisms returns the SASL mechanisms that both sides support, in order of preference, or
// nil if the connection has no TLS. PLAIN and LOGIN come first: over TLS they are as safe as the
// others, and they work however the server stores passwords.
func (s *server) usableMechanisms(c *client) []mechanism {
	conn, secure := c.conn.(*tls.Conn)
	if !secure {
		return nil
	}
	state := conn.ConnectionState()
	user, password := s.config.User, string(s.config.Password)
	domain, account, hasDomain := strings.Cut(user, `\`)
	if !hasDomain {
		domain, account = "", user
	}
	return slices.DeleteFunc([]mechanism{
		{"PLAIN", smtp.PlainAuth("", user, password, s.config.Host, false)},
		{"LOGIN", smtp.LoginAuth(user, password, s.config.Host, false)},
		{"SCRAM-SHA-256-PLUS", smtp.ScramSHA256PlusAuth(user, password, &state)},
		{"SCRAM-SHA-256", smtp.ScramSHA256Auth(user, password)},
		{"SCRAM-SHA-1-PLUS", smtp.ScramSHA1PlusAuth(user, password, &state)},
		{"SCRAM-SHA-1", smtp.ScramSHA1Auth(user, password)},
		{"CRAM-MD5", smtp.CRAMMD5Auth(user, password)},
		{"NTLM", smtp.NTLMAuth(account, password, domain)},
	}, func(m mechanism) bool {
		return !slices.ContainsFunc(c.extensions["AUTH"], func(offer string) bool { return strings.EqualFold(offer, m.name) })
	})
}

// authenticate tries each SASL mechanism until the server accepts one, starting with the one that
// last succeeded. It skips rejected mechanisms until authBackoff has passed.
func (a *authenticator) authenticate(c *client, mechanisms []mechanism) error {
	a.sem <- struct{}{}
	defer func() { <-a.sem }()
	if time.Since(a.lastRejection) >= authBackoff {
		clear(a.rejected)
	}
	if i := slices.IndexFunc(mechanisms, func(m mechanism) bool { return m.name == a.lastAccepted }); i > 0 {
		mechanisms[0], mechanisms[i] = mechanisms[i], mechanisms[0]
	}
	lastErr := fmt.Errorf("the SMTP server offers no supported authentication mechanism, only %.100q", strings.Join(c.extensions["AUTH"], " "))
	for _, m := range mechanisms {
		if previous := a.rejected[m.name]; previous != nil {
			lastErr = previous
			continue
		}
		err := c.wrapSessionError(authStage, c.authenticate(m.auth))
		rejection, rejected := errors.AsType[*rejectionError](err)
		switch {
		case err == nil:
			a.lastAccepted = m.name
			return nil
		case !rejected:
			return err
		case rejection.code >= 500:
			a.rejected[m.name], a.lastRejection = rejection, time.Now()
		}
		lastErr = err
	}
	return lastErr
}
