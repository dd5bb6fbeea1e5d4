package daemon

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const totpSecret = "3132333435363738393031323334353637383930"

// addTemporaryUser adds a user with firstPassword and some attributes, until the test ends.
func (s *testServer) addTemporaryUser(name, attributes string) {
	s.t.Helper()
	s.addUser(name, firstPassword)
	s.t.Cleanup(func() { s.do(http.MethodDelete, alphaPath+"/users/"+name, "", s.operatorHeader()...) })
	if a := s.putUser(name, attributes); a.status != http.StatusOK {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
}

// addUserWithApp adds a user who has an authenticator app with totpSecret.
func (s *testServer) addUserWithApp(name string) {
	s.t.Helper()
	s.addTemporaryUser(name, "{}")
	app := map[string][]string{string(factor.OATH): {`{"uuid":"1","sharedSecret":"` + totpSecret + `"}`}}
	if _, err := s.store.UpdateIdentity(s.context(), alphaRealm, name, identity.SetAttributes{Attributes: app}); err != nil {
		s.t.Fatal(err)
	}
}

func currentCode() string {
	return factor.Generator{Secret: totpSecret}.TOTPCode(time.Now(), 30*time.Second)
}

// loginResult signs a user in with the password, and returns what the server does next.
func (s *testServer) loginResult(journey, name string) string {
	s.t.Helper()
	a := s.reply(s.begin(journey), name, firstPassword)
	switch {
	case a.field(s.t, "tokenId") != "":
		return "session"
	case strings.Contains(a.text, "otpauth://"):
		return "enrollment"
	case strings.Contains(a.text, "Enter verification code"):
		return "code"
	}
	return a.text
}

func (s *testServer) wantLogin(journey, name, want string) {
	s.t.Helper()
	if got := s.loginResult(journey, name); got != want {
		s.t.Errorf("%s in %s gets %s, want %s", name, journey, got, want)
	}
}

// addPasswordJourney adds a journey that checks only the password. With YAML's node IDs and the name of a
// built-in journey, the server takes it for that journey.
func (s *testServer) addPasswordJourney(name string) {
	s.t.Helper()
	id := func(node string) string { return string(tree.DerivedID(name, node)) }
	s.putNode(id("Name"), "UsernameCollectorNode", "{}")
	s.putNode(id("Password"), "PasswordCollectorNode", "{}")
	s.putNode(id("Page"), "PageNode", `{"nodes":[{"_id":"`+id("Name")+`","nodeType":"UsernameCollectorNode"},{"_id":"`+id("Password")+`","nodeType":"PasswordCollectorNode"}]}`)
	s.putNode(id("Check"), "DataStoreDecisionNode", "{}")
	s.putJourney(name, `{"entryNodeId":"`+id("Page")+`","nodes":{
		"`+id("Page")+`":{"nodeType":"PageNode","displayName":"Page","connections":{"outcome":"`+id("Check")+`"}},
		"`+id("Check")+`":{"nodeType":"DataStoreDecisionNode","displayName":"Check","connections":{"true":"`+success+`","false":"`+failure+`"}}}}`)
}

func mfaEffects() map[string]func(*testing.T, *testServer) {
	const custom, builtIn = "PasswordOnly", "MailCode"
	// ledToEnroll checks that a policy requires MFA enrollment of a user who has the given attributes, and not of
	// others.
	ledToEnroll := func(attributes, policy string) func(*testing.T, *testServer) {
		return func(_ *testing.T, s *testServer) {
			s.addPasswordJourney(custom)
			s.addTemporaryUser("covered", attributes)
			s.addTemporaryUser("other", "{}")
			s.wantLogin(custom, "covered", "session")
			s.set(realm.DocumentSojourn, `{"mfa":`+policy+`}`)
			s.wantLogin(custom, "covered", "enrollment")
			s.wantLogin(custom, "other", "session")
		}
	}
	return map[string]func(*testing.T, *testServer){
		"sojourn mfa.groups": ledToEnroll(`{"isMemberOf":["finance"]}`, `{"groups":["Finance"]}`),
		"sojourn mfa.role":   ledToEnroll(`{"sojournRole":"support"}`, `{"role":"reader"}`),
		"sojourn mfa.mode": func(_ *testing.T, s *testServer) {
			s.addPasswordJourney(custom)
			s.addPasswordJourney(builtIn)
			s.addUserWithApp("enrolled")
			s.addTemporaryUser("plain", "{}")
			for _, want := range []struct{ mode, builtIn, custom, plain string }{
				{"", "code", "code", "session"},
				{"journey", "session", "session", "session"},
				{"builtIn", "code", "session", "session"},
				{"enrolled", "code", "code", "session"},
				{"always", "code", "code", "enrollment"},
			} {
				if want.mode != "" {
					s.set(realm.DocumentSojourn, `{"mfa":{"mode":"`+want.mode+`"}}`)
				}
				s.wantLogin(builtIn, "enrolled", want.builtIn)
				s.wantLogin(custom, "enrolled", want.custom)
				s.wantLogin(custom, "plain", want.plain)
			}
			token := s.reply(s.reply(s.begin(custom), "enrolled", firstPassword), currentCode(), "0").field(s.t, "tokenId")
			if methods := s.storedSession(token).Properties[session.PropertyMethods]; !strings.Contains(methods, "password=") || !strings.Contains(methods, "totp=") {
				s.t.Errorf("the session's methods are %q", methods)
			}
		},
		"sojourn account.strongestLogin": func(t *testing.T, s *testServer) {
			s.set(realm.DocumentSojourn, `{"mfa":{"mode":"builtIn"}}`)
			s.addRememberMeJourneys()
			s.addPasswordJourney(custom)
			s.addUserWithApp("enrolled")
			token := s.loginAs(custom, "enrolled", firstPassword).field(t, "tokenId")
			resetPassword := func() apiResponse { return s.reply(s.reply(s.begin("Renew"), "enrolled"), secondPassword) }
			if a := s.resetPasskeys("enrolled", token); a.status != http.StatusForbidden || a.field(t, "detail", "secondFactor") != "true" {
				t.Errorf("REST by default: %d %s", a.status, a.text)
			}
			if a := resetPassword(); !strings.Contains(a.text, "Enter verification code") {
				t.Errorf("a journey by default: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, `{"account":{"strongestLogin":false},"mfa":{"mode":"builtIn"}}`)
			if a := s.resetPasskeys("enrolled", token); a.status != http.StatusOK {
				t.Errorf("REST with the setting: %d %s", a.status, a.text)
			}
			if a := s.reply(resetPassword(), firstPassword); a.field(t, "tokenId") == "" {
				t.Errorf("a journey with the setting: %d %s", a.status, a.text)
			}
		},
		"sojourn journeys.allowedForLogin": func(t *testing.T, s *testServer) {
			s.addPasswordJourney(custom)
			s.addTemporaryUser("plain", "{}")
			s.wantLogin(custom, "plain", "session")
			s.set(realm.DocumentSojourn, `{"journeys":{"allowedForLogin":["Login"]}}`)
			if a := s.loginAs(custom, "plain", firstPassword); a.status != http.StatusOK || a.field(t, "tokenId") != "" || a.cookie("iPlanetDirectoryPro=") != "" {
				t.Errorf("a journey that is not listed: %d %s", a.status, a.text)
			}
			token := s.loginAs("Login", "plain", firstPassword).field(t, "tokenId")
			if a := s.loginAs(custom, "plain", firstPassword, "iPlanetDirectoryPro", token); token == "" || a.field(t, "tokenId") == "" {
				t.Errorf("for a user who has a session from a listed journey: %d %s", a.status, a.text)
			}
		},
	}
}
