package client

import (
	"context"
	"net/http"
	"net/url"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// The methods in this file make several changes of a user in one transaction. They need release 0.5.0.

// CreateUserWithGroups is like CreateUser, and also creates the user's groups that do not exist. Release
// 0.4.0 stores only the user and the memberships.
func (c *Client) CreateUserWithGroups(ctx context.Context, realm string, u wire.User) error {
	return c.createUser(ctx, realm, u, url.Values{"_action": {"create"}, "createGroups": {"true"}})
}

// InviteNewUser combines CreateUserWithGroups and InviteUser.
func (c *Client) InviteNewUser(ctx context.Context, realm string, u wire.User, options wire.InvitationRequest) (wire.Invitation, error) {
	body, err := amjson.Marshal(map[string]any{"user": &u, "invitation": options})
	if err != nil {
		return wire.Invitation{}, err
	}
	return doJSON[wire.Invitation](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", query: url.Values{"_action": {"invite"}, "createGroups": {"true"}},
		version: usersVersion, admin: true, body: body,
	})
}

// ChangeUserGroups removes a user from some groups and adds the user to others, which it creates if necessary.
func (c *Client) ChangeUserGroups(ctx context.Context, realm, name string, leave, join []string) error {
	body, err := amjson.Marshal(map[string][]string{"leave": leave, "join": join})
	if err != nil {
		return err
	}
	_, err = c.doChecked(ctx, request{
		method: http.MethodPost, path: userPath(realm, name) + "/groups", query: url.Values{"_action": {"changeMemberships"}},
		version: groupsVersion, admin: true, idempotent: true, body: body,
	})
	return err
}

// ResetPassword is like SetTemporaryPassword, but revokes the user's sessions even if the realm keeps them
// after a password change. Release 0.4.0 follows the realm's setting.
func (c *Client) ResetPassword(ctx context.Context, realm, name string, password wire.Password) error {
	u := wire.User{Name: name, Password: password, Attributes: map[string][]string{"pwdReset": {"TRUE"}}}
	_, err := c.updateUser(ctx, realm, "", u, url.Values{"revokeSessions": {"true"}})
	return err
}

// RemoveLostDevice is like RemoveDevice, and also revokes the user's sessions. Release 0.4.0 does not revoke them.
func (c *Client) RemoveLostDevice(ctx context.Context, realm, name string, kind wire.DeviceKind, id string) error {
	return c.removeDevice(ctx, realm, name, kind, id, url.Values{"revokeSessions": {"true"}})
}
