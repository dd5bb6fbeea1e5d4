package users_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

func TestIDFromSession(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/alpha", "bjensen")
	r.Expect("by cookie", apitest.Request{Path: "/realms/root/users?_action=idFromSession", Version: "3.0", Cookie: token}, 200,
		`{"id":"bjensen","realm":"/alpha","dn":"id=bjensen,ou=user,o=alpha,ou=services,dc=example","successURL":"/am/console","fullLoginURL":"/am/XUI/?realm=%2Falpha"}`)
	r.Expect("no session", apitest.Request{Path: "/users?_action=idFromSession"}, 401, apitest.AccessDenied)
	for target, want := range map[string]string{
		"https://app.example.com/": "https://app.example.com/", "https://evil.example/": "/am/console", "": "/am/console",
	} {
		r.Expect("goto "+target, apitest.Request{Path: "/users?_action=validateGoto", Cookie: token, Body: `{"goto":"` + target + `"}`}, 200, `{"successURL":"`+want+`"}`)
	}
}

// Users are not told why their goto URL was ignored, so the server logs the reason, once for each origin.
func TestIgnoredGotoIsLoggedOncePerOrigin(t *testing.T) {
	var log bytes.Buffer
	r := apitest.New(t, func(c *apitest.Config) { c.API.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	token, _ := r.Login("/", "bjensen")
	for _, target := range []string{
		"https://app.example.org/x", "https://APP.example.org/y?z=1", "/x", "https://app.example.com/", "//app.example.org/", "javascript:alert(1)", "https://a@app.example.org/",
	} {
		r.Do(apitest.Request{Path: "/users?_action=validateGoto", Cookie: token, Body: `{"goto":"` + target + `"}`})
	}
	if said := log.String(); strings.Count(said, "\n") != 1 || !strings.Contains(said, "add it to the realm's validGotoDestinations") || !strings.Contains(said, "goto=https://app.example.org\n") {
		t.Errorf("the log says %q", said)
	}
}

// Repeating a DELETE whose response was lost ends the user's sessions, even though the account no longer exists.
func TestRepeatedDeleteEndsSessions(t *testing.T) {
	r := apitest.New(t)
	r.Login("/alpha", "bjensen")
	again := apitest.Request{Method: "DELETE", Path: "/realms/root/realms/alpha/users/bjensen", Header: apitest.Bearer(apitest.OperatorToken)}
	if r.Expect("again", again, 404, apitest.NotFound); len(r.Store.All) > 0 {
		t.Error("a session of the deleted account remains")
	}
}

func TestUsers(t *testing.T) {
	const path = "/realms/root/realms/alpha/users"
	shown := func(rev, rest string) string {
		return `{"_id":"Bob","_rev":"` + rev + `","realm":"/alpha","username":"Bob",` + rest + `}`
	}
	r := apitest.New(t)
	r.RunSteps(t, []apitest.Step{
		{Name: "none", Method: "GET", Path: path + "/bob", Status: 404, Want: apitest.NotFound},
		{
			Name: "create", Method: "POST", Path: path + "?_action=create", Body: `{"username":"Bob","userpassword":"Ch4ng31t","mail":"b@example.com","cn":["B"],"sn":null,"o":[]}`, Status: 201,
			Location: "/am/json" + path + "/Bob", Want: shown("#", `"cn":["B"],"mail":["b@example.com"],"inetUserStatus":["Active"]`),
		},
		{Name: "create again", Method: "POST", Path: path + "?_action=create", Body: `{"username":"bob","userpassword":"Ch4ng31t"}`, Status: 409, Want: `{"code":409,"reason":"Conflict","message":"Identity bob already exists","detail":{"code":"taken","field":"username"}}`},
		{Name: "read in another spelling", Method: "GET", Path: path + "/BOB", Status: 200},
		{Name: "read some of it", Method: "GET", Path: path + "/bob?_fields=username,/mail,%20nothing", Status: 200, Want: `{"_id":"Bob","_rev":"#","username":"Bob","mail":["b@example.com"]}`},
		{Name: "read all of it", Method: "GET", Path: path + "/bob?_fields=", Status: 200, Want: shown("#", `"cn":["B"],"mail":["b@example.com"],"inetUserStatus":["Active"]`)},
		{
			Name: "list some of it", Method: "GET", Path: path + "?_queryFilter=true&_fields=cn", Status: 200,
			Want: `{"result":[{"_id":"Bob","_rev":"#","cn":["B"]}],"resultCount":1,"pagedResultsCookie":null,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`,
		},
		{Name: "disable", Method: "PUT", Path: path + "/bob", Body: `{"inetUserStatus":["Inactive"]}`, Status: 200, Want: shown("#", `"cn":["B"],"mail":["b@example.com"],"inetUserStatus":["Inactive"]`)},
		{Name: "change an attribute, remove another", Method: "PUT", Path: path + "/bob", Body: `{"mail":["x@example.com"],"cn":[]}`, Status: 200, Want: shown("#", `"mail":["x@example.com"],"inetUserStatus":["Inactive"]`)},
		{Name: "a status that is none", Method: "PUT", Path: path + "/bob", Body: `{"inetUserStatus":"Asleep"}`, Status: 400},
		{Name: "made an administrator later", Method: "PUT", Path: "/users/bob", Body: `{"userpassword":"Ch4ng31t"}`, Status: 201, Location: "/am/json/users/bob"},
		{Name: "made an administrator later", Method: "PUT", Path: "/users/bob", Body: `{"_admin":true}`, Status: 200, Want: `{"_id":"bob","_rev":"#","realm":"/","username":"bob","_admin":true,"_role":"administrator","inetUserStatus":["Active"]}`},
		{Name: "and none again", Method: "PUT", Path: "/users/bob", Body: `{"_admin":false}`, Status: 200, Want: `{"_id":"bob","_rev":"#","realm":"/","username":"bob","inetUserStatus":["Active"]}`},
		{Name: "password and hash", Method: "PUT", Path: path + "/bob", Body: `{"userpassword":"Ch4ng31t","_hash":"y"}`, Status: 400},
		{Name: "a hash that is none", Method: "PUT", Path: path + "/bob", Body: `{"_hash":"{SSHA}abc"}`, Status: 400},
		{Name: "a key twice", Method: "PUT", Path: path + "/bob", Body: `{"mail":"a","mail":"b"}`, Status: 400, Want: apitest.NotJSON},
		{Name: "a nested value", Method: "PUT", Path: path + "/bob", Body: `{"kba":[{"q":1}]}`, Status: 400, Want: `{"code":400,"reason":"Bad Request","message":"\"kba\" must be a string, a number, a boolean or a list of these","detail":{"code":"invalid","field":"kba"}}`},
		{Name: "a name that is none", Method: "POST", Path: path + "?_action=create", Body: `{"username":"a,b","userpassword":"Ch4ng31t"}`, Status: 400},
		{Name: "create only", Method: "PUT", Path: path + "/bob", Body: `{}`, Header: map[string]string{"If-None-Match": "*"}, Status: 412},
		{Name: "an old revision", Method: "PUT", Path: path + "/bob", Body: `{}`, Header: map[string]string{"If-Match": `"1"`}, Status: 412},
		{Name: "replace what is not there", Method: "PUT", Path: path + "/eve", Body: `{}`, Header: map[string]string{"If-Match": "*"}, Status: 404},
		{Name: "delete", Method: "DELETE", Path: path + "/bob", Status: 200, Want: `{"_id":"Bob","_rev":"#","success":"true"}`},
		{Name: "delete again", Method: "DELETE", Path: path + "/bob", Status: 404, Want: apitest.NotFound},
	})
}

// Responses with personal data must not be cached.
func TestPersonalDataIsNotCacheable(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/", "bjensen")
	for _, a := range []apitest.Request{
		{Path: "/users?_action=create", Body: `{"username":"bjensen","userpassword":"Ch4ng31t"}`, Header: apitest.Bearer(apitest.OperatorToken)},
		{Method: "GET", Path: "/users/bjensen", Cookie: token},
		{Path: "/users?_action=idFromSession", Cookie: token},
		{Method: "GET", Path: "/users/nobody", Cookie: token},
		{Path: "/sessions?_action=getSessionInfo", Cookie: token},
		{Method: "GET", Path: "/sessions?_queryFilter=true", Cookie: token},
	} {
		if w := r.Do(a); w.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s %s: %d, Cache-Control: %q", a.Method, a.Path, w.Code, w.Header().Get("Cache-Control"))
		}
	}
}

// No response contains a password or a password hash.
func TestResponsesContainNoPasswordHashes(t *testing.T) {
	r := apitest.New(t)
	const hash = "$2b$04$abcdefghijklmnopqrstuuV6b1k1iRTRjnJvOeEfr8dtTPKfy2nOO"
	var output strings.Builder
	for _, a := range []apitest.Request{
		{Path: "/users?_action=create", Body: `{"username":"a","userpassword":"Ch4ng31t"}`},
		{Path: "/users?_action=create", Body: `{"username":"b","_hash":"` + hash + `"}`},
		{Method: "GET", Path: "/users/a"},
		{Method: "GET", Path: "/users/b"},
		{Method: "GET", Path: "/users?_queryFilter=true"},
		{Method: "PUT", Path: "/users/a", Body: `{"userpassword":"Ch4ng31t2"}`},
		{Method: "DELETE", Path: "/users/b"},
	} {
		a.Header = apitest.Bearer(apitest.OperatorToken)
		w := r.Do(a)
		if w.Code >= 300 {
			t.Errorf("%s %s: %d %s", a.Method, a.Path, w.Code, w.Body)
		}
		output.WriteString(w.Body.String())
	}
	for _, secret := range []string{"Ch4ng31t", "hash of", "$2b$", "_hash", "userpassword"} {
		if strings.Contains(output.String(), secret) {
			t.Errorf("a response contains %q: %s", secret, output.String())
		}
	}
	if got := r.Users.All["/"]["a"].Hash; string(got) != "hash of Ch4ng31t2" {
		t.Errorf("stored %q", string(got))
	}
}

func TestUserQueryPagination(t *testing.T) {
	r := apitest.New(t)
	for i := range 7 {
		name := fmt.Sprintf("u%d", i)
		status := identity.Active
		if i%2 == 1 {
			status = identity.Inactive
		}
		who := identity.Identity{Realm: "/", Name: name, Status: status, Attributes: map[string][]string{"employeeNumber": {fmt.Sprint(8 + i)}}}
		if i < 2 {
			who.Attributes["mail"] = []string{name + "@example.com"}
		}
		if _, err := r.Users.PutIdentity(t.Context(), who, true); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		query string
		want  string
	}{
		{"_queryFilter=true&_pageSize=3", "u0 u1 u2|u3 u4 u5|u6"},
		{"_queryFilter=true&_pageSize=7", "u0 u1 u2 u3 u4 u5 u6|"},
		{"_queryFilter=true", "u0 u1 u2 u3 u4 u5 u6"},
		{"_queryFilter=inetUserStatus+eq+%22inactive%22&_pageSize=2", "u1 u3|u5"},
		{"_queryFilter=username+eq+%22U4%22", "u4"},
		{"_queryFilter=username+eq+%22" + url.QueryEscape("ｕ4\u200b") + "%22", "u4"},
		{"_queryFilter=uid+sw+%22u%22+and+uid+co+%226%22", "u6"},
		{"_queryFilter=" + url.QueryEscape(`mail eq "U1@example.com" or uid eq "u5"`), "u1 u5"},
		{"_queryFilter=" + url.QueryEscape(`!(mail pr) and (employeeNumber lt 12 or employeeNumber ge 14)`) + "&_pageSize=2", "u2 u3|u6"},
		{"_queryFilter=" + url.QueryEscape(`/employeeNumber eq 9.0 and !(inetUserStatus eq 'Active')`), "u1"},
		{"_queryFilter=false", ""},
		{"_queryId=*", "u0 u1 u2 u3 u4 u5 u6"},
	} {
		var pages []string
		cookie := ""
		for {
			w := r.Do(apitest.Request{Method: "GET", Path: "/users?" + tt.query + "&_pagedResultsCookie=" + cookie, Header: apitest.Bearer(apitest.OperatorToken)})
			var page wire.Page
			if err := json.Unmarshal(w.Body.Bytes(), &page); err != nil {
				t.Fatalf("%s: %v", w.Body, err)
			}
			var names []string
			for _, raw := range page.Result {
				var u wire.User
				if err := json.Unmarshal(raw, &u); err != nil {
					t.Fatal(err)
				}
				names = append(names, u.Name)
			}
			pages = append(pages, strings.Join(names, " "))
			if page.PagedResultsCookie == nil {
				break
			}
			cookie = *page.PagedResultsCookie
		}
		if got := strings.Join(pages, "|"); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.query, got, tt.want)
		}
	}
	for _, query := range []string{"_queryFilter=true&_pageSize=0", "_queryFilter=true&_pagedResultsCookie=!", ""} {
		if w := r.Do(apitest.Request{Method: "GET", Path: "/users?" + query, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 400 {
			t.Errorf("%s: %d", query, w.Code)
		}
	}
}

func TestImport(t *testing.T) {
	r := apitest.New(t)
	lines := []string{
		`{"username":"a","_hash":"$2b$04$abcdefghijklmnopqrstuuV6b1k1iRTRjnJvOeEfr8dtTPKfy2nOO","mail":["a@example.com"]}`,
		``,
		`{"username":"b","userpassword":"Ch4ng31t"}`,
		`{"username":"c","_hash":"{SSHA}abc"}`,
		`not JSON`,
		`{"username":"a b,c"}`,
		`{"username":"d","_admin":true}`,
	}
	ask := func(query string) wire.ImportReport {
		t.Helper()
		w := r.Do(apitest.Request{Path: "/users?_action=import" + query, Body: strings.Join(lines, "\n"), Header: apitest.Bearer(apitest.OperatorToken)})
		var report wire.ImportReport
		if err := json.Unmarshal(w.Body.Bytes(), &report); err != nil || w.Code != 200 {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
		return report
	}
	report := ask("")
	if report.Created != 3 || report.Failed != 3 || len(report.Errors) != 3 ||
		report.Errors[0].Line != 4 || report.Errors[1].Line != 5 || report.Errors[2].Line != 6 {
		t.Errorf("%+v", report)
	}
	if got := r.Users.All["/"]["a"]; !strings.HasPrefix(string(got.Hash), "$2b$") || got.Attributes["mail"][0] != "a@example.com" {
		t.Errorf("stored %+v", got)
	}
	if !r.Users.All["/"]["d"].Admin {
		t.Error("d was not imported as an administrator")
	}
	if report := ask(""); report.Existing != 3 || report.Created != 0 {
		t.Errorf("again: %+v", report)
	}
	if report := ask("&overwrite=true"); report.Replaced != 3 {
		t.Errorf("with overwrite: %+v", report)
	}
	lines = []string{`{"username":"A","cn":"Ann"}`}
	before := r.Users.All["/"]["a"]
	if report := ask("&overwrite=true"); report.Replaced != 1 {
		t.Errorf("overwriting some attributes: %+v", report)
	}
	if got := r.Users.All["/"]["a"]; got.Hash != before.Hash || got.Attributes["mail"][0] != "a@example.com" || got.Attributes["cn"][0] != "Ann" {
		t.Errorf("a partial import changed %+v to %+v, want cn added and the rest unchanged", before, got)
	}
	r.Users.Fail = &unavailable.Error{Reason: "no leader"}
	r.Expect("unavailable", apitest.Request{Path: "/users?_action=import", Body: lines[0], Header: apitest.Bearer(apitest.OperatorToken)}, 503,
		`{"code":503,"reason":"Service Unavailable","message":"no leader","detail":{"newLines":""}}`)
	r.Users.Fail = nil
	if w := r.Do(apitest.Request{Path: "/users?_action=import", Body: `{"username":"` + strings.Repeat("x", (256<<10)) + `"}`, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 413 {
		t.Errorf("a line too long: %d %s", w.Code, w.Body)
	}
}

// Deleting a user ends the user's sessions.
func TestDeleteEndsSessions(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/", "bob")
	if _, err := r.Users.PutIdentity(t.Context(), identity.Identity{Realm: "/", Name: "Bob", Failures: identity.Failures{Until: apitest.Noon.Add(time.Hour)}}, true); err != nil {
		t.Fatal(err)
	}
	if w := r.Do(apitest.Request{Method: "GET", Path: "/users/bob", Header: apitest.Bearer(apitest.OperatorToken)}); !strings.Contains(w.Body.String(), `"_lockedUntil":"2026-03-01T13:00:00Z"`) {
		t.Errorf("a locked user: %s", w.Body)
	}
	r.Do(apitest.Request{Method: "DELETE", Path: "/users/bob", Header: apitest.Bearer(apitest.OperatorToken)})
	r.Expect("session", apitest.Request{Path: "/sessions?_action=validate", Cookie: token}, 200, `{"valid":false}`)
}

// editedWhileRead is a store in which a user changes the profile after each read.
type editedWhileRead struct{ users.Store }

func (s editedWhileRead) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	user, err := s.Store.Identity(ctx, r, name)
	if err == nil {
		_, err = s.UpdateIdentity(ctx, r, name, identity.SetAttributes{Attributes: map[string][]string{"sn": append(user.Values("sn"), "x")}})
	}
	return user, err
}

func TestEditsCannotPreventADemotionOrDeletion(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) {
		c.Users.Service.Store = editedWhileRead{Store: c.Users.Service.Store}
	})
	if _, err := r.Users.PutIdentity(t.Context(), identity.Identity{Realm: "/", Name: "bob", Admin: true}, true); err != nil {
		t.Fatal(err)
	}
	for _, method := range []string{"PUT", "DELETE"} {
		if w := r.Do(apitest.Request{Method: method, Path: "/users/bob", Body: `{"_admin":false}`, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
			t.Errorf("%s: got %d %s", method, w.Code, w.Body)
		}
	}
}
