package page

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/http/page/form"
	"sojourn/http/wire"
)

// An emailed link works once. Email filters open links in real browsers, so only a press of the
// Continue button uses it. The browser then remembers the login's current step in a cookie, so that a
// reload, or a second click on the link, shows that step again. An invitation needs no button, because
// opening it does not use it up.

// paramLink is the query parameter that holds the secret of an emailed link.
const paramLink = "suspendedId"

// argRestart is the value of the query parameter "arg" that begins an invitation again, instead of repeating its step.
const argRestart = "restart"

// linkCookieLifetime is how long a browser remembers a step that follows a link.
const linkCookieLifetime = 2 * time.Hour

// hasLink reports whether the page's URL is an emailed link.
func (v *view) hasLink() bool { return v.r.Query.Get(paramLink) != "" }

// hasInvitation reports whether the page's URL is an invitation.
func (v *view) hasInvitation() bool { return account.IsInvitationToken(v.r.Query.Get(paramLink)) }

// serveLink handles a request that opens an emailed link without submitting a login step. It returns
// false, without writing a response, if the caller must start or resume the login.
func (p *Pages) serveLink(v *view) bool {
	switch {
	case !v.hasLink(), v.hasInvitation() && v.r.Query.Get("arg") == argRestart:
		return false
	case p.repeatLinkStep(v):
		return true
	case v.r.HTTP.Method == http.MethodPost, v.hasInvitation():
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
	authID, appSetup, _ := strings.Cut(cookie.Value, "~")
	body := append(wire.AppendString([]byte(`{"authId":`), authID), '}')
	resp := p.postAPI(v, "authenticate", v.apiQuery()+"&"+wire.ParamRepeatStep+"=true", apiVersion, body)
	reply := decodeAuthReply(resp)
	if reply.Step == nil && resp.Status < http.StatusInternalServerError {
		return false
	}
	v.appSetup = p.openAppSetup(appSetup, v.r.Now)
	p.renderReply(v, reply, resp, nil, form.Answers{})
	return true
}

// trackLinkStep stores the login's current step, from the argument reply, in the cookie for the emailed
// link, or deletes the cookie if the login has ended. The cookie also holds the encrypted QR code that is
// shown with the step, which the login has already left behind.
func (p *Pages) trackLinkStep(v *view, reply wire.Reply) {
	if !v.hasLink() {
		return
	}
	c := http.Cookie{ //nolint:gosec // Secure follows the realm's cookie settings
		Name: v.linkCookieName(), Path: v.Base + "/XUI", MaxAge: -1,
		HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: v.r.Settings.Deployment.Cookies.Secure,
	}
	switch {
	case reply.Step != nil && v.hasInvitation() && slices.ContainsFunc(reply.Step.Callbacks, isRedirect):
		// A user who comes back from an unreachable identity provider must get the choice, not the same redirect.
	case reply.Step != nil:
		c.Value = string(reply.Step.AuthID)
		c.MaxAge = int(linkCookieLifetime.Seconds())
		if setup := cmp.Or(v.appSetup, p.submittedAppSetup(v)); setup != nil {
			c.Value += "~" + p.sealAppSetup(setup, v.r.Now.Add(linkCookieLifetime))
		}
	case reply.Success == nil: // after a failure, such as an outage or an outdated form, the login may still be waiting
		return
	}
	v.cookies = append(v.cookies, c.String())
}

func isRedirect(c callback.Callback) bool { return c.Type == callback.Redirect }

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
