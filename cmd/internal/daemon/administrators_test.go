package daemon

import (
	"context"
	"errors"
	"net/http"
	"testing"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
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

// grouped is a fake source of realm settings in which the help desk group has the support role.
type grouped struct{ err error }

func (g grouped) SettingsIncludingInactive(context.Context, realm.Name) (*realm.Settings, error) {
	settings := realm.DefaultSettings()
	settings.Roles.Support = []string{"cn=desk"}
	return &settings, g.err
}

// A deleted or disabled user has no role, even if their sessions are still valid. If the role cannot be
// determined, the lookup returns an error.
func TestRolesOf(t *testing.T) {
	t.Parallel()
	down := &unavailable.Error{Reason: "no lease"}
	desk := identity.Identity{Name: "sam", Attributes: map[string][]string{"memberOf": {"CN=Desk"}}}
	with := func(status identity.Status, failures identity.Failures) identity.Identity {
		who := desk
		who.Status, who.Failures = status, failures
		return who
	}
	for name, tt := range map[string]struct {
		users  found
		realms grouped
		want   realm.Role
		err    error
	}{
		"a member of a group":            {found{who: desk}, grouped{}, realm.Support, nil},
		"gone":                           {found{err: identity.ErrNotFound}, grouped{}, realm.User, nil},
		"two of that name":               {found{err: identity.ErrAmbiguous}, grouped{}, realm.User, nil},
		"disabled":                       {found{who: with(identity.Inactive, identity.Failures{})}, grouped{}, realm.User, nil},
		"locked by strangers":            {found{who: with(identity.Inactive, identity.Failures{Count: 5, Locks: 1})}, grouped{}, realm.Support, nil},
		"in a directory that is away":    {found{err: identity.ErrUnavailable}, grouped{}, realm.User, identity.ErrUnavailable},
		"in a realm that nobody can ask": {found{who: desk}, grouped{down}, realm.User, down},
	} {
		got, err := newRoleLookup(tt.users, tt.realms)(t.Context(), session.Principal{Realm: "/", Username: "sam"})
		if got != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}
