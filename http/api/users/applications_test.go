package users_test

import (
	"testing"
	"time"

	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Users can list, in their language, the access that they granted to applications, and can revoke it. An ordinary
// user cannot do so for another user.
func TestApplications(t *testing.T) {
	r := apitest.New(t)
	r.Realms["/alpha"].Provider = &realm.Provider{Scopes: map[string]map[string]string{"profile": {"en": "Your name", "de": "Ihr Name"}}}
	given := func(id byte, client, username string, after time.Duration, scopes ...string) grant.Grant {
		return grant.Grant{ID: token.ID{id}, Realm: "/alpha", Client: client, Username: username, Scopes: scopes, GrantedAt: apitest.Noon.Add(after)}
	}
	r.Grants.All = []grant.Grant{
		given(1, "plans", "bjensen", time.Hour, "openid", "email"), given(2, "gone", "bjensen", time.Minute), given(3, "plans", "bjensen", 0, "profile"), given(4, "plans", "scarter", 0),
	}
	r.Grants.Unseen = []grant.Grant{given(6, "plans", "bjensen", time.Minute)}
	// Not listed: grants of an earlier client and of an earlier account with the same names.
	r.Users.All["/alpha"] = map[string]identity.Identity{"bjensen": {Realm: "/alpha", Name: "bjensen"}}
	for _, b := range []grant.Binding{{ClientID: "earlier"}, {ClientID: "plans-1", UserID: "earlier"}} {
		stale := given(5, "plans", "bjensen", 0, "stale")
		stale.Binding = b
		r.Grants.All = append(r.Grants.All, stale)
	}
	r.Grants.Clients = map[string]*realm.Client{"plans": {ID: "plans", StableID: "plans-1", Name: map[string]string{"en": "Plans", "de": "Pläne"}}}
	const (
		path  = "/realms/root/realms/alpha/users/bjensen/oauth2/applications"
		plans = `{"_id":"plans","_rev":"#","expiryDateTime":null,"givenDateTime":"2026-03-01T12:00:00Z","name":"Pläne","scopes":{"email":"email","openid":"openid","profile":"Ihr Name"}}`
		gone  = `{"_id":"gone","_rev":"#","expiryDateTime":null,"givenDateTime":"2026-03-01T12:01:00Z","name":"gone","scopes":{}}`
	)
	owner, _ := r.Login("/alpha", "bjensen")
	other, _ := r.Login("/alpha", "scarter")
	for _, s := range []struct {
		name, method, path string
		as                 session.TokenID
		status             int
		want               string
	}{
		{"all", "GET", "?_queryFilter=true", owner, 200, listOf(plans, gone)},
		{"another's", "GET", "?_queryFilter=true", other, 403, apitest.MissingRoleBody("administrator", "in the realm /alpha")},
		{"take back another's", "DELETE", "/plans", other, 403, apitest.MissingRoleBody("administrator", "in the realm /alpha")},
		{"take back", "DELETE", "/plans", owner, 200, plans},
		{"take back again", "DELETE", "/plans", owner, 404, apitest.NotFound},
		{"what is left", "GET", "?_queryFilter=true", owner, 200, listOf(gone)},
	} {
		r.Expect(s.name, apitest.Request{Method: s.method, Path: path + s.path, Cookie: s.as, Header: map[string]string{"Accept-Language": "de"}}, s.status, s.want)
	}
	if remaining := append(r.Grants.All, r.Grants.Unseen...); len(remaining) != 4 {
		t.Errorf("the remaining grants are %v, want 4", remaining)
	}
}

func TestConsentWithoutTokensCanBeWithdrawn(t *testing.T) {
	r := apitest.New(t)
	r.Grants.Clients = map[string]*realm.Client{"plans": {ID: "plans"}}
	for i, client := range []string{"plans", "removed"} {
		r.Grants.Consents = append(r.Grants.Consents, grant.Grant{ID: token.ID{byte(i)}, Realm: "/alpha", Client: client, Username: "bjensen", GrantedAt: apitest.Noon})
	}
	const (
		path  = "/realms/root/realms/alpha/users/bjensen/oauth2/applications"
		plans = `{"_id":"plans","_rev":"#","expiryDateTime":null,"givenDateTime":"2026-03-01T12:00:00Z","name":"plans","scopes":{}}`
	)
	owner, _ := r.Login("/alpha", "bjensen")
	r.Expect("list", apitest.Request{Method: "GET", Path: path + "?_queryFilter=true", Cookie: owner}, 200, listOf(plans))
	r.Expect("withdraw", apitest.Request{Method: "DELETE", Path: path + "/plans", Cookie: owner}, 200, plans)
	r.Expect("withdraw again", apitest.Request{Method: "DELETE", Path: path + "/plans", Cookie: owner}, 404, apitest.NotFound)
}
