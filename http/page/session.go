package page

import (
	"encoding/json"
	"net/http"
	"net/url"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// paramSignedIn is the query parameter that marks the redirect after a successful login. If that
// request has no session cookie, the browser did not store it.
const paramSignedIn = "signed-in"

// API versions of the sessions endpoint. The older version returns the session's handle, and the
// newer one its properties.
const (
	sessionsVersionWithHandle     = "protocol=1.0,resource=3.1"
	sessionsVersionWithProperties = "protocol=1.0,resource=4.0"
)

// currentSession returns the browser's session. Its Username is empty if there is no session or the
// lookup failed.
func (p *Pages) currentSession(v *view) wire.SessionInfo {
	info, _ := p.fetchSession(v)
	return info
}

// fetchSession looks up the session in the browser's cookie through the API, and returns it with
// the HTTP status of the lookup.
func (p *Pages) fetchSession(v *view) (wire.SessionInfo, int) {
	var info wire.SessionInfo
	if len(v.r.CookieTokens()) == 0 {
		return info, http.StatusUnauthorized
	}
	resp := p.postAPI(v, "sessions", "_action=getSessionInfo", sessionsVersionWithHandle, nil)
	if resp.Status == http.StatusOK && json.Unmarshal(resp.Body.Bytes(), &info) != nil {
		return info, http.StatusInternalServerError
	}
	return info, resp.Status
}

// serveLanding serves the "you are signed in" page at /console, which is the default destination
// after a login.
func (p *Pages) serveLanding(v *view) {
	info, status := p.fetchSession(v)
	switch {
	case status == http.StatusServiceUnavailable:
		p.renderUnavailable(v, "")
	case info.Username != "":
		if !p.switchRealm(v, realm.Name(info.Realm)) {
			return
		}
		v.Title, v.Username = v.Locale.SignedInAs, info.Username
		v.Actions = append(v.consoleActions(), linkAction(v.Locale.Account, v.Base+accountPath), v.signOutAction())
		p.listLaunchers(v, info.Username)
		v.render(http.StatusOK, "notice")
	case v.r.Query.Get(paramSignedIn) != "" && len(v.r.CookieTokens()) > 0: // the page was reloaded after the session ended
		p.renderLoggedOut(v, "")
	case v.r.Query.Get(paramSignedIn) != "":
		v.renderNotice(http.StatusOK, errorAlert(v.Locale.CookieNotStored), v.restartAction())
	default:
		v.redirect(v.Base + "/XUI/")
	}
}

// signOutAction returns the button that logs out. It names the realm, so that the next page links to
// that realm's login page.
func (v *view) signOutAction() action {
	target := v.Base + "/XUI/logout"
	if v.r.Realm != realm.Root {
		target += "?realm=" + url.QueryEscape(string(v.r.Realm))
	}
	return action{Text: v.Locale.SignOut, URL: target, Post: true}
}

// serveLogout serves the logout page. A GET only shows a confirmation form, because any site could
// trigger a GET with an image tag. A POST ends the session.
func (p *Pages) serveLogout(v *view) {
	gotoURL := v.r.Query.Get("goto")
	if v.r.HTTP.Method != http.MethodPost {
		info, status := p.fetchSession(v)
		if info.Username != "" || status == http.StatusServiceUnavailable || v.r.HasPersistentCookie() {
			v.Title, v.Username = v.Locale.ConfirmSignOut, info.Username
			v.Actions = []action{{Text: v.Locale.SignOut, Post: true}}
			if v.r.Query.Get(paramConfirmLogout) != "" || isCrossSiteNavigation(v.r) {
				v.render(http.StatusOK, "notice")
				return
			}
			v.render(http.StatusOK, "press") // this template submits its form automatically if JavaScript is enabled
			return
		}
		p.renderLoggedOut(v, gotoURL)
		return
	}
	fields, err := p.readForm(v)
	if err != nil {
		v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), v.restartAction())
		return
	}
	if formGoto := fields.Get("goto"); formGoto != "" {
		gotoURL = formGoto
	}
	resp := p.endCurrentSession(v)
	if resp.Status >= http.StatusInternalServerError {
		p.renderUnavailable(v, resp.Header().Get("Retry-After"))
		return
	}
	if journeyGoto, err := wire.Member(resp.Body.Bytes(), "goto"); err == nil && gotoURL == "" { // set by a Set Logout Details node
		gotoURL = journeyGoto
	}
	p.renderLoggedOut(v, gotoURL)
}

// renderLoggedOut sends the browser to gotoURL after a logout if the realm allows that URL, and
// otherwise shows a confirmation page.
func (p *Pages) renderLoggedOut(v *view, gotoURL string) {
	v.Title = v.Locale.SignOut
	if gotoURL != "" && v.r.AllowsRedirect(gotoURL) {
		v.Subtitle = v.Locale.SignedOut.Summary
		v.navigateTo(gotoURL)
		return
	}
	v.renderNotice(http.StatusOK, infoAlert(v.Locale.SignedOut), linkAction(v.Locale.SignInAgain, v.restartURL()))
}

// endCurrentSession logs the browser out through the API. It reports success without a call if the
// browser has neither a session cookie nor a remember-me cookie.
func (p *Pages) endCurrentSession(v *view) *api.InternalResponse {
	if len(v.r.CookieTokens()) == 0 && !v.r.HasPersistentCookie() {
		return &api.InternalResponse{Status: http.StatusOK}
	}
	resp := p.postAPI(v, "sessions", "_action=logout", sessionsVersionWithProperties, nil)
	if values := resp.Header()["Clear-Site-Data"]; len(values) > 0 {
		v.r.Writer.Header()["Clear-Site-Data"] = values
	}
	return resp
}
