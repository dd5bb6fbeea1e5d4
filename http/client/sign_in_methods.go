package client

import (
	"context"

	"sojourn/http/wire"
)

// SignInMethods returns the state of a realm's sign-in methods. To change one, change its setting. Servers of
// release 0.4.0 respond with status 404.
func (c *Client) SignInMethods(ctx context.Context, realm string) ([]wire.SignInMethod, error) {
	return listAll[wire.SignInMethod](ctx, c, realmPath(realm)+"/realm-config/sojourn/sign-in-methods")
}
