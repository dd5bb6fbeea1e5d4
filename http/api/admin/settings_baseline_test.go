package admin_test

import (
	"strings"
	"testing"

	"sojourn/http/api/apitest"
)

func TestOnlyANamedSettingLowersTheBaseline(t *testing.T) {
	const own, global = "/realms/root/realms/alpha/realm-config/services/sojourn", "/global-config/services/sojourn"
	create := apitest.Request{Path: "/global-config/realms?_action=create", Body: `{"name":"alpha"}`}
	put := func(path, body string) apitest.Request { return apitest.Request{Method: "PUT", Path: path, Body: body} }
	setGlobal := func(mode string) apitest.Request { return put(global, `{"defaults":{"mfa":{"mode":"`+mode+`"}}}`) }
	for _, tt := range []struct {
		name, want string
		requests   []apitest.Request
	}{
		{"existing realm", "builtIn", []apitest.Request{put(own, `{}`), put(global, `{}`)}},
		{"new realm", "enrolled", []apitest.Request{create}},
		{"stricter global value", "always", []apitest.Request{setGlobal("always"), create}},
		{"replaced", "enrolled", []apitest.Request{create, put(own, `{"mfa":{"groups":["staff"]}}`)}},
		{"reset", "enrolled", []apitest.Request{create, {Method: "DELETE", Path: own}}},
		{"replaced globally", "enrolled", []apitest.Request{setGlobal("enrolled"), create, put(global, `{}`)}},
		{"reset globally", "enrolled", []apitest.Request{setGlobal("always"), {Method: "DELETE", Path: global}}},
		{"named", "journey", []apitest.Request{create, put(own, `{"mfa":{"mode":"journey"}}`)}},
		{"named globally", "builtIn", []apitest.Request{setGlobal("enrolled"), setGlobal("builtIn")}},
	} {
		r := apitest.New(t)
		body := ""
		for _, request := range append(tt.requests, apitest.Request{Method: "GET", Path: own}) {
			request.Header = apitest.Bearer(apitest.OperatorToken)
			w := r.Do(request)
			if body = w.Body.String(); w.Code > 201 {
				t.Fatalf("%s: %d %s", tt.name, w.Code, body)
			}
		}
		if !strings.Contains(body, `"mode":"`+tt.want+`"`) {
			t.Errorf("%s: the mode is not %s in %s", tt.name, tt.want, body)
		}
	}
}
