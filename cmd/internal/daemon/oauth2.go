package daemon

import (
	"net"
	"net/http"

	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/cmd/internal/config"
	"sojourn/http/api"
	"sojourn/http/oauth2"
	"sojourn/http/outbound"
	"sojourn/http/page"
	"sojourn/internal/users/userstore"
)

// applications serves them by OpenID Connect.
func (d *Daemon) applications(
	handler *api.Handler, catalog *catalog.Catalog, pages *page.Pages, users userstore.ByRealm, scripts *effect.Scripts, client *outbound.Client, port net.Addr,
) (http.Handler, error) {
	served, err := oauth2.New(oauth2.Config{
		Site: issuingSite(d.config.Config, port), Clients: catalog, Grants: d.grants, Signer: d.keys, Sessions: d.sessions, Pages: pages, Call: client.Call,
		User: users.Lookup, Revocation: users.Revocation, Mixed: d.mixedCluster,
		Claims: effect.ClaimsRunner{Scripts: scripts, Users: users, Suffix: d.config.UserSuffix, Program: catalog.LoadScript}.Claims,
	})
	if err != nil {
		return nil, err
	}
	return served.Handler(handler), nil
}

// issuingSite is by what applications know this server. It is empty for a cluster whose members
// would each name another.
func issuingSite(c config.Config, port net.Addr) string {
	if c.HTTP.PublicURL == "" && c.Cluster.Addr != "" {
		return ""
	}
	return ownSite(c.HTTP, port, "127.0.0.1")
}
