package daemon

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/cts/session"
)

// A session must not become a new one with a new lifetime unless its user authenticates.
func TestStepUpDoesNotRenewASession(t *testing.T) {
	s := newSite(t)
	token := s.token()
	start := func(query string) answered {
		return s.do(http.MethodPost, below+"/authenticate?"+query, "", "iPlanetDirectoryPro", token)
	}
	if a, existing := start("requireMfa=enrolled"), start(""); a.text != existing.text || a.cookie("iPlanetDirectoryPro=") != existing.cookie("iPlanetDirectoryPro=") {
		t.Errorf("with nothing to add: %d %s, want %s", a.status, a.text, existing.text)
	}
	if a := start("ForceAuth=true&sojournStepUp=true"); a.member(t, "authId") == "" {
		t.Errorf("the client skips the journey: %d %s", a.status, a.text)
	}
	if !s.valid(token) {
		t.Error("the session was replaced")
	}
}

// A step-up adds a factor to a session, and is no login without it.
func TestStepUpNeedsItsSession(t *testing.T) {
	s := newSite(t)
	s.addPasswordJourney("PasswordOnly")
	s.addUserWithApp("enrolled")
	token := s.enter("PasswordOnly", "enrolled", firstPassword).member(t, "tokenId")
	start := func() answered {
		return s.do(http.MethodPost, below+"/authenticate?requireMfa=enrolled", "", "iPlanetDirectoryPro", token)
	}
	if a := s.reply(start(), currentCode(), "0"); a.status != http.StatusUnauthorized {
		t.Errorf("without the session: %d %s", a.status, a.text)
	}
	answer := strings.Replace(start().text, `"name":"IDToken1","value":""`, `"name":"IDToken1","value":"`+currentCode()+`"`, 1)
	upgraded := s.do(http.MethodPost, below+"/authenticate", answer, "iPlanetDirectoryPro", token).member(t, "tokenId")
	if methods := s.stored(upgraded).Properties[session.PropertyMethods]; !strings.Contains(methods, "password=") || !strings.Contains(methods, "totp=") {
		t.Errorf("the upgraded session has the methods %q", methods)
	}
}
