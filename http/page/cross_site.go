package page

import (
	"errors"
	"log/slog"
	"net/url"
	"strings"

	"sojourn/http/api"
)

// This file is part of the CSRF protection. Other sites may link to these pages, but cannot trigger
// actions: their links do not sign the user out, and their forms are rejected.

// paramConfirmLogout is the query parameter that makes the logout page wait for a button press,
// even after a same-site navigation.
const paramConfirmLogout = "ask"

// isCrossSiteNavigation reports whether a page of another site led the browser here. It uses
// Sec-Fetch-Site, and falls back to Referer because browsers omit that header over plain HTTP. In
// the fallback, hosts within the session cookie's domains count as the same site.
func isCrossSiteNavigation(r *api.Request) bool {
	switch r.HTTP.Header.Get("Sec-Fetch-Site") {
	case "":
	case "cross-site":
		return true
	default:
		return false
	}
	referer, err := url.Parse(r.HTTP.Referer())
	if err != nil || referer.Host == "" || referer.Host == r.HTTP.Host || referer.Scheme+"://"+referer.Host == r.PublicOrigin() {
		return false
	}
	if r.Settings != nil {
		for _, domain := range r.Settings.Deployment.Cookies.Domains {
			if strings.HasSuffix("."+referer.Hostname(), "."+strings.TrimPrefix(domain, ".")) {
				return false
			}
		}
	}
	return true
}

// IsCrossSite reports whether the browser came from another site. The page's script needs to know,
// because it acts on parameters in the URL fragment and must not let a cross-site link sign the
// user out.
func (v *view) IsCrossSite() bool { return isCrossSiteNavigation(v.r) }

// Reasons that are logged for a rejected form. Without Sec-Fetch-Site, the CSRF check compares
// Origin with the Host header, which a proxy may have rewritten.
var (
	errCrossSiteForm  = errors.New("the form was sent by a page of another site")
	errOriginMismatch = errors.New("the form's origin does not match the Host header: " +
		"make the proxy forward the Host header, or set http.publicURL to the URL that browsers use")
)

// reportCrossOriginForm logs a form submission that the CSRF check rejected, and passes it to
// Config.OnFormRejected.
func (p *Pages) reportCrossOriginForm(r *api.Request) {
	cause, origin := errCrossSiteForm, r.HTTP.Header.Get("Origin")
	if r.HTTP.Header.Get("Sec-Fetch-Site") == "" {
		cause = errOriginMismatch
	}
	r.WarnOnce("form "+origin+" "+r.HTTP.Host, "refused a cross-origin form submission", slog.Any("err", cause),
		slog.String("path", r.HTTP.URL.Path), slog.String("origin", origin), slog.String("host", r.HTTP.Host), slog.String("site", r.PublicOrigin()))
	if p.OnFormRejected != nil {
		p.OnFormRejected(r, cause)
	}
}
