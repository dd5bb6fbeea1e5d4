package page

import (
	"bytes"
	"html"
	"net/url"
	"regexp"
	"strings"
)

// Text in journeys and themes may contain PingAM-style links, which put the route and parameters in
// the URL fragment: "#/service/Registration". Browsers do not send fragments to the server, so this
// file rewrites such links to ordinary URLs. The page's script does the same for a URL that the
// user types.

// fragmentLinkPattern matches an href attribute that has a fragment. It cannot match text content,
// because quotes in text are escaped.
var fragmentLinkPattern = regexp.MustCompile(`href="([^"#]*)#([^"]+)"`) //nolint:gochecknoglobals // compiled once

// rewriteFragmentLinks replaces PingAM-style links such as "#/service/Registration" in a rendered
// HTML page with the equivalent ordinary URLs.
func (v *view) rewriteFragmentLinks(page []byte) []byte {
	if !bytes.Contains(page, []byte(`#`)) {
		return page
	}
	return fragmentLinkPattern.ReplaceAllFunc(page, func(link []byte) []byte {
		match := fragmentLinkPattern.FindSubmatch(link)
		target, ok := v.resolveFragmentLink(html.UnescapeString(string(match[1])), html.UnescapeString(string(match[2])))
		if !ok {
			return link
		}
		return []byte(`href="` + html.EscapeString(target) + `"`)
	})
}

// resolveFragmentLink converts a PingAM-style link, given as the parts before and after "#", to an
// ordinary login or logout URL. It returns false if baseURL is not the login page or if fragment is
// a normal anchor.
func (v *view) resolveFragmentLink(baseURL, fragment string) (string, bool) {
	u, err := url.Parse(baseURL)
	if err != nil || u.Host != "" && u.Host != v.r.HTTP.Host {
		return "", false
	}
	switch u.Path {
	case "", v.Base + "/XUI", v.Base + "/XUI/", v.Base + "/XUI/index.html":
	default:
		return "", false
	}
	route, rest, _ := strings.Cut(strings.Replace(strings.TrimPrefix(fragment, "/"), "?", "&", 1), "&")
	service, isService := strings.CutPrefix(route, "service/")
	target := v.Base + "/XUI/"
	switch route = strings.TrimSuffix(route, "/"); {
	case isService:
	case route == "logout":
		target += "logout"
	case route != "" && route != "login" && route != "failedLogin" && route != "sessionExpired" && route != "switchRealm":
		return "", false
	}
	query := u.Query()
	if baseURL == "" {
		query = v.reusableQuery()
	}
	added, err := url.ParseQuery(rest)
	if err != nil {
		return "", false
	}
	if isService {
		if unescaped, err := url.PathUnescape(strings.TrimSuffix(service, "/")); err == nil {
			service = unescaped
		}
		added.Set("service", service)
	}
	if added.Has("service") {
		for _, name := range [...]string{"authIndexType", "authIndexValue"} {
			query.Del(name)
		}
	}
	for name := range added {
		query.Set(name, added.Get(name))
	}
	return target + querySuffix(query.Encode()), true
}

// reusableQuery returns the page's query parameters without those that apply only to the current
// login, for use in a link to another journey.
func (v *view) reusableQuery() url.Values {
	query := v.r.HTTP.URL.Query()
	if u, err := url.Parse(v.Action); err == nil && v.Action != "" {
		query = u.Query()
	}
	for _, name := range [...]string{"suspendedId", "arg", "ForceAuth", paramConfirmLogout, paramSignedIn} {
		query.Del(name)
	}
	return query
}
