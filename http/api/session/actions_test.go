package session_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/unavailable"
)

func bodyOf(token session.TokenID) string { return `{"tokenId":"` + string(token) + `"}` }

func TestSessionCalls(t *testing.T) {
	const info = `{"username":"bjensen","universalId":"id=bjensen,ou=user,o=alpha,ou=services,dc=example","realm":"/alpha",` +
		`"latestAccessTime":"2026-03-01T12:00:00Z","maxIdleExpirationTime":"2026-03-01T12:30:00Z","maxSessionExpirationTime":"2026-03-01T14:00:00Z",` +
		`"properties":{"AMCtxId":"ctx-bjensen","LoginLocation":"","am.x":""}}`
	r := apitest.New(t)
	own, s := r.Login("/alpha", "bjensen")
	handle := string(s.ID.Handle())
	second, _ := r.Login("/alpha", "bjensen")
	_, third := r.Login("/alpha", "bjensen")
	mine, held := string(third.ID.Handle()), session.Session{ClientSide: true, Created: r.Now}
	other, _ := r.Login("/alpha", "scarter")
	admin, _ := r.Login("/", "amadmin", apitest.AsAdmin)
	agent, _ := r.Login("/", "gateway", func(s *session.Session) { s.Properties[session.PropertyAgent] = "WebAgent" })
	dead := r.EndedToken()
	oldInfo := strings.Replace(info, `"latestAccessTime"`, `"sessionHandle":"`+handle+`","latestAccessTime"`, 1)
	oldInfo = oldInfo[:strings.Index(oldInfo, `,"properties"`)] + "}"
	valid := `{"valid":true,"sessionUid":"ctx-bjensen","uid":"bjensen","realm":"/alpha"}`

	const path = "/realms/root/realms/alpha/sessions/?_action="
	for _, tt := range []struct {
		name, path, version, body string
		cookie                    session.TokenID
		header                    map[string]string
		status                    int
		want                      string
	}{
		{"validate by cookie", path + "validate", "3.0", "", own, nil, 200, valid},
		{"validate by cookie, empty object", path + "validate", "2.1", "{}", own, nil, 200, valid},
		{"validate without a slash or version", "/sessions?_action=validate", "", "{}", own, nil, 200, valid},
		{"validate by header", path + "validate", "5.1", "", "", map[string]string{"iPlanetDirectoryPro": string(own)}, 200, valid},
		{"validate by body alone", path + "validate", "4.0", bodyOf(own), "", nil, 200, valid},
		{"validate another's by any caller", path + "validate", "3.0", bodyOf(own), other, nil, 200, valid},
		{"validate with spaces and escapes", path + "validate", "3.0", ` { "tokenId" : "` + strings.Replace(string(own), "*", `\u002a`, 1) + `" , "x":1} `, "", nil, 200, valid},
		{"validate version 1", path + "validate", "1.0", "", own, nil, 200, `{"valid":true,"uid":"bjensen","realm":"/alpha"}`},
		{"validate by parameter", path + "validate&tokenId=" + string(own), "3.0", "", "", nil, 200, valid},
		{"validate a dead one", path + "validate", "3.0", "", dead, nil, 200, `{"valid":false}`},
		{"validate a dead one in the body", path + "validate", "3.0", bodyOf(dead), own, nil, 200, `{"valid":false}`},
		{"validate nonsense", path + "validate", "3.0", `{"tokenId":"nonsense"}`, "", nil, 200, `{"valid":false}`},
		{"validate nothing", path + "validate", "3.0", "{}", "", nil, 400, `{"code":400,"reason":"Bad Request","message":"iPlanetDirectoryCookie not set on request"}`},
		{"validate no JSON", path + "validate", "3.0", "{", own, nil, 400, apitest.NotJSON},
		{"validate a number", path + "validate", "3.0", `{"tokenId":7}`, own, nil, 400, apitest.NotJSON},
		{"validate a key that stands twice", path + "validate", "3.0", `{"tokenId":"a","tokenId":"b"}`, own, nil, 400, apitest.NotJSON},

		{"info by cookie", path + "getSessionInfo", "4.0", "", own, nil, 200, info},
		{"info by body alone", path + "getSessionInfo", "4.0", bodyOf(own), "", nil, 200, info},
		{"info through another realm", "/realms/root/sessions/?_action=getSessionInfo", "4.0", bodyOf(own), "", nil, 200, info},
		{"info by an administrator", path + "getSessionInfo", "4.0", bodyOf(own), admin, nil, 200, info},
		{"info by the operator", path + "getSessionInfo", "4.0", bodyOf(own), "", apitest.Bearer(apitest.OperatorToken), 200, info},
		{"info of another session of one's own", path + "getSessionInfo", "4.0", bodyOf(own), second, nil, 200, info},
		{"info beside a dead cookie", path + "getSessionInfo", "4.0", bodyOf(own), dead, nil, 200, info},
		{"info of version 2", path + "getSessionInfo", "2.0", "", own, nil, 200, oldInfo},
		{"info of version 3", path + "getSessionInfo", "3.1", "", own, nil, 200, oldInfo},
		{"info and reset", path + "getSessionInfoAndResetIdleTime", "4.0", "", own, nil, 200, info},
		{
			"info of an administrator", "/realms/root/realms/alpha/sessions?_action=getSessionInfo", "4.0", "", admin, nil, 200,
			`{"username":"amadmin","universalId":"id=amadmin,ou=user,dc=example","realm":"/","latestAccessTime":"2026-03-01T12:00:00Z",` +
				`"maxIdleExpirationTime":"2026-03-01T12:30:00Z","maxSessionExpirationTime":"2026-03-01T14:00:00Z","properties":{"AMCtxId":"ctx-amadmin"}}`,
		},
		{"info of somebody else", path + "getSessionInfo", "4.0", bodyOf(own), other, nil, 403, apitest.Forbidden},
		{"info by an agent", path + "getSessionInfo", "4.0", bodyOf(own), agent, nil, 200, info},
		{"info of a dead one by an agent", path + "getSessionInfo", "4.0", bodyOf(dead), agent, nil, 200, `{"valid":false}`},
		{"info of a dead one by somebody else", path + "getSessionInfo", "4.0", bodyOf(dead), other, nil, 403, apitest.Forbidden},
		{"info of a dead one by an administrator", path + "getSessionInfo", "4.0", bodyOf(dead), admin, nil, 200, `{"valid":false}`},
		{"info of a dead one of one's own", path + "getSessionInfo", "4.0", "", dead, nil, 401, apitest.AccessDenied},
		{"info of a dead one by body alone", path + "getSessionInfo", "4.0", bodyOf(dead), "", nil, 401, apitest.AccessDenied},
		{"info with a wrong bearer", path + "getSessionInfo", "4.0", bodyOf(own), admin, apitest.Bearer("wrong"), 401, apitest.AccessDenied},

		{
			"refresh", path + "refresh", "3.1", "", own, nil, 200,
			`{"uid":"bjensen","realm":"/alpha","idletime":0,"maxidletime":30,"maxsessiontime":120,"maxtime":7200}`,
		},
		{"refresh a dead one", path + "refresh", "3.1", "", dead, nil, 200, `{"valid":false}`},
		{"refresh somebody else's", path + "refresh", "3.1", bodyOf(own), other, nil, 403, apitest.Forbidden},

		{"properties", path + "getSessionProperties", "3.1", "", own, nil, 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"","am.x":""}`},
		{"properties of a dead one", path + "getSessionProperties", "3.1", bodyOf(dead), admin, nil, 400, `{"code":400,"reason":"Bad Request","message":"Bad Request"}`},
		{"properties of a dead one of one's own", path + "getSessionProperties", "3.1", "", dead, nil, 401, apitest.AccessDenied},
		{"update", path + "updateSessionProperties", "3.1", `{"LoginLocation":"40.7,-74"}`, second, nil, 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"40.7,-74","am.x":""}`},
		{"update with a number", path + "updateSessionProperties", "3.1", `{"am.x":5,"tokenId":null}`, second, nil, 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"40.7,-74","am.x":"5"}`},
		{"update with an object", path + "updateSessionProperties", "3.1", `{"am.x":{}}`, second, nil, 400, `{"code":400,"reason":"Bad Request","message":"\"am.x\" must be a string, a number, a boolean or a list of these","detail":{"code":"invalid","field":"am.x"}}`},
		{"update with nothing", path + "updateSessionProperties", "3.1", `{"am.x":null}`, second, nil, 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"40.7,-74","am.x":""}`},
		{"update by token in the body", path + "updateSessionProperties", "3.1", `{"am.x":"1","tokenId":"` + string(second) + `"}`, "", nil, 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"40.7,-74","am.x":"1"}`},
		{"update away", path + "updateSessionProperties", "3.1", `{"LoginLocation":""}`, second, nil, 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"","am.x":"1"}`},
		{"update what is not listed", path + "updateSessionProperties", "3.1", `{"am.x":"2","other":"x"}`, second, nil, 403, apitest.Forbidden},
		{"update what is protected", path + "updateSessionProperties", "3.1", `{"AMCtxId":"x"}`, second, nil, 403, apitest.Forbidden},
		{"update nothing", path + "updateSessionProperties", "3.1", `{}`, second, nil, 400, `{"code":400,"reason":"Bad Request","message":"The body must contain at least one session property"}`},
		{"update too long", path + "updateSessionProperties", "3.1", `{"am.x":"` + strings.Repeat("x", 4<<10+1) + `"}`, second, nil, 400, `{"code":400,"reason":"Bad Request","message":"The value of am.x is too long"}`},

		{"isActive", path + "isActive", "1.1", "", own, nil, 200, `{"active":true}`},
		{"isActive, dead", path + "isActive", "1.1", "", dead, nil, 200, `{"active":false}`},
		{"getIdle", path + "getIdle", "1.1", "", own, nil, 200, `{"idletime":0}`},
		{"getIdle, dead", path + "getIdle", "1.1", "", dead, nil, 200, `{"idletime":-1}`},
		{"getMaxIdle", path + "getMaxIdle", "1.1", "", own, nil, 200, `{"maxidletime":30}`},
		{"getMaxSessionTime", path + "getMaxSessionTime", "1.1", "", own, nil, 200, `{"maxsessiontime":120}`},
		{"getTimeLeft", path + "getTimeLeft", "1.1", "", own, nil, 200, `{"maxtime":7200}`},
		{"getMaxTime, dead", path + "getMaxTime", "1.1", bodyOf(dead), admin, nil, 200, `{"maxtime":-1}`},
		{"token in the path", "/sessions/" + string(own) + "?_action=getTimeLeft", "1.1", "", admin, nil, 200, `{"maxtime":7200}`},
		{"getProperty", path + "getProperty", "1.1", `{"properties":["AMCtxId","secret"]}`, own, nil, 200, `{"AMCtxId":"ctx-bjensen"}`},
		{"getProperty, all", path + "getProperty", "1.1", "", own, nil, 200, `{"AMCtxId":"ctx-bjensen","LoginLocation":"","am.x":""}`},
		{"setProperty", path + "setProperty", "1.1", `{"am.x":"7"}`, second, nil, 200, `{"success":true}`},
		{"deleteProperty", path + "deleteProperty", "1.1", `{"properties":["am.x"]}`, second, nil, 200, `{"success":true}`},
		{"getPropertyNames", path + "getPropertyNames", "1.1", "", own, nil, 200, `{"properties":["AMCtxId","LoginLocation","am.x"]}`},
		{"version 1 only", path + "isActive", "4.0", "", own, nil, 501, `{"code":501,"reason":"Not Implemented","message":"Action isActive not implemented for this resource"}`},

		{"an unknown action", path + "x", "4.0", "", own, nil, 501, `{"code":501,"reason":"Not Implemented","message":"Action x not implemented for this resource"}`},
		{"no action", "/sessions", "4.0", "", own, nil, 400, `{"code":400,"reason":"Bad Request","message":"The _action parameter is missing"}`},
		{
			"a version that does not exist", path + "validate", "9.0", "", own, nil, 404,
			`{"code":404,"reason":"Not Found","message":"Accept-API-Version: Requested version \"9.0\" does not match any routes."}`,
		},

		{"logoutByHandle of somebody else", path + "logoutByHandle", "3.1", `{"sessionHandles":["` + handle + `"]}`, other, nil, 403, apitest.MissingRoleBody("support", "in the realm /alpha")},
		{"logoutByHandle of a session that its holder keeps", path + "logoutByHandle", "3.1", `{"sessionHandles":["` + string(held.Handle()) + `"]}`, other, nil, 403, apitest.MissingRoleBody("administrator", "in the top-level realm")},
		{"logoutByHandle of one's own", path + "logoutByHandle", "3.1", `{"sessionHandles":["` + mine + `"]}`, second, nil, 200, `{"result":{"` + mine + `":true}}`},
		{"logoutByHandle by a stranger", path + "logoutByHandle", "3.1", `{"sessionHandles":[]}`, "", nil, 401, apitest.AccessDenied},
		{"logoutByHandle without a list", path + "logoutByHandle", "3.1", `{}`, admin, nil, 400, `{"code":400,"reason":"Bad Request","message":"The sessionHandles array is missing"}`},
		{"logoutByHandle", path + "logoutByHandle", "3.1", `{"sessionHandles":["` + handle + `","shandle:none","` + handle + `"]}`, admin, nil, 200, `{"result":{"` + handle + `":true,"shandle:none":true}}`},
		{"ended by its handle", path + "validate", "3.0", "", own, nil, 200, `{"valid":false}`},

		{"logoutByUser of somebody else", path + "logoutByUser", "5.1", `{"username":"bjensen"}`, other, nil, 403, apitest.MissingRoleBody("support", "in the realm /alpha")},
		{"logoutByUser through another realm", "/realms/root/sessions?_action=logoutByUser", "5.1", `{"username":"bjensen"}`, second, nil, 403, apitest.MissingRoleBody("support", "in the top-level realm")},
		{"logoutByUser by a stranger", path + "logoutByUser", "5.1", `{"username":"bjensen"}`, "", nil, 401, apitest.AccessDenied},
		{"logoutByUser of nobody", path + "logoutByUser", "5.1", `{}`, admin, nil, 400, `{"code":400,"reason":"Bad Request","message":"The username is missing"}`},
		{"logoutByUser of oneself", path + "logoutByUser", "5.1", `{"username":"BJensen"}`, second, nil, 200, `{"result":true}`},
		{"ended by its user", path + "validate", "3.0", "", second, nil, 200, `{"valid":false}`},
		{"logoutByUser by the operator", path + "logoutByUser", "5.1", `{"username":"scarter"}`, "", apitest.Bearer(apitest.OperatorToken), 200, `{"result":true}`},
		{"ended by the operator", path + "validate", "3.0", "", other, nil, 200, `{"valid":false}`},

		{"logout", path + "logout", "2.1", "", admin, nil, 200, `{"result":"Successfully logged out"}`},
		{"logout again", path + "logout", "2.1", "", admin, nil, 200, `{"result":"Token has expired"}`},
		{"logout without a token", path + "logout", "2.1", "", "", nil, 400, `{"code":400,"reason":"Bad Request","message":"iPlanetDirectoryCookie not set on request"}`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r.T = t
			r.Expect(tt.name, apitest.Request{Path: tt.path, Version: tt.version, Body: tt.body, Cookie: tt.cookie, Header: tt.header}, tt.status, tt.want)
		})
	}
}

// Logout ends a session even if it looks idle on this member, because another member may have seen a later access.
func TestLogoutEndsSessionThatLooksIdle(t *testing.T) {
	r := apitest.New(t)
	token, s := r.Login("/alpha", "bjensen")
	r.Now = s.IdleExpires()
	r.Expect("logout", apitest.Request{Path: "/realms/root/realms/alpha/sessions/?_action=logout", Version: "3.1", Cookie: token}, 200, `{"result":"Token has expired"}`)
	if _, there := r.Store.All[s.ID]; there {
		t.Error("the session is still stored after the logout")
	}
}

func TestWhichCallsResetIdleTime(t *testing.T) {
	for _, tt := range []struct {
		query   string
		version string
		touches bool
	}{
		{"validate", "3.0", true},
		{"validate&refresh=false", "3.0", false},
		{"validate&refresh=true", "3.0", true},
		{"getSessionInfo", "4.0", false},
		{"getSessionInfoAndResetIdleTime", "4.0", true},
		{"refresh", "3.1", true},
		{"getSessionProperties", "3.1", false},
		{"isActive", "1.1", false},
		{"isActive&refresh=true", "1.1", true},
		{"getIdle", "1.1", false},
	} {
		t.Run(tt.query, func(t *testing.T) {
			r := apitest.New(t)
			token, s := r.Login("/", "demo")
			r.Now = apitest.Noon.Add(10 * time.Minute)
			if w := r.Do(apitest.Request{Path: "/sessions?_action=" + tt.query, Version: tt.version, Cookie: token}); w.Code != 200 {
				t.Fatalf("%d %s", w.Code, w.Body)
			}
			if got := r.Store.All[s.ID].LastAccess.Equal(r.Now); got != tt.touches {
				t.Errorf("touched: %t, want %t", got, tt.touches)
			}
		})
	}
}

// A member that cannot look up a session returns 503. It must never report the session as invalid.
func TestUnavailableIsNeverUnauthorised(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/", "demo", apitest.AsAdmin)
	r.Store.Fail = &unavailable.Error{Reason: "no lease", RetryAfter: 1500 * time.Millisecond}
	for _, path := range []string{
		"validate", "getSessionInfo", "getSessionInfoAndResetIdleTime", "refresh", "logout", "logoutByHandle",
		"logoutByUser", "getSessionProperties", "updateSessionProperties",
	} {
		t.Run(path, func(t *testing.T) {
			r.T = t
			a := apitest.Request{Path: "/sessions?_action=" + path, Body: `{"username":"x","sessionHandles":[]}`, Cookie: token}
			if path == "updateSessionProperties" {
				a.Body = `{"AMCtxId":"x"}`
			}
			r.Expect(path, a, 503, apitest.Unavailable)
			if w := r.Do(a); w.Header().Get("Retry-After") != "2" || len(w.Header()["Set-Cookie"]) > 0 {
				t.Errorf("header %v", w.Header())
			}
		})
	}
	r.T = t
	r.Expect("query", apitest.Request{Method: "GET", Path: "/sessions?_queryFilter=username+eq+%22x%22", Cookie: token}, 503, apitest.Unavailable)
	// A token that this cluster never issued is rejected without the store.
	r.Expect("nonsense", apitest.Request{Path: "/sessions?_action=validate", Body: `{"tokenId":"x"}`}, 200, `{"valid":false}`)
}

// An expired session is invalid even while it is still in the store.
func TestExpiredSession(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/", "demo")
	r.Now = apitest.Noon.Add(30 * time.Minute)
	r.Expect("idle", apitest.Request{Path: "/sessions?_action=validate", Cookie: token}, 200, `{"valid":false}`)
	r.Now = apitest.Noon.Add(30*time.Minute - time.Second)
	r.Expect("just before", apitest.Request{Path: "/sessions?_action=validate", Cookie: token}, 200, `{"valid":true,"sessionUid":"ctx-demo","uid":"demo","realm":"/"}`)
	r.Expect("times", apitest.Request{Path: "/sessions?_action=getTimeLeft", Version: "1.2", Cookie: token}, 200, `{"maxtime":5401}`)
}

func TestSessionWithoutLimits(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/", "demo", func(s *session.Session) { s.Policy = session.Policy{} })
	r.Expect("info", apitest.Request{Path: "/sessions?_action=getSessionInfo", Cookie: token}, 200,
		`{"username":"demo","universalId":"id=demo,ou=user,dc=example","realm":"/","latestAccessTime":"2026-03-01T12:00:00Z",`+
			`"maxIdleExpirationTime":"9999-12-31T23:59:59Z","maxSessionExpirationTime":"9999-12-31T23:59:59Z","properties":{"AMCtxId":"ctx-demo"}}`)
	r.Expect("refresh", apitest.Request{Path: "/sessions?_action=refresh", Cookie: token}, 200,
		`{"uid":"demo","realm":"/","idletime":0,"maxidletime":2147483647,"maxsessiontime":2147483647,"maxtime":2147483647}`)
}

func TestLogoutHeaders(t *testing.T) {
	r := apitest.New(t)
	own, _ := r.Login("/", "demo")
	other, _ := r.Login("/", "other")
	w := r.Do(apitest.Request{Path: "/sessions/?_action=logout", Version: "2.0", Body: bodyOf(other), Cookie: own})
	if w.Code != 200 || len(w.Header()["Set-Cookie"]) != 0 || w.Header().Get("Clear-Site-Data") != "" {
		t.Errorf("logging out another session failed or cleared the caller's cookie: %v", w.Header())
	}
	w = r.Do(apitest.Request{Path: "/sessions/?_action=logout", Version: "2.0", Cookie: own})
	for name, want := range map[string]string{
		"Set-Cookie":          "iPlanetDirectoryPro=LOGOUT; Expires=Thu, 01 Jan 1970 00:00:10 GMT; Path=/; HttpOnly",
		"Clear-Site-Data":     `"cache", "storage", "executionContexts"`,
		"Content-Api-Version": "resource=2.1",
		"Content-Type":        "application/json;charset=UTF-8",
	} {
		if got := w.Header().Get(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

// Logout clears the session cookie and all persistent login cookies, whatever their names. Other cookies remain.
func TestLogoutClearsPersistentCookies(t *testing.T) {
	r := apitest.New(t)
	token, _ := r.Login("/", "demo")
	remembers := base64.RawURLEncoding.EncodeToString([]byte(`{"typ":"JWT","kid":"cookie.1.HS256","alg":"HS256"}`)) + ".e30.x"
	for _, own := range []string{"iPlanetDirectoryPro=" + string(token) + "; ", ""} {
		w := r.Do(apitest.Request{Path: "/sessions?_action=logout", Version: "2.0", Header: map[string]string{
			"Cookie": own + "cart=3; session-jwt=" + remembers + `; stay="` + remembers + `"; lang=en`,
		}})
		var names []string
		for _, line := range w.Header()["Set-Cookie"] {
			name, rest, _ := strings.Cut(line, "=")
			if names = append(names, name); !strings.HasPrefix(rest, "LOGOUT; Expires=Thu, 01 Jan 1970") {
				t.Errorf("logout sets a cookie instead of clearing it: %s", line)
			}
		}
		if want := []string{"iPlanetDirectoryPro", "session-jwt", "stay"}; w.Code != 200 || !slices.Equal(names, want) {
			t.Errorf("status %d, cleared the cookies %v, want %v", w.Code, names, want)
		}
		if want := []string{remembers, remembers}; !slices.Equal(r.Store.RevokedCookies, want) {
			t.Errorf("revoked the cookies %q, want %q", r.Store.RevokedCookies, want)
		}
		r.Store.RevokedCookies = nil
	}
}

// logoutByHandle reports a result for each handle, and returns 503 only if the outcome of every handle is unknown.
func TestLogoutByHandleReportsEachResult(t *testing.T) {
	r := apitest.New(t)
	_, first := r.Login("/", "demo")
	_, second := r.Login("/", "demo")
	a := apitest.Request{
		Path: "/sessions?_action=logoutByHandle", Header: apitest.Bearer(apitest.OperatorToken),
		Body: fmt.Sprintf(`{"sessionHandles":[%q,%q]}`, first.ID.Handle(), second.ID.Handle()),
	}
	r.Store.FailingSession = second.ID
	r.Expect("one is stuck", a, 200, fmt.Sprintf(`{"result":{%q:true,%q:false}}`, first.ID.Handle(), second.ID.Handle()))
	a.Body = fmt.Sprintf(`{"sessionHandles":[%q]}`, second.ID.Handle())
	r.Expect("nothing but it", a, 503, strings.Replace(apitest.Unavailable, `"message":"Service Unavailable"`, `"message":"stuck"`, 1))
}
