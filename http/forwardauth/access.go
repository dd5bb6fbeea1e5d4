package forwardauth

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"sojourn/actors/access"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// decide returns the access decision, and the result of listGroups if a custom header needs it.
func (g *Guard) decide(ctx context.Context, req *access.Request) (d access.Decision, groups string, err error) {
	if !slices.ContainsFunc(req.Settings.ForwardHeaders, func(m realm.AttributeMapping) bool { return mapsGroups(m, *req.Session, req.Settings) }) {
		d, err = g.Access.Decide(ctx, req)
		return d, "", err
	}
	d, user, err := g.Access.Check(ctx, req)
	return d, listGroups(user), err
}

// refuse responds to a decision other than access.Allowed. settings are those of the session's realm.
func (g *Guard) refuse(r *api.Request, orig originalRequest, sess session.Session, settings *realm.Settings, d access.Decision) error {
	parameters := orig.loginParameters()
	switch d.Outcome {
	case access.NotInGroup:
		g.denyAccess(r, orig, sess, settings)
		return nil
	case access.NeedsJourney, access.NeedsLevel:
	case access.NeedsMFA:
		root, err := r.RealmSettings(realm.Root)
		if err != nil {
			return err
		}
		parameters = url.Values{"realm": {string(sess.Principal.Realm)}, journey.ParameterRequireMFA: {journey.RequireMFAValue(d.MFA)}}
		if root.LoginPage != "" || settings.LoginPage != "" { // a custom page may ignore requireMfa and send the user straight back
			parameters.Set("ForceAuth", "true")
		}
	default: // the session is void, but still exists, so the login page would accept it
		parameters.Set("realm", string(sess.Principal.Realm))
		parameters.Set("ForceAuth", "true")
	}
	requireLogin(r, orig, parameters)
	return nil
}

// denyAccess responds with 403 to a user who is in none of the allowed groups. A browser's page
// navigation also gets a page. settings are those of the session's realm.
func (g *Guard) denyAccess(r *api.Request, orig originalRequest, sess session.Session, settings *realm.Settings) {
	r.Realm, r.Settings = sess.Principal.Realm, settings
	g.OnAccessDenied(r, orig.host(), sess.Principal.Username, orig.groups)
	if orig.nginx || !orig.isPageNavigation(r.HTTP.Header) { // nginx discards the body
		r.Writer.WriteHeader(http.StatusForbidden)
		return
	}
	logoutURL := siteURL(r, settings) + r.Base + "/XUI/logout?" + url.Values{"realm": {string(r.Realm)}, "goto": {orig.url}}.Encode()
	g.ShowAccessDenied(r, orig.host(), sess.Principal.Username, logoutURL)
}
