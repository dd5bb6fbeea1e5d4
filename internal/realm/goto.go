package realm

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"sojourn/internal/urlmatch"
)

// MaxURLBytes is the maximum length of a redirect URL that a client may request (AM:
// org.forgerock.openam.redirecturlvalidator.maxUrlLength).
const MaxURLBytes = 2000

// maxAuthorizeURLBytes limits a redirect back to the OAuth authorization endpoint. It is larger
// than MaxURLBytes because the URL holds the whole authorization request.
const maxAuthorizeURLBytes = 8 << 10

// AllowsGoto reports whether a user may be redirected to target after a login in this realm. target
// must be a relative URL, match GotoPatterns, or be on the server's public origin or that of a forward auth application.
func (s *Settings) AllowsGoto(target string) bool {
	if len(target) > s.Deployment.MaxGotoBytes {
		return IsAuthorizeURL(target)
	}
	return IsGotoAllowed(s.GotoPatterns, target) || IsSameOrigin(s.Deployment.PublicOrigin, target) || s.ForwardAuthApps.contains(target) || IsAuthorizeURL(target)
}

// IsAuthorizeURL reports whether target is a relative URL of this server's OAuth authorization
// endpoint or its page for device approval. A login may return to such a URL even if it exceeds the
// usual goto length limit.
func IsAuthorizeURL(target string) bool {
	path, _, _ := strings.Cut(target, "?")
	return len(target) <= maxAuthorizeURLBytes && strings.Contains(path, "/oauth2/") && (strings.HasSuffix(path, "/authorize") || strings.HasSuffix(path, "/device/user")) &&
		hasOnlySafeURLChars(target) && isSafeRelativeURL(target)
}

// IsSameOrigin reports whether target is an absolute URL on origin, such as
// "https://login.example.com". origin may also be just a host and port, as in a Host header. Then
// both http and https match, because the scheme is unknown behind a proxy.
func IsSameOrigin(origin, target string) bool {
	u, ok := parseTarget(target)
	if !ok || u.scheme == "" {
		return false
	}
	if !strings.Contains(origin, "://") {
		origin = u.scheme + "://" + origin
	}
	originURL, ok := parseTarget(origin)
	return ok && originURL == parsedURL{u.scheme, u.host, u.port, "/", ""}
}

// IsGotoAllowed reports whether users may be redirected to target, which prevents open redirects.
// It allows a relative URL that starts with "/", "?" or "#", and an absolute http or https URL that
// matches one of patterns. An invalid pattern matches nothing. Use IsSameOrigin for absolute URLs
// of this server. Other relative URLs are rejected: appended to "https://login.example.co", both
// "m/x" and "@evil.example" would change the host. URLs that browsers and servers parse differently
// are always rejected: those with control characters, spaces, backslashes, "//host", other schemes,
// user info, dot segments or encoded slashes before a host. So are URLs longer than MaxURLBytes.
func IsGotoAllowed(patterns []string, target string) bool {
	u, ok := parseTarget(target)
	switch {
	case !ok:
		return false
	case u.scheme == "":
		return isSafeRelativeURL(target)
	}
	return slices.ContainsFunc(patterns, func(s string) bool {
		p, err := parseGotoPattern(s)
		return err == nil && p.matches(u)
	})
}

// CheckGotoPattern returns an error if pattern is not a valid entry for validGotoDestinations, the
// redirect allowlist.
func CheckGotoPattern(pattern string) error {
	_, err := parseGotoPattern(pattern)
	return err
}

// parsedURL holds the parts of an absolute URL that patterns are matched against. The scheme and
// host are lowercase, the port is always set, and the path and query are as sent. The query
// includes its "?". The fragment is omitted, because servers never see it.
type parsedURL struct{ scheme, host, port, path, query string }

// parseTarget parses a redirect URL and reports whether it is well formed and unambiguous. For a
// relative URL it returns the zero parsedURL, and the caller must check the path.
func parseTarget(target string) (parsedURL, bool) {
	if target == "" || len(target) > MaxURLBytes || !hasOnlySafeURLChars(target) {
		return parsedURL{}, false
	}
	u, err := url.Parse(target)
	if err != nil || u.Opaque != "" || u.User != nil {
		return parsedURL{}, false
	}
	if u.Scheme == "" && u.Host == "" {
		return parsedURL{}, true
	}
	parsed := parsedURL{scheme: u.Scheme, host: strings.ToLower(u.Hostname()), port: u.Port(), path: u.EscapedPath()}
	if u.RawQuery != "" || u.ForceQuery {
		parsed.query = "?" + u.RawQuery
	}
	if parsed.port == "" && !strings.HasSuffix(u.Host, ":") {
		parsed.port = urlmatch.DefaultPort(u.Scheme)
	}
	parsed.path = cmp.Or(parsed.path, "/")
	ok := urlmatch.DefaultPort(parsed.scheme) != "" && isValidHost(parsed.host) && isValidPort(parsed.port) && hasNoDotSegments(parsed.path)
	return parsed, ok
}

// hasOnlySafeURLChars reports whether s is valid UTF-8 without whitespace, backslashes or
// unprintable characters. URL parsers differ in whether they strip or rewrite those characters.
func hasOnlySafeURLChars(s string) bool {
	if !utf8.ValidString(s) {
		return false
	}
	for _, r := range s {
		if r == '\\' || r == utf8.RuneError || unicode.IsSpace(r) || !unicode.IsPrint(r) {
			return false
		}
	}
	return true
}

// CheckURL returns an error if s, a URL from the settings, is too long or contains unsafe
// characters.
func CheckURL(s string) error {
	if len(s) > MaxURLBytes || !hasOnlySafeURLChars(s) {
		return fmt.Errorf("%.200q is not a URL of at most %d bytes", s, MaxURLBytes)
	}
	return nil
}

// isValidHost reports whether host is a lowercase ASCII host name or an IP address in canonical
// form. Other spellings are rejected because browsers rewrite them (for example "0x7f.1" to
// 127.0.0.1), so the allowlist would check a different host than the browser visits.
func isValidHost(host string) bool {
	if strings.Contains(host, ":") {
		a, err := netip.ParseAddr(host)
		return err == nil && a.Zone() == "" && !a.Is4In6() && a.String() == host
	}
	if host == "" || strings.Trim(host, "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "" ||
		strings.Contains(host, "..") || host[0] == '.' {
		return false
	}
	if last := host[strings.LastIndexByte(strings.TrimSuffix(host, "."), '.')+1:]; !isNumericLabel(last) {
		return true
	}
	_, err := netip.ParseAddr(host)
	return err == nil
}

// isNumericLabel reports whether a DNS label is a decimal or hexadecimal number. Browsers parse a
// host that ends in such a label as an IPv4 address.
func isNumericLabel(label string) bool {
	label = strings.TrimSuffix(label, ".")
	if digits, ok := strings.CutPrefix(label, "0x"); ok {
		return strings.Trim(digits, "0123456789abcdef") == ""
	}
	return strings.Trim(label, "0123456789") == ""
}

func isValidPort(port string) bool {
	return port != "" && len(port) <= 5 && strings.Trim(port, "0123456789") == "" && port[0] != '0'
}

// hasNoDotSegments reports whether path is free of "." and ".." segments, including percent-encoded
// ones. Normalizing such segments would change where the path leads.
func hasNoDotSegments(path string) bool {
	for segment := range strings.SplitSeq(path, "/") {
		switch strings.ReplaceAll(strings.ToLower(segment), "%2e", ".") {
		case ".", "..":
			return false
		}
	}
	return true
}

// isSafeRelativeURL reports whether the relative URL ref stays on this site however it is
// processed: unchanged, percent-decoded (with invalid escapes left in place), or appended to the
// host.
func isSafeRelativeURL(ref string) bool {
	path, _, _ := strings.Cut(ref, "#")
	path, _, _ = strings.Cut(path, "?")
	if path != "" && path[0] != '/' || !hasNoDotSegments(path) {
		return false
	}
	for range 3 { // check the path as sent, as decoded by a proxy, and as decoded again by the application
		if strings.Contains(path, "//") || strings.ContainsFunc(path, isUnsafePathRune) {
			return false
		}
		path = urlmatch.Unescape(path)
	}
	return true
}

// isUnsafePathRune reports whether r is a control character, a backslash, or a fullwidth slash or
// backslash, which some URL parsers treat as a separator.
func isUnsafePathRune(r rune) bool {
	return r == '\\' || r == '\uff0f' || r == '\uff3c' || unicode.IsControl(r)
}

// gotoPattern is a parsed entry of validGotoDestinations. In the host, path and query, "*" matches
// any string and "-*-" matches any string without a slash. Each part is matched separately, so a
// wildcard in the path never matches the query.
type gotoPattern struct{ scheme, host, port, path, query string }

// parseGotoPattern parses a URL pattern such as "https://app.example.com:443/*?*". The port
// defaults to the scheme's port and the path to "/". A pattern without "?" matches only URLs
// without a query.
func parseGotoPattern(s string) (gotoPattern, error) {
	invalid := func(detail string) (gotoPattern, error) {
		return gotoPattern{}, fmt.Errorf("URL pattern %.200q: %s", s, detail)
	}
	if len(s) > MaxURLBytes || !hasOnlySafeURLChars(s) || strings.Contains(s, "#") {
		return invalid("it is too long, or contains a space, a backslash, a fragment or a control character")
	}
	scheme, rest, ok := strings.Cut(s, "://")
	p := gotoPattern{scheme: strings.ToLower(scheme)}
	if !ok || !urlmatch.Glob(p.scheme, "http") && !urlmatch.Glob(p.scheme, "https") {
		return invalid("it must start with http:// or https://")
	}
	end := strings.IndexAny(rest, "/?")
	if end < 0 {
		end = len(rest)
	}
	authority, rest := strings.ToLower(rest[:end]), rest[end:]
	p.host, p.port = authority, ""
	if i := strings.LastIndexByte(authority, ':'); i > strings.LastIndexByte(authority, ']') {
		p.host, p.port = authority[:i], authority[i+1:]
		if p.port != "*" && !isValidPort(p.port) {
			return invalid("the port must be a number or *")
		}
	}
	p.host = strings.Trim(p.host, "[]")
	if !isValidHost(strings.ReplaceAll(p.host, "*", "x")) {
		return invalid("it needs a host: an ASCII host name or an IP address, with * as a wildcard")
	}
	if i := strings.IndexByte(rest, '?'); i >= 0 {
		rest, p.query = rest[:i], rest[i:]
	}
	if p.path = rest; p.path == "" {
		p.path = "/"
	}
	return p, nil
}

// matches reports whether the scheme, host, port, path and query of a redirect URL each match the
// pattern's glob for that part. A pattern without a port requires the default port of the URL's
// scheme.
func (p gotoPattern) matches(target parsedURL) bool {
	port := p.port
	if port == "" {
		port = urlmatch.DefaultPort(target.scheme)
	}
	return urlmatch.Glob(p.scheme, target.scheme) && urlmatch.Glob(p.host, target.host) && urlmatch.Glob(port, target.port) &&
		urlmatch.Glob(p.path, target.path) && urlmatch.Glob(p.query, target.query)
}
