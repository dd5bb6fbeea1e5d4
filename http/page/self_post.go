package page

import (
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// A realm's administrator can make a page submit a form automatically: with a RedirectCallback,
// or with the redirect URI of an OAuth client that uses form_post. Sent to this server, the form
// would be same-origin, pass the CSRF check, and act with the visitor's session of any realm.

// refusePostToSelf checks the target URL of a journey's POST redirect. If the URL might point to
// this server, where the POST would act with the visitor's session, it responds with an error page
// and returns true.
func (v *view) refusePostToSelf(target string) bool {
	if !postsToSelf(target, v.Base, v.r.HTTP.Host, v.r.HTTP.Header.Get("X-Forwarded-Host"), hostOf(v.r.PublicOrigin())) {
		return false
	}
	address, _, _ := strings.Cut(target, "?")
	v.r.Logger().LogAttrs(v.r.Context(), v.r.WarnLevel(), "refused a POST redirect to this server, because it would act with the visitor's session: "+
		"use GET, or the absolute URL of another application", slog.String("realm", string(v.r.Realm)), slog.String("url", address))
	v.cacheKey = nil
	v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), linkAction(v.Locale.SignInPageLink, v.Base+"/XUI/"))
	return true
}

func hostOf(origin string) string {
	_, host, _ := strings.Cut(origin, "://")
	return host
}

// postsToSelf reports whether a form posted to the URL target might reach an endpoint of this
// server that trusts same-origin requests. base is the server's URL prefix, such as "/am". To be
// safe, it also returns true for unusual URLs, which browsers and net/url may parse differently.
func postsToSelf(target, base string, ownHosts ...string) bool {
	u, err := url.Parse(target)
	if err != nil || strings.ContainsAny(target, "\\") || strings.TrimSpace(target) != target {
		return true
	}
	if u.Host == "" && (u.Scheme != "" || !strings.HasPrefix(target, "/") || strings.HasPrefix(target, "//")) {
		return true // the URL is relative to the page, or is malformed like "https:host"
	}
	if u.Host != "" && isOtherHost(u, ownHosts) {
		return false
	}
	// Treat any path that contains ".." as a post to this server's own endpoints. Its real target
	// is uncertain, because browsers and proxies resolve segments such as "%2F.." and "//.."
	// differently.
	if strings.Contains(u.Path, "..") {
		return true
	}
	if u.Path == base+ReturnPath { // the return page accepts forms from any site anyway
		return false
	}
	rest, ok := strings.CutPrefix(path.Clean("/"+u.Path)+"/", base+"/")
	first, _, _ := strings.Cut(rest, "/")
	switch first {
	case "XUI", "operate", "oauth2", "json":
		return ok
	}
	return false
}

// plainHostname matches host names that browsers do not rewrite. They convert other characters
// by IDNA, and read a name whose last label is a number as an IPv4 address.
var plainHostname = regexp.MustCompile(`^([a-z0-9_-]+\.)*[a-z][a-z0-9_-]*$`) //nolint:gochecknoglobals // compiled once

// isOtherHost reports whether the host in u definitely differs from all of this server's hosts,
// given in ownHosts. A host without a port matches every port, because proxies may drop the port.
func isOtherHost(u *url.URL, ownHosts []string) bool {
	name, ok := normalizeHostname(u.Hostname())
	if !ok {
		return false
	}
	for _, host := range ownHosts {
		own := url.URL{Host: host}
		if ownName, _ := normalizeHostname(own.Hostname()); ownName != name {
			continue
		}
		if own.Port() == "" || u.Port() == "" || own.Port() == strings.TrimLeft(u.Port(), "0") {
			return false
		}
	}
	return true
}

// normalizeHostname returns an IP address in canonical form, or a host name in lowercase. It
// returns false for a name with an unusual spelling, which a browser might resolve to a different
// host.
func normalizeHostname(name string) (string, bool) {
	if ip, err := netip.ParseAddr(name); err == nil {
		return ip.String(), true
	}
	name = strings.ToLower(name)
	return name, plainHostname.MatchString(name)
}
