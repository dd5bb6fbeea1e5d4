package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strings"

	"sojourn/actors/effect"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/textfile"
	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
)

// openMailer starts what sends mails. others leads to the mail servers that journeys name.
func (d *Daemon) openMailer(others smtp.AllowlistDialer) (effect.Mailer, error) {
	settings, err := mailServer(d.config.Config)
	if err != nil {
		return nil, err
	}
	settings.JourneyDialer, settings.Gateway = others, d.webhooks
	settings.Log = d.config.part("mail")
	settings.MemberCount = func() int { return len(d.links.View().Members()) }
	sender, err := smtp.New(settings)
	if err != nil {
		return nil, fmt.Errorf("start email sender: %w", err)
	}
	d.atEnd(surely(sender.Close))
	d.measured.senders = append(d.measured.senders, sender)
	return d.config.printUnsent(sender), nil
}

// printUnsent returns a mailer that, in development mode, prints the emails that have no mail server.
func (c Config) printUnsent(sender *smtp.Sender) effect.Mailer {
	if c.Mails == nil {
		return sender
	}
	return writtenMails{sender, c.Mails}
}

// sendsMails reports whether journeys can send some.
func (c Config) sendsMails() bool { return c.Mail.Host != "" || c.Mails != nil }

// writtenMails are written out for who tries a server, where there is no mail server for them.
type writtenMails struct {
	effect.Mailer

	to io.Writer
}

// Send is described at effect.Mailer.
func (w writtenMails) Send(m mail.Message) error {
	err := w.Mailer.Send(m)
	if _, unsent := errors.AsType[*mail.PermanentError](err); !unsent {
		return err
	}
	if m.To == "" {
		return nil
	}
	_, err = fmt.Fprintf(w.to, "\n--- mail to %s\n%s\n\n%s\n---\n", m.To, m.Subject, strings.TrimSpace(m.Body))
	return err
}

// mailServer is how mails are sent. Without a host it says who we are to others.
func mailServer(all config.Config) (smtp.Config, error) {
	c := all.Mail
	settings := smtp.Config{Host: c.Host, Port: c.Port, TLS: smtp.TLSMode(c.TLS), User: c.User, From: c.From}
	settings.HeloName = publicHost(all.HTTP)
	known, err := authorities(all.CA)
	if err != nil {
		return settings, err
	}
	settings.RootCAs, settings.JourneyRootCAs = known, known
	if c.Host == "" {
		return settings, nil
	}
	if c.PasswordFile != "" {
		password, err := textfile.ReadPassword(c.PasswordFile)
		if err != nil {
			return settings, &misconfigured{"mail.passwordFile", err}
		}
		settings.Password = smtp.Password(password)
	}
	if c.CAFile != "" {
		if settings.RootCAs, err = textfile.ReadAuthorities(c.CAFile); err != nil {
			return settings, &misconfigured{"mail.caFile", err}
		}
	}
	return settings, settings.Check()
}

// TryMail says why the mail server would take no mails: it connects as for one, and neither
// logs in nor sends any.
func TryMail(ctx context.Context, c config.Config) error {
	settings, err := mailServer(c)
	if err != nil {
		return err
	}
	return smtp.Probe(ctx, settings)
}

// publicHost is that of the public address, empty where there is none.
func publicHost(h config.HTTP) string {
	u, err := url.Parse(h.PublicURL)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// ownSite is where clients reach this server. Without a public address that is the port which
// it has bound, at the host anywhere where it listens on all addresses.
func ownSite(h config.HTTP, port net.Addr, anywhere string) string {
	if h.PublicURL != "" {
		return h.PublicURL
	}
	scheme := "http://"
	if h.TLSCert != "" {
		scheme = "https://"
	}
	host, _, _ := net.SplitHostPort(h.Addr)
	if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() {
		host = anywhere
	}
	_, bound, _ := net.SplitHostPort(port.String())
	return scheme + net.JoinHostPort(host, bound)
}

// hostname is this machine's.
func hostname() string {
	name, _ := os.Hostname()
	return cmp.Or(name, "localhost")
}
