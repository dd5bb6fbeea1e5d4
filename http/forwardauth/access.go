package forwardauth

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"

	"sojourn/actors/access"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// decide returns the access decision, and also the account if needsAccount is true or a custom header has its groups.
func (g *Guard) decide(ctx context.Context, req *access.Request, needsAccount bool) (d access.Decision, user identity.Identity, err error) {
	if needsAccount || slices.ContainsFunc(req.Settings.ForwardHeaders, func(m realm.AttributeMapping) bool { return mapsGroups(m, *req.Session, req.Settings) }) {
		return g.Access.Check(ctx, req)
	}
	d, err = g.Access.Decide(ctx, req)
	return d, user, err
}

// refuse responds to a decision about a rule other than access.Allowed.
func (g *Guard) refuse(v *visitor, rule access.Rule, d access.Decision) error {
	parameters := v.orig.loginParameters()
	switch d.Outcome {
	case access.NotInGroup:
		g.denyAccess(v, d.Refusal(rule))
		return nil
	case access.NeedsJourney, access.NeedsLevel:
	case access.NeedsMFA:
		root, err := v.RealmSettings(realm.Root)
		if err != nil {
			return err
		}
		parameters = url.Values{"realm": {string(v.sess.Principal.Realm)}, journey.ParameterRequireMFA: {journey.RequireMFAValue(d.MFA)}}
		if root.LoginPage != "" || v.settings.LoginPage != "" { // a custom page may ignore requireMfa and send the user straight back
			parameters.Set("ForceAuth", "true")
		}
	default: // the session is void, but still exists, so the login page would accept it
		parameters.Set("realm", string(v.sess.Principal.Realm))
		parameters.Set("ForceAuth", "true")
	}
	requireLogin(v.Request, v.orig, parameters)
	return nil
}

// denyAccess records a refusal, and responds with 403. A browser's page navigation also gets a page.
func (g *Guard) denyAccess(v *visitor, reason string) {
	v.Realm = v.sess.Principal.Realm
	v.Settings = v.settings
	host := cmp.Or(v.orig.app.Host(), v.orig.host())
	g.OnAccessDenied(v.Request, host, v.sess.Principal.Username, reason)
	if v.orig.nginx || !v.orig.isPageNavigation(v.HTTP.Header) { // nginx discards the body
		v.Writer.WriteHeader(http.StatusForbidden)
		return
	}
	logoutURL := siteURL(v.Request, v.settings) + v.Base + "/XUI/logout?" + url.Values{"realm": {string(v.Realm)}, "goto": {v.orig.url}}.Encode()
	g.ShowAccessDenied(v.Request, host, v.sess.Principal.Username, logoutURL)
}
