package daemon

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

// loginWithCookie adds a user and logs the user in with a persistent cookie instead of a password. It returns the session
// token and the cookie.
func (s *testServer) loginWithCookie(name string) (token, cookie string) {
	s.t.Helper()
	s.addRememberMeJourneys()
	if a := s.addUser(name, firstPassword); a.status != http.StatusCreated {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	s.t.Cleanup(func() { s.do(http.MethodDelete, alphaPath+"/users/"+name, "", s.operatorHeader()...) })
	cookie, _, _ = strings.Cut(s.loginAs("Remember", name, firstPassword).cookie("session-jwt="), ";")
	return s.begin("Remember", "Cookie", cookie).field(s.t, "tokenId"), cookie
}

// resetPasskeys sends the request with which a user removes all of their own WebAuthn devices, and returns the response.
func (s *testServer) resetPasskeys(name, token string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPost, alphaPath+"/users/"+name+"/devices/2fa/webauthn?_action=reset", "{}", "iPlanetDirectoryPro", token)
}

// accountEffects returns the tests for the settings that control what users may do with their own account.
func accountEffects() map[string]func(*testing.T, *testServer) {
	// takes checks that a self-service request is forbidden by default and allowed with the setting.
	takes := func(method, body, setting string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			s.addUser("owner", firstPassword)
			t.Cleanup(func() { s.do(http.MethodDelete, alphaPath+"/users/owner", "", s.operatorHeader()...) })
			token := s.loginAs("", "owner", firstPassword).field(t, "tokenId")
			do := func() apiResponse { return s.do(method, alphaPath+"/users/owner", body, "iPlanetDirectoryPro", token) }
			if a := do(); a.status != http.StatusForbidden {
				t.Errorf("by default: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, setting)
			if a := do(); a.status != http.StatusOK {
				t.Errorf("with the setting: %d %s", a.status, a.text)
			}
		}
	}
	return map[string]func(*testing.T, *testServer){
		"sojourn account.notifications": showNotificationsSetting,
		"sojourn account.uniqueEmail":   showUniqueEmailSetting,

		"sojourn account.attributes": takes(http.MethodPut, `{"mail":"o@example.com"}`, `{"account":{"attributes":["mail"]}}`),
		"sojourn account.deletion":   takes(http.MethodDelete, "", `{"account":{"deletion":true}}`),
		"sojourn account.freshLogin": func(t *testing.T, s *testServer) {
			token, _ := s.loginWithCookie("recalled")
			if a := s.resetPasskeys("recalled", token); a.status != http.StatusForbidden || a.field(t, "detail", "freshLogin") != "true" {
				t.Errorf("by default: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, `{"account":{"freshLogin":0}}`)
			if a := s.resetPasskeys("recalled", token); a.status != http.StatusOK {
				t.Errorf("with the setting: %d %s", a.status, a.text)
			}
		},
	}
}

// A user who was logged in by a persistent cookie may make sensitive changes after a login with ForceAuth, but not
// after a journey that asks for no credential. The same applies to client-side sessions.
func TestFreshLogin(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	for _, clientSide := range []string{"false", "true"} {
		s.set(realm.DocumentAuthentication, `{"general":{"statelessSessionsEnabled":`+clientSide+`}}`)
		name := "fresh-" + clientSide
		token, cookie := s.loginWithCookie(name)
		s.putNode("70000000-0000-4000-8000-000000000008", "SessionDataNode", `{"sessionDataKey":"UserToken","sharedStateKey":"username"}`)
		s.putJourney("Nothing", `{"entryNodeId":"70000000-0000-4000-8000-000000000008","nodes":{"70000000-0000-4000-8000-000000000008":{"nodeType":"SessionDataNode",`+
			`"displayName":"Who?","connections":{"outcome":"70e691a5-1e33-4ac3-a356-e7b6d60d92e0"}}}}`)
		again := func(tree string, headers ...string) string {
			t.Helper()
			path := alphaPath + "/authenticate?authIndexType=service&ForceAuth=true&authIndexValue=" + tree
			a := s.do(http.MethodPost, path, "", append(headers, "Cookie", cookie+"; iPlanetDirectoryPro="+token)...)
			if token = a.field(t, "tokenId"); token == "" {
				t.Fatalf("%d %s", a.status, a.text)
			}
			return token
		}
		if a := s.resetPasskeys(name, again("Nothing")); a.status != http.StatusForbidden {
			t.Errorf("after a journey that asks for no credential: %d %s", a.status, a.text)
		}
		if a := s.resetPasskeys(name, again("Remember", "X-OpenAM-Username", name, "X-OpenAM-Password", firstPassword)); a.status != http.StatusOK {
			t.Errorf("after a login: %d %s", a.status, a.text)
		}
		if a := s.resetPasskeys(name, again("Nothing")); a.status != http.StatusOK {
			t.Errorf("after a login and then a journey that asks for no credential: %d %s", a.status, a.text)
		}
	}
}

// A user who signs out of all other sessions keeps the current session, which does not count as a fresh login.
// Browsers that have a remember-me cookie must enter the password again.
func TestLogoutOthers(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	for _, clientSide := range []string{"false", "true"} {
		s.set(realm.DocumentAuthentication, `{"general":{"statelessSessionsEnabled":`+clientSide+`}}`)
		name := "others-" + clientSide
		other, cookie := s.loginWithCookie(name)
		own := s.begin("Remember", "Cookie", cookie).field(t, "tokenId")
		a := s.do(http.MethodPost, alphaPath+"/users/"+name+"?_action=logoutOthers", "{}", "iPlanetDirectoryPro", own)
		if a.status != http.StatusOK || a.field(t, "tokenId") != "" != (clientSide == "true") {
			t.Fatalf("%d %s", a.status, a.text)
		}
		if next := a.field(t, "tokenId"); next != "" {
			own = next
		}
		if a := s.resetPasskeys(name, other); a.status != http.StatusUnauthorized {
			t.Errorf("the other session: %d %s", a.status, a.text)
		}
		if a := s.resetPasskeys(name, own); a.status != http.StatusForbidden {
			t.Errorf("the current session, whose user has entered no credential: %d %s, want 403", a.status, a.text)
		}
		if a := s.begin("Remember", "Cookie", cookie); a.field(t, "tokenId") != "" {
			t.Errorf("the remember-me cookie still logs the user in: %d %s", a.status, a.text)
		}
	}
}

// A user who must change their password is asked for a new one if the journey can ask. Other journeys refuse the
// login without counting a failure. A new password clears the requirement, whether it is set in a journey or with
// changePassword.
func TestPasswordThatMustBeChanged(t *testing.T) {
	t.Parallel()
	const check, askless = "70000000-0000-4000-8000-000000000009", "70000000-0000-4000-8000-000000000010"
	s := newTestServer(t)
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":2,"lockoutDuration":5}}`)
	s.putNode(check, "IdentityStoreDecisionNode", "{}")
	s.putNode(usernameNodeID, "ZeroPageLoginNode", "{}")
	s.putJourney("Store", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"ZeroPageLoginNode","displayName":"Headers","connections":{"true":"`+check+`","false":"`+check+`"}},
		"`+check+`":{"nodeType":"IdentityStoreDecisionNode","displayName":"Check","connections":{"TRUE":"`+success+`",
			"FALSE":"e301438c-0bd0-429c-ab0c-66126501069a","LOCKED":"e301438c-0bd0-429c-ab0c-66126501069a","CANCELLED":"e301438c-0bd0-429c-ab0c-66126501069a","EXPIRED":"e301438c-0bd0-429c-ab0c-66126501069a"}}}}`)
	s.putNode(askless, "DataStoreDecisionNode", "{}")
	s.putJourney("Askless", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"ZeroPageLoginNode","displayName":"Headers","connections":{"true":"`+askless+`","false":"`+askless+`"}},
		"`+askless+`":{"nodeType":"DataStoreDecisionNode","displayName":"Check","connections":{"true":"`+success+`","false":"e301438c-0bd0-429c-ab0c-66126501069a"}}}}`)
	marked := func(name string) (token string) {
		t.Helper()
		s.addUser(name, "Forgotten-Horse-1")
		token = s.loginAs("", name, "Forgotten-Horse-1").field(t, "tokenId")
		a := s.do(http.MethodPut, alphaPath+"/users/"+name+"?keepSessions=true", `{"userpassword":"`+firstPassword+`","pwdReset":"TRUE"}`, s.operatorHeader()...)
		if a.status != http.StatusOK {
			t.Fatalf("%d %s", a.status, a.text)
		}
		return token
	}
	marked("asked")
	for range 3 {
		a := s.loginAs("Askless", "asked", firstPassword)
		if a.status != http.StatusUnauthorized || a.header.Get("Sojourn-Reason") != "expired" {
			t.Fatalf("with a journey that cannot ask for a new password: %d %s %q", a.status, a.text, a.header.Get("Sojourn-Reason"))
		}
	}
	if why := s.latestLogin().Reason; why != "the password must be changed" {
		t.Errorf("the login history has the reason %q", why)
	}
	a := s.loginAs("Store", "asked", firstPassword)
	if !strings.Contains(a.text, "PASSWORD MUST BE RESET.") {
		t.Errorf("with a journey that can ask for a new password: %d %s", a.status, a.text)
	}
	if a = s.reply(a, firstPassword, secondPassword, secondPassword, "0"); a.field(t, "tokenId") == "" {
		t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.loginAs("", "asked", secondPassword); a.status != http.StatusOK {
		t.Errorf("afterwards: %d %s", a.status, a.text)
	}
	change := `{"currentpassword":"` + firstPassword + `","userpassword":"` + secondPassword + `"}`
	if a := s.do(http.MethodPost, alphaPath+"/users/signedin?_action=changePassword", change, "iPlanetDirectoryPro", marked("signedin")); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.loginAs("", "signedin", secondPassword); a.status != http.StatusOK {
		t.Errorf("after changePassword: %d %s", a.status, a.text)
	}
}
