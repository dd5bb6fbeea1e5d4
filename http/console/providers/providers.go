// Package providers is the console's screen for external identity providers: their list, their
// settings, and a test login.
package providers

import (
	"cmp"
	"embed"
	"errors"
	"html/template"
	"io/fs"
	"net/url"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/providers"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

//go:embed *.html *.css
var files embed.FS

// Screen returns the screen for identity providers.
func Screen() ui.Screen {
	const role = realm.Administrator
	return ui.Screen{
		Tab: "Providers", Files: []fs.FS{files},
		Funcs: template.FuncMap{"presetTitle": presetTitle, "host": providerHost, "allowed": listAllowed},
		Routes: []ui.Route{
			{Path: "/providers", Get: showList, Role: role},
			{Path: "/providers/add", Get: choosePreset, Role: role},
			{Path: "/providers/add", Params: []string{"type"}, Get: add, Post: add, Role: role},
			{Path: "/providers/show", Get: withProvider(show), Role: role},
			{Path: "/providers/edit", Get: withProvider(edit), Post: withProvider(edit), Role: role},
			{Path: "/providers/check", Post: withProvider(check), Role: role},
			{Path: "/providers/enable", Post: withProvider(enable), Role: role},
			{Path: "/providers/disable", Get: withProvider(disable), Post: withProvider(disable), Role: role},
			{Path: "/providers/delete", Get: withProvider(remove), Post: withProvider(remove), Role: role},
			{Path: "/providers/test", Get: withProvider(startTrial), Post: withProvider(finishTrial), Role: role},
		},
	}
}

// withProvider returns a route handler that loads the identity provider named in the URL's query, and
// passes it to handle.
func withProvider(handle func(*ui.Request, providers.Provider) error) func(*ui.Request) error {
	return func(r *ui.Request) error {
		p, err := providers.Find(r.Context(), r.Client, r.RealmPath(), r.Query("name"))
		if _, missing := errors.AsType[*providers.NotFoundError](err); missing {
			return ui.NotFound("The identity provider does not exist", "It may have been deleted.")
		}
		if err != nil {
			return err
		}
		return handle(r, p)
	}
}

func providerURL(r *ui.Request, name string) string { return r.URL("/providers/show", "name", name) }

func presetTitle(preset string) string {
	return cmp.Or(map[string]string{
		"google": "Google", "microsoft": "Microsoft", "apple": "Apple", "github": "GitHub", "facebook": "Facebook", "oidc": "OpenID Connect", "oauth2": "OAuth 2.0",
	}[preset], preset)
}

// providerHost returns the host at which users sign in.
func providerHost(p providers.Provider) string {
	location := cmp.Or(p.AuthorizationURL, p.DiscoveryURL)
	if u, err := url.Parse(location); err == nil && u.Host != "" {
		return u.Host
	}
	return location
}

// listAllowed returns the domains, tenants and organizations to which the provider is restricted.
func listAllowed(p providers.Provider) []string {
	return slices.Concat(p.Allowed.Domains, p.Allowed.Tenants, p.Allowed.Organizations)
}

// usage describes how a realm uses its identity providers, for the list page and the details page.
type usage struct {
	RedirectURI  string // the server's, which applies unless a provider has its own
	Journeys     []string
	isSwitchedOn bool // the sign-in method for identity providers
}

// IsOffered reports whether a journey lets users sign in with an identity provider. The built-in inner
// journey ConfirmIdentity only confirms who a linked user is.
func (u usage) IsOffered() bool {
	return u.isSwitchedOn || slices.ContainsFunc(u.Journeys, func(name string) bool { return name != "ConfirmIdentity" })
}

func loadUsage(r *ui.Request) (u usage, err error) {
	methods, err := r.Client.SignInMethods(r.Context(), r.RealmPath())
	if err != nil {
		return u, err
	}
	u.isSwitchedOn = slices.ContainsFunc(methods, func(m wire.SignInMethod) bool {
		return m.Enabled && m.Name == realm.SignInMethods()[realm.MethodProviders].Name
	})
	if u.RedirectURI, err = r.Client.ProviderRedirect(r.Context(), r.RealmPath()); err != nil {
		return u, err
	}
	u.Journeys, err = providers.FindJourneys(r.Context(), r.Client, r.RealmPath())
	return u, err
}

func showList(r *ui.Request) error {
	all, err := providers.List(r.Context(), r.Client, r.RealmPath())
	if err != nil {
		return err
	}
	u, err := loadUsage(r)
	if err != nil {
		return err
	}
	return r.Render(ui.Page{Title: "Identity providers", Template: "provider-list", Commands: []string{r.Command("providers", "list")}, Data: struct {
		All   []providers.Provider
		Usage usage
	}{all, u}})
}

func show(r *ui.Request, p providers.Provider) error {
	u, err := loadUsage(r)
	if err != nil {
		return err
	}
	return r.Render(ui.Page{Title: p.DisplayName(), Template: "provider", Commands: []string{r.CommandOn("providers show", []string{p.Name})}, Data: struct {
		Provider providers.Provider
		Usage    usage
	}{p, u}})
}

// check makes the server read the provider's discovery document, and reports the result.
func check(r *ui.Request, p providers.Provider) error {
	result, err := providers.Check(r.Context(), r.Client, r.RealmPath(), p)
	if err != nil {
		return err
	}
	notice := ui.Notice{Text: "The server has read the discovery document. To check the client ID and secret, run a test login.", Command: r.CommandOn("providers test", []string{p.Name})}
	if result.Status != wire.ProviderUsable {
		notice = ui.Notice{Warnings: []string{"The server cannot use this identity provider: " + result.Message + "."}}
	}
	return r.Redirect(providerURL(r, p.Name), notice)
}
