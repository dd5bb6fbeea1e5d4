package users_test

import (
	"net/url"
	"testing"

	"sojourn/http/api/apitest"
)

// Ping's SDKs remove a bound key by the user's universal ID and the key's ID.
func TestUnbindAsSDK(t *testing.T) {
	r := newDevicesFixture(t)
	attributes := r.Users.All["/alpha"]["bjensen"].Attributes
	attributes["boundDevices"] = []string{`{"uuid":"b1","key":{"kid":"k1"}}`}
	owner, _ := r.Login("/alpha", "bjensen", apitest.WithSecondFactor)
	other, _ := r.Login("/alpha", "scarter")
	path := func(realmName string) string {
		return "/realms/root/realms/alpha/users/" + url.PathEscape("id=bjensen,ou=user,o="+realmName+",ou=services,ou=am-config") + "/devices/2fa/binding/k1"
	}
	for _, step := range []struct {
		request apitest.Request
		want    int
	}{
		{apitest.Request{Path: path("alpha"), Cookie: other}, 403},
		{apitest.Request{Path: path("beta"), Cookie: owner}, 403},
		{apitest.Request{Path: path("alpha"), Cookie: owner}, 200},
		{apitest.Request{Path: path("alpha"), Cookie: owner}, 404},
	} {
		step.request.Method = "DELETE"
		if w := r.Do(step.request); w.Code != step.want {
			t.Errorf("%s: %d %s, want %d", step.request.Path, w.Code, w.Body, step.want)
		}
	}
}
