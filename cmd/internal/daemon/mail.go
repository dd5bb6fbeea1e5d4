package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strings"
	"sync"

	"sojourn/actors/effect"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/config"
	"sojourn/http/outbound"
	"sojourn/internal/mail"
	"sojourn/internal/mail/smtp"
	"sojourn/internal/textfile"
)

// openMailer starts the email sender for journeys. nodeServers connects to SMTP servers that are
// configured in journey nodes.
func (d *Daemon) openMailer(nodeServers smtp.AllowlistDialer) (effect.Mailer, error) {
	settings, err := loadSMTPConfig(d.config.Config)
	if err != nil {
		return nil, err
	}
	settings.JourneyDialer, settings.Gateway = nodeServers, d.webhooks
	settings.Log = d.config.componentLog("mail")
	settings.MemberCount = func() int { return len(d.links.View().Members()) }
	sender, err := smtp.New(settings)
	if err != nil {
		return nil, fmt.Errorf("start email sender: %w", err)
	}
	d.addCleanup(withNilError(sender.Close))
	d.monitoring.senders = append(d.monitoring.senders, sender)
	return d.config.printUnsent(sender), nil
}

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

// printUnsent wraps sender in a mailer that prints an email to c.MailOutput if no SMTP server is
// configured for it. If MailOutput is nil, as it is outside development mode, printUnsent returns
// sender itself.
func (c Config) printUnsent(sender *smtp.Sender) effect.Mailer {
	if c.MailOutput == nil {
		return sender
	}
	return printingMailer{sender, c.MailOutput}
}

// canSendEmail reports whether this member has an SMTP server, or prints emails in development
// mode.
func (c Config) canSendEmail() bool { return c.Mail.Host != "" || c.MailOutput != nil }

// printingMailer wraps a mailer for development mode, and prints the emails for which there is no
// SMTP server.
type printingMailer struct {
	effect.Mailer

	out io.Writer
}

// Send queues an email, or prints it if no SMTP server is configured for it.
func (p printingMailer) Send(m mail.Message) error {
	err := p.Mailer.Send(m)
	if _, unsent := errors.AsType[*mail.PermanentError](err); !unsent {
		return err
	}
	if m.To == "" {
		return nil
	}
	return printEmail(p.out, m)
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
	settings.HeloName = publicHost(cfg.HTTP)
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

// publicHost returns the host name in the http.publicURL setting, or "" if that is not set.
func publicHost(h config.HTTP) string {
	u, err := url.Parse(h.PublicURL)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// serverBaseURL returns the URL at which clients reach this server. Without a configured public
// URL, it builds the URL from the listen address, and uses fallbackHost if the server listens on
// all interfaces.
func serverBaseURL(h config.HTTP, listenAddr net.Addr, fallbackHost string) string {
	if h.PublicURL != "" {
		return h.PublicURL
	}
	scheme := "http://"
	if h.TLSCert != "" {
		scheme = "https://"
	}
	host, _, _ := net.SplitHostPort(h.Addr)
	if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() {
		host = fallbackHost
	}
	_, boundPort, _ := net.SplitHostPort(listenAddr.String())
	return scheme + net.JoinHostPort(host, boundPort)
}

// loginPageURL returns the URL of this server's login page, to which emailed links point.
func loginPageURL(h config.HTTP, listenAddr net.Addr) string {
	return serverBaseURL(h, listenAddr, hostname()) + h.Path + "/XUI/"
}

// hostname returns this machine's host name, or "localhost" if the name is unavailable.
func hostname() string {
	name, _ := os.Hostname()
	return cmp.Or(name, "localhost")
}
