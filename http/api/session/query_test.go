package session_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

func TestQuerySessions(t *testing.T) {
	r := apitest.New(t)
	admin, a := r.Login("/", "amadmin", apitest.AsAdmin)
	user, s := r.Login("/alpha", "bjensen")
	const envelope = `,"pagedResultsCookie":null,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`
	one := fmt.Sprintf(`{"username":"bjensen","universalId":"id=bjensen,ou=user,o=alpha,ou=services,dc=example","realm":"/alpha","sessionHandle":%q,`+
		`"latestAccessTime":"2026-03-01T12:00:00Z","maxIdleExpirationTime":"2026-03-01T12:30:00Z","maxSessionExpirationTime":"2026-03-01T14:00:00Z","creationTime":"2026-03-01T12:00:00Z"}`, s.ID.Handle())
	own := fmt.Sprintf(`{"username":"amadmin","universalId":"id=amadmin,ou=user,dc=example","realm":"/","sessionHandle":%q,`+
		`"latestAccessTime":"2026-03-01T12:00:00Z","maxIdleExpirationTime":"2026-03-01T12:30:00Z","maxSessionExpirationTime":"2026-03-01T14:00:00Z","creationTime":"2026-03-01T12:00:00Z"}`, a.ID.Handle())
	bad := func(message string) string {
		return `{"code":400,"reason":"Bad Request","message":"` + message + `"}`
	}
	for _, tt := range []struct {
		name, query string
		cookie      session.TokenID
		status      int
		want        string
	}{
		{"by user and realm", `_queryFilter=username+eq+%22BJensen%22+and+realm+eq+%22/alpha%22`, admin, 200, `{"result":[` + one + `],"resultCount":1` + envelope},
		{"realm first", `_queryFilter=realm%20eq%20"alpha"%20and%20username%20eq%20"bjensen"`, admin, 200, `{"result":[` + one + `],"resultCount":1` + envelope},
		{"the realm of the path", `_queryFilter=username+eq+"bjensen"`, admin, 200, `{"result":[],"resultCount":0` + envelope},
		{"another field", `_queryFilter=username+eq+"x"+and+tree+eq+"y"`, admin, 400, bad("tree is not supported in query filter")},
		{"another comparison", `_queryFilter=username+co+"x"`, admin, 400, bad("Only eq is supported in query filter")},
		{"another language", `_queryFilter=username+eq+"x"+or+realm+eq+"/"`, admin, 400, bad("Only the operators 'eq' and 'and' are supported in query filter")},
		{"no user's", `_queryFilter=username+eq+""`, admin, 400, bad("The username in the query filter must not be empty")},
		{"all of a realm", `_queryFilter=realm+eq+"/alpha"`, admin, 200, `{"result":[` + one + `],"resultCount":1` + envelope},
		{"all of the path's realm", `_queryFilter=true`, admin, 200, `{"result":[` + own + `],"resultCount":1` + envelope},
		{"by handle", `_queryFilter=realm+eq+"/alpha"+and+sessionHandle+eq+"` + string(s.ID.Handle()) + `"`, admin, 200, `{"result":[` + one + `],"resultCount":1` + envelope},
		{"a handle of another realm", `_queryFilter=sessionHandle+eq+"` + string(s.ID.Handle()) + `"`, admin, 200, `{"result":[],"resultCount":0` + envelope},
		{"a handle of another user", `_queryFilter=realm+eq+"/alpha"+and+username+eq+"x"+and+sessionHandle+eq+"` + string(s.ID.Handle()) + `"`, admin, 200, `{"result":[],"resultCount":0` + envelope},
		{"a handle of nobody", `_queryFilter=sessionHandle+eq+"shandle:x"`, admin, 200, `{"result":[],"resultCount":0` + envelope},
		{"a page of no size", `_queryFilter=true&_pageSize=0`, admin, 400, bad("The _pageSize must be a positive integer")},
		{"a page of another's cookie", `_queryFilter=true&_pagedResultsCookie=AAAA`, admin, 400, bad("The _pagedResultsCookie is invalid: use the pagedResultsCookie of the previous response")},
		{"no filter", ``, admin, 400, bad("The _queryFilter parameter is missing: use _queryFilter=true to list everything")},
		{"nonsense", `_queryFilter=username+eq`, admin, 400, bad("The _queryFilter is invalid: username eq (at byte 11: expected a value: a quoted string, a number, true or false)")},
		{"a user asks", `_queryFilter=username+eq+"bjensen"+and+realm+eq+"/alpha"`, user, 200, `{"result":[` + one + `],"resultCount":1` + envelope},
		{"a user asks for the namesake", `_queryFilter=username+eq+"bjensen"`, user, 403, apitest.MissingRoleBody("reader", "in the top-level realm")},
		{"a user asks for somebody else", `_queryFilter=username+eq+"amadmin"`, user, 403, apitest.MissingRoleBody("reader", "in the top-level realm")},
		{"a user asks for all", `_queryFilter=realm+eq+"/alpha"`, user, 403, apitest.MissingRoleBody("reader", "in the realm /alpha")},
		{"a stranger asks", `_queryFilter=username+eq+"bjensen"`, "", 401, apitest.AccessDenied},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r.T = t
			r.Expect(tt.name, apitest.Request{Method: "GET", Path: "/sessions?" + tt.query, Version: "3.1", Cookie: tt.cookie}, tt.status, tt.want)
		})
	}
}

// Whatever logins and logouts happen between pages, a session that exists throughout is listed once, and no
// session is listed twice.
func TestSessionQueryPagination(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := apitest.New(t)
		limit := rapid.IntRange(1, 4).Draw(rt, "limit")
		r.Realms["/alpha"].MaxSessionList = limit
		stays, listed := map[string]bool{}, map[string]int{}
		var comes []session.Session
		for i := range rapid.IntRange(0, 12).Draw(rt, "sessions") {
			_, s := r.Login("/alpha", "user"+strconv.Itoa(i%3))
			if rapid.Bool().Draw(rt, "stays") {
				stays[string(s.ID.Handle())] = true
			} else {
				comes = append(comes, s)
			}
		}
		size := rapid.IntRange(1, 6).Draw(rt, "size")
		for cookie, pages := "", 0; ; pages++ {
			if pages > 40 {
				rt.Fatal("the pages do not end")
			}
			query := url.Values{"_queryFilter": {"true"}, "_pageSize": {strconv.Itoa(size)}}
			if cookie != "" {
				query.Set("_pagedResultsCookie", cookie)
			}
			w := r.Do(apitest.Request{Method: "GET", Path: "/realms/root/realms/alpha/sessions?" + query.Encode(), Header: apitest.Bearer(apitest.OperatorToken)})
			var page struct {
				Result []struct {
					Handle string `json:"sessionHandle"`
				} `json:"result"`
				Cookie *string `json:"pagedResultsCookie"`
			}
			if err := json.Unmarshal(w.Body.Bytes(), &page); err != nil || w.Code != 200 || len(page.Result) > min(size, limit) {
				rt.Fatalf("%d %s", w.Code, w.Body)
			}
			for _, one := range page.Result {
				listed[one.Handle]++
			}
			if len(comes) > 0 && rapid.Bool().Draw(rt, "goes") {
				_, _ = r.Store.End(t.Context(), session.Cause{}, comes[0])
				comes = comes[1:]
			}
			if rapid.IntRange(0, 3).Draw(rt, "new") == 0 {
				r.Login("/alpha", "late")
			}
			if page.Cookie == nil {
				break
			}
			cookie = *page.Cookie
		}
		for handle, n := range listed {
			if n > 1 {
				rt.Fatalf("%s is listed %d times", handle, n)
			}
		}
		for handle := range stays {
			if listed[handle] == 0 {
				rt.Fatalf("%s is not listed", handle)
			}
		}
	})
}

func TestQueryOfSessionsUnavailable(t *testing.T) {
	r := apitest.New(t)
	r.Store.Fail = &unavailable.Error{Reason: "no lease"}
	want := strings.Replace(apitest.Unavailable, `"message":"Service Unavailable"`, `"message":"no lease"`, 1) // operators see the reason
	for _, filter := range []string{"true", `username eq "x"`, `sessionHandle eq "shandle:AAAAAAAAAAAAAAAAAAAAAA"`} {
		r.Expect(filter, apitest.Request{Method: "GET", Path: "/sessions?_queryFilter=" + url.QueryEscape(filter), Header: apitest.Bearer(apitest.OperatorToken)}, 503, want)
	}
}

// Users can manage their own sessions while the LDAP directory is unavailable, because the session identifies the
// user. Access to other users' sessions needs a role from the directory, and returns 503.
func TestOwnSessionsWithoutTheDirectory(t *testing.T) {
	var revoked []string
	r := apitest.New(t, func(c *apitest.Config) {
		c.Users.Service.Editor.SetDirectoryMarker = func(_ context.Context, _ realm.Name, name string, _ identity.Revocation) error {
			revoked = append(revoked, name)
			return nil
		}
	})
	token, _ := r.Login("/", "demo")
	handles := map[string]session.Handle{}
	for _, name := range []string{"demo", "somebody"} {
		_, x := r.Login("/", name)
		handles[name] = x.Handle()
	}
	r.Users.Fail = identity.ErrUnavailable
	for _, of := range []struct {
		name   string
		status int
	}{{"somebody", 503}, {"demo", 200}} {
		for _, a := range []apitest.Request{
			{Method: "GET", Path: "/sessions?_queryFilter=username+eq+%22" + of.name + "%22"},
			{Path: "/sessions?_action=logoutByHandle", Body: `{"sessionHandles":["` + string(handles[of.name]) + `"]}`},
			{Path: "/sessions?_action=logoutByUser", Body: `{"username":"` + of.name + `"}`},
		} {
			a.Cookie = token
			if w := r.Do(a); w.Code != of.status {
				t.Errorf("%s of %s: %d %s", a.Path, of.name, w.Code, w.Body)
			}
		}
	}
	if !slices.Equal(revoked, []string{"demo"}) {
		t.Errorf("the revocation markers of %q were updated, want only demo's", revoked)
	}
}

// As in PingAM, operations that a client-side session does not support are rejected, and fields
// that do not apply to it are omitted.
func TestClientSideSession(t *testing.T) {
	r := apitest.New(t)
	token, s := r.Login("/alpha", "bjensen", func(s *session.Session) {
		id := s.ID
		*s = s.AsClientSide()
		s.ID = id
	})
	r.Now = apitest.Noon.Add(90 * time.Minute)
	path := "/realms/root/realms/alpha/sessions?_action="
	bad := func(message string) string { return `{"code":400,"reason":"Bad Request","message":"` + message + `"}` }
	info := `{"username":"bjensen","universalId":"id=bjensen,ou=user,o=alpha,ou=services,dc=example","realm":"/alpha",` +
		`"latestAccessTime":"2026-03-01T12:00:00Z","maxIdleExpirationTime":"9999-12-31T23:59:59Z","maxSessionExpirationTime":"2026-03-01T14:00:00Z",` +
		`"properties":{"AMCtxId":"ctx-bjensen","LoginLocation":"","am.x":""}}`
	for _, tt := range []struct {
		action, version, body string
		status                int
		want                  string
	}{
		{"validate", "4.0", "{}", 200, `{"valid":true,"sessionUid":"ctx-bjensen","uid":"bjensen","realm":"/alpha"}`},
		{"getSessionInfo", "4.0", "{}", 200, info},
		{"getSessionInfoAndResetIdleTime", "4.0", "{}", 200, info},
		{"getSessionInfo", "3.1", "{}", 200, `{"username":"bjensen","universalId":"id=bjensen,ou=user,o=alpha,ou=services,dc=example","realm":"/alpha",` +
			fmt.Sprintf(`"sessionHandle":%q,`, s.Handle()) +
			`"latestAccessTime":"2026-03-01T12:00:00Z","maxIdleExpirationTime":"9999-12-31T23:59:59Z","maxSessionExpirationTime":"2026-03-01T14:00:00Z"}`},
		{"getSessionProperties", "3.1", "{}", 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"","am.x":""}`},
		{"refresh", "3.1", "{}", 400, bad("A client-side session cannot be refreshed")},
		{"updateSessionProperties", "3.1", `{"am.x":"1"}`, 400, bad("A client-side session cannot be changed")},
		{"setProperty", "1.1", `{"am.x":"1"}`, 400, bad("A client-side session cannot be changed")},
		{"getTimeLeft", "1.1", "{}", 200, `{"maxtime":1800}`},
	} {
		r.Expect(tt.action, apitest.Request{Path: path + tt.action, Version: tt.version, Body: tt.body, Cookie: token}, tt.status, tt.want)
	}
	r.Expect("idFromSession", apitest.Request{Path: "/realms/root/realms/alpha/users?_action=idFromSession", Cookie: token}, 200,
		`{"id":"bjensen","realm":"/alpha","dn":"id=bjensen,ou=user,o=alpha,ou=services,dc=example","successURL":"/am/console","fullLoginURL":"/am/XUI/?realm=%2Falpha"}`)
	r.Expect("logout", apitest.Request{Path: path + "logout", Version: "3.1", Cookie: token}, 200, `{"result":"Successfully logged out"}`)
	r.Expect("after it", apitest.Request{Path: path + "validate", Version: "4.0", Cookie: token}, 200, `{"valid":false}`)
}

// Disabling or deleting an account ends its sessions. Other changes do not.
func TestDisablingOrDeletingAccountEndsSessions(t *testing.T) {
	r := apitest.New(t)
	operator := apitest.Bearer(apitest.OperatorToken)
	path := "/realms/root/realms/alpha/users"
	for _, name := range []string{"demo", "gone", "kept", "again"} {
		w := r.Do(apitest.Request{Path: path + "?_action=create", Header: operator, Body: fmt.Sprintf(`{"username":%q,"userpassword":"Ch4ng31t"}`, name)})
		if w.Code != 201 {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
	}
	r.Store.Fail = errors.New("sessions are not asked about")
	r.Do(apitest.Request{Method: "PUT", Path: path + "/kept", Header: operator, Body: `{"mail":"kept@example.com","inetUserStatus":"Active"}`})
	if w := r.Do(apitest.Request{Method: "PUT", Path: path + "/demo", Header: operator, Body: `{"inetUserStatus":"Inactive"}`}); w.Code != 500 {
		t.Errorf("disabling an account whose sessions cannot be ended: got %d %s, want 500", w.Code, w.Body)
	}
	r.Store.Fail = nil
	if w := r.Do(apitest.Request{Method: "PUT", Path: path + "/demo", Header: operator, Body: `{"inetUserStatus":"Inactive"}`}); w.Code != 200 {
		t.Errorf("disabling the account again: %d %s", w.Code, w.Body)
	}
	if w := r.Do(apitest.Request{Method: "DELETE", Path: path + "/gone", Header: operator}); w.Code != 200 {
		t.Errorf("deleted: %d %s", w.Code, w.Body)
	}
	lines := `{"username":"again","inetUserStatus":["Inactive"]}` + "\n" + `{"username":"new","inetUserStatus":["Inactive"]}` + "\n"
	header := apitest.Bearer(apitest.OperatorToken)
	header["Content-Type"] = "application/x-ndjson"
	if w := r.Do(apitest.Request{Path: path + "?_action=import&overwrite=true", Header: header, Body: lines}); w.Code != 200 {
		t.Errorf("imported: %d %s", w.Code, w.Body)
	}
	want := []string{"demo by operator", "gone by operator", "again by operator"}
	if fmt.Sprint(r.Store.ClosedAccounts) != fmt.Sprint(want) {
		t.Errorf("ended the sessions of %v, want %v", r.Store.ClosedAccounts, want)
	}
}
