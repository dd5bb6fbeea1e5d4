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
		if err := s.confirmLogout(r, params); err != nil {
			s.showErrorPage(r, err, paramsForResubmit(params))
		}
		return nil
	}
	redirectURI, err := s.logout(r, params)
	switch {
	case isBrowser && (errors.Is(err, errLogoutNeedsUser) || errors.Is(err, errUnregisteredReturn)):
		redirectToLogoutPage(r, "")
	case err != nil && isBrowser:
		s.showErrorPage(r, err, paramsForResubmit(params))
		return nil
	case err != nil:
		return err
	case redirectURI != "":
		redirect(r, redirectURI)
	case isBrowser:
		redirectToLogoutPage(r, "")
	default:
		r.Write(http.StatusNoContent, nil)
	}
	return nil
}

// paramLoggedOut marks the request with which the logout page returns to endSession. It needs no
// protection, because it ends no session and leads only to a registered redirect URI.
const paramLoggedOut = "logged_out"

// confirmLogout serves a browser's logout request without an ID token. Any site can send such a
// request, so the logout page asks the user. If the request has a client_id and one of that client's
// post-logout redirect URIs, the page then returns here, and the user is redirected to that URI.
func (s *Server) confirmLogout(r *api.Request, params api.Query) error {
	reader := paramReader{Query: params}
	clientID, redirectURI, state := reader.get("client_id", maxParamBytes), reader.get("post_logout_redirect_uri", maxParamBytes), reader.get("state", maxStateBytes)
	err := reader.err
	if err == nil {
		err = s.checkPostLogoutRedirect(r, clientID, redirectURI)
	}
	oauthErr, isInvalid := errors.AsType[oauthError](err)
	switch {
	case isInvalid: // a mistake of the application must not prevent the logout
		s.logClientError(r, oauthErr, clientID, redirectURI)
		redirectToLogoutPage(r, "")
	case err != nil:
		return err
	case redirectURI == "":
		redirectToLogoutPage(r, "")
	case params.Get(paramLoggedOut) != "":
		redirect(r, withState(redirectURI, state))
	default:
		back := url.Values{"realm": {string(r.Realm)}, "client_id": {clientID}, "post_logout_redirect_uri": {redirectURI}, paramLoggedOut: {"1"}}
		redirectToLogoutPage(r, withState(appendQuery(r.HTTP.URL.EscapedPath(), back), state))
	}
	return nil
}

// withState adds the state parameter to the URL target, unless either is empty.
func withState(target, state string) string {
	if target == "" || state == "" {
		return target
	}
	return appendQuery(target, url.Values{"state": {state}})
}

// redirectToLogoutPage redirects to the logout page, which asks a user who is still logged in to
// confirm the logout. The page then continues to next, unless that is empty.
func redirectToLogoutPage(r *api.Request, next string) {
	query := url.Values{"ask": {"1"}, "realm": {string(r.Realm)}}
	if next != "" {
		query.Set("goto", next)
	}
	redirect(r, r.Base+"/XUI/logout?"+query.Encode())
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
	if err := s.checkMayEndSession(r, hint.Client); err != nil {
		return "", err
	}
	if err := s.checkPostLogoutRedirect(r, hint.Client, redirectURI); err != nil {
		if oauthErr, isInvalid := errors.AsType[oauthError](err); isInvalid {
			s.logClientError(r, oauthErr, hint.Client, redirectURI)
		}
		return "", err
	}
	if err := s.endHintedSession(r, hint); err != nil {
		return "", err
	}
	return withState(redirectURI, state), nil
}

var errLogoutNeedsUser = invalidRequest("The user must confirm a logout for a client that registered itself or is no longer active: open this URL in the user's browser, or revoke the client's tokens instead")

// checkMayEndSession returns errLogoutNeedsUser unless an administrator has added the client. A client
// that no longer exists may have been a dynamic one.
func (s *Server) checkMayEndSession(r *api.Request, clientID string) error {
	c, err := s.config.Clients.Client(r.Context(), r.Realm, clientID)
	if errors.Is(err, realm.ErrNoClient) || err == nil && c.Dynamic {
		return errLogoutNeedsUser
	}
	return err
}

var errUnregisteredReturn = newOAuthError(codeRedirectMismatch, "The post logout redirection URI provided does not match a pre-registered value.")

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
		return errUnregisteredReturn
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
	if callerMatches && (callerSession.ClientSide || len(found) == 0) { // the search above finds no client-side session
		found = append(found, callerSession)
	}
	if len(found) == 0 {
		return s.endAbsentSession(r, hint)
	}
	held := session.Credentials{Sessions: found}
	if callerMatches {
		held.PersistentCookies = r.PersistentCookies()
	}
	if err := s.config.Sessions.Logout(r.Context(), held); err != nil {
		return err
	}
	if callerMatches {
		r.ClearCookies()
	}
	return nil
}

// endAbsentSession revokes the tokens and notifies the applications of a session that has expired, or of
// a client-side session whose cookie the request lacks. It finds the session through the records of its
// grants and applications.
func (s *Server) endAbsentSession(r *api.Request, hint idTokenHint) error {
	if err := s.config.Grants.CatchUp(r.Context()); err != nil {
		return err
	}
	sids, err := s.config.Logouts.SessionIDs(r.Context(), r.Realm, hint.Subject)
	if err != nil {
		return err
	}
	grants, err := s.config.Grants.ListByUser(r.Context(), r.Realm, hint.Subject)
	if err != nil {
		return err
	}
	for _, g := range grants {
		sids = append(sids, g.Session)
	}
	i := slices.IndexFunc(sids, hint.matchesSession)
	if i < 0 {
		return nil
	}
	return s.config.Sessions.EndOIDCSession(r.Context(), session.Cause{Reason: session.Logout}, r.Realm, hint.Subject, sids[i])
}
