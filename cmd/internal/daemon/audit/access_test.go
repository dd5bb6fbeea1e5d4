package audit

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"sojourn/http/api"
)

func TestUserCodeIsRedactedFromURLs(t *testing.T) {
	for target, want := range map[string]string{
		"/device/user?user_code=BCDFGHJK&locale=de":          "/device/user?user_code=[redacted]&locale=de",
		"/XUI/?goto=%2Fdevice%2Fuser%3Fuser_code%3DBCDFGHJK": "/XUI/?goto=%2Fdevice%2Fuser%3Fuser_code%3D[redacted]",
		"/authorize?client_id=wiki":                          "/authorize?client_id=wiki",
	} {
		query := url.Values{"goto": {target}, "gotoOnFail": {target}}
		logged := filterQuery(&api.Request{HTTP: httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/am/XUI/?"+query.Encode(), nil)})
		for name := range query {
			if got := url.Values(logged).Get(name); got != want {
				t.Errorf("%s is logged as %q, want %q", name, got, want)
			}
		}
	}
}
