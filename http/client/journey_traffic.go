package client

import (
	"context"
	"net/http"

	"sojourn/http/logbook"
)

// JourneyTraffic returns how many logins started with a journey and took each of its outcomes, summed
// over the members. It requires release 0.4.0.
func (c *Client) JourneyTraffic(ctx context.Context, q logbook.TrafficQuery) (logbook.Traffic, error) {
	query := logbook.Query{Since: q.Since, Version: q.Version, Application: q.Application}.Values()
	return doJSON[logbook.Traffic](ctx, c, request{method: http.MethodGet, path: journeyPath(q.Realm, q.Journey) + "/counts", query: query, admin: true})
}
