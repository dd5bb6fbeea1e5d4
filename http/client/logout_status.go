package client

import (
	"context"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

func logoutStatusPath(realm string) string {
	return realmPath(realm) + "/realm-config/sojourn/backchannel-logout"
}

// LogoutStatuses returns the state of back-channel logout for each active OAuth client of a realm
// that has a back-channel logout URI, sorted by client ID.
func (c *Client) LogoutStatuses(ctx context.Context, realm string) ([]wire.LogoutStatus, error) {
	return listAll[wire.LogoutStatus](ctx, c, logoutStatusPath(realm))
}

// LogoutStatus returns the state of back-channel logout for one OAuth client. It returns an *Error
// with status 404 unless the client is active and has a back-channel logout URI.
func (c *Client) LogoutStatus(ctx context.Context, realm, id string) (wire.LogoutStatus, error) {
	return doJSON[wire.LogoutStatus](ctx, c, request{method: http.MethodGet, path: logoutStatusPath(realm) + "/" + url.PathEscape(id), admin: true})
}
