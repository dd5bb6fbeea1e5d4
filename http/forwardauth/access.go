package forwardauth

import (
	"errors"
	"net/http"
	"net/url"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// paramGroup is the query parameter that names a group whose users may use the application. It can be
// repeated.
const paramGroup = "group"

// withGroups returns the original request orig, restricted to the groups that the reverse proxy allows.
// If the proxy names no realm, the groups are those of the top-level realm, because any realm can have
// a group of the same name.
func (orig originalRequest) withGroups(groups []string) originalRequest {
	if orig.groups = groups; len(groups) > 0 && orig.realm == "" {
		orig.realm = string(realm.Root)
	}
	return orig
}

// isInAllowedGroup reports whether the user is currently in one of the groups that the reverse proxy
// allows. It loads the user only if the proxy restricts access by group.
func (g *Guard) isInAllowedGroup(r *api.Request, orig originalRequest, sess session.Session) (bool, error) {
	if len(orig.groups) == 0 {
		return true, nil
	}
	user, err := g.User(r.Context(), sess.Principal.Realm, sess.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return false, err
	}
	return orig.groups.Allows(user.GroupsAndDNs()), nil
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
