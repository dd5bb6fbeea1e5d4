package client

import (
	"context"
	"net/http"
	"net/url"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// InviteUser invites an existing user who has no password or passkey to choose one. It replaces the
// user's previous invitation. The result has a link if the server did not email it. The error is an *Error
// with status 404 if the user does not exist, and 409 if the user cannot be invited.
func (c *Client) InviteUser(ctx context.Context, realm, name string, options wire.InvitationRequest) (wire.Invitation, error) {
	return c.InviteUserIfMatch(ctx, realm, name, "", options)
}

// InviteUserIfMatch is like InviteUser, but fails with status 412 unless the user has the revision rev. Servers before
// release 0.5.0 ignore that.
func (c *Client) InviteUserIfMatch(ctx context.Context, realm, name, rev string, options wire.InvitationRequest) (wire.Invitation, error) {
	body, err := amjson.Marshal(options)
	if err != nil {
		return wire.Invitation{}, err
	}
	return doJSON[wire.Invitation](ctx, c, request{
		method: http.MethodPost, path: userPath(realm, name), query: url.Values{"_action": {"invite"}}, header: ifMatchHeader(rev), version: usersVersion, admin: true, body: body,
	})
}

// Invitation returns a user's pending invitation. It returns an *Error with status 404 if there is none.
func (c *Client) Invitation(ctx context.Context, realm, name string) (wire.Invitation, error) {
	return doJSON[wire.Invitation](ctx, c, request{method: http.MethodGet, path: userPath(realm, name) + "/invitation", version: usersVersion, admin: true})
}

// RevokeInvitation revokes a user's invitation. It returns an *Error with status 404 if there is none.
func (c *Client) RevokeInvitation(ctx context.Context, realm, name string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodDelete, path: userPath(realm, name) + "/invitation", version: usersVersion, admin: true})
	return err
}
