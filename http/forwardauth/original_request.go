package forwardauth

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"sojourn/http/api"
)

// Path is the path of the forward auth endpoint, relative to the context path.
const Path = "/forward-auth"

// originalRequest is the application request that a proxy wants authorized, together with the proxy's rule.
type originalRequest struct {
	rule

	method string
	url    string // absolute URL, or empty if the proxy sent none
	target string // the path and query of url, if the proxy sent them separately
	nginx  bool   // nginx's auth_request cannot pass on redirects
	envoy  bool   // with Envoy, the query string belongs to the application
}

// parseOriginalRequest reconstructs the original request from a proxy's forward auth request. It
// returns false if the path is not a valid forward auth path.
func parseOriginalRequest(r *http.Request, q api.Query) (originalRequest, bool) {
	h := r.Header
	_, path, _ := strings.Cut(r.URL.EscapedPath(), Path)
	proxyType, rest, hasPath := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	proxyType, requirements, _ := strings.Cut(proxyType, ";")
	orig := originalRequest{rule: parseRule(q)}
	switch proxyType {
	case "":
		orig.method = cmp.Or(h.Get("X-Forwarded-Method"), http.MethodGet)
		orig.target = h.Get("X-Forwarded-Uri")
		orig.url = absoluteURL(h.Get("X-Forwarded-Proto"), h.Get("X-Forwarded-Host"), orig.target)
		// Caddy appends the visitor's query to a URL that has none. That excuses only a query without
		// any requirement, because a visitor can also imitate the proxy's query.
		if _, visitors, _ := strings.Cut(orig.target, "?"); visitors == string(q) && !orig.hasRequirement {
			orig.invalid = ""
		}
		return orig, requirements == ""
	case "nginx":
		orig.method, orig.url, orig.nginx = cmp.Or(h.Get("X-Original-Method"), http.MethodGet), h.Get("X-Original-Url"), true
		return orig, requirements == "" && rest == ""
	case "envoy":
		query := strings.ReplaceAll(requirements, ";", "&")
		_, err := url.ParseQuery(query)
		uri := ""
		if hasPath {
			uri = "/" + rest
		}
		if r.URL.RawQuery != "" {
			uri += "?" + r.URL.RawQuery
		}
		orig = originalRequest{rule: parseRule(api.Query(query)), method: r.Method, url: absoluteURL(h.Get("X-Forwarded-Proto"), r.Host, uri), target: uri, envoy: true}
		return orig, err == nil
	}
	return originalRequest{}, false
}

// absoluteURL builds a URL from forwarded header values, or returns "" if host is empty.
func absoluteURL(scheme, host, uri string) string {
	if host = firstListElement(host); host == "" {
		return ""
	}
	return cmp.Or(firstListElement(scheme), "http") + "://" + host + cmp.Or(uri, "/")
}

// firstListElement returns the first value of a comma-separated header. In a chain of proxies, this
// is the value from the proxy closest to the client.
func firstListElement(list string) string {
	element, _, _ := strings.Cut(strings.TrimLeft(list, ", \t"), ",")
	return strings.TrimSpace(element)
}

// isPageNavigation reports whether the request is a browser loading an HTML page, which can be
// redirected to the login page.
func (orig originalRequest) isPageNavigation(h http.Header) bool {
	return (orig.method == http.MethodGet || orig.method == http.MethodHead) && strings.Contains(h.Get("Accept"), "text/html") &&
		h.Get("X-Requested-With") != "XMLHttpRequest"
}

// host returns the lowercase host name of the original URL, or "" if the URL is invalid.
func (orig originalRequest) host() string {
	u, err := url.Parse(orig.url)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}
