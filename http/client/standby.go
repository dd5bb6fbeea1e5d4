package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"sojourn/http/wire"
)

// PromoteStandby makes the standby site of the member that serves the request the primary site. It
// is safe to repeat. It returns an *Error with status 409 and an explanation if that member is not
// a standby member, or if the primary site is alive and force is false.
func (c *Client) PromoteStandby(ctx context.Context, force bool) (wire.Promotion, error) {
	return doJSON[wire.Promotion](ctx, c, request{
		method: http.MethodPost, path: "/json/global-config/sojourn/standby", admin: true, body: []byte("{}"),
		query: url.Values{"_action": {"promote"}, "force": {strconv.FormatBool(force)}},
	})
}
