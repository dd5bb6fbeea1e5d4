package page

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"

	"sojourn/actors/account"
	"sojourn/http/page/form"
	"sojourn/http/wire"
)

// An emailed link works once. Email filters open links in real browsers, so only a press of the
// Continue button uses it. The browser then remembers the login's current step in a cookie, so that a
// reload, or a second click on the link, shows that step again.

// paramLink is the query parameter that holds the secret of an emailed link.
const paramLink = "suspendedId"

// linkCookieMaxAge is how long a browser remembers a step that follows a link, in seconds.
const linkCookieMaxAge = 2 * 60 * 60

// hasLink reports whether the page's URL is an emailed link.
func (v *view) hasLink() bool { return v.r.Query.Get(paramLink) != "" }

// hasInvitation reports whether the page's URL is an invitation. Opening an invitation does not use
// it up, so it needs neither the button nor the cookie.
func (v *view) hasInvitation() bool { return account.IsInvitationToken(v.r.Query.Get(paramLink)) }

// serveLink handles a request that opens an emailed link without submitting a login step. It returns
// false, without writing a response, if the caller must start or resume the login.
func (p *Pages) serveLink(v *view) bool {
	switch {
	case !v.hasLink() || v.hasInvitation():
		return false
	case p.repeatLinkStep(v):
		return true
	case v.r.HTTP.Method == http.MethodPost:
		return false
	}
	v.Title = v.Locale.Resume.Summary
	v.Actions = []action{{Text: v.Locale.Continue, Description: v.Locale.Resume.Advice, URL: v.loginURLWithout(), Post: true}}
	v.render(http.StatusOK, "notice")
	return true
}

// repeatLinkStep handles a second visit to an emailed link. It shows the login step that this browser
// had reached after the first visit, and returns false if there is no such step.
func (p *Pages) repeatLinkStep(v *view) bool {
	cookie, err := v.r.HTTP.Cookie(v.linkCookieName())
	if err != nil {
		return false
	}
	body := append(wire.AppendString([]byte(`{"authId":`), cookie.Value), '}')
	resp := p.postAPI(v, "authenticate", v.apiQuery()+"&"+wire.ParamRepeatStep+"=true", apiVersion, body)
	reply := decodeAuthReply(resp)
	if reply.Step == nil && resp.Status < http.StatusInternalServerError {
		return false
	}
	p.renderReply(v, reply, resp, nil, form.Answers{})
	return true
}

// trackLinkStep stores the login's current step, from the argument reply, in the cookie for the emailed
// link, or deletes the cookie if the login has ended. It does nothing unless the page's URL is a
// single-use link.
func (v *view) trackLinkStep(reply wire.Reply) {
	if !v.hasLink() || v.hasInvitation() {
		return
	}
	c := http.Cookie{ //nolint:gosec // Secure follows the realm's cookie settings
		Name: v.linkCookieName(), Path: v.Base + "/XUI", MaxAge: -1,
		HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: v.r.Settings.Deployment.Cookies.Secure,
	}
	switch {
	case reply.Step != nil:
		c.Value, c.MaxAge = string(reply.Step.AuthID), linkCookieMaxAge
	case reply.Success == nil: // after a failure, such as an outage or an outdated form, the login may still be waiting
		return
	}
	v.cookies = append(v.cookies, c.String())
}

// linkCookieName returns the name of the cookie for the link in the page's URL. The prefix hides the
// cookie from journeys.
func (v *view) linkCookieName() string {
	sum := sha256.Sum256([]byte(v.r.Query.Get(paramLink)))
	return wire.ReturnCookiePrefix + "link-" + base64.RawURLEncoding.EncodeToString(sum[:9])
}

// renderDeadLink renders the page for a link that was used, has expired or was revoked.
func (v *view) renderDeadLink() {
	if v.hasInvitation() {
		v.renderNotice(http.StatusOK, errorAlert(v.Locale.InvitationInvalid), linkAction(v.Locale.SignIn, v.restartURL()))
		return
	}
	v.renderNotice(http.StatusOK, errorAlert(v.Locale.LinkUsed), v.restartAction())
}
