package oauth2

import (
	"log/slog"

	"sojourn/http/api"
)

func warnOfProtocolClaim(r *api.Request, scriptID, name string) {
	r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "ignored a script's change to a protocol claim of a token: remove the change from the script",
		slog.String("script", scriptID), slog.String("claim", api.Shorten(name)))
}
