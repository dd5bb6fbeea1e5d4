package admin_test

import (
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"sojourn/http/api/admin"
	"sojourn/http/api/apitest"
)

func TestBackup(t *testing.T) {
	r := apitest.New(t)
	r.BackupData = []byte("a backup")
	w := r.Do(apitest.Request{Method: "GET", Path: "/global-config/sojourn/backup", Header: apitest.Bearer(apitest.OperatorToken)})
	if w.Code != 200 || w.Body.String() != "a backup" || w.Header().Get("Content-Type") != "application/octet-stream" {
		t.Errorf("%d %s %v", w.Code, w.Body, w.Header())
	}
	r.Expect("restore", apitest.Request{Path: "/global-config/sojourn/backup", Body: "another", Header: apitest.Bearer(apitest.OperatorToken)}, 200, `{"success":true}`)
	if string(r.BackupData) != "another" {
		t.Errorf("restored %q", r.BackupData)
	}
	r.Expect("too large", apitest.Request{Path: "/global-config/sojourn/backup", Body: "large", Header: apitest.Bearer(apitest.OperatorToken)}, 400,
		`{"code":400,"reason":"Bad Request","message":"a thing of 2 bytes is larger than the store takes: at most 1","detail":{"code":"invalid"}}`)
	r.Expect("no backup", apitest.Request{Path: "/global-config/sojourn/backup", Body: "cut", Header: apitest.Bearer(apitest.OperatorToken)}, 400,
		`{"code":400,"reason":"Bad Request","message":"not a whole backup","detail":{"code":"invalid"}}`)
	r.HealthErr = errors.New("no room")
	if w := r.Do(apitest.Request{Method: "GET", Path: "/global-config/sojourn/backup", Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 500 || strings.Contains(w.Body.String(), "room") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func TestServerInfo(t *testing.T) {
	r := apitest.New(t)
	user, _ := r.Login("/alpha", "demo")
	r.Expect("settings", apitest.Request{Method: "GET", Path: "/realms/root/realms/alpha/serverinfo/*", Version: "1.1"}, 200,
		`{"_id":"*","_rev":"#","domains":[],"protectedUserAttributes":[],"cookieName":"iPlanetDirectoryPro","secureCookie":false,`+
			`"forgotPassword":"false","forgotUsername":"false","kbaEnabled":"false","selfRegistration":"false","lang":"en-US","successfulUserRegistrationDestination":"default",`+
			`"socialImplementations":[],"referralsEnabled":"false","zeroPageLogin":{"enabled":false,"refererWhitelist":[],"allowedWithoutReferer":true},`+
			`"realm":"/alpha","xuiUserSessionValidationEnabled":true,"fileBasedConfiguration":false,"userIdAttributes":[]}`)
	r.Expect("version, by a stranger", apitest.Request{Method: "GET", Path: "/serverinfo/version"}, 403, `{"code":403,"reason":"Forbidden","message":"No session for request."}`)
	r.Expect("version", apitest.Request{Method: "GET", Path: "/serverinfo/version", Version: "1.0", Cookie: user}, 200,
		`{"_id":"version","_rev":"#","version":"8.0.1","fullVersion":"Sojourn 0.1.0 (PingAM 8.0.1 compatible) Build abc (2026-March-01 12:00)","revision":"abc","date":"2026-March-01 12:00"}`)
	r.Expect("domains", apitest.Request{Method: "GET", Path: "/serverinfo/cookieDomains"}, 200, `{"_id":"cookieDomains","_rev":"#","domains":[]}`)
	r.Expect("nonsense", apitest.Request{Method: "GET", Path: "/serverinfo/x"}, 404, `{"code":404,"reason":"Not Found","message":"Resource 'x' not found"}`)
	for _, state := range []string{"live", "ready"} {
		r.HealthErr = nil
		if w := r.Do(apitest.Request{Method: "GET", Path: "/health/" + state}); w.Code != 200 || w.Body.Len() != 0 || w.Header().Get("Content-Length") != "0" || w.Header().Get("Content-Api-Version") != "resource=1.0" {
			t.Errorf("%s: %d %v", state, w.Code, w.Header())
		}
		r.HealthErr = errors.New("no quorum")
		if w := r.Do(apitest.Request{Method: "GET", Path: "/health/" + state}); w.Code != 503 || w.Body.Len() != 0 {
			t.Errorf("%s: %d %s", state, w.Code, w.Body)
		}
	}
	for well, status := range map[error]int{nil: 200, errors.New("x"): 503} {
		r.HealthErr = well
		w := httptest.NewRecorder()
		admin.IsAliveHandler(r)(w, nil)
		if w.Code != status || strings.Contains(w.Body.String(), "Server is ALIVE") != (well == nil) {
			t.Errorf("isAlive: %d %s", w.Code, w.Body)
		}
	}
}
