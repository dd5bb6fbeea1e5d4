package clients

import (
	"net/url"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// A Preset holds the client settings that a kind of application or a product needs. Its
// configuration is the template presets/NAME.txt.
type Preset struct {
	Name, Title, Summary string
	// IsProduct is false for a generic kind of application.
	IsProduct       bool
	Public, Service bool
	// ExampleURL is set if the preset needs the application's base URL.
	ExampleURL string
	// Redirects and LogoutRedirects are relative to the base URL if they start with "/".
	Redirects, LogoutRedirects []string
}

// Presets returns all presets, the generic ones first.
func Presets() []Preset {
	return []Preset{
		{Name: "web", Title: "Web application", Summary: "Runs on a server, and can keep a client secret."},
		{Name: "spa", Title: "Single-page app", Summary: "Runs in the browser, without a secret.", Public: true},
		{Name: "cli", Title: "Command-line tool", Summary: "Runs on the user's computer.", Public: true, Redirects: []string{"http://127.0.0.1"}},
		{Name: "service", Title: "Service", Summary: "Calls APIs in its own name, without users.", Service: true},
		{Name: "api", Title: "API", Summary: "Checks the access tokens that it receives.", Service: true},
		{
			Name: "gitea", Title: "Gitea", Summary: "Git hosting", IsProduct: true,
			ExampleURL: "https://git.example.com", Redirects: []string{"/user/oauth2/Sojourn/callback"},
		},
		{
			Name: "gitlab", Title: "GitLab", Summary: "Git hosting and CI", IsProduct: true,
			ExampleURL: "https://gitlab.example.com", Redirects: []string{"/users/auth/openid_connect/callback"},
		},
		{
			Name: "grafana", Title: "Grafana", Summary: "Dashboards", IsProduct: true,
			ExampleURL: "https://grafana.example.com", Redirects: []string{"/login/generic_oauth"},
		},
		{Name: "kubernetes", Title: "Kubernetes", Summary: "API server and kubectl", IsProduct: true, Public: true, Redirects: []string{"http://localhost"}},
		{
			Name: "nextcloud", Title: "Nextcloud", Summary: "Files and collaboration", IsProduct: true,
			ExampleURL: "https://cloud.example.com", Redirects: []string{"/apps/user_oidc/code", "/index.php/apps/user_oidc/code"}, LogoutRedirects: []string{"/"},
		},
		{
			Name: "vault", Title: "Vault", Summary: "Secrets management", IsProduct: true,
			ExampleURL: "https://vault.example.com", Redirects: []string{"/ui/vault/auth/oidc/oidc/callback", "http://localhost:8250/oidc/callback"},
		},
	}
}

// PresetNames returns the names of all presets, separated by commas.
func PresetNames() string {
	var names []string
	for _, p := range Presets() {
		names = append(names, p.Name)
	}
	return strings.Join(names, ", ")
}

// FindPreset returns the preset with the given name, or an *OptionError.
func FindPreset(name string) (Preset, error) {
	for _, p := range Presets() {
		if p.Name == name {
			return p, nil
		}
	}
	return Preset{}, optionErrorf("preset", "there is no preset %.80q: choose one of %s", name, PresetNames())
}

// NeedsRedirect reports whether the administrator must specify a redirect URI.
func (p Preset) NeedsRedirect() bool { return !p.Service && len(p.Redirects) == 0 }

// Apply returns r with the preset's settings. The URIs in r are added to the preset's. It returns an
// *OptionError if the preset needs an option that r lacks.
func (p Preset) Apply(r Registration) (Registration, error) {
	baseURL := strings.TrimRight(valueOf(r.URL), "/")
	switch {
	case p.ExampleURL != "" && (realm.WebOrigin(baseURL) == "" || !isPlainText(baseURL)):
		return r, optionErrorf("url", "enter the URL at which users open %s, such as %s, without a query", p.Title, p.ExampleURL)
	case p.NeedsRedirect() && len(r.Redirects) == 0:
		return r, optionErrorf("redirect", "enter the redirect URI (callback URL) from the application's documentation")
	case p.IsProduct && !isPlainText(r.ID):
		return r, optionErrorf("", "the configuration of %s needs a client ID of letters, digits, dots and hyphens", p.Title)
	}
	r.Public, r.Service = r.Public || p.Public, r.Service || p.Service
	r.Redirects, r.LogoutRedirects = resolveURIs(baseURL, p.Redirects, r.Redirects), resolveURIs(baseURL, p.LogoutRedirects, r.LogoutRedirects)
	if p.IsProduct && r.Name == nil {
		r.Name = &p.Title
	}
	return r, nil
}

// resolveURIs returns a preset's URIs for the given base URL, followed by the URIs in the argument
// further.
func resolveURIs(baseURL string, preset, further []string) (all []string) {
	for _, uri := range preset {
		if strings.HasPrefix(uri, "/") {
			uri = baseURL + uri
		}
		all = append(all, uri)
	}
	for _, uri := range further {
		if !slices.Contains(all, uri) {
			all = append(all, uri)
		}
	}
	return all
}

// findBaseURL derives the application's base URL from the client's first redirect URI that matches the
// preset. It returns "" if no redirect URI matches.
func (p Preset) findBaseURL(app Client) string {
	if p.ExampleURL == "" {
		return ""
	}
	for _, uri := range app.Redirects {
		if baseURL, found := strings.CutSuffix(uri, p.Redirects[0]); found {
			return baseURL
		}
	}
	return ""
}

// DetectPreset returns the preset that describes a client best. It goes by the client's settings, so
// it also recognizes clients that were added without a preset.
func DetectPreset(app Client) Preset {
	name := "web"
	switch isService := len(app.Redirects) == 0 && !app.Public && !app.Device; {
	case isService && (realm.WebOrigin(app.ID) != "" || len(app.Scopes) == 0):
		name = "api"
	case isService:
		name = "service"
	case app.Public && slices.ContainsFunc(app.Redirects, isPageURL):
		name = "spa"
	case app.Public, len(app.Redirects) == 0:
		name = "cli"
	}
	var generic Preset
	for _, p := range Presets() {
		isNamed := p.ExampleURL == "" && strings.Contains(strings.ToLower(app.ID+" "+app.Name), p.Name)
		if p.IsProduct && p.Public == app.Public && (p.findBaseURL(app) != "" || isNamed) {
			return p
		}
		if p.Name == name {
			generic = p
		}
	}
	return generic
}

// isPageURL reports whether a redirect URI is that of a web page rather than of a native app.
func isPageURL(redirectURI string) bool {
	u, err := url.Parse(redirectURI)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http" && u.Port() != "")
}
