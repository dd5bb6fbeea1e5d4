package page

import (
	"errors"
	"log/slog"
	"net/url"
	"strings"

	"sojourn/http/api"
)

// What other sites may have a visitor's browser do here: show pages, and nothing else. A
// link of theirs signs nobody out, and their forms are refused.

// paramAsk has the logout page wait for its visitor, whoever has led there.
const paramAsk = "ask"

// foreignLink reports whether a page of another site has led here. A browser says so; over plain
// http it only names the page, where that allows it. Applications that are given our session
// cookie are no strangers.
func (p *Pages) foreignLink(r *api.Request) bool {
	switch r.HTTP.Header.Get("Sec-Fetch-Site") {
	case "":
	case "cross-site":
		return true
	default:
		return false
	}
	from, err := url.Parse(r.HTTP.Referer())
	if err != nil || from.Host == "" || from.Host == r.HTTP.Host || from.Scheme+"://"+from.Host == p.Site {
		return false
	}
	if r.Settings != nil {
		for _, domain := range r.Settings.Deployment.Cookies.Domains {
			if strings.HasSuffix("."+from.Hostname(), "."+strings.TrimPrefix(domain, ".")) {
				return false
			}
		}
	}
	return true
}

// Foreign is what the script is told of that: it obeys what stands behind "#".
func (v *view) Foreign() bool { return v.p.foreignLink(v.r) }

// What an operator is told of a refused form. A browser that does not say where it comes
// from is judged by names, which a proxy may change.
var (
	errForeign = errors.New("the form was sent by a page of another site")
	errRenamed = errors.New("the form's origin does not match the Host header: " +
		"make the proxy forward the Host header, or set http.publicURL to the URL that browsers use")
)

func (p *Pages) tellForeign(r *api.Request) {
	why, origin := errForeign, r.HTTP.Header.Get("Origin")
	if r.HTTP.Header.Get("Sec-Fetch-Site") == "" {
		why = errRenamed
	}
	r.WarnOnce("form "+origin+" "+r.HTTP.Host, "refused a cross-origin form submission", slog.Any("err", why),
		slog.String("path", r.HTTP.URL.Path), slog.String("origin", origin), slog.String("host", r.HTTP.Host), slog.String("site", p.Site))
	if p.Refused != nil {
		p.Refused(r, why)
	}
}
