package page

import (
	"encoding/json"
	"net/http"
	"net/url"

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// accountPath is the path of the self-service account page. The page makes its changes through the
// same REST API that applications use.
const accountPath = "/XUI/account"

// paramSaved is the query parameter that makes the account page confirm a change. Its value is one
// of the other constants, or "1" for any other change.
const (
	paramSaved    = "saved"
	savedRemoval  = "removed" // an authenticator was removed
	savedPassword = "password"
	savedEmail    = "email"
	savedPasskey  = "passkey"
	savedTwoStep  = "two-step"
	savedProvider = "provider"
)

// requireSession returns the user's session and switches v to the session's realm. If there is no
// usable session, it writes a redirect to the login page or an error page, and returns false.
func (p *Pages) requireSession(v *view) (wire.SessionInfo, bool) {
	info, status := p.fetchSession(v)
	switch {
	case info.Username != "":
		return info, p.switchRealm(v, realm.Name(info.Realm))
	case status == http.StatusServiceUnavailable:
		p.renderUnavailable(v, "")
	default:
		v.redirect(v.signInURL(string(v.r.Realm), false))
	}
	return info, false
}

// switchRealm gives v the settings and the branding of a realm. If the settings cannot be read, it
// writes an error page and returns false.
func (p *Pages) switchRealm(v *view, name realm.Name) bool {
	if name == v.r.Realm {
		return true
	}
	settings, err := v.r.RealmSettings(name)
	if err != nil {
		p.renderRequestError(v, err)
		return false
	}
	v.r.Realm, v.r.Settings = name, settings
	*v = *p.newView(v.r)
	return true
}

// requireSessionAndForm returns the user's session and, for a POST request, the submitted form
// fields. If ok is false, it has already written a redirect or an error page.
func (p *Pages) requireSessionAndForm(v *view) (user wire.SessionInfo, fields url.Values, ok bool) {
	if user, ok = p.requireSession(v); !ok || v.r.HTTP.Method != http.MethodPost {
		return user, nil, ok
	}
	fields, err := p.readForm(v)
	if err != nil {
		v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.PageUnavailable), linkAction(v.Locale.Account, v.Base+accountPath))
		return user, nil, false
	}
	return user, fields, true
}

// signInURL returns the URL of a login page that redirects back to the current page. With
// forceAuth, a user who is already signed in must authenticate again, including any enrolled second
// factor.
func (v *view) signInURL(realm string, forceAuth bool) string {
	query := v.r.HTTP.URL.Query()
	for name := range query {
		if name != paramKind && name != paramID {
			query.Del(name)
		}
	}
	query = url.Values{"goto": {v.r.HTTP.URL.Path + querySuffix(query.Encode())}, "realm": {realm}}
	if forceAuth {
		query.Set("ForceAuth", "true")
		query.Set(journey.ParameterRequireMFA, journey.RequireEnrolled)
	}
	return v.Base + "/XUI/?" + query.Encode()
}

// callUserAPI calls the REST API at path, relative to the signed-in user's resource. If the API is
// unavailable or requires a new login, it writes an error page or a redirect and returns nil.
func (p *Pages) callUserAPI(v *view, user wire.SessionInfo, method, path string, query url.Values, body any) *api.InternalResponse {
	var raw []byte
	if body != nil {
		var err error
		if raw, err = json.Marshal(body); err != nil {
			panic(err) // the body contains only strings, so encoding cannot fail
		}
	}
	if query == nil {
		query = url.Values{}
	}
	query.Set("realm", user.Realm)
	resp := p.callAPI(v, method, "users/"+url.PathEscape(user.Username)+path, query.Encode(), apiVersion, raw)
	switch {
	case resp.Status >= http.StatusInternalServerError:
		p.renderUnavailable(v, resp.Header().Get("Retry-After"))
		return nil
	case resp.Status == http.StatusUnauthorized:
		v.redirect(v.signInURL(user.Realm, false))
		return nil
	case resp.Status == http.StatusForbidden && requiresFreshLogin(resp):
		v.redirect(v.signInURL(user.Realm, true))
		return nil
	}
	return resp
}

// getUserResource fetches path, relative to the signed-in user's API resource, and decodes the JSON
// into dst. dst is unchanged if the resource does not exist. It returns false if it has already
// written an error page or a redirect.
func (p *Pages) getUserResource(v *view, user wire.SessionInfo, path string, query url.Values, dst any) bool {
	resp := p.callUserAPI(v, user, http.MethodGet, path, query, nil)
	if resp != nil && resp.Status == http.StatusOK {
		_ = json.Unmarshal(resp.Body.Bytes(), dst) // a response that cannot be decoded counts as missing
	}
	return resp != nil
}

// serveAccount serves the account page, which shows the user's profile, authenticators and
// applications, with links to change them. A POST revokes an application's access, unlinks an
// identity provider, or ends the user's other sessions.
func (p *Pages) serveAccount(v *view) {
	user, fields, ok := p.requireSessionAndForm(v)
	if !ok {
		return
	}
	if fields != nil {
		if !fields.Has(fieldEndOtherSessions) {
			p.revokeAccessOrUnlink(v, user, fields)
		} else if p.endOtherSessions(v, user) {
			v.redirectSaved()
		}
		return
	}
	p.renderAccount(v, user)
}

// revokeAccessOrUnlink revokes an OAuth client's access to the user's account, or unlinks an
// identity provider, as the form specifies. It also succeeds if the access or link is already gone.
func (p *Pages) revokeAccessOrUnlink(v *view, user wire.SessionInfo, fields url.Values) {
	collection, name := "/oauth2/applications/", fields.Get(fieldApplication)
	if fields.Has(paramProvider) {
		collection, name = "/providers/", fields.Get(paramProvider)
	}
	resp := p.callUserAPI(v, user, http.MethodDelete, collection+url.PathEscape(name), nil, nil)
	switch {
	case resp == nil:
	case name != "" && (resp.Status == http.StatusOK || resp.Status == http.StatusNotFound):
		v.redirectSaved()
	default:
		v.renderNotice(http.StatusBadRequest, errorAlert(v.Locale.NotSaved), linkAction(v.Locale.Account, v.Base+accountPath))
	}
}

// renderAccountForm renders one of the account page's forms. msg is an optional error message about
// the previous submission.
func (v *view) renderAccountForm(user wire.SessionInfo, title, submitLabel string, msg *alert, fields ...form.Field) {
	v.Title, v.Username, v.Alert = title, user.Username, msg
	v.Form = &form.Form{Fields: fields, SubmitLabel: submitLabel}
	v.FormLinks.Switch = linkAction(v.Locale.TranslatePrompt("Cancel"), v.Base+accountPath)
	v.render(http.StatusOK, "entries")
}

// redirectSaved redirects to the account page, which then confirms that the change was saved.
func (v *view) redirectSaved() { v.redirect(v.Base + accountPath + "?" + paramSaved + "=1") }

// redirectIfLoginStale redirects to re-authentication if the user's last login is too old for a
// sensitive change. It reports whether it redirected.
func (v *view) redirectIfLoginStale(user wire.SessionInfo) bool {
	sess, err := v.r.CallerSession()
	if err != nil || !v.r.Settings.Account.NeedsReauth(account.SessionMethods(sess).Latest(), v.r.Now) {
		return false
	}
	v.redirect(v.signInURL(user.Realm, true))
	return true
}

// requiresFreshLogin reports whether the API refused a change because the user's last login is too
// old.
func requiresFreshLogin(resp *api.InternalResponse) bool {
	var errBody struct {
		Detail struct {
			Fresh bool `json:"freshLogin"`
		} `json:"detail"`
	}
	return json.Unmarshal(resp.Body.Bytes(), &errBody) == nil && errBody.Detail.Fresh
}
