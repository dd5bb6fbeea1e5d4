package users_test

import (
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/users/identity"
)

func TestSearchAndAccountState(t *testing.T) {
	rig, token := newSupportFixture(t, identity.Identity{Attributes: map[string][]string{"sn": {"Lee"}, "apiKey": {"hidden"}}})
	for _, tc := range []struct {
		query  string
		status int
		want   string
	}{
		{"search=LE", 200, `"username":"ann","sn":["Lee"]`},
		{"search=le&_fields=*,_account", 200, `"_account":{"hasPassword":false,"invitable":true}`},
		{"search=hidden", 200, `"resultCount":0`},
		{"search=-", 200, `"resultCount":0`},
		{"search=le&_queryFilter=true", 400, "not both"},
		{"search=" + strings.Repeat("x", 256), 400, "too long"},
	} {
		got := rig.Do(apitest.Request{Method: "GET", Path: alpha + "?" + tc.query, Version: "4.0", Cookie: token})
		if body := got.Body.String(); got.Code != tc.status || !strings.Contains(body, tc.want) || strings.Contains(body, "hidden") {
			t.Errorf("%s: %d %s", tc.query, got.Code, body)
		}
	}
}
