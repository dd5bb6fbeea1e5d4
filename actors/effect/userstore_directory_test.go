package effect_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
	"sojourn/internal/users/userstore/userstoretest"
)

// LDAP users have the same limit on code guesses as other users, and a correct code resets the count.
func TestCodeGuessLimitForLDAPUsers(t *testing.T) {
	const limit = 5
	g := newLockoutFixture(t, 2)
	people := userstoretest.Directory{Repository: newEmbedded(t, userstore.EmbeddedConfig{Users: userstoretest.New(identity.Identity{Name: "demo"})})}
	for i, member := range g.members {
		var err error
		users := userstore.ByRealm{Default: member, FindDirectory: func(realm.Name) (userstore.Directory, bool) {
			return userstore.Directory{LDAP: people, Local: member}, true
		}}
		if g.effects[i], err = effect.New(effect.Config{Users: users, Meter: &effect.Meters{}, Logger: slog.New(slog.DiscardHandler)}); err != nil {
			t.Fatal(err)
		}
	}
	phone := fakeTOTPApp{code: "123456", compared: new(atomic.Int64)}
	guess := func(n int, typed string) identity.Verdict {
		phone := phone
		phone.typed = typed
		verdict, _, err := g.loginWithEffect(t.Context(), n, totpProof(phone, lockoutAfter(limit)))
		if err != nil {
			t.Errorf("guess %d: %v", n, err)
		}
		return verdict
	}
	for n := range limit - 1 {
		if verdict := guess(n, "000000"); verdict != identity.Mismatch {
			t.Errorf("wrong code %d: got verdict %d, want Mismatch", n, verdict)
		}
	}
	if verdict := guess(10, phone.code); verdict != identity.Match {
		t.Errorf("correct code: got verdict %d, want Match", verdict)
	}
	phone.compared.Store(0)
	var all sync.WaitGroup
	for n := range 300 {
		all.Go(func() {
			if verdict := guess(100+n, "000000"); verdict == identity.Match {
				t.Errorf("wrong guess %d was accepted", n)
			}
		})
	}
	all.Wait()
	if n := phone.compared.Load(); n != limit {
		t.Errorf("%d codes were compared, and %d are allowed", n, limit)
	}
	once := effect.Invocation{Journey: journey.ID{9}, Expires: time.Now().Add(time.Minute)}
	if result, err := g.effects[0].Run(t.Context(), once, "/", node.VerifyProof{User: "nobody", Proof: phone, Lockout: lockoutAfter(limit)}); err != nil || result.(node.ProofResult).Verdict != identity.Unknown {
		t.Errorf("code for an unknown user: got %+v, %v", result, err)
	}
}

func TestDirectoryMarkerMovesWhileTheDirectoryIsDown(t *testing.T) {
	entries, local := userstoretest.New(identity.Identity{Name: "demo", InDirectory: true}), newEmbedded(t, userstore.EmbeddedConfig{Users: userstoretest.New()})
	d := userstore.Directory{LDAP: userstoretest.Directory{Repository: newEmbedded(t, userstore.EmbeddedConfig{Users: entries})}, Local: local}
	users := userstore.ByRealm{Default: local, FindDirectory: func(r realm.Name) (userstore.Directory, bool) { return d, r == realm.Root }}
	editor := account.Editor{Users: users, SetDirectoryMarker: users.MoveDirectoryMarker, Now: time.Now}
	entries.Err = identity.ErrUnavailable
	if err := editor.RevokeAll(t.Context(), realm.Root, "Demo", account.Actor{}); err != nil {
		t.Fatal(err)
	}
	entries.Err = nil
	if who, err := users.Lookup(t.Context(), realm.Root, "demo"); err != nil || !who.Revocation().RevokesToken(time.Time{}) {
		t.Errorf("got %+v, %v; want a marker that revokes tokens", who, err)
	}
	if err := users.MoveDirectoryMarker(t.Context(), "/other", "demo", identity.Revocation{}); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("in a realm without a directory: %v", err)
	}
}

// mailOnly is an LDAP directory in which only the mail attribute is writable. It rejects refused@example.com.
type mailOnly struct {
	identity.Repository
	identity.DirectoryPasswords
}

func (d mailOnly) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	written := identity.Apply(identity.Identity{}, c).Attributes
	if len(written) != 1 || len(written["mail"]) != 1 || written["mail"][0] == "refused@example.com" {
		return identity.Identity{}, identity.ErrReadOnly
	}
	return d.Repository.Update(ctx, r, name, c)
}

// withRecords also reads the records in identity.PseudoRealm.
type withRecords struct{ *userstoretest.Users }

func (u withRecords) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return u.UpdateIdentity(ctx, r, name, identity.SetAttributes{})
}

func TestUnverifiedEmailOfDirectoryUser(t *testing.T) {
	local := newEmbedded(t, userstore.EmbeddedConfig{Users: withRecords{userstoretest.New()}})
	ldap := mailOnly{Repository: newEmbedded(t, userstore.EmbeddedConfig{Users: userstoretest.New(identity.Identity{Name: "demo", InDirectory: true})})}
	users := userstore.Directory{LDAP: ldap, Local: local}
	editor := &account.Editor{Users: users, Now: time.Now}
	for _, step := range []struct {
		address               string
		selfService, verified bool
	}{
		{"first@example.com", false, true},
		{"boss@example.com", true, false},
		{"refused@example.com", true, false}, // the user keeps the unverified address
		{"third@example.com", false, true},
		{"boss@example.com", false, true},
	} {
		edit := account.Edit{Change: identity.CompareAndSet{Attributes: map[string][]string{"mail": {step.address}}}}
		if _, err := editor.Apply(t.Context(), realm.Root, "demo", edit, account.Actor{SelfService: step.selfService}); errors.Is(err, identity.ErrReadOnly) != (step.address == "refused@example.com") {
			t.Fatalf("%s: %v", step.address, err)
		}
		who, err := users.Lookup(t.Context(), realm.Root, "demo")
		if err != nil || who.EmailVerified(who.Attributes["mail"][0]) != step.verified {
			t.Errorf("after %s: %v, %v", step.address, who.Attributes, err)
		}
	}
}
