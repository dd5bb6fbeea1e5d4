package users_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// directory is a fake user store that returns the same entries for every realm.
type directory struct {
	users.Store
	entries map[string]identity.Identity
}

func (d directory) Identity(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	if found, ok := d.entries[name]; ok {
		return found, nil
	}
	return identity.Identity{}, identity.ErrNotFound
}

// Users can read their own profile, without its credentials. Users without a role cannot read other profiles.
func TestOwnProfile(t *testing.T) {
	const path = "/realms/root/realms/alpha/users/"
	r := apitest.New(t)
	for _, name := range []string{"bjensen", "scarter"} {
		who := identity.Identity{Realm: "/alpha", Name: name, Hash: "$2a$hash", Status: identity.Active, Attributes: map[string][]string{
			"mail": {name + "@example.com"}, "oathDeviceProfiles": {"secret"}, "kbaInfo": {"secret"},
		}}
		if _, err := r.Users.PutIdentity(t.Context(), who, true); err != nil {
			t.Fatal(err)
		}
	}
	token, _ := r.Login("/alpha", "bjensen")
	elsewhere, _ := r.Login("/", "bjensen")
	admin, _ := r.Login("/", "amadmin", apitest.AsAdmin)
	const own = `{"_id":"bjensen","_rev":"#","realm":"/alpha","username":"bjensen","mail":["bjensen@example.com"],"inetUserStatus":["Active"]}`
	r.Expect("the own", apitest.Request{Method: "GET", Path: path + "bjensen", Cookie: token}, 200, own)
	r.Expect("in other letters", apitest.Request{Method: "GET", Path: path + "BJensen", Cookie: token}, 200, own)
	r.Expect("another's", apitest.Request{Method: "GET", Path: path + "scarter", Cookie: token}, 403, apitest.MissingRoleBody("reader", "in the realm /alpha"))
	r.Expect("nobody's", apitest.Request{Method: "GET", Path: path + "nobody", Cookie: token}, 403, apitest.MissingRoleBody("reader", "in the realm /alpha"))
	r.Expect("of the same name in another realm", apitest.Request{Method: "GET", Path: path + "bjensen", Cookie: elsewhere}, 403, apitest.MissingRoleBody("reader", "in the realm /alpha"))
	r.Expect("by a stranger", apitest.Request{Method: "GET", Path: path + "bjensen"}, 401, apitest.AccessDenied)
	if w := r.Do(apitest.Request{Method: "GET", Path: path + "scarter", Cookie: admin}); w.Code != 200 {
		t.Errorf("by an administrator: %d", w.Code)
	}
	r = apitest.New(t, func(c *apitest.Config) {
		c.Users.Service.Store = directory{entries: map[string]identity.Identity{
			"bjensen": {Name: "bjensen", InDirectory: true, Attributes: map[string][]string{"cn": {"B"}, "userPassword": {"secret"}}},
			"dora":    {Name: "dora"},
		}}
	})
	token, _ = r.Login("/alpha", "bjensen")
	r.Expect("in a directory", apitest.Request{Method: "GET", Path: path + "bjensen", Cookie: token}, 200,
		`{"_id":"bjensen","_rev":"#","realm":"/alpha","username":"bjensen","cn":["B"],"inetUserStatus":["Active"]}`)
	token, _ = r.Login("/alpha", "dora")
	r.Expect("without a password", apitest.Request{Method: "GET", Path: path + "dora", Cookie: token}, 200,
		`{"_id":"dora","_rev":"#","realm":"/alpha","username":"dora","_noPassword":true,"inetUserStatus":["Active"]}`)
}

// Users can change the attributes of their own profile that the realm allows. Other changes require an
// administrator.
func TestChangeOwnProfile(t *testing.T) {
	const path = "/realms/root/realms/alpha/users/bjensen"
	refused := func(message string) string {
		return `{"code":403,"reason":"Forbidden","message":"` + message + `"}`
	}
	shown := func(attributes string) string {
		return `{"_id":"bjensen","_rev":"#","realm":"/alpha","username":"bjensen",` + attributes + `,"inetUserStatus":["Active"]}`
	}
	r := apitest.New(t)
	who := identity.Identity{Realm: "/alpha", Name: "bjensen", Hash: "$2a$hash", Status: identity.Active, Attributes: map[string][]string{
		"mail": {"b@example.com"}, "sn": {"Jensen"}, "kbaInfo": {"secret"},
	}}
	if _, err := r.Users.PutIdentity(t.Context(), who, true); err != nil {
		t.Fatal(err)
	}
	token, _ := r.Login("/alpha", "bjensen", apitest.WithPassword)
	other, _ := r.Login("/alpha", "scarter")
	for _, s := range []struct {
		name, method, body string
		header             map[string]string
		status             int
		want               string
	}{
		{
			"a name, with the rest as it was", "PUT", `{"_id":"bjensen","username":"bjensen","realm":"/alpha","mail":["b@example.com"],"sn":["Jensen"],"givenName":"Barbara","inetUserStatus":["Active"]}`, nil, 200,
			shown(`"givenName":["Barbara"],"mail":["b@example.com"],"sn":["Jensen"]`),
		},
		{"nothing", "PUT", `{}`, nil, 200, shown(`"givenName":["Barbara"],"mail":["b@example.com"],"sn":["Jensen"]`)},
		{"what is not theirs", "PUT", `{"sn":"X","mail":"x@example.com"}`, nil, 403, refused("Only an administrator can change mail")},
		{"the status", "PUT", `{"inetUserStatus":"Inactive"}`, nil, 403, apitest.MissingRoleBody("administrator", "in the realm /alpha")},
		{"the right to administer", "PUT", `{"_admin":true}`, nil, 403, apitest.MissingRoleBody("administrator", "in the realm /alpha")},
		{"the password", "PUT", `{"userpassword":"Correct-Horse-7"}`, nil, 403, refused("Use _action=changePassword to change your own password")},
		{"a hash", "PUT", `{"_hash":"x"}`, nil, 403, refused("Use _action=changePassword to change your own password")},
		{"by what one logs in", "PUT", `{"kbaInfo":"x"}`, nil, 403, refused("Only an administrator can change kbaInfo")},
		{"too much", "PUT", `{"sn":"` + strings.Repeat("x", 4001) + `"}`, nil, 400, apitest.InvalidAttributeBody("sn", "at most 20 values of 4000 characters are allowed")},
		{"an old revision", "PUT", `{"sn":"X"}`, map[string]string{"If-Match": "1"}, 412, `{"code":412,"reason":"Precondition Failed","message":"Precondition Failed"}`},
		{
			"a patch", "PATCH", `[{"operation":"replace","field":"/sn","value":"J."},{"op":"remove","path":"/givenName"},{"operation":"add","field":"telephoneNumber","value":["1","2"]}]`, nil, 200,
			shown(`"mail":["b@example.com"],"sn":["J."],"telephoneNumber":["1","2"]`),
		},
		{"a patch of what is not theirs", "PATCH", `[{"operation":"replace","field":"/mail","value":"x"}]`, nil, 403, refused("Only an administrator can change mail")},
	} {
		r.Expect(s.name, apitest.Request{Method: s.method, Path: path, Body: s.body, Header: s.header, Cookie: token}, s.status, s.want)
		role := "administrator"
		if s.body == "{}" {
			role = "support"
		}
		r.Expect(s.name+", by another", apitest.Request{Method: s.method, Path: path, Body: s.body, Header: s.header, Cookie: other}, 403, apitest.MissingRoleBody(role, "in the realm /alpha"))
	}
	if now := r.Users.All["/alpha"]["bjensen"]; now.Hash != who.Hash || now.Attributes["kbaInfo"][0] != "secret" {
		t.Errorf("the password or kbaInfo changed: the stored user is %+v", now)
	}
	r.Now = r.Now.Add(20 * time.Minute)
	r.Expect("a phone, long after the login", apitest.Request{Method: "PUT", Path: path, Body: `{"telephoneNumber":"3"}`, Cookie: token}, 403, staleLogin)
	r.Expect("a name, long after the login", apitest.Request{Method: "PUT", Path: path, Body: `{"sn":"Jensen"}`, Cookie: token}, 200,
		shown(`"mail":["b@example.com"],"sn":["Jensen"],"telephoneNumber":["1","2"]`))
}

// The login is checked against the stored account, not against the profile that its user may read, which
// lacks the authenticators.
func TestChangeOwnContactDetails(t *testing.T) {
	for _, tt := range []struct {
		name, method, body string
		age                time.Duration
		status             int
	}{
		{name: "an email address with a passkey", method: "passkey", body: `{"mail":"new@example.com"}`, status: 200},
		{name: "an email address without the passkey", method: "password", body: `{"mail":"new@example.com"}`, status: 403},
		{name: "a first phone number with a passkey", method: "passkey", body: `{"mobile":"1"}`, status: 200},
		{name: "a first phone number without the passkey", method: "password", body: `{"mobile":"1"}`, status: 200},
		{name: "a first phone number long after the login", method: "passkey", body: `{"mobile":"1"}`, age: time.Hour, status: 403},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := apitest.New(t)
			r.Realms[realm.Root].Account.EditableAttributes = []string{"mail", "mobile"}
			r.Realms[realm.Root].Administrators.MaxAuthAge = 15 * time.Minute
			r.Users.All[realm.Root] = map[string]identity.Identity{"ann": {Realm: realm.Root, Name: "ann", Attributes: map[string][]string{
				"mail": {"ann@example.com"}, "webauthnDeviceProfiles": {`{"uuid":"key"}`},
			}}}
			token, _ := r.Login(realm.Root, "ann", func(s *session.Session) {
				s.Properties[session.PropertyMethods] = fmt.Sprintf("%s=%d", tt.method, r.Now.Add(-tt.age).Unix())
			})
			if w := r.Do(apitest.Request{Method: "PUT", Path: "/users/ann", Body: tt.body, Cookie: token}); w.Code != tt.status {
				t.Errorf("got %d %s, want %d", w.Code, w.Body, tt.status)
			}
		})
	}
}

// PATCH supports add, remove and replace on anything that an administrator may change, and rejects invalid
// patches.
func TestPatch(t *testing.T) {
	r := apitest.New(t)
	who := identity.Identity{Realm: "/", Name: "bob", Status: identity.Active, Attributes: map[string][]string{"mail": {"a", "b", "c"}, "sn": {"B"}}}
	if _, err := r.Users.PutIdentity(t.Context(), who, true); err != nil {
		t.Fatal(err)
	}
	for _, s := range []struct{ name, patch, want string }{
		{"add a list", `{"operation":"add","field":"/mail","value":["c","d"]}`, `"mail":["a","b","c","d"],"sn":["B"]`},
		{"add to the end", `{"op":"add","path":"/mail/-","value":"e"}`, `"mail":["a","b","c","d","e"],"sn":["B"]`},
		{"add a text", `{"operation":"add","field":"/sn","value":"C"}`, `"mail":["a","b","c","d","e"],"sn":["C"]`},
		{"remove one by its place", `{"op":"remove","path":"/mail/0"}`, `"mail":["b","c","d","e"],"sn":["C"]`},
		{"remove one by its value", `{"operation":"remove","field":"/mail","value":"d"}`, `"mail":["b","c","e"],"sn":["C"]`},
		{"replace one", `{"op":"replace","path":"/mail/1","value":"x"}`, `"mail":["b","x","e"],"sn":["C"]`},
		{"two of one", `{"op":"replace","path":"/mail","value":["y"]},{"op":"add","path":"/mail/-","value":"z"}`, `"mail":["y","z"],"sn":["C"]`},
		{"nested", `{"operation":"replace","field":"/preferences/updates","value":true}`, `"mail":["y","z"],"preferences/updates":["true"],"sn":["C"]`},
		{"replace by nothing", `{"operation":"replace","field":"/preferences/updates","value":null}`, `"mail":["y","z"],"sn":["C"]`},
	} {
		r.Expect(s.name, apitest.Request{Method: "PATCH", Path: "/users/bob", Body: "[" + s.patch + "]", Header: apitest.Bearer(apitest.OperatorToken)}, 200,
			`{"_id":"bob","_rev":"#","realm":"/","username":"bob",`+s.want+`,"inetUserStatus":["Active"]}`)
	}
	for _, patch := range []string{
		`{"operation":"replace","field":"/sn","value":"X"}`, `[{"operation":"increment","field":"/sn","value":1}]`, `[{"op":"remove","path":"/mail/7"}]`,
		`[{"op":"replace","path":"","value":"x"}]`, `[{"op":"replace","path":"/sn","value":{"a":1}}]`, `[{"op":"test","path":"/sn","value":"C"}]`, ``,
	} {
		if w := r.Do(apitest.Request{Method: "PATCH", Path: "/users/bob", Body: patch, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 400 {
			t.Errorf("%s: %d %s", patch, w.Code, w.Body)
		}
	}
	w := r.Do(apitest.Request{
		Method: "PATCH", Path: "/users/bob", Header: apitest.Bearer(apitest.OperatorToken),
		Body: `[{"operation":"replace","field":"/password","value":"Ch4ng31t"},{"operation":"replace","field":"/inetUserStatus","value":"Inactive"}]`,
	})
	if now := r.Users.All["/"]["bob"]; w.Code != 200 || string(now.Hash) != "hash of Ch4ng31t" || now.Status != identity.Inactive || len(now.Attributes["password"]) > 0 {
		t.Errorf("%d %s, the stored user is %+v", w.Code, w.Body, now)
	}
	r.Expect("nobody", apitest.Request{Method: "PATCH", Path: "/users/eve", Body: `[]`, Header: apitest.Bearer(apitest.OperatorToken)}, 404, apitest.NotFound)
}

// If the realm allows it, users can delete their own account after a recent login. The deletion ends their
// sessions.
func TestDeleteOwnAccount(t *testing.T) {
	settings := realm.DefaultSettings()
	r := apitest.New(t, func(c *apitest.Config) { c.API.Realms = apitest.Realms{"/": &settings, "/alpha": &settings} })
	if _, err := r.Users.PutIdentity(t.Context(), identity.Identity{Realm: "/alpha", Name: "bjensen"}, true); err != nil {
		t.Fatal(err)
	}
	token, _ := r.Login("/alpha", "bjensen", apitest.WithPassword)
	remove := apitest.Request{Method: "DELETE", Path: "/realms/root/realms/alpha/users/bjensen", Cookie: token}
	r.Expect("by default", remove, 403, `{"code":403,"reason":"Forbidden","message":"Only an administrator can delete this account"}`)
	settings.Account.Deletable = true
	r.Now = r.Now.Add(20 * time.Minute)
	r.Expect("long after the login", remove, 403, staleLogin)
	r.Now = apitest.Noon
	w := r.Do(remove)
	if _, there := r.Users.All["/alpha"]["bjensen"]; w.Code != 200 || there || len(r.Store.All) != 0 || !strings.Contains(w.Header().Get("Set-Cookie"), "iPlanetDirectoryPro=LOGOUT") {
		t.Errorf("%d %s %v, the user still exists: %t", w.Code, w.Body, w.Header(), there)
	}
}
