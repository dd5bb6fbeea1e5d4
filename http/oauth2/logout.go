package oauth2

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// endSession serves the OpenID Connect RP-Initiated Logout endpoint. It ends the session in which
// the id_token_hint was issued, even if the request has no session cookie. Browsers get pages, and
// other callers get a status code or JSON error.
func (s *Server) endSession(r *api.Request) error {
	params, err := requestParams(r)
	if err != nil {
		return err
	}
	isBrowser := strings.Contains(r.HTTP.Header.Get("Accept"), "text/html")
	if isBrowser && params.Get(paramIDTokenHint) == "" {
		redirectToLogoutPage(r)
		return nil
	}
	redirectURI, err := s.logout(r, params)
	switch {
	case err != nil && isBrowser:
		s.showErrorPage(r, err, paramsForResubmit(params))
		return nil
	case err != nil:
		return err
	case redirectURI != "":
		redirect(r, redirectURI)
	case isBrowser:
		redirectToLogoutPage(r)
	default:
		r.Write(http.StatusNoContent, nil)
	}
	return nil
}

// redirectToLogoutPage redirects to the logout page, which asks a user who is still logged in to
// confirm the logout.
func redirectToLogoutPage(r *api.Request) {
	redirect(r, r.Base+"/XUI/logout?"+url.Values{"ask": {"1"}, "realm": {string(r.Realm)}}.Encode())
}

// logout ends the session identified by id_token_hint and returns the post-logout redirect URI, if
// any. It validates all parameters first, so an invalid request ends no session.
func (s *Server) logout(r *api.Request, params api.Query) (redirectURI string, err error) {
	reader := paramReader{Query: params}
	rawHint, clientID, state := reader.get(paramIDTokenHint, maxIDTokenBytes), reader.get("client_id", maxParamBytes), reader.get("state", maxStateBytes)
	redirectURI = reader.get("post_logout_redirect_uri", maxParamBytes)
	if reader.err != nil {
		return "", reader.err
	}
	if rawHint == "" {
		return "", invalidRequest("Missing parameters: " + paramIDTokenHint)
	}
	hint, err := s.verifyIDTokenHint(r, rawHint)
	if err != nil {
		return "", err
	}
	if clientID != "" && clientID != hint.Client {
		return "", invalidRequest("The ID token was not issued to the client in client_id")
	}
	if err := s.checkPostLogoutRedirect(r, hint.Client, redirectURI); err != nil {
		return "", err
	}
	if err := s.endHintedSession(r, hint); err != nil {
		return "", err
	}
	if redirectURI != "" && state != "" {
		redirectURI = appendQuery(redirectURI, url.Values{"state": {state}})
	}
	return redirectURI, nil
}

// checkPostLogoutRedirect returns an error unless redirectURI is empty or is a registered
// post-logout redirect URI of the client.
func (s *Server) checkPostLogoutRedirect(r *api.Request, clientID, redirectURI string) error {
	if redirectURI == "" {
		return nil
	}
	c, err := s.config.Clients.Client(r.Context(), r.Realm, clientID)
	if err != nil && !errors.Is(err, realm.ErrNoClient) {
		return err
	}
	if err != nil || !slices.Contains(c.PostLogoutRedirectURIs, redirectURI) {
		return newOAuthError("redirect_uri_mismatch", "The post logout redirection URI provided does not match a pre-registered value.")
	}
	return nil
}

// endHintedSession ends the session that hint identifies, and clears the session cookie if it is
// the caller's session. The session's tokens are revoked even if the session has already expired.
func (s *Server) endHintedSession(r *api.Request, hint idTokenHint) error {
	var found []session.Session
	for sess, err := range s.userSessions(r.Context(), r.Realm, hint.Subject) {
		if err != nil {
			return err
		}
		if sid, _ := sess.OIDCSessionID(); hint.matchesSession(sid) {
			found = append(found, sess)
		}
	}
	callerSession, err := r.CallerSession()
	if err != nil && !errors.Is(err, session.ErrNotFound) {
		return err
	}
	sid, _ := callerSession.OIDCSessionID()
	callerMatches := err == nil && hint.matchesSession(sid)
	if callerMatches && callerSession.ClientSide { // client-side sessions are not in the store, so the search above missed this one
		found = append(found, callerSession)
	}
	if len(found) > 0 {
		if _, err := s.config.Sessions.End(r.Context(), session.Cause{Reason: session.Logout, By: found[0].Principal.UniversalID}, found...); err != nil {
			return err
		}
	}
	grants, err := s.config.Grants.ListByUser(r.Context(), r.Realm, hint.Subject)
	if err != nil {
		return err
	}
	for _, g := range grants {
		if !hint.matchesSession(g.Session) {
			continue
		}
		if err := s.config.Grants.RevokeSession(r.Context(), g.Realm, g.Username, g.Session); err != nil {
			return err
		}
		break // one call revokes all grants of the session
	}
	if callerMatches {
		r.ClearCookies()
	}
	return nil
}
