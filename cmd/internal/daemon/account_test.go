package daemon

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

// recalled adds a user and logs the user in with a persistent cookie instead of a password. It returns the session
// token and the cookie.
func (s *site) recalled(name string) (token, cookie string) {
	s.t.Helper()
	s.remembering()
	if a := s.add(name, firstPassword); a.status != http.StatusCreated {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	s.t.Cleanup(func() { s.do(http.MethodDelete, below+"/users/"+name, "", s.operator()...) })
	cookie, _, _ = strings.Cut(s.enter("Remember", name, firstPassword).cookie("session-jwt="), ";")
	return s.begin("Remember", "Cookie", cookie).member(s.t, "tokenId"), cookie
}

// resets sends the request with which a user removes all of their own WebAuthn devices, and returns the response.
func (s *site) resets(name, token string) answered {
	s.t.Helper()
	return s.do(http.MethodPost, below+"/users/"+name+"/devices/2fa/webauthn?_action=reset", "{}", "iPlanetDirectoryPro", token)
}

// accountEffects returns the tests for the settings that control what users may do with their own account.
func accountEffects() map[string]func(*testing.T, *site) {
	// takes checks that a self-service request is forbidden by default and allowed with the setting.
	takes := func(method, body, setting string) func(*testing.T, *site) {
		return func(t *testing.T, s *site) {
			s.add("owner", firstPassword)
			t.Cleanup(func() { s.do(http.MethodDelete, below+"/users/owner", "", s.operator()...) })
			token := s.enter("", "owner", firstPassword).member(t, "tokenId")
			do := func() answered { return s.do(method, below+"/users/owner", body, "iPlanetDirectoryPro", token) }
			if a := do(); a.status != http.StatusForbidden {
				t.Errorf("by default: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, setting)
			if a := do(); a.status != http.StatusOK {
				t.Errorf("with the setting: %d %s", a.status, a.text)
			}
		}
	}
	return map[string]func(*testing.T, *site){
		"sojourn account.notifications": showNotificationsSetting,
		"sojourn account.uniqueEmail":   showUniqueEmailSetting,

		"sojourn account.attributes": takes(http.MethodPut, `{"mail":"o@example.com"}`, `{"account":{"attributes":["mail"]}}`),
		"sojourn account.deletion":   takes(http.MethodDelete, "", `{"account":{"deletion":true}}`),
		"sojourn account.freshLogin": func(t *testing.T, s *site) {
			token, _ := s.recalled("recalled")
			if a := s.resets("recalled", token); a.status != http.StatusForbidden || a.member(t, "detail", "freshLogin") != "true" {
				t.Errorf("by default: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, `{"account":{"freshLogin":0}}`)
			if a := s.resets("recalled", token); a.status != http.StatusOK {
				t.Errorf("with the setting: %d %s", a.status, a.text)
			}
		},
	}
}

// A user who was logged in by a persistent cookie may make sensitive changes after a login with ForceAuth, but not
// after a journey that asks for no credential. The same applies to client-side sessions.
func TestFreshLogin(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, clientSide := range []string{"false", "true"} {
		s.set(realm.DocumentAuthentication, `{"general":{"statelessSessionsEnabled":`+clientSide+`}}`)
		name := "fresh-" + clientSide
		token, cookie := s.recalled(name)
		s.node("70000000-0000-4000-8000-000000000008", "SessionDataNode", `{"sessionDataKey":"UserToken","sharedStateKey":"username"}`)
		s.tree("Nothing", `{"entryNodeId":"70000000-0000-4000-8000-000000000008","nodes":{"70000000-0000-4000-8000-000000000008":{"nodeType":"SessionDataNode",`+
			`"displayName":"Who?","connections":{"outcome":"70e691a5-1e33-4ac3-a356-e7b6d60d92e0"}}}}`)
		again := func(tree string, headers ...string) string {
			t.Helper()
			path := below + "/authenticate?authIndexType=service&ForceAuth=true&authIndexValue=" + tree
			a := s.do(http.MethodPost, path, "", append(headers, "Cookie", cookie+"; iPlanetDirectoryPro="+token)...)
			if token = a.member(t, "tokenId"); token == "" {
				t.Fatalf("%d %s", a.status, a.text)
			}
			return token
		}
		if a := s.resets(name, again("Nothing")); a.status != http.StatusForbidden {
			t.Errorf("after a journey that asks for no credential: %d %s", a.status, a.text)
		}
		if a := s.resets(name, again("Remember", "X-OpenAM-Username", name, "X-OpenAM-Password", firstPassword)); a.status != http.StatusOK {
			t.Errorf("after a login: %d %s", a.status, a.text)
		}
		if a := s.resets(name, again("Nothing")); a.status != http.StatusOK {
			t.Errorf("after a login and then a journey that asks for no credential: %d %s", a.status, a.text)
		}
	}
}

// A user who signs out of all other sessions keeps the current session, which does not count as a fresh login.
// Browsers that have a remember-me cookie must enter the password again.
func TestLogoutOthers(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, clientSide := range []string{"false", "true"} {
		s.set(realm.DocumentAuthentication, `{"general":{"statelessSessionsEnabled":`+clientSide+`}}`)
		name := "others-" + clientSide
		other, cookie := s.recalled(name)
		own := s.begin("Remember", "Cookie", cookie).member(t, "tokenId")
		a := s.do(http.MethodPost, below+"/users/"+name+"?_action=logoutOthers", "{}", "iPlanetDirectoryPro", own)
		if a.status != http.StatusOK || a.member(t, "tokenId") != "" != (clientSide == "true") {
			t.Fatalf("%d %s", a.status, a.text)
		}
		if next := a.member(t, "tokenId"); next != "" {
			own = next
		}
		if a := s.resets(name, other); a.status != http.StatusUnauthorized {
			t.Errorf("the other session: %d %s", a.status, a.text)
		}
		if a := s.resets(name, own); a.status != http.StatusForbidden {
			t.Errorf("the current session, whose user has entered no credential: %d %s, want 403", a.status, a.text)
		}
		if a := s.begin("Remember", "Cookie", cookie); a.member(t, "tokenId") != "" {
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
	s := newSite(t)
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":2,"lockoutDuration":5}}`)
	s.node(check, "IdentityStoreDecisionNode", "{}")
	s.node(anyone, "ZeroPageLoginNode", "{}")
	s.tree("Store", `{"entryNodeId":"`+anyone+`","nodes":{
		"`+anyone+`":{"nodeType":"ZeroPageLoginNode","displayName":"Headers","connections":{"true":"`+check+`","false":"`+check+`"}},
		"`+check+`":{"nodeType":"IdentityStoreDecisionNode","displayName":"Check","connections":{"TRUE":"`+success+`",
			"FALSE":"e301438c-0bd0-429c-ab0c-66126501069a","LOCKED":"e301438c-0bd0-429c-ab0c-66126501069a","CANCELLED":"e301438c-0bd0-429c-ab0c-66126501069a","EXPIRED":"e301438c-0bd0-429c-ab0c-66126501069a"}}}}`)
	s.node(askless, "DataStoreDecisionNode", "{}")
	s.tree("Askless", `{"entryNodeId":"`+anyone+`","nodes":{
		"`+anyone+`":{"nodeType":"ZeroPageLoginNode","displayName":"Headers","connections":{"true":"`+askless+`","false":"`+askless+`"}},
		"`+askless+`":{"nodeType":"DataStoreDecisionNode","displayName":"Check","connections":{"true":"`+success+`","false":"e301438c-0bd0-429c-ab0c-66126501069a"}}}}`)
	marked := func(name string) (token string) {
		t.Helper()
		s.add(name, "Forgotten-Horse-1")
		token = s.enter("", name, "Forgotten-Horse-1").member(t, "tokenId")
		a := s.do(http.MethodPut, below+"/users/"+name+"?keepSessions=true", `{"userpassword":"`+firstPassword+`","pwdReset":"TRUE"}`, s.operator()...)
		if a.status != http.StatusOK {
			t.Fatalf("%d %s", a.status, a.text)
		}
		return token
	}
	marked("asked")
	for range 3 {
		a := s.enter("Askless", "asked", firstPassword)
		if a.status != http.StatusUnauthorized || a.header.Get("Sojourn-Reason") != "expired" {
			t.Fatalf("with a journey that cannot ask for a new password: %d %s %q", a.status, a.text, a.header.Get("Sojourn-Reason"))
		}
	}
	if why := s.latest().Reason; why != "the password must be changed" {
		t.Errorf("the login history has the reason %q", why)
	}
	a := s.enter("Store", "asked", firstPassword)
	if !strings.Contains(a.text, "PASSWORD MUST BE RESET.") {
		t.Errorf("with a journey that can ask for a new password: %d %s", a.status, a.text)
	}
	if a = s.reply(a, firstPassword, secondPassword, secondPassword, "0"); a.member(t, "tokenId") == "" {
		t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.enter("", "asked", secondPassword); a.status != http.StatusOK {
		t.Errorf("afterwards: %d %s", a.status, a.text)
	}
	change := `{"currentpassword":"` + firstPassword + `","userpassword":"` + secondPassword + `"}`
	if a := s.do(http.MethodPost, below+"/users/signedin?_action=changePassword", change, "iPlanetDirectoryPro", marked("signedin")); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.enter("", "signedin", secondPassword); a.status != http.StatusOK {
		t.Errorf("after changePassword: %d %s", a.status, a.text)
	}
}
