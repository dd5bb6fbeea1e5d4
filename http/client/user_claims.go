package client

import (
	"context"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// PreviewClaims returns the claims that an OAuth client would get about a user. An empty scope stands for all scopes
// of the client. It requires release 0.5.0.
func (c *Client) PreviewClaims(ctx context.Context, realm, name, clientID, scope string) (wire.ClaimsPreview, error) {
	query := url.Values{"_action": {"preview"}, "client": {clientID}, "scope": {scope}}
	return doJSON[wire.ClaimsPreview](ctx, c, request{method: http.MethodPost, path: userPath(realm, name) + "/oauth2/claims", query: query, version: usersVersion, admin: true})
}
