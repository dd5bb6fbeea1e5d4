package doctor

import (
	"net"
	"net/netip"
	"net/url"

	"sojourn/cmd/internal/config"
)

// CheckHTTPS warns about configuration that lets passwords or session tokens travel unencrypted
// between browsers and the cluster.
func CheckHTTPS(c config.Config) []Finding {
	const check = "https"
	if !c.HTTP.UsesHTTPS() {
		host, _, _ := net.SplitHostPort(c.HTTP.Addr)
		if u, err := url.Parse(c.HTTP.PublicURL); err == nil && u.Host != "" {
			host = u.Hostname()
		}
		if ip, err := netip.ParseAddr(host); host == "localhost" || err == nil && ip.IsLoopback() {
			return []Finding{newFinding(check, "the server is reachable only from this machine")}
		}
		return []Finding{newFinding(check, "the server uses plain HTTP, so passwords and session tokens can be intercepted").
			withRemedy(Warning, "set http.tlsCert, or set http.publicURL to an https:// URL if a proxy terminates TLS")}
	}
	var findings []Finding
	if !c.Cookie.Secure {
		findings = append(findings, newFinding(check, "the server uses HTTPS, but cookie.secure is false, so browsers also send the session cookie over HTTP").withRemedy(Warning, "remove cookie.secure from the configuration"))
	}
	if c.HTTP.HSTS == 0 {
		findings = append(findings, newFinding(check, "the server uses HTTPS, but http.hsts is 0s, so browsers follow http:// links unencrypted").withRemedy(Warning, "remove http.hsts from the configuration"))
	}
	if findings == nil {
		findings = append(findings, newFinding(check, "the server uses HTTPS and secure cookies"))
	}
	return findings
}
