package realm

import (
	"fmt"
	"net/url"
	"strings"
)

// BackchannelLogout holds an OAuth client's settings for OpenID Connect Back-Channel Logout.
type BackchannelLogout struct {
	// URI receives the client's logout tokens. If it is empty, the client gets none.
	URI string
	// SessionRequired records that the client needs the sid claim, which it gets in any case.
	SessionRequired bool
	// OnTimeout also notifies the client when a session reaches its idle timeout or maximum lifetime.
	OnTimeout bool
}

// CheckBackchannelLogoutURI returns an error unless uri is empty, or is an http or https URL without
// a fragment or credentials.
func CheckBackchannelLogoutURI(uri string) error {
	if uri == "" {
		return nil
	}
	u, err := url.Parse(uri)
	switch {
	case err == nil && u.User != nil:
		return fmt.Errorf("%.200q contains credentials: remove them, because the logout token authenticates the request", u.Redacted())
	case WebOrigin(uri) == "":
		return fmt.Errorf("%.200q is not a web URL: start it with https:// or http://", uri)
	case strings.Contains(uri, "#"):
		return fmt.Errorf("%.200q has a fragment (#), which a back-channel logout URI must not have", uri)
	}
	return nil
}
