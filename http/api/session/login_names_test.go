package session_test

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// An LDAP directory finds a user by several names, but sessions carry only the username.
func TestQuerySessionsByOtherLoginName(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) { // the administrator is not in the LDAP directory
		c.API.User = func(context.Context, realm.Name, string) (identity.Identity, error) {
			return identity.Identity{Name: "amadmin"}, nil
		}
	})
	admin, _ := r.Login("/", "amadmin", apitest.AsAdmin)
	r.Login("/alpha", "bob")
	bob := identity.Identity{Realm: "/alpha", Name: "bob", InDirectory: true}
	r.Users.All["/alpha"] = map[string]identity.Identity{"bob": bob, identity.Key(`CORP\bob`): bob}
	expectCount := func(quotedName, want string) {
		t.Helper()
		path := "/sessions?_queryFilter=" + url.QueryEscape(`realm eq "/alpha" and username eq `+quotedName)
		resp := r.Do(apitest.Request{Method: "GET", Path: path, Version: "3.1", Cookie: admin})
		if resp.Code != http.StatusOK || !strings.Contains(resp.Body.String(), `"resultCount":`+want) {
			t.Errorf("sessions of %s: got %d %s, want a count of %s", quotedName, resp.Code, resp.Body, want)
		}
	}
	expectCount(`"CORP\\bob"`, "1")
	expectCount(`"nobody"`, "0")

	r.Users.Fail = identity.ErrUnavailable // "sojourn sessions end" lists sessions first, and must work during an outage
	expectCount(`"bob"`, "1")
	expectCount(`"nobody"`, "0")
}
