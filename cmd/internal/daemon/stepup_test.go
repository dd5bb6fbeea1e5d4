package daemon

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// A session must not become a new one with a new lifetime unless its user authenticates.
func TestStepUpDoesNotRenewASession(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	token := s.token()
	start := func(query string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/authenticate?"+query, "", "iPlanetDirectoryPro", token)
	}
	if a, existing := start("requireMfa=enrolled"), start(""); a.text != existing.text || a.cookie("iPlanetDirectoryPro=") != existing.cookie("iPlanetDirectoryPro=") {
		t.Errorf("with nothing to add: %d %s, want %s", a.status, a.text, existing.text)
	}
	if a := start("ForceAuth=true&sojournStepUp=true"); a.field(t, "authId") == "" {
		t.Errorf("the client skips the journey: %d %s", a.status, a.text)
	}
	if !s.valid(token) {
		t.Error("the session was replaced")
	}
}

// A step-up adds a factor to an existing session, and cannot log a user in without that session.
func TestStepUpNeedsItsSession(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentSojourn, `{"mfa":{"mode":"builtIn"}}`)
	s.addPasswordJourney("PasswordOnly")
	s.addUserWithApp("enrolled")
	token := s.loginAs("PasswordOnly", "enrolled", firstPassword).field(t, "tokenId")
	start := func() apiResponse {
		return s.do(http.MethodPost, alphaPath+"/authenticate?requireMfa=enrolled", "", "iPlanetDirectoryPro", token)
	}
	if a := s.reply(start(), currentCode(), "0"); a.status != http.StatusUnauthorized {
		t.Errorf("without the session: %d %s", a.status, a.text)
	}
	answer := strings.Replace(start().text, `"name":"IDToken1","value":""`, `"name":"IDToken1","value":"`+currentCode()+`"`, 1)
	upgraded := s.do(http.MethodPost, alphaPath+"/authenticate", answer, "iPlanetDirectoryPro", token).field(t, "tokenId")
	if methods := s.storedSession(upgraded).Properties[session.PropertyMethods]; !strings.Contains(methods, "password=") || !strings.Contains(methods, "totp=") {
		t.Errorf("the upgraded session has the methods %q", methods)
	}
}

// A reset journey may verify its user in a way that the server does not record. The server then asks for
// the second factor, and not for the password that the user has forgotten.
func TestResetDoesNotAskForTheOldPassword(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.addRememberMeJourneys()
	s.addPasswordJourney("PasswordOnly")
	s.addUserWithApp("enrolled")
	stepUp := s.reply(s.reply(s.begin("Renew"), "enrolled"), secondPassword)
	if a := s.reply(stepUp, currentCode(), "0"); a.field(t, "tokenId") == "" {
		t.Fatalf("after the second factor: %d %s", a.status, a.text)
	}
	if a := s.loginAs("PasswordOnly", "enrolled", secondPassword); a.status != http.StatusOK {
		t.Errorf("the new password: %d %s", a.status, a.text)
	}
}

// A wrong password for one user must not keep the Failure node from counting another.
func TestFailureCountsTheNextUser(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.addTemporaryUser("first", "{}")
	s.addTemporaryUser("second", "{}")
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true}}`)
	id := func(node string) string { return string(tree.DerivedID("TwoUsers", node)) }
	var vertices []string
	for _, n := range [][3]string{
		{"Name", "UsernameCollectorNode", `"outcome":"` + id("Password") + `"`},
		{"Password", "PasswordCollectorNode", `"outcome":"` + id("Check") + `"`},
		{"Check", "DataStoreDecisionNode", `"true":"` + success + `","false":"` + id("Other name") + `"`},
		{"Other name", "UsernameCollectorNode", `"outcome":"` + failure + `"`},
	} {
		s.putNode(id(n[0]), n[1], "{}")
		vertices = append(vertices, `"`+id(n[0])+`":{"nodeType":"`+n[1]+`","displayName":"`+n[0]+`","connections":{`+n[2]+`}}`)
	}
	s.putJourney("TwoUsers", `{"entryNodeId":"`+id("Name")+`","nodes":{`+strings.Join(vertices, ",")+`}}`)
	s.reply(s.reply(s.reply(s.begin("TwoUsers"), "first"), "wrong"), "second")
	for _, name := range []string{"first", "second"} {
		if who, err := s.store.Identity(s.context(), alphaRealm, name); err != nil || who.Failures.Count != 1 {
			t.Errorf("%s has %d failures, want 1: %v", name, who.Failures.Count, err)
		}
	}
}

// A new password ends a client-side session, and an account journey cannot continue without one. So a
// user whose session is older than the MFA policy enrolls before the password is stored.
func TestEnrollmentComesBeforeANewPassword(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.set(realm.DocumentAuthentication, `{"general":{"statelessSessionsEnabled":true}}`)
	s.addWithEmail("ann", "ann@example.com")
	cookie := "iPlanetDirectoryPro=" + s.loginAs("", "ann", firstPassword).field(t, "tokenId")
	s.set(realm.DocumentSojourn, `{"mfa":{"mode":"always"}}`)
	step, firstInput := s.begin("UpdatePassword", "Cookie", cookie), regexp.MustCompile(`"IDToken1","value":"[^"]*"`)
	for _, password := range []string{firstPassword, secondPassword} {
		body := firstInput.ReplaceAllLiteralString(step.text, `"IDToken1","value":"`+password+`"`)
		step = s.requireOK(s.do(http.MethodPost, alphaPath+"/authenticate", body, "Cookie", cookie))
	}
	if valid := s.valid(strings.TrimPrefix(cookie, "iPlanetDirectoryPro=")); !valid || !strings.Contains(step.text, "otpauth://") {
		t.Errorf("the session is valid: %t; the journey asks %s", valid, step.text)
	}
}
