package oauth2

import (
	"errors"
	"net/http"
	"slices"

	"sojourn/cts/grant"
	"sojourn/http/api"
)

// AuthorizeService checks that a REST request has an access token that an OAuth client of the
// request's realm obtained for itself, with the given scope. It returns the client's ID. A token
// that was issued for a user is refused, because any user of that client could obtain one.
func (s *Server) AuthorizeService(r *api.Request, scope string) (clientID string, err error) {
	rawToken, err := bearerToken(r)
	if err != nil || r.Settings.Provider == nil {
		return "", api.ErrUnauthorized
	}
	t, c, err := s.validateToken(r, grant.Access, rawToken)
	switch {
	case errors.Is(err, grant.ErrInvalidToken):
		return "", api.ErrUnauthorized
	case err != nil:
		return "", err
	case t.Username != "" || !slices.Contains(t.Scopes, scope) || !slices.Contains(c.Scopes, scope):
		return "", api.Error{Status: http.StatusForbidden, Message: "This operation requires an access token with the scope " + scope + ": request one with the grant type client_credentials"}
	}
	return c.ID, nil
}
