package client

import (
	"cmp"
	"context"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// ifMatchHeader returns the header that makes a write fail with status 412 unless the resource has the
// revision rev. An empty rev only requires that the resource exists.
func ifMatchHeader(rev string) map[string]string {
	return map[string]string{"If-Match": cmp.Or(rev, "*")}
}

// UserWithAccount is like User, and also returns the fields Account and StableID. Servers before release
// 0.4.0 leave Account nil.
func (c *Client) UserWithAccount(ctx context.Context, realm, name string) (wire.User, error) {
	query := url.Values{"_fields": {withAccountState}}
	return doJSON[wire.User](ctx, c, request{method: http.MethodGet, path: userPath(realm, name), query: query, version: usersVersion, admin: true})
}

// UpdateUserIfMatch is like UpdateUser, but fails with status 412 unless the user has the revision rev.
func (c *Client) UpdateUserIfMatch(ctx context.Context, realm, rev string, u wire.User) (wire.User, error) {
	return c.updateUser(ctx, realm, rev, u, nil)
}

// DeleteUserIfMatch is like DeleteUser, but fails with status 412 unless the user has the revision rev.
func (c *Client) DeleteUserIfMatch(ctx context.Context, realm, name, rev string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodDelete, path: userPath(realm, name), header: ifMatchHeader(rev), version: usersVersion, admin: true})
	return err
}

// UserApplications lists the OAuth clients that hold a valid grant from a user.
func (c *Client) UserApplications(ctx context.Context, realm, name string) ([]wire.Application, error) {
	return fetchResults[wire.Application](ctx, c, request{method: http.MethodGet, path: userPath(realm, name) + "/oauth2/applications", query: matchAllQuery(), version: usersVersion})
}

// RevokeUserApplication revokes all grants from a user to an OAuth client. It returns an *Error with
// status 404 if there are none.
func (c *Client) RevokeUserApplication(ctx context.Context, realm, name, clientID string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodDelete, path: userPath(realm, name) + "/oauth2/applications/" + url.PathEscape(clientID), version: usersVersion, admin: true})
	return err
}

// UserProviders lists the identity providers to which a user's account is linked.
func (c *Client) UserProviders(ctx context.Context, realm, name string) ([]wire.LinkedProvider, error) {
	return fetchResults[wire.LinkedProvider](ctx, c, request{method: http.MethodGet, path: userPath(realm, name) + "/providers", query: matchAllQuery(), version: usersVersion})
}

// UnlinkUserProvider removes the links between a user's account and an identity provider. It returns an
// *Error with status 404 if there are none.
func (c *Client) UnlinkUserProvider(ctx context.Context, realm, name, provider string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodDelete, path: userPath(realm, name) + "/providers/" + url.PathEscape(provider), version: usersVersion, admin: true})
	return err
}
