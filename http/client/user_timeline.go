package client

import (
	"context"
	"net/http"
	"net/url"

	"sojourn/http/logbook"
	"sojourn/http/wire"
)

// UserTimeline returns a user's latest logins, refusals, emails and changes, newest first. The user need not exist any
// more. A limit of zero selects logbook.DefaultLimit.
func (c *Client) UserTimeline(ctx context.Context, realm, name string, limit int) ([]logbook.Event, error) {
	query := logbook.Query{User: name, Limit: limit}.Values()
	return fetchResults[logbook.Event](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/realm-config/sojourn/timeline", query: query})
}

// UserAccess reports whether a user can open the applications that a query selects.
func (c *Client) UserAccess(ctx context.Context, realm, name string, q wire.AccessQuery) (wire.AccessList, error) {
	query := url.Values{"application": {q.Application}, "method": {q.Method}, "policySet": {q.PolicySet}}
	return doJSON[wire.AccessList](ctx, c, request{
		method: http.MethodGet, path: userPath(realm, name) + "/access", query: query, version: usersVersion, admin: true,
	})
}
