package oauth2

import (
	"context"
	"errors"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// validateToken is the one check of an authorization code, access token or refresh token, which
// every endpoint uses. It returns the token with its client if the token is of the given kind,
// belongs to the request's realm, and is neither expired nor revoked. Otherwise the error matches
// grant.ErrInvalidToken, unless an outage prevented the check. Deleting or deactivating a client
// invalidates its tokens. Before relying on a user's token, also call grantUser or checkIntrospected.
func (s *Server) validateToken(r *api.Request, kind grant.Kind, rawToken string) (t grant.Token, c *realm.Client, err error) {
	t, err = s.OpenToken(r.Context(), kind, rawToken)
	if err == nil && t.Realm != r.Realm {
		err = grant.InvalidTokenError("the token belongs to another realm")
	}
	if err == nil && kind == grant.Refresh {
		if t.Expires = limitRefreshExpiry(r.Settings.Provider, t.Grant, t.Expires); !r.Now.Before(t.Expires) {
			err = grant.InvalidTokenError("the grant is older than refreshTokenMaxLifetime")
		}
	}
	if err != nil {
		return t, nil, err
	}
	c, err = s.tokenClient(r.Context(), &t)
	return t, c, err
}

// tokenClient returns the client to which t was issued, if that client is still active.
func (s *Server) tokenClient(ctx context.Context, t *grant.Token) (*realm.Client, error) {
	c, err := s.config.Clients.Client(ctx, t.Realm, t.Client)
	if errors.Is(err, realm.ErrNoClient) || err == nil && !t.IssuedTo(c) {
		err = grant.InvalidTokenError("the token's client was removed or deactivated")
	}
	return c, err
}

// validateAccessOrRefreshToken is like validateToken, for the endpoints that accept both kinds of
// token. The kind is in the result.
func (s *Server) validateAccessOrRefreshToken(r *api.Request, rawToken string) (grant.Token, *realm.Client, error) {
	t, c, err := s.validateToken(r, grant.Access, rawToken)
	if errors.Is(err, grant.ErrInvalidToken) {
		return s.validateToken(r, grant.Refresh, rawToken)
	}
	return t, c, err
}
