package oauth2

import (
	"errors"
	"slices"
	"time"

	"sojourn/actors/journey"
	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// An admin token is an access token with which a service client uses its administrative role. It has
// only the scope wire.ScopeAdmin and its own audience, so a token that another API has received cannot
// administer. Introspection reports it as inactive, so no other API has a reason to receive it.
const (
	adminAudience = "urn:sojourn:admin"
	// maxAdminTokenLifetime limits how long a token outlasts a replaced client secret.
	maxAdminTokenLifetime = 5 * time.Minute
)

func isAdminGrant(g *grant.Grant) bool {
	return g.Username == "" && slices.Equal(g.Scopes, []string{wire.ScopeAdmin}) && slices.Equal(g.Resources(), []string{adminAudience})
}

// issueAdminToken responds to a client credentials request whose scopes include wire.ScopeAdmin.
func (tr tokenRequest) issueAdminToken(scopes []string) (tokenResponse, error) {
	switch {
	case tr.client.ServiceRole() == realm.User:
		return tokenResponse{}, newOAuthError("invalid_scope", "The client has no administrative role: assign one with sojourn clients set --role")
	case len(scopes) > 1 || len(tr.resources) > 0:
		return tokenResponse{}, newOAuthError("invalid_scope", "The scope "+wire.ScopeAdmin+" cannot be combined with other scopes or a resource: request a separate token")
	}
	g, err := tr.newClientGrant(scopes)
	if err != nil {
		return tokenResponse{}, err
	}
	g.SetResources([]string{adminAudience})
	lifetime := min(tr.provider.AccessTokenLifetime, maxAdminTokenLifetime)
	token := tr.config.Grants.Seal(grant.Token{Grant: g, Kind: grant.Access}, lifetime)
	return tokenResponse{Access: token, Scope: wire.ScopeAdmin, Type: "Bearer", Expires: int64(lifetime/time.Second) - 1}, nil
}

// AuthenticateAdmin returns the client whose admin token a REST request has, and the client's realm,
// which need not be that of the request. It returns api.ErrUnauthorized for any other token, and if the
// client has lost its role.
func (s *Server) AuthenticateAdmin(r *api.Request) (*realm.Client, realm.Name, error) {
	rawToken, err := bearerToken(r)
	if err != nil {
		return nil, "", api.ErrUnauthorized
	}
	var c *realm.Client
	t, err := s.config.Grants.Open(r.Context(), grant.Access, rawToken)
	if err == nil {
		c, err = s.tokenClient(r.Context(), &t)
	}
	if errors.Is(err, grant.ErrInvalidToken) || errors.Is(err, journey.ErrNoRealm) || err == nil && (!isAdminGrant(&t.Grant) || c.ServiceRole() == realm.User) {
		err = api.ErrUnauthorized
	}
	return c, t.Realm, err
}
