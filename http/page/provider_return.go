package page

import (
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"

	"sojourn/http/page/form"
	"sojourn/http/wire"
)

// Some journeys redirect the user to an identity provider, which redirects back to the login page.
// A cookie stores the authId in the meantime. Each login has its own cookie, so that logins in
// different tabs do not interfere.

// maxReturnCookieBytes limits the value of a return cookie, because browsers drop larger cookies.
// Only logins whose state is stored on the client come close.
const maxReturnCookieBytes = 3800

// returnCookieMaxAge is how long the user may stay at the identity provider, in seconds.
const returnCookieMaxAge = 10 * 60

// returnCookieName derives the name of a login's return cookie from the state or RelayState
// parameter, which the identity provider sends back unchanged.
func returnCookieName(query url.Values) string {
	state := query.Get("state") + query.Get("RelayState")
	sum := sha256.Sum256([]byte(state))
	return wire.ReturnCookiePrefix + base64.RawURLEncoding.EncodeToString(sum[:9])
}

// setReturnCookie stores the login's authId and the page's query in a cookie before a redirect to
// an identity provider, so that the login can be resumed afterwards.
func (v *view) setReturnCookie(step *wire.Step, redirect *form.Redirect) {
	u, err := url.Parse(redirect.URL)
	value := string(step.AuthID) + "~" + base64.RawURLEncoding.EncodeToString([]byte(v.apiQuery()))
	if err != nil || len(value) > maxReturnCookieBytes {
		v.r.Logger().Warn("cannot store the login's state before an external redirect", "bytes", len(value), "err", err)
		return
	}
	query := u.Query()
	for _, field := range redirect.Data {
		query.Set(field.Label, field.Value)
	}
	c := http.Cookie{Name: returnCookieName(query), Value: value, Path: v.Base + "/XUI", MaxAge: returnCookieMaxAge, HttpOnly: true, SameSite: http.SameSiteLaxMode} //nolint:gosec // Secure is set below if the realm uses secure cookies
	if v.r.Settings.Deployment.Cookies.Secure {                                                                                                                      // some providers return with a cross-site POST, which needs SameSite=None
		c.Secure, c.SameSite = true, http.SameSiteNoneMode
	}
	v.cookies = append(v.cookies, c.String())
}

// resumeAfterRedirect continues a login when the user returns from an identity provider, whose
// response parameters are in params. It restores the login page's original query from a cookie that
// was set before the redirect. That preserves the realm and language, and keeps the provider's
// parameters out of the page's links. It returns false, without writing a response, if the request
// is not such a return.
func (p *Pages) resumeAfterRedirect(v *view, params url.Values) bool {
	name := returnCookieName(params)
	cookie, err := v.r.HTTP.Cookie(name)
	if err != nil || !params.Has("state") && !params.Has("RelayState") && !params.Has("code") && !params.Has("error") {
		return false
	}
	authID, encodedQuery, _ := strings.Cut(cookie.Value, "~")
	raw, err := base64.RawURLEncoding.DecodeString(encodedQuery)
	query, queryErr := url.ParseQuery(string(raw))
	if err != nil || queryErr != nil {
		return false
	}
	v.rawForm = []byte(params.Encode())
	if err := v.r.ReplaceQuery(query.Encode()); err != nil {
		p.renderRequestError(v, err)
		return true
	}
	*v = *p.newView(v.r)
	v.fromProvider, v.Action = true, v.loginURLWithout()
	for _, name := range [...]string{"realm", "authIndexType", "authIndexValue"} { // the identity provider must not override the realm or the journey
		params.Del(name)
	}
	maps.Copy(query, params)
	resp := p.postAPI(v, "authenticate", query.Encode(), apiVersion, append(wire.AppendString([]byte(`{"authId":`), authID), '}'))
	reply := decodeAuthReply(resp)
	if resp.Status == http.StatusServiceUnavailable {
		fields := map[string]string{fieldResubmit: p.sealFormData([]byte(params.Encode()), v.r.Now)}
		v.renderRetry(resp.Header().Get("Retry-After"), action{Text: v.Locale.TryAgain, URL: v.Base + ReturnPath, Post: true, Fields: fields})
		return true
	}
	v.DisplayURL = v.Action
	v.cookies = append(v.cookies, (&http.Cookie{Name: name, Path: v.Base + "/XUI", MaxAge: -1}).String()) //nolint:gosec // this only deletes the cookie
	if reply.Failure != nil && isStepExpired(reply.Failure) {
		p.startLogin(v, errorAlert(v.Locale.TimedOut), form.Answers{})
		return true
	}
	p.renderReply(v, reply, resp, nil, form.Answers{})
	return true
}

// serveReturn handles the redirect back from an identity provider. It is the only page that accepts
// cross-site POST requests, and only from browsers that have a matching return cookie.
func (p *Pages) serveReturn(v *view) {
	params := v.r.HTTP.URL.Query()
	if v.r.HTTP.Method == http.MethodPost {
		params, _ = p.readForm(v) // an unreadable form yields no parameters and so matches no login
	}
	if p.resumeAfterRedirect(v, params) {
		return
	}
	host, port, _ := net.SplitHostPort(v.r.HTTP.Host)
	isLocalTest := host == "localhost" && v.r.PublicOrigin() == "" && v.r.HTTP.Method == http.MethodGet
	if (!isLocalTest || len(v.r.CookieTokens()) > 0) && v.forwardTrial(params) {
		return
	}
	if isLocalTest {
		v.redirect("//127.0.0.1:" + port + v.r.HTTP.URL.RequestURI()) // in local testing, the login may have started at 127.0.0.1, which then has the cookie
		return
	}
	v.DisplayURL = v.Base + "/XUI/"
	v.renderNotice(http.StatusForbidden, errorAlert(v.Locale.CrossSiteRequest), linkAction(v.Locale.StartAgain, v.DisplayURL))
}
