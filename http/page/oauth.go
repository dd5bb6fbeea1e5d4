package page

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// This file has the pages of the OAuth authorization flow. Package oauth2 decides which page to
// show, and handles the submitted forms.

// consentRequest holds what the consent page shows about an OAuth client's request.
type consentRequest struct {
	Description string   // description of the OAuth client
	Scopes      []string // descriptions of the requested scopes
	Host        string   // host of the redirect URI; empty for a native app with a custom scheme
	UserCode    string   // the code that the device must show, in the device flow
	// Unverified is the warning about a dynamic client, or empty. Publisher is the host of such a
	// client's metadata document, if it has one.
	Unverified, Publisher string
}

// ShowConsent renders the page that asks the user to grant scopes to an OAuth client. Its Allow and
// Deny buttons post the authorization request's parameters, given in fields, back to the same path
// with decision=allow or decision=deny. Only the realm parameter stays in the URL's query.
func (p *Pages) ShowConsent(r *api.Request, client *realm.Client, scopes []string, fields url.Values) {
	v := p.newConsentView(r, client, scopes, fields)
	v.allowExternalFormAction()
	v.render(http.StatusOK, "consent")
}

// newConsentView returns the view of the consent page.
func (p *Pages) newConsentView(r *api.Request, client *realm.Client, scopes []string, fields url.Values) *view {
	v := p.newView(r)
	v.Username = p.currentSession(v).Username
	v.Title = language.Interpolate(v.Locale.RequestsAccess, "name", bidiIsolate(v.clientName(client)))
	v.Consent = &consentRequest{Description: v.localize(client.Description, "")}
	for _, scope := range scopes {
		if text := v.scopeDescription(scope); text != "" {
			v.Consent.Scopes = append(v.Consent.Scopes, text)
		}
	}
	v.Consent.Host = webHost(fields.Get("redirect_uri"))
	if client.Dynamic {
		v.warnOfUnverifiedClient(client, cmp.Or(fields.Get("redirect_uri"), client.RedirectURIs[0]))
	}
	v.ClientLogo, v.SwitchUserURL = clientLogo(client), v.switchUserURL(authorizeParams(r, fields))
	target := r.HTTP.URL.EscapedPath()
	if realmName := r.Query.Get("realm"); realmName != "" {
		target += querySuffix(url.Values{"realm": {realmName}}.Encode())
	}
	for _, button := range [...]struct{ text, decision string }{{v.Locale.Allow, "allow"}, {v.Locale.Deny, "deny"}} {
		formFields := firstValues(fields)
		formFields["decision"] = button.decision
		delete(formFields, "realm")
		v.Actions = append(v.Actions, action{Text: button.text, URL: target, Post: true, Fields: formFields, Repeated: furtherResources(fields)})
	}
	return v
}

// warnOfUnverifiedClient adds to the consent page that a dynamic client chose its own name, and where
// it receives the user's access: at a host, or at the custom scheme of an app.
func (v *view) warnOfUnverifiedClient(client *realm.Client, redirectURI string) {
	if v.Consent.Host = webHost(redirectURI); v.Consent.Host == "" {
		scheme, _, _ := strings.Cut(redirectURI, ":")
		v.Consent.Host = scheme + "://"
	}
	v.Consent.Unverified = language.Interpolate(v.Locale.UnverifiedClient, "host", bidiIsolate(v.Consent.Host))
	v.Consent.Publisher = webHost(client.ID)
}

// webHost returns the host name of an http or https URL, or "" for any other text.
func webHost(rawURL string) string {
	if u, err := url.Parse(rawURL); err == nil && (u.Scheme == "https" || u.Scheme == "http") {
		return u.Hostname()
	}
	return ""
}

// ShowAuthorizeError renders a 400 error page for an invalid OAuth request that cannot be
// redirected back to the client. reason is an English explanation for the client's developers.
func (p *Pages) ShowAuthorizeError(r *api.Request, reason string) {
	v := p.newView(r)
	v.Title = v.Locale.SignIn
	v.Alert = &alert{Notice: v.Locale.BadApplication, IsError: true, Detail: reason, ID: r.TransactionID()}
	v.render(http.StatusBadRequest, "notice")
}

// ShowUnavailable renders an error page for an OAuth request that failed because of an outage (503)
// or an internal error (500). The page has a button that retries the request with the parameters in
// fields.
func (p *Pages) ShowUnavailable(r *api.Request, err error, fields url.Values) {
	v := p.newView(r)
	v.allowExternalFormAction()
	retry := action{Text: v.Locale.TryAgain, URL: r.HTTP.URL.EscapedPath(), Get: true, Fields: firstValues(authorizeParams(r, fields)), Repeated: furtherResources(fields)}
	if e, _ := r.ToAPIError(err); e.Status == http.StatusServiceUnavailable {
		v.renderRetry("", retry)
		return
	}
	r.Logger().Error("cannot process an OAuth request from a browser", "err", err)
	v.renderNotice(http.StatusInternalServerError, errorAlert(v.Locale.ServerError), retry)
}

// autoSubmitPause is the minimum interval between automatic form posts to an OAuth client. It
// breaks the endless loop of a client that rejects each response and immediately requests
// authorization again.
const autoSubmitPause = 30 * time.Second

// ShowFormPost renders a page that posts fields to the OAuth client's URL target, as in
// response_mode=form_post. The form submits itself if JavaScript is enabled.
func (p *Pages) ShowFormPost(r *api.Request, target string, fields url.Values) {
	v := p.newView(r)
	if v.refusePostToSelf(target) {
		return
	}
	v.Title, v.Subtitle = v.Locale.SignedInAs, v.Locale.Redirecting
	if fields.Has("error") {
		v.Title, v.Subtitle = v.Locale.PleaseWait, ""
	}
	v.Actions = []action{{Text: v.Locale.Continue, URL: target, Post: true, Fields: firstValues(fields)}}
	v.SubmitIntervalMillis = autoSubmitPause.Milliseconds()
	v.allowExternalFormAction()
	v.render(http.StatusOK, "press")
}

// allowExternalFormAction removes form-action from the page's Content-Security-Policy. Browsers
// also apply that directive to redirects after a form submission, and an application may redirect
// the user anywhere.
func (v *view) allowExternalFormAction() {
	v.csp = strings.Replace(v.csp, "form-action 'self'; ", "", 1)
}

// requestingClientName returns the display name of the OAuth client whose authorization request is
// in the goto parameter. It returns "" if goto is not such a request, the client is unknown, or the
// client has not registered the redirect URI or the device flow.
func (p *Pages) requestingClientName(v *view) string {
	target := v.r.Query.Get("goto")
	if !realm.IsAuthorizeURL(target) {
		return ""
	}
	path, raw, _ := strings.Cut(target, "?")
	query, err := url.ParseQuery(raw)
	if err != nil {
		return ""
	}
	client, err := p.Client(v.r.Context(), v.r.Realm, query.Get("client_id"))
	if err != nil {
		return ""
	}
	if forDevice := strings.HasSuffix(path, "/device/user") && client.AllowsDeviceFlow(); !forDevice && !client.AllowsRedirectURI(query.Get("redirect_uri")) {
		return ""
	}
	return bidiIsolate(v.clientName(client))
}

// clientName returns the OAuth client's localized display name, or its client ID if it has no name.
func (v *view) clientName(client *realm.Client) string { return v.localize(client.Name, client.ID) }

// bidiIsolate wraps name in Unicode isolate characters, so that its writing direction does not
// affect the surrounding text.
func bidiIsolate(name string) string { return "\u2068" + name + "\u2069" }

// scopeDescription returns the localized description of an OAuth scope. It returns "" for a scope
// that the OpenID provider settings hide.
func (v *view) scopeDescription(name string) string {
	if custom := v.r.Settings.Provider.Scopes[name]; len(custom) > 0 {
		return v.localize(custom, "")
	}
	return cmp.Or(v.Locale.Scopes[name], name)
}

// localize picks the entry of translations that best matches the page's language, or fallback if
// there is none.
func (v *view) localize(translations map[string]string, fallback string) string {
	return cmp.Or(node.Localize(translations, []string{v.Locale.Tag}, ""), fallback)
}

// authorizeParams returns the parameters with which the OAuth authorization request can be
// repeated. It copies the given form fields, removes the consent form's csrf and decision, and adds
// the request's realm parameter.
func authorizeParams(r *api.Request, fields url.Values) url.Values {
	params := maps.Clone(fields)
	params.Del("csrf")
	params.Del("decision")
	if realmName := r.Query.Get("realm"); realmName != "" {
		params.Set("realm", realmName)
	}
	return params
}

// furtherResources returns the values of the resource parameter that firstValues omits. It is the
// only parameter of an authorization request that may be repeated (RFC 8707).
func furtherResources(fields url.Values) url.Values {
	if resources := fields["resource"]; len(resources) > 1 {
		return url.Values{"resource": resources[1:]}
	}
	return nil
}

// firstValues converts fields to a map that holds the first value of each key.
func firstValues(fields url.Values) map[string]string {
	result := make(map[string]string, len(fields)+1)
	for name := range fields {
		result[name] = fields.Get(name)
	}
	return result
}
