package daemon

import (
	"net/http"

	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/http/api"
	"sojourn/http/api/login"
	"sojourn/http/oauth2"
	"sojourn/http/outbound"
	"sojourn/http/page"
	"sojourn/internal/users/userstore"
)

// newOAuthHandler returns the HTTP handler for the OAuth 2.0 and OpenID Connect endpoints.
func (d *Daemon) newOAuthHandler(
	handler *api.Handler, loginModule login.Config, catalog *catalog.Catalog, pages *page.Pages, users userstore.ByRealm, scripts *effect.Scripts, client *outbound.Client,
) (http.Handler, error) {
	provider, err := oauth2.New(oauth2.Config{
		Site: d.public.issuerURL, Clients: allClients{catalog, d.clients}, Grants: d.grants, Logouts: d.logouts, Signer: d.keys, Sessions: d.sessions, Pages: pages, Activity: d.logins.Clients, Call: client.Call,
		User: users.Lookup, Access: d.access, OnAccessDenied: d.recordAccessDenied("OAuth"), OnAuthorized: d.recordAuthorization,
		Dynamic: d.clients, OnRegistered: d.recordRegistration, LogIn: loginModule.LogInWithPassword,
		Claims: effect.ClaimsRunner{Scripts: scripts, Users: users, Suffix: d.config.UserSuffix, Program: catalog.LoadScript}.Claims,
	})
	if err != nil {
		return nil, err
	}
	d.oauth = provider
	return provider.Handler(handler), nil
}

// authorizeService checks the access token of a REST request. The REST API is built before the
// OAuth server, so it cannot refer to that server's method directly.
func (d *Daemon) authorizeService(r *api.Request, scope string) (clientID string, err error) {
	return d.oauth.AuthorizeService(r, scope)
}

// authenticateService returns the service client whose admin token a REST request has.
func (d *Daemon) authenticateService(r *api.Request) (api.Service, error) {
	c, home, err := d.oauth.AuthenticateAdmin(r)
	if err != nil {
		return api.Service{}, err
	}
	return api.Service{CallerID: home.ClientUniversalID(c.ID, d.config.UserSuffix), Realm: home, Role: c.ServiceRole()}, nil
}
