package actors

import (
	"crypto/rand"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/cts"
	"sojourn/cts/ctstest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore"
)

// newUserstore returns a user store that contains the user demo, and that user's password.
func newUserstore(t *testing.T) (*userstore.Embedded, identity.Secret) {
	t.Helper()
	const secret = "correct horse"
	cheap := password.Params{Memory: 8, Time: 1, Threads: 1}
	hash, err := password.Hash(secret, cheap, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	store := ctstest.Open(t, cts.Config{})
	if err := store.PutIdentity(t.Context(), identity.Identity{Realm: realm.Root, Name: "demo", Hash: hash}, true); err != nil {
		t.Fatal(err)
	}
	hashing, err := userstore.NewHashPool(userstore.HashPoolConfig{Params: cheap, Rand: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hashing.Close)
	users, err := userstore.NewEmbedded(userstore.EmbeddedConfig{Users: store, HashPool: hashing, Rand: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	return users, secret
}

// The lockout messages match AM's, whether the password comes with the first request or in a page. The password of
// a locked account is not checked.
func TestLockoutOfJourneys(t *testing.T) {
	users, right := newUserstore(t)
	m := newMember(t, time.Now)
	m.open(t, time.Now, func(c *Config) { c.Effects.Users = users })
	m.publishLogin("Login", "User Name")
	m.docs.Put(realm.KindSettings, "authentication", `{"accountlockout":{"loginFailureLockoutMode":true,
		"loginFailureCount":3,"loginFailureDuration":300,"lockoutWarnUserCount":1}}`)
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
	zeroPage := func(password identity.Secret) (journey.Reply, error) {
		name := "demo"
		return m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Login", Username: &name, Password: &password})
	}
	page := func(password identity.Secret) (journey.Reply, error) {
		return m.answer(t, m.start(t, "Login").Ref, "demo", string(password))
	}
	for _, step := range []struct {
		login    func(identity.Secret) (journey.Reply, error)
		password identity.Secret
		message  string
		checks   uint64
	}{
		{zeroPage, right, "", 1},
		{zeroPage, "wrong", "Warning: You will be locked out after 2 more failure(s).", 2},
		{page, "wrong", "Warning: You will be locked out after 1 more failure(s).", 3},
		{page, right, "", 4},
		{page, "wrong", "Warning: You will be locked out after 2 more failure(s).", 5},
		{zeroPage, "wrong", "Warning: You will be locked out after 1 more failure(s).", 6},
		{page, "wrong", "User Locked Out.", 7},
		{page, "wrong", "User Locked Out.", 7},
		{page, right, "User Locked Out.", 7},
		{zeroPage, right, "User Locked Out.", 7},
	} {
		reply, err := step.login(step.password)
		if err != nil || reply.Done == nil || reply.Done.Message != step.message || reply.Done.Success != (step.message == "") || users.Metrics().Checked != step.checks {
			t.Fatalf("%q after %d checks: %+v, %v; want %q after %d", step.password, users.Metrics().Checked, reply.Done, err, step.message, step.checks)
		}
	}
	if who, err := users.Lookup(t.Context(), "/", "demo"); err != nil || who.Permits != nil {
		t.Errorf("lockout permits were not released: %+v, %v", who.Permits, err)
	}
}

// TestPasswordCheckIsMarkedAsNewLogin: a password check is marked as a new login if the credentials came with the first request, but not
// if they came from a submitted page.
func TestPasswordCheckIsMarkedAsNewLogin(t *testing.T) {
	m := newMember(t, time.Now)
	name, password := "demo", identity.Secret("secret")
	if _, err := m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Login", Username: &name, Password: &password}); err != nil {
		t.Fatal(err)
	}
	if !m.users.newLogin.Load() {
		t.Error("a password in the first request was not marked as a new login")
	}
	first := m.start(t, "Login")
	if _, err := m.answer(t, first.Ref, "demo", "secret"); err != nil {
		t.Fatal(err)
	}
	if m.users.newLogin.Load() {
		t.Error("a password from a submitted page was marked as a new login")
	}
}
