package api_test

import (
	"strings"
	"testing"

	"sojourn/http/api/apitest"
)

func TestErrorsHaveACodeAndAField(t *testing.T) {
	f := apitest.New(t)
	const users, groups = "/users?_action=create", "/groups?_action=create"
	for _, tt := range []struct{ method, path, body, end string }{
		{"POST", users, `{"username":"bob"}`, ""},
		{"POST", users, `{"username":"bob"}`, `"Identity bob already exists","detail":{"code":"taken","field":"username"}}`},
		{"POST", users, `{"username":""}`, `"detail":{"code":"invalid","field":"username"}}`},
		{"POST", users, `{"username":"ann","userpassword":"x"}`, `"detail":{"code":"invalid","field":"userpassword"}}`},
		{"POST", groups, `{"name":"staff"}`, ""},
		{"POST", groups, `{"name":"staff"}`, `"detail":{"code":"taken","field":"groupname"}}`},
		{"POST", groups, `{"name":" "}`, `"detail":{"code":"invalid","field":"groupname"}}`},
		{"POST", groups, `{"name":"a","description":"\n"}`, `"detail":{"code":"invalid","field":"description"}}`},
		{
			"PUT", "/realm-config/services/sojourn", `{"journeys":{"replicas":4}}`,
			`"detail":{"code":"invalid","field":"journeys.replicas","problem":"4 is not one of 1, 3, 5"}}`,
		},
		{"GET", "/realms/root/realms/nope/users/bob", "", `"Invalid realm, /nope","detail":{"code":"unknownRealm"}}`},
		{"POST", "/realms/root/realms/nope/authenticate", "", `"message":"Invalid realm, /nope"}`},
		{"POST", "/realms/root/realms/a%2Fb/authenticate", "", `"message":"Invalid realm, /a/b"}`},
	} {
		request := apitest.Request{Method: tt.method, Path: tt.path, Body: tt.body, Header: apitest.Bearer(apitest.OperatorToken)}
		if got := f.Do(request).Body.String(); !strings.HasSuffix(got, tt.end) {
			t.Errorf("%s %s %s:\n%s\nwant the end %s", tt.method, tt.path, tt.body, got, tt.end)
		}
	}
}
