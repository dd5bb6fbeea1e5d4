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

// endSession ends the session that an ID token was given in, with or without its cookie (OpenID
// Connect RP-Initiated Logout). People are shown pages, and programs the plain answer.
func (s *Server) endSession(r *api.Request) error {
	sent, err := sentWith(r)
	if err != nil {
		return err
	}
	person := strings.Contains(r.HTTP.Header.Get("Accept"), "text/html")
	if person && sent.Get(paramHint) == "" {
		logoutPage(r)
		return nil
	}
	to, err := s.logout(r, sent)
	switch {
	case err != nil && person:
		s.show(r, err, parameters(sent))
		return nil
	case err != nil:
		return err
	case to != "":
		redirect(r, to)
	case person:
		logoutPage(r)
	default:
		r.Write(http.StatusNoContent, nil)
	}
	return nil
}

// logoutPage sends somebody to the page that asks whoever is still logged in whether they mean it.
func logoutPage(r *api.Request) {
	redirect(r, r.Base+"/XUI/logout?"+url.Values{"ask": {"1"}, "realm": {string(r.Realm)}}.Encode())
}

// logout ends a session, and returns where its user goes then. What is asked for wrongly ends
// nothing.
func (s *Server) logout(r *api.Request, sent api.Query) (to string, err error) {
	f := fields{Query: sent}
	shown, client, state := f.get(paramHint, maxHint), f.get("client_id", maxField), f.get("state", maxState)
	to = f.get("post_logout_redirect_uri", maxField)
	if f.fault != nil {
		return "", f.fault
	}
	if shown == "" {
		return "", invalid("Missing parameters: " + paramHint)
	}
	h, err := s.hinted(r, shown)
	if err != nil {
		return "", err
	}
	if client != "" && client != h.Client {
		return "", invalid("The ID token was not issued to the client in client_id")
	}
	if err := s.leadsTo(r, h.Client, to); err != nil {
		return "", err
	}
	if err := s.end(r, h); err != nil {
		return "", err
	}
	if to != "" && state != "" {
		to = extended(to, url.Values{"state": {state}})
	}
	return to, nil
}

// leadsTo is nil when a client's users may be sent to an address after their logout.
func (s *Server) leadsTo(r *api.Request, client, to string) error {
	if to == "" {
		return nil
	}
	c, err := s.config.Clients.Client(r.Context(), r.Realm, client)
	if err != nil && !errors.Is(err, realm.ErrNoClient) {
		return err
	}
	if err != nil || !slices.Contains(c.PostLogoutRedirectURIs, to) {
		return refused("redirect_uri_mismatch", "The post logout redirection URI provided does not match a pre-registered value.")
	}
	return nil
}

// end ends the session that a hint means, and takes its cookie away. One that is over already may
// have left tokens that are still good: they end as if it had lived.
func (s *Server) end(r *api.Request, h hint) error {
	var found []session.Session
	for x, err := range s.sessionsOf(r.Context(), r.Realm, h.Subject) {
		if err != nil {
			return err
		}
		if root, _ := x.OIDCSessionID(); h.means(root) {
			found = append(found, x)
		}
	}
	own, err := r.CallerSession()
	if err != nil && !errors.Is(err, session.ErrNotFound) {
		return err
	}
	root, _ := own.OIDCSessionID()
	holds := err == nil && h.means(root)
	if holds && own.ClientSide { // which the token store does not list
		found = append(found, own)
	}
	if len(found) > 0 {
		if _, err := s.config.Sessions.End(r.Context(), session.Cause{Reason: session.Logout, By: found[0].Principal.UniversalID}, found...); err != nil {
			return err
		}
	}
	given, err := s.config.Grants.ListByUser(r.Context(), r.Realm, h.Subject)
	if err != nil {
		return err
	}
	for _, g := range given {
		if !h.means(g.Session) {
			continue
		}
		if err := s.config.Grants.RevokeSession(r.Context(), g.Realm, g.Username, g.Session); err != nil {
			return err
		}
		break // all of one session
	}
	if holds {
		r.ClearCookies()
	}
	return nil
}
