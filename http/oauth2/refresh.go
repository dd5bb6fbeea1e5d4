package oauth2

import (
	"slices"
	"time"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// scopeOfflineAccess is the scope with which a client asks for a refresh token that outlives the
// user's logout (OpenID Connect Core section 11).
const scopeOfflineAccess = "offline_access"

// allowsRefresh reports whether both the provider and the client have refresh tokens enabled. p
// must already include the client's overrides.
func allowsRefresh(p *realm.Provider, c *realm.Client) bool {
	return p.IssueRefreshTokens && slices.Contains(c.GrantTypes, grantTypeRefresh)
}

// allowsOffline reports whether the current settings let a grant with these scopes outlive a logout.
func allowsOffline(p *realm.Provider, c *realm.Client, scopes []string) bool {
	return p.OfflineAccess && allowsRefresh(p, c) && slices.Contains(scopes, scopeOfflineAccess) && slices.Contains(c.Scopes, scopeOfflineAccess)
}

// checkRefreshAllowed returns an error that matches grant.ErrInvalidToken if the current settings
// do not let the client refresh g.
func checkRefreshAllowed(p *realm.Provider, c *realm.Client, g grant.Grant) error {
	switch {
	case !allowsRefresh(p, c):
		return grant.InvalidTokenError("refresh tokens are turned off for the client")
	case g.Offline && !allowsOffline(p, c, g.Scopes):
		return grant.InvalidTokenError("the grant has offline access, which is turned off for the client")
	}
	return nil
}

// checkRefreshActive returns an error that matches grant.ErrInvalidToken unless the calling client can
// use the valid refresh token t. Introspection reports a refresh token only to its own client, so that
// an API cannot mistake it for an access token.
func (s *Server) checkRefreshActive(r *api.Request, caller *realm.Client, t grant.Token) error {
	if t.Client != caller.ID {
		return errOtherClient
	}
	p := r.Settings.Provider.ForClient(caller)
	if err := checkRefreshAllowed(&p, caller, t.Grant); err != nil {
		return err
	}
	return s.config.Grants.CheckUnused(r.Context(), t)
}

// limitRefreshExpiry returns expires, or the end of the grant's absolute lifetime if that is
// earlier. Offline grants have no absolute lifetime.
func limitRefreshExpiry(p *realm.Provider, g grant.Grant, expires time.Time) time.Time {
	if end := g.GrantedAt.Add(p.RefreshTokenMaxLifetime); p.RefreshTokenMaxLifetime > 0 && !g.Offline && end.Before(expires) {
		return end
	}
	return expires
}

// refreshTokenLifetime returns the lifetime of a refresh token for g that is issued now.
func (tr tokenRequest) refreshTokenLifetime(g grant.Grant) time.Duration {
	now := tr.r.Now.Truncate(time.Second) // tokens record their time of issue in whole seconds
	return limitRefreshExpiry(&tr.provider, g, now.Add(min(tr.provider.RefreshTokenLifetime, realm.MaxGrantLifetime))).Sub(now)
}
