package admin_test

import (
	"slices"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/internal/unavailable"
)

func TestKeys(t *testing.T) {
	const (
		path   = "/global-config/sojourn/keys"
		tail   = `,"pagedResultsCookie":null,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`
		authid = `{"_id":"authid","private":[],"generations":[{"number":1,"state":"accepted","since":null,"until":"2026-03-01T13:00:00Z"},` +
			`{"number":2,"state":"active","since":"2026-03-01T12:00:00.001Z","until":null}]}`
		signing = `{"_id":"session-signing","private":["RS256"],"generations":[{"number":1,"state":"active","since":null,"until":null}]}`
		bad     = `{"code":400,"reason":"Bad Request","message":"keep must be a duration that is not negative, such as \"24h\""}`
	)
	r := apitest.New(t)
	as := func(method, path, body string) apitest.Request {
		return apitest.Request{Method: method, Path: path, Header: apitest.Bearer(apitest.OperatorToken), Body: body}
	}
	r.Expect("all", as("GET", path, ""), 200, `{"result":[`+authid+`,`+signing+`],"resultCount":2`+tail)
	r.Expect("rotate all", as("POST", path+"?_action=rotate", ""), 200, `{"result":[`+authid+`],"resultCount":1`+tail)
	if r.Keyring.Purposes != nil || r.Keyring.Keep != nil {
		t.Errorf("rotated %v, kept %v", r.Keyring.Purposes, r.Keyring.Keep)
	}
	r.Expect("rotate two", as("POST", path+"?_action=rotate", `{"purposes":["authid","token-mark"],"keep":"36h"}`), 200, `{"result":[`+authid+`],"resultCount":1`+tail)
	if !slices.Equal(r.Keyring.Purposes, []string{"authid", "token-mark"}) || r.Keyring.Keep == nil || *r.Keyring.Keep != 36*time.Hour {
		t.Errorf("rotated %v, kept %v", r.Keyring.Purposes, r.Keyring.Keep)
	}
	r.Expect("refused", as("POST", path+"?_action=rotate", `{"purposes":["full"]}`), 409, `{"code":409,"reason":"Conflict","message":"8 generations are accepted already"}`)
	for _, keep := range []string{`"-1s"`, `"soon"`, `7`, `null`} {
		r.Expect("keep "+keep, as("POST", path+"?_action=rotate", `{"keep":`+keep+`}`), 400, bad)
	}
	r.Expect("no list", as("POST", path+"?_action=rotate", `{"purposes":"authid"}`), 400, `{"code":400,"reason":"Bad Request","message":"purposes must be a list of strings"}`)
	r.Keyring.Fail = &unavailable.Error{Reason: "no leader", RetryAfter: time.Second}
	for _, a := range []apitest.Request{as("GET", path, ""), as("POST", path+"?_action=rotate", "")} {
		if w := r.Do(a); w.Code != 503 || w.Header().Get("Retry-After") != "1" {
			t.Errorf("%s without a leader: %d, Retry-After %q", a.Method, w.Code, w.Header().Get("Retry-After"))
		}
	}
}
