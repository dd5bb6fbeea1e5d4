package config

import (
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// HTTP configures the listener that serves clients.
type HTTP struct {
	// Addr is the HOST:PORT to listen on. Port 0 selects a free port. Default 127.0.0.1:8080.
	Addr string `yaml:"addr"`
	// Path is the deployment path (context path), the URL prefix before /json. Default /am.
	Path string `yaml:"path"`
	// TLSCert and TLSKey are the paths of the PEM certificate and private key. Set both to serve
	// HTTPS, or neither to serve plain HTTP. Default: none.
	TLSCert string `yaml:"tlsCert"`
	TLSKey  string `yaml:"tlsKey"`
	// PublicURL is the base URL at which clients reach the cluster, such as
	// "https://login.example.com". Absolute links are built from it, never from a request header,
	// and its host name is used in the SMTP greeting. Default: the URL that is stored in the
	// cluster, or else derived from Addr.
	PublicURL string `yaml:"publicURL"`
	// HSTS is the max-age of the Strict-Transport-Security header, and 0s omits the header. Default
	// 8760h (one year).
	HSTS time.Duration `yaml:"hsts"`
	// Origins lists the web origins that may call the API with credentials (CORS), such as
	// "https://app.example.com", or "capacitor://localhost" for an app in a web view. Default:
	// none.
	Origins []string `yaml:"origins"`
	// Proxies lists the IP addresses or CIDR networks of trusted reverse proxies. Only for their
	// requests is the client IP read from X-Forwarded-For, or from Forwarded if that header is
	// absent. A proxy that sets only Forwarded must therefore strip X-Forwarded-For from requests.
	// Default: none.
	Proxies []string `yaml:"proxies"`
	// TrustTransactionID uses the request header X-ForgeRock-TransactionId as the transaction ID,
	// like PingAM's TrustTransactionHeader. Default false.
	TrustTransactionID bool `yaml:"trustTransactionID"`
}

// PublicHost returns the host name in PublicURL, or "" if that is not set.
func (h HTTP) PublicHost() string {
	u, err := url.Parse(h.PublicURL)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// UsesHTTPS reports whether clients connect over HTTPS. The scheme of PublicURL decides if
// PublicURL is set. Otherwise the result is true if the member has a TLS certificate.
func (h HTTP) UsesHTTPS() bool {
	if h.PublicURL != "" {
		return strings.HasPrefix(strings.ToLower(h.PublicURL), "https://")
	}
	return h.TLSCert != ""
}

// Cookie configures the session cookie and the load balancer cookie. The names and defaults follow
// PingAM.
type Cookie struct {
	// Name is the name of the session cookie. Default iPlanetDirectoryPro.
	Name string `yaml:"name"`
	// Secure and HTTPOnly set the cookie attributes of the same names. Secure defaults to the
	// result of HTTP.UsesHTTPS, and HTTPOnly defaults to true.
	Secure   bool `yaml:"secure"`
	HTTPOnly bool `yaml:"httpOnly"`
	// SameSite is the cookie's SameSite attribute: lax, strict, none, or off to omit it. Default
	// off.
	SameSite string `yaml:"sameSite"`
	// Domains lists the cookie domains. The server sets one cookie for each domain. Default: those
	// that are stored in the cluster, or else none, which sets a host-only cookie.
	Domains []string `yaml:"domains"`
	// LBName and LBValue are the name and value of the load balancer cookie. Sojourn does not need
	// sticky sessions, but PingAM clients expect the cookie. Defaults amlbcookie and 01.
	LBName  string `yaml:"lbName"`
	LBValue string `yaml:"lbValue"`

	isSecureSet bool
}

// IsSecureOff reports whether the operator has set Secure to false, which a stored public URL does not override.
func (c Cookie) IsSecureOff() bool { return c.isSecureSet && !c.Secure }

func (h HTTP) validate(v *validator, dev bool) {
	v.checkHostPort("http.addr", h.Addr)
	if dev && !isLoopbackAddr(h.Addr) {
		v.addProblem("http.addr", "--dev listens only on loopback, not on %q: use 127.0.0.1, or omit --dev", h.Addr)
	}
	if len(h.Path) < 2 || h.Path[0] != '/' || strings.HasSuffix(h.Path, "/") || strings.ContainsAny(h.Path, "?#% {}") || strings.Contains(h.Path, "//") {
		v.addProblem("http.path", "%q is not a path such as /am", h.Path)
	}
	if (h.TLSCert == "") != (h.TLSKey == "") {
		v.addProblem("http.tlsCert", "set both tlsCert and tlsKey, or neither")
	}
	if h.PublicURL != "" && !isBaseURL(h.PublicURL) {
		v.addProblem("http.publicURL", "%q is not a URL without a path, such as https://login.example.com", h.PublicURL)
	}
	if h.HSTS < 0 {
		v.addProblem("http.hsts", "%s is negative: use 0s to disable HSTS", h.HSTS)
	}
	for _, o := range h.Origins {
		if _, err := wire.ParseOrigin(o); err != nil {
			v.addProblem("http.origins", "%v", err)
		}
	}
	for _, p := range h.Proxies {
		if _, err := netip.ParsePrefix(p); err != nil {
			if _, err := netip.ParseAddr(p); err != nil {
				v.addProblem("http.proxies", "%q is not an IP address or a network such as 10.0.0.0/8", p)
			}
		}
	}
}

func isLoopbackAddr(hostPort string) bool {
	host, _, _ := net.SplitHostPort(hostPort)
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

// isBaseURL reports whether s has exactly the form http[s]://host[:port], without a path, query or
// wildcard.
func isBaseURL(s string) bool {
	u, err := url.Parse(s)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") &&
		u.Host != "" && !strings.Contains(u.Host, "*") && u.User == nil && s == u.Scheme+"://"+u.Host
}

func (c Cookie) validate(v *validator) {
	names := map[string]string{"cookie.name": c.Name, "cookie.lbName": c.LBName, "cookie.lbValue": c.LBValue}
	for _, key := range []string{"cookie.name", "cookie.lbName", "cookie.lbValue"} {
		if !httpguts.ValidHeaderFieldName(names[key]) {
			v.addProblem(key, "%q is empty or not valid in a cookie: use letters, digits, - and _", names[key])
		}
	}
	if c.Name == c.LBName {
		v.addProblem("cookie.lbName", "is the same as cookie.name: choose another name")
	}
	cookies := realm.Cookies{Secure: c.Secure, HTTPOnly: c.HTTPOnly, Domains: c.Domains}
	for _, key := range []string{"cookie.name", "cookie.lbName"} {
		if err := cookies.CheckName(names[key]); err != nil {
			v.addProblem(key, "%v", err)
		}
	}
	v.checkOneOf("cookie.sameSite", c.SameSite, "off", "lax", "strict", "none")
	if c.SameSite == "none" && !c.Secure {
		v.addProblem("cookie.sameSite", "browsers reject a SameSite=None cookie without the Secure attribute: set cookie.secure")
	}
	for _, d := range c.Domains {
		if d == "" || strings.ContainsAny(d, "/:;, \t\r\n") {
			v.addProblem("cookie.domains", "%q is not a domain such as example.com", d)
		}
	}
}
