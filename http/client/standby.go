package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"sojourn/http/wire"
)

// PromoteStandby fails over to a standby site (members that replicate the raft log but serve no
// clients) by making it the primary site. The client must be connected to a member of the standby
// site; otherwise the result is an *Error with status 409. The same error is returned if the
// primary site is still alive, unless force is true. The call is safe to repeat.
func (c *Client) PromoteStandby(ctx context.Context, force bool) (wire.Promotion, error) {
	return doJSON[wire.Promotion](ctx, c, request{
		method: http.MethodPost, path: "/json/global-config/sojourn/standby", admin: true, body: []byte("{}"),
		query: url.Values{"_action": {"promote"}, "force": {strconv.FormatBool(force)}},
	})
}
