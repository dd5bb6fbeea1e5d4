package forwardauth

import (
	"errors"
	"net/http"
	"strings"

	"sojourn/internal/urlmatch"
)

// visit returns the original request as path rules and policies see it. It accepts only a complete description, because
// a default could admit a request that a rule refuses. The host of a stored application is that of its URL, because a
// visitor can choose the Host header.
func (orig originalRequest) visit(h http.Header) (urlmatch.Visit, error) {
	target := orig.target
	switch {
	case orig.envoy:
	case orig.nginx:
		if len(h["X-Original-Url"]) != 1 || len(h["X-Original-Method"]) != 1 || h["X-Original-Method"][0] == "" {
			return urlmatch.Visit{}, errors.New("the proxy must send X-Original-URL and X-Original-Method, once each")
		}
		_, rest, _ := strings.Cut(orig.url, "://")
		authority, _, _ := strings.Cut(rest, "/")
		target = rest[len(authority):]
	case len(h["X-Forwarded-Uri"]) != 1 || len(h["X-Forwarded-Method"]) != 1 || h["X-Forwarded-Method"][0] == "" || orig.url == "":
		return urlmatch.Visit{}, errors.New("the proxy must send X-Forwarded-Host, X-Forwarded-Uri and X-Forwarded-Method, once each")
	}
	origin := strings.TrimSuffix(orig.url, target)
	if !isOrigin(origin) { // nginx passes on a Host header such as "app?", which would turn the path into a query
		return urlmatch.Visit{}, errors.New("the scheme or host of the request is invalid")
	}
	methods := []string{orig.method}
	for name, values := range h {
		switch {
		case isHeader(name, "X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override"):
			methods = append(methods, values...)
		case isHeader(name, "X-Original-URL", "X-Rewrite-URL") && (!orig.nginx || name != "X-Original-Url"):
			return urlmatch.Visit{}, errors.New("the request has a header with which some frameworks replace its path")
		}
	}
	if orig.app.ID != "" {
		origin = orig.app.Origin()
	}
	return urlmatch.ParseVisit(origin, target, methods, orig.allowsAmbiguousPaths || orig.app.AllowAmbiguousPaths)
}

// isOrigin reports whether s is a scheme with a host and an optional port, and nothing else.
func isOrigin(s string) bool {
	scheme, authority, _ := strings.Cut(s, "://")
	return isHostText(scheme) && isHostText(authority)
}

func isHostText(s string) bool {
	for _, c := range []byte(s) {
		if isLetter := 'a' <= c|0x20 && c|0x20 <= 'z'; !isLetter && (c < '0' || c > ':') && c != '.' && c != '-' && c != '_' && c != '[' && c != ']' {
			return false
		}
	}
	return s != ""
}

// isHeader reports whether name is one of the given names. As in CGI, other characters can stand for their dashes.
func isHeader(name string, names ...string) bool {
	for _, known := range names {
		isSame := len(name) == len(known)
		for i := 0; isSame && i < len(name); i++ {
			isSame = known[i] == '-' || known[i]|0x20 == name[i]|0x20
		}
		if isSame {
			return true
		}
	}
	return false
}
