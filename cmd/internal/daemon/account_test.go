package daemon

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

// recalled adds a user and lets that one in without a password, by a persistent cookie.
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

// resets is what somebody is answered who removes all own devices.
func (s *site) resets(name, token string) answered {
	s.t.Helper()
	return s.do(http.MethodPost, below+"/users/"+name+"/devices/2fa/webauthn?_action=reset", "{}", "iPlanetDirectoryPro", token)
}

// accountEffects are those of what people may do with their own account.
func accountEffects() map[string]func(*testing.T, *site) {
	// takes shows that somebody may do something to the own account with a setting alone.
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

// Who was let in by a persistent cookie does what matters after a login with ForceAuth, and not
// after a journey that asks for nothing; so it is for sessions that their holders keep.
func TestFreshLogin(t *testing.T) {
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
			t.Errorf("after a journey that asks for nothing: %d %s", a.status, a.text)
		}
		if a := s.resets(name, again("Remember", "X-OpenAM-Username", name, "X-OpenAM-Password", firstPassword)); a.status != http.StatusOK {
			t.Errorf("after a login: %d %s", a.status, a.text)
		}
		if a := s.resets(name, again("Nothing")); a.status != http.StatusOK {
			t.Errorf("and another journey: %d %s", a.status, a.text)
		}
	}
}

// Who signs out everywhere else keeps this session, which is no new login, and browsers that remember one ask for
// the password again.
func TestLogoutOthers(t *testing.T) {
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
			t.Errorf("the own one, of somebody who has shown nothing: %d %s", a.status, a.text)
		}
		if a := s.begin("Remember", "Cookie", cookie); a.member(t, "tokenId") != "" {
			t.Errorf("a browser that remembers: %d %s", a.status, a.text)
		}
	}
}

// Who must change the password is asked for another one where the tree can ask, and refused
// where it cannot, without a failure that counts; a new one ends that, whoever takes it.
func TestPasswordThatMustBeChanged(t *testing.T) {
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
			t.Fatalf("by a tree that cannot ask: %d %s %q", a.status, a.text, a.header.Get("Sojourn-Reason"))
		}
	}
	if why := s.latest().Reason; why != "the password must be changed" {
		t.Errorf("operators are told %q", why)
	}
	a := s.enter("Store", "asked", firstPassword)
	if !strings.Contains(a.text, "PASSWORD MUST BE RESET.") {
		t.Errorf("by a tree that can ask: %d %s", a.status, a.text)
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
