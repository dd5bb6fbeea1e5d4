package oauth2

import (
	"errors"
	"log/slog"
	"slices"
	"strings"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/clientstatus"
	"sojourn/internal/realm"
)

// checkEnforceable refuses a client to which a security requirement applies that Sojourn cannot
// enforce. Serving the client would silently give it less protection than was configured.
func checkEnforceable(p *realm.Provider, c *realm.Client) error {
	paths := c.Unenforceable
	if p.RequirePAR && slices.Contains(c.GrantTypes, grantTypeCode) {
		paths = append(slices.Clone(paths), realm.SettingRequirePAR)
	}
	if len(paths) == 0 {
		return nil
	}
	return newOAuthError("unauthorized_client", "The client has a security requirement that this server does not support: reset "+strings.Join(paths, ", "))
}

// logRefusedGrant logs and records why the token endpoint refused a request, because the response
// has one text for all invalid grants. It ignores outages, which are logged when the response is
// written, and a device's polls while it waits for the user.
func (tr tokenRequest) logRefusedGrant(grantType string, err error) {
	_, isOAuthError := errors.AsType[oauthError](err)
	isInvalid, isReused := errors.Is(err, grant.ErrInvalidToken), errors.Is(err, grant.ErrAlreadyUsed)
	if !isOAuthError && !isInvalid && !isReused || errors.Is(err, errAuthorizationPending) {
		return
	}
	level, why := tr.r.WarnLevel(), err.Error()
	switch {
	case isReused:
		level, why = slog.LevelWarn, "the code or refresh token was used twice and may be stolen, so all tokens of its grant are revoked"
	case !tr.client.Public, isInvalid && !errors.Is(err, grant.ErrUnknownToken): // only callers without a secret or a real token are rate limited
		level = max(level, slog.LevelInfo)
	}
	tr.r.Logger().LogAttrs(tr.r.Context(), level, "refused a token request",
		slog.String("application", tr.client.ID), slog.String("grantType", api.Shorten(grantType)), slog.String("why", why))
	if !errors.Is(err, errGrantNotAllowed) { // admit has recorded that refusal
		tr.recordRefusal(tr.r, tr.client, clientstatus.Refusal{GrantType: api.Shorten(grantType), Code: toOAuthError(tr.r, err).code, Reason: why})
	}
}
