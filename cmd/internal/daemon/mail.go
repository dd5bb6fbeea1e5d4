package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"

	"sojourn/actors/effect"
	"sojourn/actors/outbox"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/config"
	"sojourn/cts/job"
	"sojourn/http/outbound"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/textfile"
)

// openMailer starts the outbox, which sends emails and SMS messages. nodeServers connects to SMTP servers
// that are configured in journey nodes.
func (d *Daemon) openMailer(nodeServers smtp.AllowlistDialer) (effect.Mailer, error) {
	settings, err := loadSMTPConfig(d.config.Config)
	if err != nil {
		return nil, err
	}
	settings.JourneyDialer = nodeServers
	settings.Gateway = d.webhooks
	settings.Log = d.config.componentLog("mail")
	if _, isSystem := d.config.Net.(systemNet); !isSystem {
		settings.Dial = func(ctx context.Context, _, addr string) (net.Conn, error) { return d.config.Net.Dial(ctx, addr) }
	}
	if d.mail, err = newMailTransport(settings, d.public, d.hosts); err != nil {
		return nil, fmt.Errorf("start email sender: %w", err)
	}
	c := outbox.Config{
		Jobs:        d.jobs,
		Transport:   d.mail,
		Compose:     d.composeEmail,
		OnResult:    d.recordDelivery,
		MemberCount: func() int { return len(d.links.View().Members()) },
		Now:         d.clock.Now,
		Log:         settings.Log,
	}
	if out := d.config.MailOutput; out != nil {
		c.Print = func(m mail.Message) error { return printEmail(out, m) }
	}
	d.outbox = outbox.New(c)
	d.addCleanup(withNilError(d.outbox.Close))
	return d.outbox, nil
}

// sendMessage runs a job that sends an email or SMS.
func (d *Daemon) sendMessage(ctx context.Context, j job.Job) error { return d.outbox.Run(ctx, j) }

// newTemplateUpgrader returns the function that replaces an unedited built-in email template of an
// earlier release with the current one. It loads the built-in journeys on its first call.
func newTemplateUpgrader() func(string, json.RawMessage) json.RawMessage {
	load := sync.OnceValues(builtin.LoadCatalog)
	return func(name string, stored json.RawMessage) json.RawMessage {
		catalog, err := load()
		if err != nil { // not expected: the files are embedded in the binary
			return stored
		}
		return catalog.UpgradeTemplate(name, stored)
	}
}

// emailDelivery returns what this member does with emails.
func (d *Daemon) emailDelivery() wire.EmailDelivery {
	switch {
	case d.mail.server().Host != "":
		return wire.DeliverySMTP
	case d.config.MailOutput != nil:
		return wire.DeliveryTerminal
	}
	return wire.DeliveryNone
}

func (d *Daemon) canSendEmail() bool { return d.emailDelivery() != wire.DeliveryNone }

// sendEmailNow makes one attempt to deliver m, without the queue.
func (d *Daemon) sendEmailNow(ctx context.Context, m mail.Message) error {
	if d.emailDelivery() == wire.DeliveryTerminal {
		return printEmail(d.config.MailOutput, m)
	}
	return smtp.SendNow(ctx, d.mail.server().Config, m)
}

func printEmail(out io.Writer, m mail.Message) error {
	_, err := fmt.Fprintf(out, "\n--- mail to %s\n%s\n\n%s\n---\n", m.To, m.Subject, strings.TrimSpace(m.Body))
	return err
}

// loadSMTPConfig builds the SMTP client configuration, and reads its password and CA files. Without
// mail.host, it still sets this server's name and trusted CAs, which apply to SMTP servers
// configured in journey nodes.
func loadSMTPConfig(cfg config.Config) (smtp.Config, error) {
	c := cfg.Mail
	settings := smtp.Config{Host: c.Host, Port: c.Port, TLS: smtp.TLSMode(c.TLS), User: c.User, From: c.From}
	settings.HeloName = cfg.HTTP.PublicHost()
	rootCAs, err := loadRootCAs(cfg.CA)
	if err != nil {
		return settings, err
	}
	settings.RootCAs, settings.JourneyRootCAs = rootCAs, rootCAs
	if c.Host == "" {
		return settings, nil
	}
	if c.PasswordFile != "" {
		password, err := textfile.ReadPassword(c.PasswordFile)
		if err != nil {
			return settings, &settingError{"mail.passwordFile", err}
		}
		settings.Password = smtp.Password(password)
	}
	if c.UsesOAuth() {
		network, err := loadNetwork(cfg, outbound.SystemDial(dialTimeout))
		if err == nil {
			settings.OAuth, err = loadMailOAuth(c, network)
		}
		if err != nil {
			return settings, err
		}
	}
	if c.CAFile != "" {
		if settings.RootCAs, err = textfile.ReadCAFile(c.CAFile); err != nil {
			return settings, &settingError{"mail.caFile", err}
		}
	}
	return settings, settings.Check()
}

// CheckSMTP returns an error if the configured SMTP server is unreachable or misconfigured. It
// connects as it would to send an email, but sends nothing and authenticates only with OAuth.
func CheckSMTP(ctx context.Context, c config.Config) error {
	settings, err := loadSMTPConfig(c)
	if err != nil {
		return err
	}
	return smtp.Probe(ctx, settings)
}
