package api_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/api/login"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func who(a api.Access) string {
	return map[api.Access]string{api.Admin: "admin", api.TopLevel: "top", api.Support: "support", api.Reader: "reader", api.AnySession: "caller", api.TokenHolder: "token", api.Anyone: "anyone"}[a]
}

func route(name string, o api.Operation) string {
	path := strings.TrimSuffix(name+"/"+o.Path, "/")
	if o.Action != "" {
		path += "?" + o.Action
	}
	return o.Method + " " + path
}

// mountAllModules returns a test fixture and the endpoints of all its modules.
func mountAllModules(t *testing.T) (r *apitest.Fixture, all []api.Endpoint) {
	t.Helper()
	r = apitest.New(t, func(c *apitest.Config) {
		// The back channel requires transactions, but rejects an empty body before it uses them.
		c.Login.Transactions = struct{ login.Transactions }{}
		for _, room := range c.Modules() {
			table, err := room.Mount()
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, table.Endpoints...)
		}
	})
	return r, all
}

func TestEveryRouteHasItsPolicy(t *testing.T) {
	decided := map[string]string{}
	for line := range strings.SplitSeq(strings.TrimSpace(policies), "\n") {
		who, what, _ := strings.Cut(line, "\t")
		decided[what] = who
	}
	served := map[string]bool{}
	_, all := mountAllModules(t)
	for _, e := range all {
		if e.Serve != nil {
			served["* "+e.Name] = true
		}
		for _, o := range e.Operations {
			what := route(e.Name, o)
			served[what] = true
			if decided[what] != who(o.Access) {
				t.Errorf("%s is open to %s, but the policies table says %q", what, who(o.Access), decided[what])
			}
		}
	}
	for _, what := range slices.Sorted(maps.Keys(decided)) {
		if !served[what] {
			t.Errorf("%s is in the policies table but is not served", what)
		}
	}
	var zero api.Operation
	if zero.Access != api.Admin {
		t.Error("an operation without an explicit policy does not default to api.Admin")
	}
}

// Each route enforces its policy. The test calls it without credentials, with a wrong operator token, and as a
// user of each role, both from the root realm and from a subrealm.
func TestRoutesEnforceTheirPolicies(t *testing.T) {
	r, all := mountAllModules(t)
	r.Realms["/beta"], r.Realms["/alpha/sub"] = r.Realms["/alpha"], r.Realms["/alpha"]
	for _, e := range all {
		for _, o := range e.Operations {
			if o.Access == api.Anyone || o.Access == api.TokenHolder {
				continue
			}
			t.Run(route(e.Name, o), func(t *testing.T) {
				r.T = t
				a := apitest.Request{Method: o.Method, Path: "/" + strings.TrimSuffix(e.Name+"/"+strings.NewReplacer("{", "", "}", "").Replace(o.Path), "/")}
				if o.Action != "" {
					a.Path += "?_action=" + o.Action
				}
				if got := r.Do(a).Code; got != 401 && (o.UnauthenticatedErr == nil || got != 403) {
					t.Errorf("without credentials: got status %d, want the request to be rejected", got)
				}
				wrong := a
				wrong.Cookie, _ = r.Login("/", "admin", apitest.AsAdmin)
				wrong.Header = apitest.Bearer("wrong")
				if got := r.Do(wrong).Code; got != 401 {
					t.Errorf("wrong bearer token: got status %d, want 401", got)
				}
				if o.Access == api.AnySession { // access to these routes also depends on the target user: see toWhom
					return
				}
				for _, who := range everyRole("/", "/alpha") {
					for _, in := range []realm.Name{"/", "/alpha", "/alpha/sub", "/beta"} {
						r.Users.All = map[realm.Name]map[string]identity.Identity{who.Realm: {who.Name: who}}
						b := a
						b.Cookie, _ = r.Login(who.Realm, who.Name)
						b.Path = realmPrefix(in) + a.Path
						about := in
						if e.Scope != api.InRealm || o.Access == api.TopLevel {
							about = realm.Root
						}
						may := about.IsWithin(who.Realm) && slices.Index(roles(), who.Name) >= slices.Index(roles(), longRole(o.Access))
						if got := r.Do(b).Code; got == 401 || (got != 403) != may {
							t.Errorf("%s of %s in %s: %d", who.Name, who.Realm, in, got)
						}
					}
				}
			})
		}
	}
}

// roles returns all roles, from the least to the most privileged.
func roles() []string { return []string{"user", "reader", "support", "administrator"} }

func longRole(a api.Access) string {
	return map[api.Access]string{api.Admin: "administrator", api.TopLevel: "administrator", api.Support: "support", api.Reader: "reader"}[a]
}

// everyRole returns a user for each role in each of the given realms. Each user is named after the role.
func everyRole(in ...realm.Name) (all []identity.Identity) {
	for _, in := range in {
		for _, role := range roles() {
			who := identity.Identity{Realm: in, Name: role, Attributes: map[string][]string{identity.AttributeRole: {strings.ToUpper(role)}}}
			all = append(all, who.WithAdmin(role == "administrator"))
		}
	}
	return all
}

// realmPrefix returns the URL path prefix that selects a realm.
func realmPrefix(in realm.Name) string {
	return "/realms/root" + strings.ReplaceAll(strings.TrimSuffix(string(in), "/"), "/", "/realms/")
}

// When no operator token is configured, an empty bearer token does not match it.
func TestNoOperatorToken(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) { c.API.OperatorToken = "" })
	for _, header := range []string{"Bearer ", "Bearer", "Bearer x"} {
		if w := r.Do(apitest.Request{Method: "GET", Path: "/users?_queryFilter=true", Header: map[string]string{"Authorization": header}}); w.Code != 401 {
			t.Errorf("%q: %d", header, w.Code)
		}
	}
}
