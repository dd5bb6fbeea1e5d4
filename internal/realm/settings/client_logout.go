package settings

import "sojourn/internal/realm"

// clientLogoutAttributes defines an OAuth client's settings for back-channel logout. The decoded
// values are stored in b.
func clientLogoutAttributes(b *clientBuilder) []attribute {
	logout := &b.BackchannelLogout
	return []attribute{
		encodeEmptyAsNull(stringAttr(groupClientOpenID, "backchannel_logout_uri", &logout.URI, "http or https URL", realm.CheckBackchannelLogoutURI), &logout.URI).
			withDescription("The URL that receives a logout token when a user's session ends (back-channel logout). An http URL or a loopback address requires an entry in `webhooks.hosts`."),
		boolAttr(groupClientOpenID, "backchannel_logout_session_required", &logout.SessionRequired).
			withDescription("Whether the client needs the `sid` claim in logout tokens. Sojourn always includes it."),
		boolAttr(groupSojourn, "backchannelLogoutOnTimeout", &logout.OnTimeout).
			withDescription("Also sends a logout token when a server-side session reaches its idle timeout or maximum lifetime."),
	}
}
