package daemon

import (
	"fmt"
	"net"
	"strings"

	"sojourn/actors/catalog"
	"sojourn/actors/notify"
	"sojourn/http/api/users"
	"sojourn/internal/mail/smtp"
)

// openNotifier starts the service that emails users about security-relevant changes to their
// accounts, unless this member cannot send email. The service has its own SMTP queue and hourly
// limit, so that login codes and links, which anyone can request, cannot crowd out a notification.
// Each member gets the full hourly limit, because only someone who can change an account can use it
// up.
func (d *Daemon) openNotifier(catalog *catalog.Catalog, listenAddr net.Addr) error {
	c := d.config
	if !c.canSendEmail() {
		return nil
	}
	settings, err := loadSMTPConfig(c.Config)
	if err != nil {
		return err
	}
	settings.Log = notify.ThrottleLog(c.componentLog("notifications"))
	sender, err := smtp.New(settings)
	if err != nil {
		return fmt.Errorf("start security notifications: %w", err)
	}
	d.addCleanup(withNilError(sender.Close))
	d.monitoring.senders = append(d.monitoring.senders, sender)
	_, site, _ := strings.Cut(serverBaseURL(c.HTTP, listenAddr, hostname()), "://")
	d.notifier, err = notify.New(notify.Config{
		Send: c.printUnsent(sender).Send, Settings: catalog.SettingsIncludingInactive, Document: d.store.Document, Value: catalog.LookupPlaceholder,
		Site: site, UserSuffix: c.UserSuffix, Log: settings.Log,
	})
	if err != nil {
		return fmt.Errorf("start security notifications: %w", err)
	}
	d.addCleanup(withNilError(d.notifier.Close))
	return nil
}

// invitationsConfig returns what the REST API needs to invite users. Call it after openNotifier.
func (d *Daemon) invitationsConfig(listenAddr net.Addr) users.Invitations {
	c := users.Invitations{LoginPage: loginPageURL(d.config.HTTP, listenAddr)}
	if d.notifier != nil {
		c.Send = d.notifier.SendInvitation
	}
	return c
}
