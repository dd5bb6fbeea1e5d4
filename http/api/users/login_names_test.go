package users_test

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/cts/grant"
	"sojourn/cts/token"
	"sojourn/http/api/apitest"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// otherLoginName is a name by which the store also finds a user, as an LDAP directory does.
const otherLoginName = "bob@corp.example.com"

func TestChangeOwnPasswordByOtherLoginName(t *testing.T) {
	r := apitest.New(t)
	r.Realms["/"].Account.StrongestLogin = true
	bob := identity.Identity{Realm: "/", Name: "bob", Hash: "hash of old", Attributes: map[string][]string{string(factor.OATH): {`{"uuid":"app"}`}}}
	r.Users.All["/"] = map[string]identity.Identity{"bob": bob, otherLoginName: bob}
	withoutSecondFactor, _ := r.Login("/", "bob", apitest.AsAdmin)
	for _, name := range []string{"bob", otherLoginName} {
		resp := r.Do(apitest.Request{
			Method: "POST", Path: "/users/" + name + "?_action=changePassword", Cookie: withoutSecondFactor,
			Body: `{"currentpassword":"old","userpassword":"Correct-Horse-8"}`,
		})
		if resp.Code != http.StatusForbidden || !strings.Contains(resp.Body.String(), `"secondFactor":true`) {
			t.Errorf("%s: got %d %s, want a request for the second factor", name, resp.Code, resp.Body)
		}
	}
}

func TestRevokeApplicationByOtherLoginName(t *testing.T) {
	r := apitest.New(t)
	bob := identity.Identity{Realm: "/", Name: "bob"}
	r.Users.All["/"] = map[string]identity.Identity{"bob": bob, otherLoginName: bob}
	r.Grants.All = []grant.Grant{{ID: token.ID{1}, Realm: "/", Client: "plans", Username: "bob", GrantedAt: apitest.Noon}}
	admin, _ := r.Login("/", "amadmin", apitest.AsAdmin)
	resp := r.Do(apitest.Request{Method: "DELETE", Path: "/users/" + otherLoginName + "/oauth2/applications/plans", Cookie: admin})
	if resp.Code != http.StatusOK || len(r.Grants.All) != 0 {
		t.Errorf("got %d %s, and %d grants remain", resp.Code, resp.Body, len(r.Grants.All))
	}
}
