package page

import (
	"cmp"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/http/api"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// This file has the pages that show which applications a user may open.

// ShowAccessDenied renders the 403 page for a user who is in none of an OAuth client's allowed groups.
// The page has links to switch to another account and to cancel. The argument fields holds the
// parameters of the authorization request, which both links repeat.
func (p *Pages) ShowAccessDenied(r *api.Request, client *realm.Client, username string, fields url.Values) {
	v := p.newView(r)
	v.ClientLogo = clientLogo(client)
	params := authorizeParams(r, fields)
	params.Del("login_hint") // it would suggest the refused account again
	switchURL := v.switchUserURL(params)
	params.Set("decision", "deny")
	v.CancelURL = r.HTTP.URL.EscapedPath() + querySuffix(params.Encode())
	v.renderAccessDenied(v.clientName(client), username, switchURL)
}

// ShowProxyAccessDenied is like ShowAccessDenied for forward auth. The reverse proxy serves the page
// at the application's host, so logoutURL must be absolute.
func (p *Pages) ShowProxyAccessDenied(r *api.Request, host, username, logoutURL string) {
	v := p.newView(r)
	v.AtApplicationHost = true
	v.renderAccessDenied(host, username, logoutURL)
}

func (v *view) renderAccessDenied(application, username, switchURL string) {
	v.Title, v.Username = language.Interpolate(v.Locale.NoAccessTo, "name", bidiIsolate(application)), username
	v.Alert = errorAlert(v.Locale.AccessDenied)
	v.Actions = []action{linkAction(v.Locale.SwitchAccount, switchURL)}
	v.render(http.StatusForbidden, "notice")
}

// switchUserURL returns the URL that logs the user out, and then repeats the current authorization
// request with params.
func (v *view) switchUserURL(params url.Values) string {
	authorizeURL := v.r.HTTP.URL.EscapedPath() + querySuffix(params.Encode())
	return v.Base + "/XUI/logout?" + url.Values{"realm": {string(v.r.Realm)}, "goto": {authorizeURL}}.Encode()
}

// clientLogo returns the URL of a client's logo. Templates must use it only as the source of an img
// element, in which browsers run no script, even in an SVG image.
func clientLogo(client *realm.Client) template.URL {
	return template.URL(client.Logo) //nolint:gosec // validated by realm.CheckLogo
}

// launcher is a link to an application on the signed-in page.
type launcher struct {
	Name, URL string
	Logo      template.URL
}

// maxLaunchers limits the applications on the signed-in page. If a user has more, the page offers a
// search by name, whose text is in the parameter paramApplication.
const (
	maxLaunchers     = 50
	paramApplication = "app"
)

// listLaunchers sets v.Launchers to the applications that the user may open, sorted by name. During
// an outage it sets an alert instead, so that the user can still sign out.
func (p *Pages) listLaunchers(v *view, username string) {
	if p.AllowedClients == nil {
		return
	}
	clients, err := p.AllowedClients(v.r.Context(), v.r.Realm, username)
	if err != nil {
		v.r.Logger().Log(v.r.Context(), v.r.WarnLevel(), "cannot list a user's applications on the signed-in page", "err", err)
		v.Alert = infoAlert(v.Locale.NoApplicationList)
		return
	}
	search := strings.TrimSpace(v.r.Query.Get(paramApplication))
	if search != "" {
		v.LauncherSearch = &search
	}
	for _, client := range v.findClients(clients, search) {
		target := client.LaunchURL(v.localize(client.HomeURL, ""))
		if target == "" {
			continue
		}
		if len(v.Launchers) == maxLaunchers {
			v.LauncherSearch = &search
			return
		}
		v.Launchers = append(v.Launchers, launcher{v.clientName(client.Client), target, clientLogo(client.Client)})
	}
}

// namedClient is an OAuth client with its display name in lower case.
type namedClient struct {
	*realm.Client

	lowerName string
}

// findClients returns the clients whose display name contains search, sorted by that name.
func (v *view) findClients(clients []*realm.Client, search string) (found []namedClient) {
	search = strings.ToLower(search)
	for _, client := range clients {
		if name := strings.ToLower(v.clientName(client)); strings.Contains(name, search) {
			found = append(found, namedClient{client, name})
		}
	}
	slices.SortFunc(found, func(a, b namedClient) int {
		return cmp.Or(strings.Compare(a.lowerName, b.lowerName), strings.Compare(a.ID, b.ID))
	})
	return found
}
