package effect

import (
	"context"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/clientside"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// singleUser is a repository in which every name identifies the same user.
type singleUser struct {
	identity.Repository

	user identity.Identity
}

func (s singleUser) Lookup(context.Context, realm.Name, string) (identity.Identity, error) {
	return s.user, nil
}

// singleCookie is a CookieCodec that remembers the last cookie instead of encrypting it.
type singleCookie struct{ content clientside.Content }

func (s *singleCookie) Seal(_ clientside.Purpose, _ realm.ClientSide, c clientside.Content) (string, error) {
	s.content = c
	return "cookie", nil
}

func (s *singleCookie) Open(clientside.Purpose, string) (clientside.Content, error) {
	return s.content, nil
}

// Active Directory hides the time of a reset that requires a new password, so the revocation marker
// does not revoke the cookie.
func TestCookieWhileDirectoryAwaitsNewPassword(t *testing.T) {
	changed := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		state identity.DirectoryState
		valid bool
	}{
		"unchanged":            {identity.DirectoryState{PasswordChanged: changed}, true},
		"password too old":     {identity.DirectoryState{PasswordChanged: changed, PasswordExpired: true}, true},
		"change at next logon": {identity.DirectoryState{PasswordExpired: true}, false},
	} {
		runner := &Runner{Config{Cookies: &singleCookie{}, Users: singleUser{user: identity.Identity{Name: "bob", InDirectory: true, Directory: tt.state}}}}
		value, err := runner.sealCookie(t.Context(), node.SealCookie{Cookie: node.PersistentCookie{Realm: realm.Root, User: "bob", Seen: changed}})
		if err != nil {
			t.Fatal(err)
		}
		if opened, err := runner.openCookie(t.Context(), realm.Root, node.OpenCookie{Value: value}); err != nil || opened.OK != tt.valid {
			t.Errorf("%s: got valid=%t, %v; want %t", name, opened.OK, err, tt.valid)
		}
	}
}

func TestCookieEndsWithItsOnlyProof(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	none := account.Methods{}
	unlinked := none.WithAuthenticator(account.IdentityProvider, factor.TagOf("office-7"), at)
	for name, tt := range map[string]struct {
		methods account.Methods
		valid   bool
	}{
		"a removed link":                {methods: unlinked},
		"a removed link, after renewal": {methods: unlinked.With(account.RememberMe, at)},
		"a removed link and a password": {methods: unlinked.With(account.Password, at), valid: true},
		"a script's check":              {methods: none, valid: true},
		"a cookie of release 0.3.0":     {methods: none.With(account.Unrecorded, at), valid: true},
	} {
		runner := &Runner{Config{Cookies: &singleCookie{}, Users: singleUser{user: identity.Identity{Name: "bob"}}}}
		value, err := runner.sealCookie(t.Context(), node.SealCookie{Cookie: node.PersistentCookie{Realm: realm.Root, User: "bob", Issued: at, Methods: tt.methods}})
		if err != nil {
			t.Fatal(err)
		}
		if opened, err := runner.openCookie(t.Context(), realm.Root, node.OpenCookie{Value: value}); err != nil || opened.OK != tt.valid {
			t.Errorf("%s: got valid=%t, %v; want %t", name, opened.OK, err, tt.valid)
		}
	}
}
