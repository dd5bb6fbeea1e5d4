package oauth2_test

import (
	"net/http"
	"net/url"
	"testing"

	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func (pages) ShowAccessDenied(r *api.Request, c *realm.Client, username string, _ url.Values) {
	show(r, http.StatusForbidden, username+" may not use "+c.ID)
}

func TestGroupRuleAtAuthorization(t *testing.T) {
	s := newStand(t)
	s.clients["app"].AllowedGroups, s.clients["app"].ImpliedConsent = realm.AllowedGroups{"staff"}, false
	cookie, _ := s.login("ann")
	const refusal = "ann may not use app"
	if page, _ := s.authorize(cookie); page != refusal {
		t.Errorf("authorization leads to %s", page)
	}
	if page, _ := s.sent(s.ask(asked{path: "/alpha/authorize", form: params("decision", "allow", "csrf", string(cookie)), cookie: cookie})); page != refusal {
		t.Errorf("a consent decision leads to %s", page)
	}
	if to, response := s.authorize(cookie, "prompt", "none"); to != home || response.Get("error") != "access_denied" {
		t.Errorf("prompt=none leads to %s with %v", to, response)
	}
	if _, out := s.exchange("grant_type", "client_credentials", "scope", "profile"); out.Code != http.StatusOK {
		t.Errorf("client credentials: %s", out.Body)
	}
}

func TestGroupRuleUsesCurrentGroupsForCodesAndRefreshTokens(t *testing.T) {
	const dn = "cn=staff,ou=groups,dc=example"
	s := newStand(t)
	s.clients["app"].AllowedGroups = realm.AllowedGroups{dn}
	cookie := s.loginFromDirectory()
	setDirectoryGroups := func(dns ...string) {
		s.editAnn(func(who identity.Identity) identity.Identity {
			who.Directory.GroupDNs = dns
			return who
		})
	}
	setDirectoryGroups(dn)
	all := s.issue(cookie)
	expect := func(want string) {
		t.Helper()
		byCode, _ := s.redeem(all.code)
		byRefresh, _ := s.exchange("grant_type", "refresh_token", "refresh_token", all.refresh)
		if byCode.Error != want || byRefresh.Error != want {
			t.Errorf("code: %q, refresh token: %q, want %q", byCode.Error, byRefresh.Error, want)
		}
	}
	setDirectoryGroups()
	expect("invalid_grant")
	if s.introspect(all.refresh) {
		t.Error("introspection reports the refused refresh token as active")
	}
	s.Users.Fail = identity.ErrUnavailable
	expect("temporarily_unavailable")
	s.Users.Fail = nil
	setDirectoryGroups(dn)
	if !s.introspect(all.refresh) {
		t.Error("introspection reports the usable refresh token as inactive")
	}
	expect("")
}
