package daemon

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// addUser creates a user with a password in the realm.
func (s *testServer) addUser(name, password string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPost, alphaPath+"/users?_action=create", `{"username":"`+name+`","userpassword":"`+password+`"}`, s.operatorHeader()...)
}

// putUser changes a user of the realm.
func (s *testServer) putUser(name, body string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPut, alphaPath+"/users/"+name, body, s.operatorHeader()...)
}

// loginAs logs a user of the realm in.
func (s *testServer) loginAs(tree, name, password string, headers ...string) apiResponse {
	s.t.Helper()
	return s.begin(tree, append([]string{"X-OpenAM-Username", name, "X-OpenAM-Password", password}, headers...)...)
}

const (
	firstPassword  = "Correct-Horse-7"
	secondPassword = "Another-Horse-8"
)

// passwordEffects returns the tests for the password policy settings.
func passwordEffects() map[string]func(*testing.T, *testServer) {
	refuses := func(setting, password, says string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			s.set(realm.DocumentSojourn, `{}`)
			if a := s.addUser("ruled", firstPassword); a.status != http.StatusCreated {
				t.Fatalf("%d %s", a.status, a.text)
			}
			t.Cleanup(func() { s.do(http.MethodDelete, alphaPath+"/users/ruled", "", s.operatorHeader()...) })
			change := `{"userpassword":"` + password + `"}`
			for _, a := range []apiResponse{s.addUser("another", password), s.putUser("ruled", change)} {
				if a.status != http.StatusBadRequest || !strings.Contains(a.text, says) || strings.Contains(a.text, password) {
					t.Errorf("by default: %d %s", a.status, a.text)
				}
			}
			s.set(realm.DocumentSojourn, setting)
			if a := s.putUser("ruled", change); a.status != http.StatusOK {
				t.Errorf("with the setting: %d %s", a.status, a.text)
			}
		}
	}
	return map[string]func(*testing.T, *testServer){
		"sojourn passwords.minimumLength": refuses(`{"passwords":{"minimumLength":6}}`, "7Horses", "at least 8 characters"),
		"sojourn passwords.refuseCommon":  refuses(`{"passwords":{"refuseCommon":false}}`, "trustno1", "common password"),
		"sojourn passwords.restrictFirst": showFirstPasswordSetting,
		"sojourn passwords.keepSessions": func(t *testing.T, s *testServer) {
			s.set(realm.DocumentSojourn, `{"passwords":{"keepSessions":true}}`)
			s.addUser("stays", firstPassword)
			t.Cleanup(func() { s.do(http.MethodDelete, alphaPath+"/users/stays", "", s.operatorHeader()...) })
			token := s.loginAs("", "stays", firstPassword).field(t, "tokenId")
			if a := s.putUser("stays", `{"userpassword":"`+secondPassword+`"}`); a.status != http.StatusOK || !s.valid(token) {
				t.Errorf("%d %s; valid: %t", a.status, a.text, s.valid(token))
			}
			s.set(realm.DocumentSojourn, `{}`)
			if a := s.putUser("stays", `{"userpassword":"`+firstPassword+`"}`); a.status != http.StatusOK || s.valid(token) {
				t.Errorf("by default: %d %s; valid: %t", a.status, a.text, s.valid(token))
			}
		},
	}
}

// addRememberMeJourneys stores two journeys: Remember, which sets and accepts a remember-me cookie, and Renew, which changes
// a user's password.
func (s *testServer) addRememberMeJourneys() {
	s.t.Helper()
	const (
		cookie, name, password = "70000000-0000-4000-8000-000000000001", "70000000-0000-4000-8000-000000000002", "70000000-0000-4000-8000-000000000003"
		check, set, next       = "70000000-0000-4000-8000-000000000004", "70000000-0000-4000-8000-000000000005", "70000000-0000-4000-8000-000000000006"
		store                  = "70000000-0000-4000-8000-000000000007"
		success                = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
		failure                = "e301438c-0bd0-429c-ab0c-66126501069a"
	)
	for id, kind := range map[string]string{
		cookie: "PersistentCookieDecisionNode", name: "UsernameCollectorNode", password: "PasswordCollectorNode", check: "DataStoreDecisionNode",
		set: "SetPersistentCookieNode", next: "ValidatedPasswordNode", store: "PatchObjectNode",
	} {
		s.putNode(id, kind, "{}")
	}
	at := func(id, kind, connections string) string {
		return `"` + id + `":{"nodeType":"` + kind + `","displayName":"` + kind + `","connections":{` + connections + `}}`
	}
	s.putJourney("Remember", `{"entryNodeId":"`+cookie+`","nodes":{`+strings.Join([]string{
		at(cookie, "PersistentCookieDecisionNode", `"true":"`+success+`","false":"`+name+`"`),
		at(name, "UsernameCollectorNode", `"outcome":"`+password+`"`),
		at(password, "PasswordCollectorNode", `"outcome":"`+check+`"`),
		at(check, "DataStoreDecisionNode", `"true":"`+set+`","false":"`+failure+`"`),
		at(set, "SetPersistentCookieNode", `"outcome":"`+success+`"`),
	}, ",")+`}}`)
	s.putJourney("Renew", `{"entryNodeId":"`+name+`","nodes":{`+strings.Join([]string{
		at(name, "UsernameCollectorNode", `"outcome":"`+next+`"`),
		at(next, "ValidatedPasswordNode", `"outcome":"`+store+`"`),
		at(store, "PatchObjectNode", `"PATCHED":"`+success+`","FAILURE":"`+failure+`"`),
	}, ",")+`}}`)
}

// Every action that ends a user's sessions also revokes the remember-me cookie. A later login gets a new, valid
// cookie.
func TestRememberMeCookieIsRevokedWithSessions(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.addRememberMeJourneys()
	operator := s.operatorHeader()
	own := func(name string) apiResponse {
		token := s.loginAs("", name, firstPassword).field(t, "tokenId")
		a := s.do(http.MethodPost, alphaPath+"/users/"+name+"?_action=changePassword",
			`{"currentpassword":"`+firstPassword+`","userpassword":"`+secondPassword+`"}`, "iPlanetDirectoryPro", token)
		if !s.valid(token) {
			t.Error("the session in which the password was changed has ended")
		}
		return a
	}
	for name, tt := range map[string]struct {
		end      func(name string) apiResponse
		password string // afterwards
		closes   bool
	}{
		"password": {func(name string) apiResponse { return s.putUser(name, `{"userpassword":"`+secondPassword+`"}`) }, secondPassword, false},
		"changed":  {own, secondPassword, false},
		"journey": {func(name string) apiResponse {
			return s.reply(s.reply(s.reply(s.begin("Renew"), name), secondPassword), firstPassword)
		}, secondPassword, false},
		"ended": {func(name string) apiResponse {
			return s.do(http.MethodPost, alphaPath+"/sessions?_action=logoutByUser", `{"username":"`+name+`"}`, operator...)
		}, firstPassword, false},
		"closed": {func(name string) apiResponse {
			s.putUser(name, `{"inetUserStatus":"Inactive"}`)
			return s.putUser(name, `{"inetUserStatus":"Active"}`)
		}, firstPassword, true},
		"imported": {func(name string) apiResponse {
			lines := `{"username":"` + name + `","inetUserStatus":["Inactive"]}` + "\n"
			s.do(http.MethodPost, alphaPath+"/users?_action=import&overwrite=true", lines, operator...)
			return s.putUser(name, `{"inetUserStatus":"Active"}`)
		}, firstPassword, true},
	} {
		t.Run(name, func(t *testing.T) {
			if a := s.addUser(name, firstPassword); a.status != http.StatusCreated {
				t.Fatalf("%d %s", a.status, a.text)
			}
			again := func(a apiResponse) bool {
				t.Helper()
				cookie, _, _ := strings.Cut(a.cookie("session-jwt="), ";")
				if cookie == "" {
					t.Fatalf("no cookie: %d %s", a.status, a.text)
				}
				return s.begin("Remember", "Cookie", cookie).field(t, "tokenId") != ""
			}
			a := s.loginAs("Remember", name, firstPassword)
			if token := a.field(t, "tokenId"); !s.valid(token) || !again(a) {
				t.Fatalf("the session or the remember-me cookie is not valid: %d %s", a.status, a.text)
			}
			if ended := tt.end(name); ended.status != http.StatusOK {
				t.Fatalf("%d %s", ended.status, ended.text)
			}
			if s.valid(a.field(t, "tokenId")) || again(a) {
				t.Errorf("the session is valid: %t, the cookie is valid: %t; want neither", s.valid(a.field(t, "tokenId")), again(a))
			}
			if tt.closes { // the checks of a later login are skipped if the account was disabled
				return
			}
			next := s.loginAs("Remember", name, tt.password)
			if !again(next) {
				t.Fatal("a login right after the revocation did not get a valid remember-me cookie")
			}
			jar, _, _ := strings.Cut(next.cookie("session-jwt="), ";")
			out := s.do(http.MethodPost, alphaPath+"/sessions?_action=logout", "{}", "Cookie", jar+"; iPlanetDirectoryPro="+next.field(t, "tokenId"))
			if out.status != http.StatusOK || again(next) {
				t.Errorf("after a logout, a copy of the cookie is valid: %t, %d %s", again(next), out.status, out.text)
			}
		})
	}
}

// A wrong current password in changePassword counts toward the realm's lockout, like a failed login.
func TestChangePasswordCountsTowardLockout(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":3,"lockoutDuration":5}}`)
	s.addUser("guessed", firstPassword)
	token := s.loginAs("", "guessed", firstPassword).field(t, "tokenId")
	change := func(old string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/users/guessed?_action=changePassword",
			`{"currentpassword":"`+old+`","userpassword":"`+secondPassword+`"}`, "iPlanetDirectoryPro", token)
	}
	for range 3 {
		if a := change("Wrong-Horse-1"); a.status != http.StatusForbidden || !strings.Contains(a.text, "password is wrong") {
			t.Errorf("%d %s", a.status, a.text)
		}
	}
	if a := change(firstPassword); a.status != http.StatusForbidden || !strings.Contains(a.text, "locked") {
		t.Errorf("the correct password after three wrong ones: %d %s, want 403 and a locked account", a.status, a.text)
	}
}

func TestOpenIDLogoutRevokesTheRememberMeCookie(t *testing.T) {
	testenv.SkipUnlessSlow(t, "generates RSA keys")
	t.Parallel()
	s := newTestServer(t)
	s.configureProvider(`{` + skipConsentSetting + `}`)
	token, cookie := s.loginWithCookie("ann")
	issued := s.exchange(url.Values{"grant_type": {"authorization_code"}, "redirect_uri": {appRedirectURI}, "code": s.authorize(token).Query()["code"]})
	logout := must(http.NewRequestWithContext(t.Context(), http.MethodGet, s.base+"/oauth2/alpha/connect/endSession?id_token_hint="+issued.field(t, "id_token"), nil))
	logout.Header.Set("Cookie", cookie+"; iPlanetDirectoryPro="+token)
	wantResponse(t, "the logout", s.send(logout), http.StatusNoContent, "")
	wantResponse(t, "a copy of the cookie", s.begin("Remember", "Cookie", cookie), http.StatusOK, "NameCallback")
}
