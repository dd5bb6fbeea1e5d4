package ui

import (
	"net/url"
	"strings"
)

// NewLoginURL returns the URL at which the viewer authenticates again and returns to the form that required a
// recent login. It is empty if the request required none.
func (l layout) NewLoginURL() string {
	if !l.needsNewLogin {
		return ""
	}
	loginPage, encoded, _ := strings.Cut(l.SignInURL(), "?")
	query, _ := url.ParseQuery(encoded) // SignInURL has encoded it
	query.Set("ForceAuth", "true")
	query.Set("requireMfa", "enrolled")
	if home, err := l.Raw.RealmSettings(l.HomeRealm()); err == nil && home.Administrators.Journey != "" {
		query.Set("service", home.Administrators.Journey)
	}
	if form, err := url.Parse(l.Raw.HTTP.Referer()); err == nil && l.route.Get == nil {
		path, isConsole := strings.CutPrefix(form.Path, l.Raw.Base+Path)
		if _, route := l.handler.findRoute(path, form.Query()); isConsole && route.Get != nil {
			query.Set("goto", form.RequestURI())
		}
	}
	return loginPage + "?" + query.Encode()
}
