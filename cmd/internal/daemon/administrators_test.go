package daemon

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// addRealmAdmin adds an administrator of the realm. It returns a function that logs the administrator in with a journey
// and returns the session token.
func (s *testServer) addRealmAdmin(name string) func(tree string) string {
	s.t.Helper()
	if a := s.addUser(name, firstPassword); a.status != http.StatusCreated {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.putUser(name, `{"_admin":true}`); a.status != http.StatusOK {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	s.t.Cleanup(func() { s.do(http.MethodDelete, alphaPath+"/users/"+name, "", s.operatorHeader()...) })
	return func(tree string) string { return s.loginAs(tree, name, firstPassword).field(s.t, "tokenId") }
}

// listUsersStatus returns the status of a request to list a realm's users, which administrators may do.
func (s *testServer) listUsersStatus(realm, token string) int {
	s.t.Helper()
	return s.do(http.MethodGet, realm+"/users?_queryFilter=true", "", "iPlanetDirectoryPro", token).status
}

// role returns the highest role whose operations a session may perform in the realm. The user ann must exist.
func (s *testServer) role(token string) realm.Role {
	s.t.Helper()
	held := realm.User
	for _, deed := range []struct {
		role               realm.Role
		method, path, body string
	}{
		{realm.Reader, http.MethodGet, "/users/ann", ""},
		{realm.Support, http.MethodPut, "/users/ann", `{"inetUserStatus":"Active"}`},
		{realm.Administrator, http.MethodGet, "/realm-config/services/session", ""},
	} {
		switch a := s.do(deed.method, alphaPath+deed.path, deed.body, "iPlanetDirectoryPro", token); {
		case a.status == http.StatusOK && held == deed.role-1:
			held = deed.role
		case a.status != http.StatusForbidden:
			s.t.Errorf("%s by %s: %d %s", deed.path, held, a.status, a.text)
		}
	}
	return held
}

// administratorEffects returns the tests for the settings that control how administrators log in and who has a
// role.
func administratorEffects() map[string]func(*testing.T, *testServer) {
	demands := func(setting string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			token := s.addRealmAdmin("strong")("")
			if status := s.listUsersStatus(alphaPath, token); status != http.StatusOK {
				t.Errorf("by default: %d", status)
			}
			s.set(realm.DocumentSojourn, setting)
			if status := s.listUsersStatus(alphaPath, token); status != http.StatusForbidden {
				t.Errorf("with the setting: %d", status)
			}
		}
	}
	// gives checks that a setting grants a role to the members of a group, for as long as they are in the group.
	gives := func(list string, want realm.Role) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			for _, name := range []string{"grouped", "ann"} {
				s.addUser(name, firstPassword)
				t.Cleanup(func() { s.do(http.MethodDelete, alphaPath+"/users/"+name, "", s.operatorHeader()...) })
			}
			s.putUser("grouped", `{"isMemberOf":["staff","cn=desk,dc=example"]}`)
			token := s.loginAs("", "grouped", firstPassword).field(t, "tokenId")
			if got := s.role(token); got != realm.User {
				t.Errorf("by default: %s", got)
			}
			s.set(realm.DocumentSojourn, `{"roles":{"`+list+`":["CN=Desk,dc=example"]}}`)
			if got := s.role(token); got != want {
				t.Errorf("with the setting: %s, want %s", got, want)
			}
			s.putUser("grouped", `{"isMemberOf":["staff"]}`)
			if got := s.role(token); got != realm.User || !s.valid(token) {
				t.Errorf("outside the group: %s", got)
			}
		}
	}
	return map[string]func(*testing.T, *testServer){
		"sojourn administrators.journey": demands(`{"administrators":{"journey":"Strong"}}`),
		"sojourn administrators.level":   demands(`{"administrators":{"level":2}}`),
		"sojourn roles.administrators":   gives("administrators", realm.Administrator),
		"sojourn roles.support":          gives("support", realm.Support),
		"sojourn roles.readers":          gives("readers", realm.Reader),

		"sojourn administrators.providerSession": func(t *testing.T, s *testServer) {
			s.set(realm.DocumentSojourn, `{"roles":{"administrators":["ops"]}}`)
			s.addTemporaryUser("ann", "{}")
			s.addTemporaryUser("federated", "{}")
			groups := identity.Identity{}.SyncProviderGroups("corp", []identity.GrantedGroup{{Name: "ops", Mapped: true}})
			must(s.store.UpdateIdentity(s.context(), alphaRealm, "federated", identity.SetAttributes{Attributes: groups}))
			token := s.loginAs("", "federated", firstPassword).field(t, "tokenId")
			wantRole := func(methods account.Methods, want realm.Role) {
				t.Helper()
				must(s.sessions.SetProperties(s.context(), s.storedSession(token), map[string]string{session.PropertyMethods: methods.String()}, ""))
				if got := s.role(token); got != want {
					t.Errorf("after %s the role is %s, want %s", methods, got, want)
				}
			}
			password := account.Methods{}.With(account.Password, time.Now())
			atProvider := password.WithAuthenticator(account.IdentityProvider, account.ProviderTag("corp", "corp-1"), time.Now())
			wantRole(password, realm.User)
			wantRole(atProvider, realm.User) // the account is not linked
			must(s.store.UpdateIdentity(s.context(), alphaRealm, "federated", identity.SetAttributes{Attributes: map[string][]string{identity.AttributeLinks: {"corp-1", "other-1"}}}))
			wantRole(atProvider, realm.Administrator)
			wantRole(atProvider.WithoutTimes(), realm.User)
			wantRole(password.WithAuthenticator(account.IdentityProvider, account.ProviderTag("other", "other-1"), time.Now()), realm.User)
			s.set(realm.DocumentSojourn, `{"roles":{"administrators":["ops"]},"administrators":{"providerSession":false}}`)
			wantRole(password, realm.Administrator)
		},
		"sojourn administrators.freshLogin": func(t *testing.T, s *testServer) {
			token, _ := s.loginWithCookie("returning")
			s.putUser("returning", `{"_admin":true}`)
			export := func() apiResponse {
				return s.do(http.MethodPost, alphaPath+"/users?_action=export", "", "iPlanetDirectoryPro", token)
			}
			if a := export(); a.status != http.StatusForbidden || a.field(t, "detail", "freshLogin") != "true" {
				t.Errorf("in a new installation: %d", a.status)
			}
			node := s.do(http.MethodPut, alphaPath+"/realm-config/authentication/authenticationtrees/nodes/ExternalAuthenticationNode/"+extraNodeID, "{}", "iPlanetDirectoryPro", token)
			wantResponse(t, "a node that would give a recent login", node, http.StatusForbidden, "freshLogin")
			s.set(realm.DocumentSojourn, `{"administrators":{"freshLogin":0}}`)
			if a := export(); a.status != http.StatusOK {
				t.Errorf("with the setting: %d %s", a.status, a.text)
			}
		},
	}
}

// A realm administrator has access only to that realm, and only while they have the role. The user can still log
// in after the role is removed.
func TestAdministratorOfARealm(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	token := s.addRealmAdmin("chief")("")
	if here, top := s.listUsersStatus(alphaPath, token), s.listUsersStatus("", token); here != http.StatusOK || top != http.StatusForbidden {
		t.Errorf("in the realm: %d, at the top level: %d", here, top)
	}
	if a := s.putUser("chief", `{"_admin":false}`); a.status != http.StatusOK || s.valid(token) {
		t.Errorf("%d %s, the session is valid: %t", a.status, a.text, s.valid(token))
	}
	if status := s.listUsersStatus(alphaPath, s.loginAs("", "chief", firstPassword).field(t, "tokenId")); status != http.StatusForbidden {
		t.Errorf("after the role was removed: %d, want 403", status)
	}
}

// found is a fake repository whose Lookup returns a fixed user or error.
type found struct {
	identity.Repository

	who identity.Identity
	err error
}

func (f found) Lookup(context.Context, realm.Name, string) (identity.Identity, error) {
	return f.who, f.err
}

// A deleted or disabled user has no role, even if their sessions are still valid. If the role cannot be
// determined, the lookup returns an error.
func TestRolesOf(t *testing.T) {
	t.Parallel()
	settings := realm.DefaultSettings()
	settings.Roles.Support = []string{"cn=desk"}
	desk := identity.Identity{Name: "sam", Attributes: map[string][]string{"memberOf": {"CN=Desk"}}}
	with := func(status identity.Status, failures identity.Failures) identity.Identity {
		who := desk
		who.Status, who.Failures = status, failures
		return who
	}
	for name, tt := range map[string]struct {
		users found
		want  realm.Role
		err   error
	}{
		"a member of a group":         {found{who: desk}, realm.Support, nil},
		"gone":                        {found{err: identity.ErrNotFound}, realm.User, nil},
		"two of that name":            {found{err: identity.ErrAmbiguous}, realm.User, nil},
		"disabled":                    {found{who: with(identity.Inactive, identity.Failures{})}, realm.User, nil},
		"locked by strangers":         {found{who: with(identity.Inactive, identity.Failures{Count: 5, Locks: 1})}, realm.Support, nil},
		"in a directory that is away": {found{err: identity.ErrUnavailable}, realm.User, identity.ErrUnavailable},
	} {
		got, _, err := access.Check(t.Context(), tt.users.Lookup, &access.Request{Session: &session.Session{}, Settings: &settings, Rule: access.RoleRule(&settings, realm.Reader)})
		if got.Role != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("%s: %s, %v", name, got.Role, err)
		}
	}
}
