package oauth2_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"sojourn/http/clientstatus"
	"sojourn/internal/realm"
)

func (f *fixture) activityOfApp() clientstatus.Activity {
	return f.Clients.Report([]clientstatus.Key{{Realm: "/alpha", ID: "app", StableID: "app-1"}}, f.clock.Now()).Clients[0]
}

func TestActivityIsRecorded(t *testing.T) {
	s := newFixture(t)
	cookie, _ := s.login("ann")
	got, _ := s.redeem(s.code(cookie))
	s.refresh(got.Refresh)
	if a := s.activityOfApp(); a.TotalLogins() != 1 || a.LastSuccess.IsZero() || len(a.Errors) > 0 {
		t.Errorf("after a login and a refresh: %+v", a)
	}
	s.logout(cookie, "id_token_hint", got.IDToken, "post_logout_redirect_uri", "https://app.example.com/other")
	s.do(testRequest{path: "/alpha/authorize?" + params("redirect_uri", appRedirectURI+"/x").Encode()})
	s.do(testRequest{path: "/alpha/authorize?" + params("client_id", "invented").Encode()})
	s.redeem("not-a-code")
	s.clients["app"].AllowedGroups = realm.AllowedGroups{"staff"}
	s.authorize(cookie, "prompt", "none")
	s.clients["app"].Secret = ""
	s.redeem("not-a-code")
	var errs []string
	for _, e := range s.activityOfApp().Errors {
		errs = append(errs, fmt.Sprint(e.Endpoint, "|", e.GrantType, "|", e.Code, "|", e.RedirectURI))
	}
	want := []string{
		"access_token||invalid_client|", "authorize||access_denied|", "access_token|authorization_code|invalid_grant|",
		"authorize||redirect_uri_mismatch|" + appRedirectURI + "/x", "connect/endSession||redirect_uri_mismatch|https://app.example.com/other",
	}
	if !slices.Equal(errs, want) {
		t.Errorf("errors = %q, want %q", errs, want)
	}
}

func TestUseOfOldSecretIsRecorded(t *testing.T) {
	s := newFixture(t)
	app := s.clients["app"]
	other, err := realm.HashClientSecret("another secret that is long enough", [16]byte{2})
	if err != nil {
		t.Fatal(err)
	}
	app.Secret, app.OldSecret, app.OldSecretExpiry = other, app.Secret, s.clock.Now().Add(time.Hour)
	s.introspect("x")
	if a := s.activityOfApp(); a.LastOldSecret.IsZero() || !a.LastCurrentSecret.IsZero() || a.LastSuccess.IsZero() {
		t.Errorf("after the use of the old secret: %+v", a)
	}
}
