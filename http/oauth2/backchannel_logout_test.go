package oauth2_test

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cts"
	"sojourn/cts/logout"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/oauth2"
	"sojourn/internal/realm"
)

// withLogoutURI implements logout.Config.Clients.
func (c clients) withLogoutURI(context.Context, realm.Name) (map[string]*realm.Client, error) {
	found := map[string]*realm.Client{}
	for id, client := range c {
		if client.BackchannelLogout.URI != "" {
			found[id] = client
		}
	}
	return found, nil
}

// hookedStore calls before, if it is set, ahead of the next write.
type hookedStore struct {
	*cts.Store
	before func()
}

func (h *hookedStore) PutToken(ctx context.Context, put token.Put) (token.Token, bool, error) {
	if hook := h.before; hook != nil {
		h.before = nil
		hook()
	}
	return h.Store.PutToken(ctx, put)
}

func newLogoutFixture(t *testing.T) *fixture {
	s := newFixture(t)
	s.clients["app"].BackchannelLogout.URI = "https://app.example.com/logout"
	return s
}

func (f *fixture) countPendingLogouts() int {
	f.T.Helper()
	status, err := f.logouts.Status(f.T.Context(), "/alpha", "app")
	if err != nil {
		f.T.Fatal(err)
	}
	return status.Pending
}

// signLogoutToken returns a logout token for ann's session at the client app.
func (f *fixture) signLogoutToken(sess session.Session) string {
	f.T.Helper()
	app := logout.AppSession{Realm: "/alpha", Username: "ann", Session: sess.ID, Client: "app", Issuer: serverOrigin + "/am/oauth2/alpha", Subject: "ann"}
	signed, err := oauth2.SignLogoutToken(f.T.Context(), signer{}, f.clients["app"], logout.Notification{AppSession: app, Reason: session.Logout}, f.clock.Now())
	if err != nil {
		f.T.Fatal(err)
	}
	return signed
}

// An application without a refresh token has no grant left when its user finally logs out.
func TestLogoutAfterSessionAndGrantHaveExpired(t *testing.T) {
	s := newLogoutFixture(t)
	s.clients["app"].GrantTypes = []string{"authorization_code"}
	cookie, _ := s.login("ann")
	got, _ := s.redeem(s.code(cookie))
	other, _ := s.login("ann")
	s.redeem(s.code(other))
	s.clock.Advance(20 * 24 * time.Hour)
	if status := s.logout("", "id_token_hint", got.IDToken); status != http.StatusNoContent || s.countPendingLogouts() != 1 {
		t.Errorf("status %d, %d notifications", status, s.countPendingLogouts())
	}
}

func TestDeviceFlowIsNotifiedOfLogout(t *testing.T) {
	s := newLogoutFixture(t).withDeviceFlow()
	cookie, _ := s.login("ann")
	got := s.startDevice().approve(cookie).expectPoll("")
	if status := s.logout(cookie, "id_token_hint", got.IDToken); status != http.StatusNoContent || s.countPendingLogouts() != 1 {
		t.Errorf("status %d, %d notifications", status, s.countPendingLogouts())
	}
}

func TestLogoutDuringCodeRedemptionYieldsNoIDToken(t *testing.T) {
	s := newLogoutFixture(t)
	s.Realms["/alpha"].Provider.OfflineAccess = true
	s.clients["app"].Scopes = append(s.clients["app"].Scopes, "offline_access")
	for _, scope := range []string{"openid", "openid offline_access"} {
		cookie, sess := s.login("ann")
		code := s.code(cookie, "scope", scope)
		s.logoutStore.before = func() {
			if err := s.sessions.EndOIDCSession(t.Context(), session.Cause{Reason: session.Logout}, "/alpha", "ann", sess.ID); err != nil {
				t.Error(err)
			}
		}
		if got, _ := s.redeem(code); got.Error != "invalid_grant" {
			t.Errorf("%s: the application gets an ID token that the logout has missed (error %q)", scope, got.Error)
		}
	}
}

func TestLogoutTokenIsNoClientAssertionOrRevocationHandle(t *testing.T) {
	s := newLogoutFixture(t)
	cookie, sess := s.login("ann")
	got, _ := s.redeem(s.code(cookie))
	logoutToken := s.signLogoutToken(sess)
	s.postAs("app", "/alpha/token/revoke", url.Values{"token": {logoutToken}})
	s.logout(cookie, "id_token_hint", logoutToken)
	if !s.introspect(got.Access) || !s.isSessionValid(cookie) {
		t.Error("a logout token has revoked a token or ended the session")
	}
	asserted, _ := s.exchange("grant_type", "client_credentials", "client_id", "app",
		"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer", "client_assertion", logoutToken)
	if asserted.Error != "invalid_client" {
		t.Errorf("a logout token as a client assertion: %+v", asserted)
	}
}

func TestDiscoveryAnnouncesBackchannelLogout(t *testing.T) {
	body := newFixture(t).do(testRequest{path: "/alpha/.well-known/openid-configuration"}).Body.String()
	if !strings.Contains(body, `"backchannel_logout_supported":true,"backchannel_logout_session_supported":true`) {
		t.Error(body)
	}
}
