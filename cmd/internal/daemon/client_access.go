package daemon

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"sojourn/actors/catalog"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/logbook"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

// recordAccessDenied returns a function that writes a refusal by an application's access rule to the
// log, the user's timeline and the audit log. component is the audit log's name for the endpoint.
func (d *Daemon) recordAccessDenied(component string) func(r *api.Request, application, username, reason string) {
	return func(r *api.Request, application, username, reason string) {
		r.Logger().LogAttrs(r.Context(), slog.LevelInfo, "denied access to an application",
			slog.String("application", api.Shorten(application)), slog.String("user", username), slog.String("reason", reason))
		d.logins.Events.Add(logbook.Event{
			Kind: logbook.RefusalEvent, Realm: string(r.Realm), User: username, Application: application, Text: reason, Failed: true,
		})
		d.audit.LogAccessDenied(audit.AccessDenied{
			Transaction: r.TransactionID(), User: r.Realm.UniversalID(username, d.config.UserSuffix), Application: application,
			Component: component, ClientIP: r.ClientIP(), Realm: r.Realm, Reason: reason,
		})
	}
}

// endSessionByPolicy ends a session that a policy finds too old.
func (d *Daemon) endSessionByPolicy(r *api.Request, sess session.Session) error {
	_, err := d.sessions.EndByHandle(r.AuditContext(r.Context()), session.Cause{Reason: session.Destroyed, By: r.CallerID}, sess.Handle())
	return err
}

// newAllowedClientsLookup returns a function that lists the applications that a user may
// use. It loads the user only if a client has an access rule.
func newAllowedClientsLookup(catalog *catalog.Catalog, users userstore.ByRealm) func(context.Context, realm.Name, string) ([]*realm.Client, error) {
	return func(ctx context.Context, r realm.Name, username string) ([]*realm.Client, error) {
		settings, err := catalog.Settings(ctx, r)
		if err != nil {
			return nil, err
		}
		var clients []*realm.Client
		if settings.Provider != nil {
			if clients, err = catalog.ActiveClients(ctx, r); err != nil {
				return nil, err
			}
		}
		clients = append(clients, settings.ForwardAuthApps.AsClients()...)
		if !slices.ContainsFunc(clients, func(c *realm.Client) bool { return len(c.AllowedGroups) > 0 }) {
			return clients, nil
		}
		user, err := users.Lookup(ctx, r, username)
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
			return nil, err
		}
		groups := user.GroupsAndDNs()
		return slices.DeleteFunc(clients, func(c *realm.Client) bool { return !c.AllowedGroups.Allows(groups) }), nil
	}
}

// previewClaims calls the OpenID provider, which is built after the REST API.
func (d *Daemon) previewClaims(r *api.Request, c *realm.Client, user identity.Identity, scope string) (wire.ClaimsPreview, error) {
	return d.oauth.PreviewClaims(r, c, user, scope)
}
