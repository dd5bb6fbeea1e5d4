package effect

import (
	"context"
	"testing"
	"time"

	"sojourn/actors/node"
	"sojourn/cts/clientside"
	"sojourn/internal/realm"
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
