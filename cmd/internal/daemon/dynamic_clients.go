package daemon

import (
	"context"
	"log/slog"
	"net/http"

	"sojourn/actors/catalog"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/http/api"
	"sojourn/http/oauth2"
	"sojourn/http/oauth2/dynamic"
	"sojourn/http/outbound"
	"sojourn/http/server"
	"sojourn/internal/realm"
)

// newClientRegistry returns the registry of dynamic OAuth clients, which also looks up the clients in
// catalog.
func (d *Daemon) newClientRegistry(catalog *catalog.Catalog) *dynamic.Registry {
	return dynamic.NewRegistry(dynamic.Config{
		Store: d.store, Configured: catalog.Client, Settings: catalog.SettingsIncludingInactive, Now: d.clock.Now,
		HTTP: d.network.NewPublicClient(outbound.NewHosts(d.config.Webhooks.Hosts)),
	})
}

// allClients is a catalog whose lookup of OAuth clients also finds dynamic clients.
type allClients struct {
	*catalog.Catalog

	registry *dynamic.Registry
}

// Client implements oauth2.Clients.
func (c allClients) Client(ctx context.Context, r realm.Name, id string) (*realm.Client, error) {
	return c.registry.Client(ctx, r, id)
}

// wellKnownMounts returns the mounts for the metadata URLs of RFC 8414.
func wellKnownMounts(oauthHandler http.Handler) []server.Mount {
	var mounts []server.Mount
	for _, prefix := range oauth2.WellKnownPrefixes() {
		mounts = append(mounts, server.Mount{Path: prefix, OutsideContext: true, Handler: oauth2.WellKnownHandler(prefix, oauthHandler), Route: "oauth2"})
	}
	return mounts
}

// recordRegistration writes a client's registration to the log and the audit log.
func (d *Daemon) recordRegistration(r *api.Request, m dynamic.Metadata) {
	r.Logger().LogAttrs(r.Context(), slog.LevelInfo, "an OAuth client registered itself",
		slog.String("application", m.ClientID), slog.String("name", m.Name), slog.String("redirect", m.RedirectURIs[0]))
	d.audit.LogClientRegistration(audit.ClientRegistration{Transaction: r.TransactionID(), RunAs: r.CallerID, ClientID: m.ClientID, ClientIP: r.ClientIP(), Realm: r.Realm})
}
