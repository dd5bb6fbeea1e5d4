package oauth2

import (
	"log/slog"
	"slices"
	"strings"

	"sojourn/http/api"
)

// isProtocolClaim reports whether only the server may set the named claim of an ID token or an access
// token. It compares names as Go's JSON decoder does, which ignores case and reads "ſ" as "s".
func isProtocolClaim(name string) bool {
	return slices.ContainsFunc([]string{
		"iss", "sub", "aud", "exp", "iat", "nbf", "jti", "client_id", "azp", "scope", "auth_time", "acr", "amr", "cnf", "sid", "events",
		"nonce", "at_hash", "c_hash", "tokenName", "tokenType", "realm", "authGrantId", "grant_type", "subname", "subid", claimReference,
	}, func(reserved string) bool { return strings.EqualFold(reserved, name) })
}

func warnOfProtocolClaim(r *api.Request, scriptID, name string) {
	r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "ignored a script's change to a protocol claim of a token: remove the change from the script",
		slog.String("script", scriptID), slog.String("claim", api.Shorten(name)))
}
