package oauth2

import (
	"log/slog"
	"strings"

	"sojourn/http/api"
	"sojourn/http/clientstatus"
	"sojourn/internal/realm"
)

// codeRedirectMismatch is the error code for a redirect URI that is not registered.
const codeRedirectMismatch = "redirect_uri_mismatch"

// activityKey returns the key under which a client's activity is recorded. All dynamic clients of a
// realm share one key, so that anonymous registrations cannot evict other clients' records.
func activityKey(r *api.Request, c *realm.Client) clientstatus.Key {
	if c.Dynamic {
		return clientstatus.Key{Realm: string(r.Realm)}
	}
	return clientstatus.Key{Realm: string(r.Realm), ID: c.ID, StableID: c.StableID}
}

// logClientError logs a rejected client request, to help operators who are setting up an
// application, and records it if the client exists. redirectURI may be empty. Anonymous callers can
// trigger it, so at most one entry per second is logged at warning level.
func (s *Server) logClientError(r *api.Request, oauthErr oauthError, clientID, redirectURI string) {
	var attrs []slog.Attr
	if redirectURI != "" {
		attrs = append(attrs, slog.String("redirect", api.Shorten(redirectURI)))
	}
	attrs = append(attrs, slog.String("application", api.Shorten(clientID)), slog.String("why", oauthErr.description))
	r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "refused a request from an OAuth client", attrs...)
	c, err := s.config.Clients.Client(r.Context(), r.Realm, clientID)
	if err != nil {
		return
	}
	refusal := clientstatus.Refusal{Code: oauthErr.code, Reason: oauthErr.description}
	if oauthErr.code == codeRedirectMismatch {
		refusal.RedirectURI = redirectURI
	}
	s.recordRefusal(r, c, refusal)
}

// recordRefusal adds a refused request to the client's latest errors.
func (s *Server) recordRefusal(r *api.Request, c *realm.Client, refusal clientstatus.Refusal) {
	refusal.Endpoint = strings.Join(append([]string{r.Endpoint()}, r.Path...), "/")
	s.config.Activity.RecordRefusal(activityKey(r, c), refusal, r.Now)
}

func (s *Server) reportAuthorized(r *api.Request, c *realm.Client, username, grantType string) {
	if s.config.OnAuthorized != nil {
		s.config.OnAuthorized(r.Realm, c.ID, username, grantType)
	}
}

// recordSecret records which of its secrets a client has authenticated with, if it has two.
func (s *Server) recordSecret(r *api.Request, c *realm.Client, secret string) {
	if isOld, known := c.IsOldSecret(secret, r.Now); known {
		s.config.Activity.RecordSecret(activityKey(r, c), isOld, r.Now)
	}
}
