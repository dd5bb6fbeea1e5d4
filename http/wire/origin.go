package wire

import (
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/idna"
)

// ParseOrigin validates a web origin and returns it in the form that browsers send, in lowercase:
// "https://app.example.com", without a default port, and with an internationalized host name
// converted to ASCII. Custom schemes of mobile apps and browser extensions are allowed, such as
// "capacitor://localhost". "null" and "file://" are rejected, because any page could have them. The
// only wildcard is the port of a loopback origin: "http://localhost:*".
func ParseOrigin(s string) (string, error) {
	invalid := func(detail string) (string, error) {
		return "", fmt.Errorf("%.200q is not an origin such as https://app.example.com: %s", s, detail)
	}
	if local := strings.ToLower(strings.TrimSpace(s)); local == AnyPortOf("http://localhost") || local == AnyPortOf("http://127.0.0.1") {
		return local, nil
	}
	scheme, rest, ok := strings.Cut(strings.TrimSpace(s), "://")
	switch {
	case !ok:
		return invalid("it needs a scheme and a host")
	case strings.ContainsAny(rest, "/?#@"):
		return invalid("use only a scheme, a host and a port")
	case strings.Contains(rest, "*"):
		return invalid("wildcards are not supported; list each origin")
	}
	u, err := url.Parse(scheme + "://" + rest)
	if err != nil || !strings.EqualFold(u.Scheme, scheme) {
		return invalid("it is not a valid URL")
	}
	if u.Hostname() == "" || u.Scheme == "file" {
		return invalid("an origin without a host would match any page")
	}
	host, ok := strings.ToLower(u.Hostname()), true
	if u.Scheme == "http" || u.Scheme == "https" {
		host, ok = canonicalWebHost(host)
	}
	if !ok || !strings.HasPrefix(host, "[") && strings.ContainsFunc(host, isInvalidHostRune) {
		return invalid("the host name is invalid")
	}
	port := u.Port()
	if port != "" {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return invalid("the port is invalid")
		}
		if port = ":" + strconv.FormatUint(n, 10); u.Scheme == "http" && n == 80 || u.Scheme == "https" && n == 443 {
			port = ""
		}
	}
	return u.Scheme + "://" + host + port, nil
}

// AnyPortOf returns the pattern that matches origin on any port, such as "http://localhost:*".
func AnyPortOf(origin string) string { return origin + ":*" }

// isInvalidHostRune reports whether r is forbidden in a host name. IDNA mapping turns some
// non-ASCII characters into forbidden ones, so the check must follow the mapping.
func isInvalidHostRune(r rune) bool {
	return r <= ' ' || r >= 0x7f || strings.ContainsRune("\"%,;<>\\^|/?#@:[]", r)
}

// canonicalWebHost returns host as browsers serialize it: an IPv6 address in brackets, or a name
// converted to ASCII with IDNA. It returns false if host is invalid.
func canonicalWebHost(host string) (string, bool) {
	if strings.Contains(host, ":") {
		a, err := netip.ParseAddr(host)
		return "[" + a.String() + "]", err == nil && a.Zone() == "" && !a.Is4In6()
	}
	// Like browsers, accept host names that contain an underscore.
	ascii, err := idna.New(idna.MapForLookup(), idna.Transitional(false), idna.StrictDomainName(false)).ToASCII(host)
	return ascii, err == nil && ascii != ""
}
