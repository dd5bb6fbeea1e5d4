package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"sojourn/internal/realm"
)

// signInReason is why the viewer is sent to the login page.
type signInReason int

const (
	noSession     signInReason = iota
	missingFactor              // the login page asks only for the second factor
	weakLogin                  // the viewer authenticates again despite the session
)

// signInURL returns the URL of a login that meets the realm's requirements for administrators, and then leads to
// returnURL. All links to the login page are built here.
func (r *Request) signInURL(reason signInReason, returnURL string) string {
	query := url.Values{"goto": {returnURL}}
	realmName := r.signInRealm()
	if realmName != "" {
		query.Set("realm", string(realmName))
	}
	if reason != noSession {
		query.Set("requireMfa", "enrolled") // the login applies the realm's MFA policy by itself
	}
	if reason == weakLogin {
		query.Set("ForceAuth", "true")
	}
	switch settings, err := r.Raw.RealmSettings(cmp.Or(realmName, r.Raw.Realm)); {
	case err != nil: // the login page reports it
	case settings.Administrators.Journey != "":
		query.Set("service", settings.Administrators.Journey)
	case r.HomeRealm() != "" && r.Viewer.AuthLevel < settings.Administrators.Level:
		query.Set("authlevel", strconv.Itoa(settings.Administrators.Level))
	}
	return r.Raw.Base + "/XUI/?" + query.Encode()
}

// signInRealm returns the realm that the browser's user most likely belongs to, or "" if nothing suggests one.
func (r *Request) signInRealm() realm.Name {
	if r.HomeRealm() != "" {
		return r.HomeRealm()
	}
	remembered := realm.Name(r.readCookie(homeRealmCookie))
	selected, err := realm.Parse(r.Query("realm"))
	isSelected := err == nil && r.Query("realm") != "" && r.Query("user") == "" // on a user's page, the realm is that of the displayed user
	if isSelected && (remembered == "" || !selected.IsWithin(remembered)) {
		return selected
	}
	return remembered
}

// returnURL returns the page to show after a login: the current one, or else the one whose form was sent.
func (r *Request) returnURL() string {
	if r.route.Get != nil {
		current := url.URL{Path: r.Raw.Base + Path + r.route.Path, RawQuery: r.Raw.HTTP.URL.RawQuery}
		return current.RequestURI()
	}
	if form, err := url.Parse(r.Raw.HTTP.Referer()); err == nil {
		path, isConsole := strings.CutPrefix(form.Path, r.Raw.Base+Path)
		if _, route := r.handler.findRoute(path, form.Query()); isConsole && route.Get != nil {
			return form.RequestURI()
		}
	}
	return r.Raw.Base + Path
}

// askToSignIn responds to a request whose session is missing or insufficient.
func (r *Request) askToSignIn(reason signInReason) error {
	if r.IsPost() && r.Raw.HTTP.ContentLength != 0 {
		return r.renderUnsentForm(reason)
	}
	r.Raw.Writer.Header().Set("Location", r.signInURL(reason, r.returnURL()))
	r.Raw.Writer.WriteHeader(http.StatusFound)
	return nil
}

// SignInURL returns the URL at which the viewer can sign in again after the session has expired.
func (v View) SignInURL() string { return v.signInURL(noSession, v.returnURL()) }

// NewLoginURL returns the URL at which the viewer authenticates again, or "" unless the request was refused because
// the login is too old or too weak.
func (v View) NewLoginURL() string {
	switch {
	case !v.needsNewLogin:
		return ""
	case v.showsInput:
		return v.signInURL(weakLogin, v.Raw.Base+Path)
	}
	return v.signInURL(weakLogin, v.returnURL())
}

// ShowsInput reports whether the page has input that would be lost if the viewer left it to sign in.
func (v View) ShowsInput() bool { return v.showsInput }

// SignOutURL returns the URL that ends the session. It leads back to the console, which selects the next login.
func (v View) SignOutURL() string {
	returnURL := v.Raw.Base + Path
	if selected := v.Query("realm"); selected != "" && !v.IsSignedIn() { // no realm may be remembered yet
		returnURL += "?realm=" + url.QueryEscape(selected)
	}
	return v.Raw.Base + "/XUI/logout?" + url.Values{"realm": {string(v.signInRealm())}, "goto": {returnURL}}.Encode()
}
