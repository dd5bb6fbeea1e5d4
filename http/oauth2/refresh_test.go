package oauth2_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
)

// newOfflineFixture returns a fixture whose client "app" may request offline access.
func newOfflineFixture(t *testing.T) *fixture {
	t.Helper()
	s := newFixture(t)
	s.Realms["/alpha"].Provider.OfflineAccess = true
	s.clients["app"].Scopes = []string{"openid", "offline_access"}
	return s
}

func TestOfflineGrantOutlivesLogout(t *testing.T) {
	s := newOfflineFixture(t)
	cookie, _ := s.login("ann")
	online, _ := s.redeem(s.code(cookie))
	offline, _ := s.redeem(s.code(cookie, "scope", "openid offline_access"))
	pendingCode := s.code(cookie, "scope", "openid offline_access")
	if status := s.logout(cookie, "id_token_hint", offline.IDToken); status != http.StatusNoContent || s.isSessionValid(cookie) {
		t.Fatalf("logout with the ID token of an offline grant: status %d", status)
	}
	if _, status := s.refresh(online.Refresh); status != http.StatusBadRequest {
		t.Errorf("refresh without offline_access: status %d", status)
	}
	if _, status := s.redeem(pendingCode); status != http.StatusBadRequest {
		t.Errorf("a code from before the logout: status %d", status)
	}
	for _, scope := range []string{"openid", ""} { // narrowing the access token must not end offline access
		var status int
		if offline, status = s.refresh(offline.Refresh, "scope", scope); status != http.StatusOK || !s.introspect(offline.Access) {
			t.Fatalf("offline refresh with scope %q: status %d", scope, status)
		}
	}
	if grants, err := s.grants.ListByUser(t.Context(), "/alpha", "ann"); err != nil || len(grants) != 1 {
		t.Errorf("the account page would list %d grants: %v", len(grants), err)
	}
	if err := s.sessions.Revoke(t.Context(), session.Cutoff{Realm: "/alpha", Username: "ann", Cause: session.Cause{Reason: session.Logout}}); err != nil {
		t.Fatal(err)
	}
	if _, status := s.refresh(offline.Refresh); status != http.StatusBadRequest {
		t.Errorf("offline refresh after all sessions were revoked: status %d", status)
	}
}

func TestOfflineAccessSettingRevivesNoToken(t *testing.T) {
	s := newOfflineFixture(t)
	provider := s.Realms["/alpha"].Provider
	cookie, _ := s.login("ann")
	offline, _ := s.redeem(s.code(cookie, "scope", "openid offline_access"))
	provider.OfflineAccess = false
	if _, status := s.refresh(offline.Refresh); status != http.StatusBadRequest {
		t.Errorf("offline refresh with the setting off: status %d", status)
	}
	earlier, _ := s.redeem(s.code(cookie, "scope", "openid offline_access"))
	s.logout(cookie, "id_token_hint", earlier.IDToken)
	provider.OfflineAccess = true
	if _, status := s.refresh(earlier.Refresh); status != http.StatusBadRequest {
		t.Errorf("refresh of a grant that was revoked while the setting was off: status %d", status)
	}
}

func TestAbsoluteRefreshLifetime(t *testing.T) {
	s := newOfflineFixture(t)
	cookie, _ := s.login("ann")
	unlimited, _ := s.redeem(s.code(cookie))
	s.Realms["/alpha"].Provider.RefreshTokenMaxLifetime = 3 * time.Hour
	online, _ := s.redeem(s.code(cookie))
	offline, _ := s.redeem(s.code(cookie, "scope", "openid offline_access"))
	s.clock.Advance(3*time.Hour - time.Second)
	online, status := s.refresh(online.Refresh)
	if status != http.StatusOK {
		t.Fatalf("refresh within the limit: status %d", status)
	}
	s.clock.Advance(time.Second)
	if _, status := s.refresh(unlimited.Refresh); status != http.StatusBadRequest || s.introspect(unlimited.Refresh) {
		t.Errorf("refresh of a grant from before the limit was set: status %d", status)
	}
	if _, status := s.refresh(offline.Refresh); status != http.StatusOK {
		t.Errorf("offline refresh past the limit: status %d", status)
	}
	s.Realms["/alpha"].Provider.RefreshTokenMaxLifetime = 0
	if _, status := s.refresh(online.Refresh); status != http.StatusBadRequest {
		t.Errorf("refresh of an expired grant after the limit was removed: status %d", status)
	}
}

func TestIntrospectRefreshToken(t *testing.T) {
	s := newFixture(t)
	cookie, _ := s.login("ann")
	first, _ := s.redeem(s.code(cookie))
	api := *s.clients["app"]
	api.ID, api.Scopes = "api", []string{"am-introspect-all-tokens"}
	s.clients["api"] = &api
	for client, want := range map[string]string{"app": `"token_type":"refresh_token"`, "api": `{"active":false}`} {
		form := url.Values{"token": {first.Refresh}, "client_id": {client}, "client_secret": {secret}}
		if got := s.do(testRequest{path: "/alpha/introspect", form: form}).Body.String(); !strings.Contains(got, want) {
			t.Errorf("client %s gets %s, want %s", client, got, want)
		}
	}
	second, _ := s.refresh(first.Refresh)
	if s.introspect(first.Refresh) || !s.introspect(second.Refresh) {
		t.Error("after a rotation, only the new refresh token must be active")
	}
}
