package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"sojourn/http/logbook"
	"sojourn/http/wire"
)

const membersPath = "/json/global-config/sojourn/members"

// Members lists the cluster's members, sorted by name, as seen by the member that serves the
// request.
func (c *Client) Members(ctx context.Context) ([]wire.ClusterMember, error) {
	return listAll[wire.ClusterMember](ctx, c, membersPath)
}

// RemoveMember permanently removes a member from the cluster. It returns an *Error with status 404
// if no member has this ID, or with status 409 and an explanation if the removal is not allowed.
func (c *Client) RemoveMember(ctx context.Context, id string) error {
	return c.postMemberAction(ctx, id, "remove")
}

// PromoteMember makes a member a raft voter. It returns an *Error with status 404 if no member has
// this ID, or with status 409 if the promotion is not allowed.
func (c *Client) PromoteMember(ctx context.Context, id string) error {
	return c.postMemberAction(ctx, id, "promote")
}

// postMemberAction asks the server to run an administrative action, such as a promotion to voter,
// on the cluster member with the given ID.
func (c *Client) postMemberAction(ctx context.Context, id, action string) error {
	_, err := c.doChecked(ctx, request{
		method: http.MethodPost, path: membersPath + "/" + url.PathEscape(id), query: url.Values{"_action": {action}}, admin: true, body: []byte("{}"),
	})
	return err
}

const keysPath = "/json/global-config/sojourn/keys"

// Keys lists the cluster's signing and encryption keys, grouped by purpose.
func (c *Client) Keys(ctx context.Context) ([]wire.KeyRing, error) {
	return listAll[wire.KeyRing](ctx, c, keysPath)
}

// RotateKeys creates a new generation of keys for the requested purposes and returns their key
// rings. It returns an *Error with status 409 and an explanation if the rotation is not allowed.
func (c *Client) RotateKeys(ctx context.Context, rotation wire.KeyRotation) ([]wire.KeyRing, error) {
	body, err := json.Marshal(rotation)
	if err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	return fetchResults[wire.KeyRing](ctx, c, request{method: http.MethodPost, path: keysPath, query: url.Values{"_action": {"rotate"}}, body: body})
}

// Logins returns the recent logins that match q, from all members, newest first. If q.Within names
// a realm, the caller needs only a role in that realm.
func (c *Client) Logins(ctx context.Context, q logbook.Query) ([]logbook.Login, error) {
	return fetchResults[logbook.Login](ctx, c, request{method: http.MethodGet, path: loginsPath(q), query: q.Values()})
}

// CountLogins counts the successful and failed logins that match q, grouped by the field that by
// names. The groups with the most failures come first.
func (c *Client) CountLogins(ctx context.Context, q logbook.Query, by logbook.By) ([]logbook.Count, error) {
	query := q.Values()
	query.Set("count", string(by))
	return fetchResults[logbook.Count](ctx, c, request{method: http.MethodGet, path: loginsPath(q), query: query})
}

// LoginFigures returns the last hour's login statistics of a realm and its sub-realms.
func (c *Client) LoginFigures(ctx context.Context, realm string) (logbook.Figures, error) {
	return doJSON[logbook.Figures](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/realm-config/sojourn/figures", admin: true})
}

// loginsPath returns the API path of the login history: that of the realm q.Within if it is set,
// and otherwise that of the whole cluster.
func loginsPath(q logbook.Query) string {
	if q.Within == "" {
		return "/json/global-config/sojourn/logins"
	}
	return realmPath(q.Within) + "/realm-config/sojourn/logins"
}
