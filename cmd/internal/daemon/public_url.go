package daemon

import (
	"cmp"
	"net"
	"os"
	"strings"

	"sojourn/cmd/internal/config"
	"sojourn/http/page"
	"sojourn/internal/realm"
)

// publicURL provides the URLs at which clients reach this server, to the components that do not read a realm's
// settings. The catalog applies the same rule to those: realm.Deployment.WithPublicURL.
type publicURL struct {
	config     config.Config
	listenAddr net.Addr
	current    derived[*publicURLs]
	fromFile   *publicURLs
}

// publicURLs holds what depends on the public URL.
type publicURLs struct {
	// http is the configuration, with the stored URL unless the file has one.
	http config.HTTP
	// api and loginPage are the URLs of the deployment path and of the page to which emailed links point.
	api, loginPage string
	// authority is the host and the port by which emails name this server.
	authority string
	// issuer is the base URL of the OpenID Connect issuer. It is empty in a cluster without a public URL, because
	// each member would report another one.
	issuer string
	// providerReturn is the redirect URI for external identity providers.
	providerReturn string
}

func newPublicURL(c config.Config, listenAddr net.Addr, hosts *storedHosts) *publicURL {
	p := &publicURL{config: c, listenAddr: listenAddr}
	p.fromFile = p.build(nil)
	p.current.hosts = hosts
	p.current.compute = func(*publicURLs) (*publicURLs, error) {
		stored, err := hosts.body(realm.KindPublicURL)
		return p.build(stored), err
	}
	return p
}

func (p *publicURL) build(stored []byte) *publicURLs {
	h := p.config.HTTP
	h.PublicURL = cmp.Or(h.PublicURL, deploymentSettings(p.config).WithPublicURL(stored).PublicOrigin)
	base := serverBaseURL(h, p.listenAddr, hostname())
	u := &publicURLs{http: h, api: base + h.Path, loginPage: base + h.Path + "/XUI/"}
	_, u.authority, _ = strings.Cut(base, "://")
	if h.PublicURL != "" || p.config.Cluster.Addr == "" {
		u.issuer = serverBaseURL(h, p.listenAddr, "127.0.0.1")
	}
	u.providerReturn = serverBaseURL(h, p.listenAddr, "localhost") + h.Path + page.ReturnPath
	if h.PublicURL == "" { // some providers allow plain HTTP only for localhost
		u.providerReturn = strings.Replace(u.providerReturn, "//127.0.0.1:", "//localhost:", 1)
	}
	return u
}

// get returns the URLs that are in effect. Those stay the previous ones while the store cannot be read.
func (p *publicURL) get() *publicURLs {
	u, _ := p.current.get()
	return cmp.Or(u, p.fromFile)
}

func (p *publicURL) host() string              { return p.get().http.PublicHost() }
func (p *publicURL) apiURL() string            { return p.get().api }
func (p *publicURL) loginPageURL() string      { return p.get().loginPage }
func (p *publicURL) issuerURL() string         { return p.get().issuer }
func (p *publicURL) providerReturnURL() string { return p.get().providerReturn }
func (p *publicURL) usesHTTPS() bool           { return p.get().http.UsesHTTPS() }

// serverBaseURL returns the URL at which clients reach this server. Without a configured public
// URL, it builds the URL from the listen address, and uses fallbackHost if the server listens on
// all interfaces.
func serverBaseURL(h config.HTTP, listenAddr net.Addr, fallbackHost string) string {
	if h.PublicURL != "" {
		return h.PublicURL
	}
	scheme := "http://"
	if h.TLSCert != "" {
		scheme = "https://"
	}
	host, _, _ := net.SplitHostPort(h.Addr)
	if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() {
		host = fallbackHost
	}
	_, boundPort, _ := net.SplitHostPort(listenAddr.String())
	return scheme + net.JoinHostPort(host, boundPort)
}

// hostname returns this machine's host name, or "localhost" if the name is unavailable.
func hostname() string {
	name, _ := os.Hostname()
	return cmp.Or(name, "localhost")
}
