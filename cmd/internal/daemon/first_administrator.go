package daemon

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"

	"sojourn/actors/account"
	"sojourn/http/changelog"
	configuration "sojourn/http/service/config"
	userservice "sojourn/http/service/users"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// inviteFirstAdministrator stores the account for the link in the configuration section "setup", unless
// the cluster has an administrator. The account has no credentials, and the link is its invitation.
func (d *Daemon) inviteFirstAdministrator(ctx context.Context) error {
	c := d.config
	if c.Setup.Administrator == "" || c.UsesLDAPAtTopLevel() { // LDAP users cannot be invited
		return nil
	}
	settings, err := d.changes.realms.SettingsIncludingInactive(ctx, realm.Root)
	if err != nil {
		return err
	}
	if found, err := d.hasAdministrator(ctx, settings, ""); err != nil || found {
		return err
	}
	invitation := account.Invitation{Setup: true}
	if invitation.Secret, invitation.Expires, err = c.Setup.Link(); err != nil {
		return err
	}
	user := identity.Identity{Realm: realm.Root, Name: c.Setup.Administrator, Status: identity.Active}
	if user, err = user.WithAdmin(true).WithNewID(rand.Reader, d.clock.Now()); err != nil {
		return err
	}
	creation, err := account.InvitedCreation(user, account.Edit{Invitation: &invitation}, account.Actor{})
	if err != nil {
		return err
	}
	if err := d.requireAdministratorMFA(ctx); err != nil { // first, so that the account never exists without it
		return err
	}
	request := userservice.Request{Service: d.users, Realm: realm.Root, Settings: settings, Now: d.clock.Now()}
	if err := request.Create(ctx, creation); !errors.Is(err, identity.ErrNameTaken) {
		return err
	}
	return nil
}

// requireAdministratorMFA sets the MFA policy of the top-level realm. Unlike the setup link's own demand for a
// second factor, the policy still applies if the first administrator closes the browser after choosing a password.
func (d *Daemon) requireAdministratorMFA(ctx context.Context) error {
	if d.realmsDir != nil { // the files would overwrite the policy
		d.config.Log.Info("new cluster: open the link that \"sojourn init\" printed; to require MFA for all administrators, " +
			"set mfa.role to administrator in the top-level realm's settings \"sojourn\" in realmsDir")
		return nil
	}
	service := d.changes.newService(func(context.Context) changelog.Origin { return changelog.Origin{Via: changelog.ViaServer} }, "")
	doc := realm.Document{Kind: realm.KindSettings, Realm: realm.Root, ID: realm.DocumentSojourn}
	_, err := service.Apply(ctx, d.config.Log, func(tx *configuration.Tx) error {
		return tx.Update(ctx, doc, realm.Precondition{}, func(draft configuration.Draft) (json.RawMessage, error) {
			draft.Body = amjson.MergePatch(draft.Stored, json.RawMessage(`{"mfa":{"role":"administrator"}}`))
			return draft.Prepare()
		})
	})
	if err != nil {
		return fmt.Errorf("require MFA for administrators: %w", err)
	}
	return nil
}

// revokeObsoleteSetupLink revokes the invitation with the given token if it is the setup link, and the
// cluster has got another administrator. Only the holder of the link can cause the search for one.
func (d *Daemon) revokeObsoleteSetupLink(ctx context.Context, settings *realm.Settings, r realm.Name, token string) error {
	name, secret, _ := account.ParseInvitationToken(token)
	user, err := d.store.Identity(ctx, r, name)
	if errors.Is(err, identity.ErrNotFound) {
		return nil
	}
	if invitation, _ := account.StoredInvitation(user); err != nil || !invitation.Setup || !invitation.Matches(secret.String()) {
		return err
	}
	if found, err := d.hasAdministrator(ctx, settings, user.Name); err != nil || !found {
		return err
	}
	_, err = d.users.Apply(ctx, r, user.Name, account.Edit{Invitation: &account.Invitation{}}, account.Actor{})
	return err
}

// hasAdministrator reports whether the top-level realm has an administrator other than the user named except.
func (d *Daemon) hasAdministrator(ctx context.Context, settings *realm.Settings, except string) (bool, error) {
	const pageSize = 1000
	for after := ""; ; {
		page, err := d.store.Identities(ctx, realm.Root, after, pageSize)
		if err != nil || len(page) == 0 {
			return false, err
		}
		for _, user := range page {
			if user.Name != except && user.Role(settings.Roles) == realm.Administrator {
				return true, nil
			}
			after = user.Name
		}
	}
}
