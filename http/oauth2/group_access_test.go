package oauth2_test

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func (fakePages) ShowAccessDenied(r *api.Request, c *realm.Client, username string, _ url.Values) {
	writeText(r, http.StatusForbidden, username+" may not use "+c.ID)
}

func TestGroupRuleAtAuthorization(t *testing.T) {
	s := newFixture(t)
	s.clients["app"].AllowedGroups, s.clients["app"].ImpliedConsent = realm.AllowedGroups{"staff"}, false
	cookie, _ := s.login("ann")
	const refusal = "ann may not use app"
	if page, _ := s.authorize(cookie); page != refusal {
		t.Errorf("authorization leads to %s", page)
	}
	if page, _ := s.parseRedirect(s.do(testRequest{path: "/alpha/authorize", form: params("decision", "allow", "csrf", string(cookie)), cookie: cookie})); page != refusal {
		t.Errorf("a consent decision leads to %s", page)
	}
	if to, response := s.authorize(cookie, "prompt", "none"); to != appRedirectURI || response.Get("error") != "access_denied" {
		t.Errorf("prompt=none leads to %s with %v", to, response)
	}
	if _, out := s.exchange("grant_type", "client_credentials", "scope", "profile"); out.Code != http.StatusOK {
		t.Errorf("client credentials: %s", out.Body)
	}
}

// A user whom the client would refuse anyway does not have to enroll a second factor first.
func TestGroupRuleComesBeforeTheClientsMFA(t *testing.T) {
	s := newFixture(t)
	s.clients["app"].AllowedGroups = realm.AllowedGroups{"staff"}
	s.clients["app"].RequireMFA = true
	if _, login := s.authorize(""); login.Has("requireMfa") {
		t.Errorf("the first login has the parameters %v", login)
	}
	cookie, _ := s.login("ann")
	if page, _ := s.authorize(cookie); page != "ann may not use app" {
		t.Errorf("authorization leads to %s", page)
	}
}

func TestGroupRuleUsesCurrentGroupsForCodesAndRefreshTokens(t *testing.T) {
	const dn = "cn=staff,ou=groups,dc=example"
	s := newFixture(t)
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

func TestClaimGroupsLimitEveryGroupsClaim(t *testing.T) {
	s := newJWTFixture(t)
	s.Realms["/alpha"].Provider.ClaimsInIDToken = true
	s.setAnnsAttribute("isMemberOf", "payroll", "Wiki-Admins", "staff")
	s.clients["app"].AllowedGroups = realm.AllowedGroups{"staff"} // the access rule sees all groups
	cookie, _ := s.login("ann")
	for group, want := range map[string]string{"wiki-admins": "[Wiki-Admins]", "other": "[]"} {
		s.clients["app"].ClaimGroups = realm.AllowedGroups{group}
		got, _ := s.redeem(s.code(cookie, "scope", "openid groups"))
		_, userinfo := s.postAs("app", "/alpha/userinfo", url.Values{"access_token": {got.Access}})
		_, introspection := s.postAs("app", "/alpha/introspect", url.Values{"token": {got.Access}})
		for source, claims := range map[string]map[string]any{
			"ID token": jwtPart(t, got.IDToken, 1), "access token": jwtPart(t, got.Access, 1), "userinfo": userinfo, "introspection": introspection,
		} {
			if groups := fmt.Sprint(claims["groups"]); groups != want {
				t.Errorf("%s: groups is %s, want %s", source, groups, want)
			}
		}
	}
}
