package oauth2_test

import (
	"strings"
	"testing"
	"time"

	"sojourn/cts/grant"
)

// consentAndLogOut has ann consent to scope, get tokens and log out.
func (s *stand) consentAndLogOut(scope string) {
	s.T.Helper()
	cookie, _ := s.login("ann")
	_, response := s.sent(s.ask(asked{path: "/alpha/authorize", form: params("scope", scope, "decision", "allow", "csrf", string(cookie)), cookie: cookie}))
	got, _ := s.redeem(response.Get("code"))
	if s.logout(cookie, "id_token_hint", got.IDToken); s.lives(cookie) {
		s.T.Fatal("the logout failed")
	}
}

func (s *stand) annsConsents() []grant.Grant {
	s.T.Helper()
	consents, err := s.grants.ListConsents(s.T.Context(), "/alpha", "ann")
	if err != nil {
		s.T.Fatal(err)
	}
	return consents
}

func TestConsentOutlivesLogout(t *testing.T) {
	const day = 24 * time.Hour
	for name, tt := range map[string]struct {
		change    func(*stand)
		asksAgain bool
	}{
		"tokens expire":         {func(s *stand) { s.clock.Advance(300 * day) }, false},
		"a year passes":         {func(s *stand) { s.clock.Advance(366 * day) }, true},
		"client is added again": {func(s *stand) { s.clients["app"].StableID = "app-2" }, true},
		"user is added again":   {func(s *stand) { s.setAnnsID("ann-2") }, true},
		"password changes":      {func(s *stand) { s.moveAnnsMarker(s.clock.Now(), false) }, true},
		"consent is withdrawn": {func(s *stand) {
			if err := s.grants.Revoke(s.T.Context(), s.annsConsents()...); err != nil {
				s.T.Fatal(err)
			}
			s.clock.Advance(300 * day) // the revocation must be retained for longer than any token lives
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStand(t)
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

func TestConsentIsNotStoredInMixedCluster(t *testing.T) {
	s := newStand(t)
	s.clients["app"].ImpliedConsent, s.mixed = false, true
	if s.consentAndLogOut("openid"); len(s.annsConsents()) > 0 {
		t.Error("a consent is stored that a member of release 0.3.0 cannot withdraw")
	}
}
