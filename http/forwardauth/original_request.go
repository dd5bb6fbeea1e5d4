package forwardauth

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"sojourn/http/api"
)

// Path is where proxies ask, below the context path.
const Path = "/forward-auth"

// visit is what a visitor has asked an application for, and what the proxy wants of the
// visitor's session: its realm, and its level or a tree.
type visit struct {
	realm, acr string

	method string
	url    string // absolute
	nginx  bool   // it takes no redirect
	envoy  bool   // the query is the visitor's
}

// read finds the visitor's request in that of a proxy. The result is false for a path
// that is none of ours.
func read(in *http.Request, q api.Query) (visit, bool) {
	h := in.Header
	_, path, _ := strings.Cut(in.URL.EscapedPath(), Path)
	kind, rest, below := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	kind, wants, _ := strings.Cut(kind, ";")
	v := visit{realm: q.Get("realm"), acr: q.Get("acr")}
	switch kind {
	case "":
		v.method = cmp.Or(h.Get("X-Forwarded-Method"), http.MethodGet)
		v.url = absolute(h.Get("X-Forwarded-Proto"), h.Get("X-Forwarded-Host"), h.Get("X-Forwarded-Uri"))
		return v, wants == ""
	case "nginx":
		v.method, v.url, v.nginx = cmp.Or(h.Get("X-Original-Method"), http.MethodGet), h.Get("X-Original-Url"), true
		return v, wants == "" && rest == ""
	case "envoy":
		said, err := url.ParseQuery(strings.ReplaceAll(wants, ";", "&"))
		uri := ""
		if below {
			uri = "/" + rest
		}
		if in.URL.RawQuery != "" {
			uri += "?" + in.URL.RawQuery
		}
		return visit{realm: said.Get("realm"), acr: said.Get("acr"), method: in.Method, url: absolute(h.Get("X-Forwarded-Proto"), in.Host, uri), envoy: true}, err == nil
	}
	return visit{}, false
}

func absolute(scheme, host, uri string) string {
	if host = first(host); host == "" {
		return ""
	}
	return cmp.Or(first(scheme), "http") + "://" + host + cmp.Or(uri, "/")
}

// first is what the first of several proxies has written, which knows the visitor's.
func first(list string) string {
	one, _, _ := strings.Cut(strings.TrimLeft(list, ", \t"), ",")
	return strings.TrimSpace(one)
}

// opensPage reports whether a person is waiting for a page, whom a redirect helps.
func (v visit) opensPage(h http.Header) bool {
	return (v.method == http.MethodGet || v.method == http.MethodHead) && strings.Contains(h.Get("Accept"), "text/html") &&
		h.Get("X-Requested-With") != "XMLHttpRequest"
}

// host is the name that the visitor's browser sends cookies to.
func (v visit) host() string {
	u, err := url.Parse(v.url)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}
