package client

import (
	"context"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// Policies returns the authorization policies of a realm, sorted by name. It requires release 0.5.0.
func (c *Client) Policies(ctx context.Context, realm string) ([]wire.Policy, error) {
	list, err := doJSON[struct{ Result []wire.Policy }](ctx, c, request{
		method: http.MethodGet, path: realmPath(realm) + "/policies", query: url.Values{"_queryFilter": {"true"}}, admin: true,
	})
	return list.Result, err
}
