package page

import (
	"bytes"
	"html"
	"net/url"
	"regexp"
	"strings"
)

// Texts of journeys and themes may have links of AM, whose page and parameters stand behind
// "#": "#/service/Registration". No server sees them, so they are written out here. The
// script does the same for one that somebody types.

// hashed finds such links in a page. Text cannot look like one: its quotes are escaped.
var hashed = regexp.MustCompile(`href="([^"#]*)#([^"]+)"`) //nolint:gochecknoglobals // compiled once

// routed is a page whose links lead to where they would in AM.
func (v *view) routed(page []byte) []byte {
	if !bytes.Contains(page, []byte(`#`)) {
		return page
	}
	return hashed.ReplaceAllFunc(page, func(link []byte) []byte {
		found := hashed.FindSubmatch(link)
		to, ok := v.route(html.UnescapeString(string(found[1])), html.UnescapeString(string(found[2])))
		if !ok {
			return link
		}
		return []byte(`href="` + html.EscapeString(to) + `"`)
	})
}

// route is the address of a link to a page and what stands behind "#" in it. It is false for
// one that leads to another page than the one to log in at, or to a place in a page.
func (v *view) route(page, behind string) (string, bool) {
	u, err := url.Parse(page)
	if err != nil || u.Host != "" && u.Host != v.r.HTTP.Host {
		return "", false
	}
	switch u.Path {
	case "", v.Base + "/XUI", v.Base + "/XUI/", v.Base + "/XUI/index.html":
	default:
		return "", false
	}
	where, rest, _ := strings.Cut(strings.Replace(strings.TrimPrefix(behind, "/"), "?", "&", 1), "&")
	service, names := strings.CutPrefix(where, "service/")
	to := v.Base + "/XUI/"
	switch where = strings.TrimSuffix(where, "/"); {
	case names:
	case where == "logout":
		to += "logout"
	case where != "" && where != "login" && where != "failedLogin" && where != "sessionExpired" && where != "switchRealm":
		return "", false
	}
	query := u.Query()
	if page == "" {
		query = v.here()
	}
	added, err := url.ParseQuery(rest)
	if err != nil {
		return "", false
	}
	if names {
		if plain, err := url.PathUnescape(strings.TrimSuffix(service, "/")); err == nil {
			service = plain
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
	return to + question(query.Encode()), true
}

// here are the parameters of the page that hold for another journey as well.
func (v *view) here() url.Values {
	query := v.r.HTTP.URL.Query()
	if u, err := url.Parse(v.Action); err == nil && v.Action != "" {
		query = u.Query()
	}
	for _, name := range [...]string{"suspendedId", "arg", "ForceAuth", paramAsk, paramSignedIn} {
		query.Del(name)
	}
	return query
}
