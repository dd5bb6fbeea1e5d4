package daemon

import (
	"context"
	"errors"

	"sojourn/cts/grant"
	"sojourn/internal/realm"
)

// findOAuthTokenRealm returns the realm that issued an access token, a refresh token or a device
// code, or "" if rawToken is none of these. The API uses it to hide one realm's tokens from other
// realms. Authorization codes are exempt, because a realm that uses another realm as its identity
// provider must see that realm's codes.
func (d *Daemon) findOAuthTokenRealm(ctx context.Context, rawToken string) (realm.Name, error) {
	for _, kind := range [...]grant.Kind{grant.Access, grant.Refresh, grant.DeviceCode} {
		if token, err := d.oauth.OpenToken(ctx, kind, rawToken); !errors.Is(err, grant.ErrInvalidToken) {
			return token.Realm, err
		}
	}
	return "", nil
}
