package doctor

import (
	"net"
	"net/netip"
	"net/url"

	"sojourn/cmd/internal/config"
)

// HTTPS looks for what lets passwords and sessions travel in clear between people and the
// cluster, as far as a member's configuration tells.
func HTTPS(c config.Config) []Finding {
	const check = "https"
	if !c.HTTP.Encrypted() {
		host, _, _ := net.SplitHostPort(c.HTTP.Addr)
		if u, err := url.Parse(c.HTTP.PublicURL); err == nil && u.Host != "" {
			host = u.Hostname()
		}
		if at, err := netip.ParseAddr(host); host == "localhost" || err == nil && at.IsLoopback() {
			return []Finding{well(check, "the server is reachable only from this machine")}
		}
		return []Finding{well(check, "the server uses plain HTTP, so passwords and session tokens can be intercepted").
			but(Warning, "set http.tlsCert, or set http.publicURL to an https:// URL if a proxy terminates TLS")}
	}
	var found []Finding
	if !c.Cookie.Secure {
		found = append(found, well(check, "the server uses HTTPS, but cookie.secure is false, so browsers also send the session cookie over HTTP").but(Warning, "remove cookie.secure from the configuration"))
	}
	if c.HTTP.HSTS == 0 {
		found = append(found, well(check, "the server uses HTTPS, but http.hsts is 0s, so browsers follow http:// links unencrypted").but(Warning, "remove http.hsts from the configuration"))
	}
	if found == nil {
		found = append(found, well(check, "the server uses HTTPS and secure cookies"))
	}
	return found
}
