package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/catalog"
	"sojourn/actors/notify"
	"sojourn/actors/outbox"
	"sojourn/cts/job"
	"sojourn/cts/token"
	"sojourn/http/api/users"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// openNotifier creates the service that emails users about security-relevant changes to their accounts,
// and about invitations. Call it after openMailer.
func (d *Daemon) openNotifier(catalog *catalog.Catalog) error {
	c := d.config
	destination := func() string {
		server, _ := d.outbox.Route(mail.Message{}) // empty if there is no SMTP server
		return server
	}
	var err error
	d.notifier, err = notify.New(notify.Config{
		Prepare: d.jobs.Prepare, Destination: destination, Now: d.clock.Now,
		Settings: catalog.SettingsIncludingInactive, Document: d.store.Document, Value: catalog.LookupPlaceholder,
		Site: d.public.fromFile.authority, UserSuffix: c.UserSuffix, Log: c.componentLog("notifications"),
	})
	if err != nil {
		return fmt.Errorf("start security notifications: %w", err)
	}
	return nil
}

// composeEmail implements outbox.Config.Compose. An invitation that has been revoked or replaced, or
// whose user is gone, is not sent.
func (d *Daemon) composeEmail(ctx context.Context, j job.Job) (mail.Message, error) {
	if j.Kind == outbox.Invitation {
		user, err := d.store.Identity(ctx, j.Realm, j.Subject)
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
			return mail.Message{}, err
		}
		if stored, _ := account.StoredInvitation(user); token.ID(stored.Secret) != j.ID {
			return mail.Message{}, job.ErrObsolete
		}
	}
	return d.notifier.Compose(ctx, j)
}

// invitationsConfig returns what the REST API needs to invite users.
func (d *Daemon) invitationsConfig() users.Invitations {
	return users.Invitations{
		LoginPage: d.public.loginPageURL, CanEmail: d.canSendEmail, PrepareEmail: d.prepareInvitation, Delivery: d.findInvitationDelivery,
	}
}

func (d *Daemon) prepareInvitation(user identity.Identity, invitation account.Invitation, link mail.Secret, lifetime time.Duration, locale string) (token.Put, error) {
	return d.notifier.PrepareInvitation(notify.InvitationEmail{User: user, Invitation: invitation, Link: link, Lifetime: lifetime, Locale: locale})
}

func (d *Daemon) findInvitationDelivery(ctx context.Context, invitation account.Invitation) (state wire.EmailState, reason string, err error) {
	j, err := d.jobs.Find(ctx, token.ID(invitation.Secret))
	if errors.Is(err, token.ErrNotFound) {
		return "", "", nil
	}
	states := map[job.State]wire.EmailState{job.Pending: wire.EmailQueued, job.Done: wire.EmailSent, job.Failed: wire.EmailFailed}
	return states[j.State], j.Error, err
}
