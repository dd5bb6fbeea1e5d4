// Package proxyconfig writes the configuration with which a reverse proxy protects a forward auth application. The
// console and the command line print it for the administrator to paste.
package proxyconfig

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"text/template"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

//go:embed *.tmpl
var files embed.FS

// DefaultBackend is a common address of an application behind its proxy.
const DefaultBackend = "http://127.0.0.1:3000"

const alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

// Proxy is a reverse proxy for which there is a template.
type Proxy struct {
	Name, Title string
	// Instruction says where the configuration belongs.
	Instruction string
}

// Proxies returns all proxies.
func Proxies() []Proxy {
	return []Proxy{
		{Name: "nginx", Title: "nginx", Instruction: "Put this into the application's server block, in place of its \"location /\"."},
		{Name: "caddy", Title: "Caddy", Instruction: "Add this to the Caddyfile."},
		{Name: "traefik", Title: "Traefik", Instruction: "Add this to the dynamic configuration, with your entry point and TLS settings."},
	}
}

// Find returns the proxy with a name, in any letter case.
func Find(name string) (Proxy, error) {
	i := slices.IndexFunc(Proxies(), func(p Proxy) bool { return strings.EqualFold(p.Name, name) })
	if i < 0 {
		return Proxy{}, fmt.Errorf("there is no configuration for the proxy %.40q: choose nginx, caddy or traefik", name)
	}
	return Proxies()[i], nil
}

// Site describes a stored application and what its proxy connects to.
type Site struct {
	App   wire.ForwardAuthApp
	Realm string
	// Headers names the realm's own identity headers: see FetchHeaders.
	Headers []string
	// Sojourn is the URL of a member or a TCP balancer, up to the context path, such as "http://10.0.0.1:8080/am".
	// Backend is the application's own address.
	Sojourn, Backend string
}

// FetchHeaders returns the names of the headers in a realm's setting forwardAuth.headers.
func FetchHeaders(ctx context.Context, c *client.Client, realmPath string) (names []string, err error) {
	all, err := c.SettingsInForce(ctx, realmPath)
	i := slices.IndexFunc(all, func(s wire.SettingInForce) bool { return s.Setting == "forwardAuth.headers" })
	if err != nil || i < 0 {
		return nil, err
	}
	entries, err := amjson.Strings(all[i].Value)
	for _, entry := range entries {
		_, name, _ := strings.Cut(entry, "|")
		names = append(names, http.CanonicalHeaderKey(name)) // Caddy's placeholders know only this spelling
	}
	return names, err
}

// Query returns the parameters of the forward auth URL.
func (s Site) Query() string {
	return "realm=" + strings.ReplaceAll(url.QueryEscape(s.Realm), "%2F", "/") + "&application=" + url.QueryEscape(s.App.ID)
}

// Render returns the configuration for a site.
func (p Proxy) Render(s Site) (string, error) {
	app, appErr := parseURL(realm.WebOrigin(s.App.URL))
	sojourn, sojournErr := parseURL(s.Sojourn)
	backend, backendErr := parseURL(s.Backend)
	if err := errors.Join(appErr, sojournErr, backendErr); err != nil {
		return "", err
	}
	if backend.Path != "" {
		return "", fmt.Errorf("the application's address %q must not have a path", s.Backend)
	}
	for _, name := range s.Headers {
		if strings.Trim(name, alphanumeric+"-_") != "" {
			return "", fmt.Errorf("rename the header %.80q in the setting forwardAuth.headers: proxies need a name of letters, digits and dashes", name)
		}
	}
	variable := func(header string) string { return strings.ToLower(strings.ReplaceAll(header, "-", "_")) }
	t, err := template.New(p.Name+".tmpl").Funcs(template.FuncMap{"variable": variable}).ParseFS(files, p.Name+".tmpl")
	if err != nil {
		return "", err
	}
	var text strings.Builder
	err = t.Execute(&text, struct {
		ID, Query             string
		Headers               []string
		App, Sojourn, Backend *url.URL
	}{ID: strings.ReplaceAll(s.App.ID, ".", "-"), Query: s.Query(), Headers: s.Headers, App: app, Sojourn: sojourn, Backend: backend})
	return text.String(), err
}

// parseURL accepts only URLs that no proxy's syntax needs to quote.
func parseURL(text string) (*url.URL, error) {
	if realm.WebOrigin(text) == "" || strings.Trim(text, alphanumeric+".-_:/[]") != "" {
		return nil, fmt.Errorf("%.80q is not an address such as %s", text, DefaultBackend)
	}
	return url.Parse(strings.TrimSuffix(text, "/"))
}
