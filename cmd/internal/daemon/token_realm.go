package daemon

import (
	"context"
	"errors"

	"sojourn/cts/grant"
	"sojourn/internal/realm"
)

// findOAuthTokenRealm implements api.Config.OAuthTokenRealm. It ignores authorization codes:
// a realm that uses another one as its identity provider needs that realm's codes.
func (d *Daemon) findOAuthTokenRealm(ctx context.Context, text string) (realm.Name, error) {
	for _, kind := range [...]grant.Kind{grant.Access, grant.Refresh} {
		if token, err := d.grants.Open(ctx, kind, text); !errors.Is(err, grant.ErrInvalidToken) {
			return token.Realm, err
		}
	}
	return "", nil
}
