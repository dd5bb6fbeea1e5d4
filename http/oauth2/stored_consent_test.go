package oauth2_test

import (
	"strings"
	"testing"
	"time"

	"sojourn/cts/grant"
)

// consentAndLogOut has ann consent to scope, get tokens and log out.
func (f *fixture) consentAndLogOut(scope string) {
	f.T.Helper()
	cookie, _ := f.login("ann")
	_, response := f.parseRedirect(f.do(testRequest{path: "/alpha/authorize", form: params("scope", scope, "decision", "allow", "csrf", string(cookie)), cookie: cookie}))
	got, _ := f.redeem(response.Get("code"))
	if f.logout(cookie, "id_token_hint", got.IDToken); f.isSessionValid(cookie) {
		f.T.Fatal("the logout failed")
	}
}

func (f *fixture) annsConsents() []grant.Grant {
	f.T.Helper()
	consents, err := f.grants.ListConsents(f.T.Context(), "/alpha", "ann")
	if err != nil {
		f.T.Fatal(err)
	}
	return consents
}

func TestConsentOutlivesLogout(t *testing.T) {
	const day = 24 * time.Hour
	for name, tt := range map[string]struct {
		change    func(*fixture)
		asksAgain bool
	}{
		"tokens expire":         {func(s *fixture) { s.clock.Advance(300 * day) }, false},
		"a year passes":         {func(s *fixture) { s.clock.Advance(366 * day) }, true},
		"client is added again": {func(s *fixture) { s.clients["app"].StableID = "app-2" }, true},
		"user is added again":   {func(s *fixture) { s.setAnnsID("ann-2") }, true},
		"password changes":      {func(s *fixture) { s.moveAnnsMarker(s.clock.Now(), false) }, true},
		"consent is withdrawn": {func(s *fixture) {
			if err := s.grants.Revoke(s.T.Context(), s.annsConsents()...); err != nil {
				s.T.Fatal(err)
			}
			s.clock.Advance(300 * day) // the revocation must be retained for longer than any token lives
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.clients["app"].ImpliedConsent = false
			s.setAnnsID("ann-1")
			for _, scope := range []string{"openid email", "openid profile", "openid"} {
				s.consentAndLogOut(scope)
			}
			if consents := s.annsConsents(); len(consents) != 2 {
				t.Errorf("%d consents are stored, want 2", len(consents))
			}
			s.clock.Advance(2 * time.Second)
			tt.change(s)
			cookie, _ := s.login("ann")
			if page, _ := s.authorize(cookie, "scope", "openid email profile"); strings.HasPrefix(page, "consent ") != tt.asksAgain {
				t.Errorf("the next login leads to %s", page)
			}
		})
	}
}
