package client

import (
	"context"
	"net/http"

	"sojourn/http/changelog"
)

// ConfigChanges returns a page of the history of configuration changes in the realm q.Within and its
// sub-realms, newest first. Servers before release 0.4.0 respond with status 404.
func (c *Client) ConfigChanges(ctx context.Context, q changelog.Query) (changelog.Page, error) {
	return doJSON[changelog.Page](ctx, c, request{
		method: http.MethodGet, path: realmPath(q.Within) + "/realm-config/sojourn/changes", query: q.Values(), admin: true,
	})
}
