package wire

import (
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/idna"
)

// ParseOrigin returns an origin as browsers send it, but all in lower case:
// "https://app.example.com", with its port unless that is the scheme's own, and with
// the ASCII form of a name in other letters. Pages of apps and of browser extensions
// have schemes of their own, such as "capacitor://localhost". "null" and "file://" are
// refused: they stand for pages of anybody. Pages of the browser's own machine may have
// any port: "http://localhost:*".
func ParseOrigin(text string) (string, error) {
	fault := func(detail string) (string, error) {
		return "", fmt.Errorf("%.200q is not an origin such as https://app.example.com: %s", text, detail)
	}
	if local := strings.ToLower(strings.TrimSpace(text)); local == AnyPortOf("http://localhost") || local == AnyPortOf("http://127.0.0.1") {
		return local, nil
	}
	scheme, rest, ok := strings.Cut(strings.TrimSpace(text), "://")
	switch {
	case !ok:
		return fault("it needs a scheme and a host")
	case strings.ContainsAny(rest, "/?#@"):
		return fault("use only a scheme, a host and a port")
	case strings.Contains(rest, "*"):
		return fault("wildcards are not supported; list each origin")
	}
	u, err := url.Parse(scheme + "://" + rest)
	if err != nil || !strings.EqualFold(u.Scheme, scheme) {
		return fault("it is not a valid URL")
	}
	if u.Hostname() == "" || u.Scheme == "file" {
		return fault("an origin without a host would match any page")
	}
	host, ok := strings.ToLower(u.Hostname()), true
	if u.Scheme == "http" || u.Scheme == "https" {
		host, ok = webHost(host)
	}
	if !ok || !strings.HasPrefix(host, "[") && strings.ContainsFunc(host, noHost) {
		return fault("the host name is invalid")
	}
	port := u.Port()
	if port != "" {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return fault("the port is invalid")
		}
		if port = ":" + strconv.FormatUint(n, 10); u.Scheme == "http" && n == 80 || u.Scheme == "https" && n == 443 {
			port = ""
		}
	}
	return u.Scheme + "://" + host + port, nil
}

// AnyPortOf stands for a site at whichever port it has.
func AnyPortOf(site string) string { return site + ":*" }

// noHost reports whether a character stands in no host: some letters beyond ASCII turn
// into one of these.
func noHost(r rune) bool {
	return r <= ' ' || r >= 0x7f || strings.ContainsRune("\"%,;<>\\^|/?#@:[]", r)
}

// webHost is a host as browsers write it.
func webHost(host string) (string, bool) {
	if strings.Contains(host, ":") {
		a, err := netip.ParseAddr(host)
		return "[" + a.String() + "]", err == nil && a.Zone() == "" && !a.Is4In6()
	}
	// As browsers do it: names with an underscore are taken.
	ascii, err := idna.New(idna.MapForLookup(), idna.Transitional(false), idna.StrictDomainName(false)).ToASCII(host)
	return ascii, err == nil && ascii != ""
}
