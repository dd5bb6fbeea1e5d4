package oauth2_test

import (
	"strings"
	"testing"
	"time"
)

func TestRefusedGrantIsLogged(t *testing.T) {
	s := newFixture(t)
	cookie, _ := s.login("ann")
	code, lateCode := s.code(cookie), s.code(cookie)
	expect := func(reason, code string, more ...string) {
		t.Helper()
		s.log.Reset()
		got, _ := s.redeem(code, more...)
		if log := s.log.String(); got.Error != "invalid_grant" || !strings.Contains(log, reason) || !strings.Contains(log, "application=app") || strings.Contains(log, code) {
			t.Errorf("want invalid_grant and %q, got %q and the log %q", reason, got.Error, log)
		}
	}
	expect("malformed", "not-a-code")
	expect("redirect_uri differs", code, "redirect_uri", appRedirectURI+"/")
	expect("code_verifier", code, "code_verifier", strings.Repeat("w", 50))
	got, _ := s.redeem(code)
	expect("another kind", got.Access)
	expect("may be stolen", code)
	got, _ = s.redeem(s.code(cookie))
	s.logout(cookie, "id_token_hint", got.IDToken)
	expect("logged out", lateCode)
	s.clock.Advance(time.Hour)
	expect("expired", lateCode)
}

func TestUnenforceableRequirementRefusesClient(t *testing.T) {
	for name, require := range map[string]func(*fixture){
		"client":   func(s *fixture) { s.clients["app"].Unenforceable = []string{"some.setting"} },
		"provider": func(s *fixture) { s.Realms["/alpha"].Provider.RequirePAR = true },
	} {
		s := newFixture(t)
		cookie, _ := s.login("ann")
		got, _ := s.redeem(s.code(cookie))
		require(s)
		_, response := s.authorize(cookie)
		refreshed, _ := s.refresh(got.Refresh)
		if response.Get("error") != "unauthorized_client" || refreshed.Error != "unauthorized_client" {
			t.Errorf("%s: authorize returns %v, and refresh %q", name, response, refreshed.Error)
		}
	}
}

func TestSecretOfPrivateKeyJWTClientIsRefused(t *testing.T) {
	s := newFixture(t)
	s.clients["app"].AuthMethod, s.clients["app"].Created = "private_key_jwt", s.clock.Now()
	for _, credentials := range [][]string{nil, {"client_id", "app", "client_secret", secret}} {
		if got, out := s.exchange(append(credentials, "grant_type", "client_credentials", "scope", "profile")...); got.Error != "invalid_client" {
			t.Errorf("got %s", out.Body)
		}
	}
}

func TestPrivateKeyJWTClientOfRelease030KeepsItsSecret(t *testing.T) {
	s := newFixture(t)
	s.clients["app"].AuthMethod, s.clients["app"].Created = "private_key_jwt", time.Time{}
	if got, out := s.exchange("grant_type", "client_credentials", "scope", "profile"); got.Access == "" {
		t.Errorf("got %s", out.Body)
	}
	if log := s.log.String(); !strings.Contains(log, "private_key_jwt") {
		t.Errorf("the log does not name the setting:\n%s", log)
	}
}
