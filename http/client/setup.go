package client

import (
	"context"
	"net/http"

	"sojourn/http/wire"
)

// Setup reports which steps of setting up a new installation are done. Servers before release 0.4.0
// respond with status 404.
func (c *Client) Setup(ctx context.Context) (wire.Setup, error) {
	return doJSON[wire.Setup](ctx, c, request{method: http.MethodGet, path: "/json/global-config/sojourn/setup", admin: true})
}
