package api_test

import (
	"net/http"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/users/identity"
)

// A session that a change in the LDAP directory has invalidated must not use its user's role, even
// though it exists until the leader ends it, or until it expires if it is client-side.
func TestRoleOfSessionRevokedInDirectory(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*identity.Identity)
		status int
	}{
		"unchanged":            {func(*identity.Identity) {}, http.StatusOK},
		"locked":               {func(u *identity.Identity) { u.Failures.Until = apitest.Noon.Add(time.Hour) }, http.StatusOK},
		"password reset":       {func(u *identity.Identity) { u.Directory.SessionsRevoked = apitest.Noon }, http.StatusForbidden},
		"change at next logon": {func(u *identity.Identity) { u.Directory.PasswordExpired = true }, http.StatusForbidden},
		"entry replaced":       {func(u *identity.Identity) { u.Attributes[identity.AttributeID] = []string{"second"} }, http.StatusForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			r := apitest.New(t)
			bob := identity.Identity{Realm: "/alpha", Name: "bob", InDirectory: true, RealmAdmin: true, Attributes: map[string][]string{identity.AttributeID: {"first"}}}
			token, _ := r.Login("/alpha", "bob", func(s *session.Session) { account.BindSession(bob, s.Properties) })
			tt.change(&bob)
			r.Users.All["/alpha"] = map[string]identity.Identity{"bob": bob}
			resp := r.Do(apitest.Request{Method: "GET", Path: "/realms/root/realms/alpha/users?_queryFilter=true", Cookie: token})
			if resp.Code != tt.status {
				t.Errorf("got %d %s, want %d", resp.Code, resp.Body, tt.status)
			}
		})
	}
}
