package userstore

import (
	"context"
	"errors"
	"log/slog"
	"slices"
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
)

// directory counts nothing, and has no lockout of ours.
type directory struct {
	identity.Repository
	identity.DirectoryPasswords
}

func (d directory) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	if _, is := c.(identity.Matched); !is {
		return identity.Identity{}, identity.ErrReadOnly
	}
	return d.Repository.Update(ctx, r, name, c)
}

// Codes of people in a directory are guessed at no more often than others, and a right one makes
// up for those that were wrong.
func TestCodesOfADirectory(t *testing.T) {
	const limit = 5
	g := newGuessers(t, 2)
	people := directory{Repository: newEmbedded(t, EmbeddedConfig{Users: newUsers(identity.Identity{Name: "demo"})})}
	for i, member := range g.members {
		var err error
		users := ByRealm{Default: member, Realms: map[realm.Name]Directory{realm.Root.Key(): {LDAP: people, Local: member}}}
		if g.effects[i], err = effect.New(effect.Config{Users: users, Meter: &effect.Meters{}, Logger: slog.New(slog.DiscardHandler)}); err != nil {
			t.Fatal(err)
		}
	}
	phone := app{code: "123456", compared: new(atomic.Int64)}
	guess := func(n int, typed string) identity.Verdict {
		phone := phone
		phone.typed = typed
		verdict, _, err := g.loginBy(t.Context(), n, totpProof(phone, limited(limit)))
		if err != nil {
			t.Errorf("guess %d: %v", n, err)
		}
		return verdict
	}
	for n := range limit - 1 {
		if verdict := guess(n, "000000"); verdict != identity.Mismatch {
			t.Errorf("wrong code %d: %d", n, verdict)
		}
	}
	if verdict := guess(10, phone.code); verdict != identity.Match {
		t.Errorf("right code: %d", verdict)
	}
	phone.compared.Store(0)
	var all sync.WaitGroup
	for n := range 300 {
		all.Go(func() {
			if verdict := guess(100+n, "000000"); verdict == identity.Match {
				t.Errorf("guess %d was right", n)
			}
		})
	}
	all.Wait()
	if n := phone.compared.Load(); n != limit {
		t.Errorf("%d codes were compared, and %d are allowed", n, limit)
	}
	once := effect.Once{Journey: journey.ID{9}, Until: time.Now().Add(time.Minute)}
	if result, err := g.effects[0].Run(t.Context(), once, "/", node.Prove{User: "nobody", Proof: phone, Lockout: limited(limit)}); err != nil || result.(node.Proven).Verdict != identity.Unknown {
		t.Errorf("nobody's code: %+v, %v", result, err)
	}
}

// The code of an LDAP user is verified against the entry as the directory has it.
func TestDirectoryProve(t *testing.T) {
	surname := map[string][]string{"sn": {"User"}}
	entries := newUsers(identity.Identity{Name: "demo", Attributes: surname}, identity.Identity{Name: "inactive", Attributes: surname, Status: identity.Inactive})
	d := Directory{LDAP: directory{Repository: newEmbedded(t, EmbeddedConfig{Users: entries})}, Local: newEmbedded(t, EmbeddedConfig{Users: newUsers()})}
	for n, c := range []struct {
		user, surname string
		want          identity.Verdict
	}{
		{"demo", "User", identity.Match},
		{"demo", "Other", identity.Mismatch},
		{"inactive", "User", identity.Barred},
		{"nobody", "User", identity.Unknown},
	} {
		mark := identity.Mark{byte(n + 1)}
		guess := identity.Guess{Journey: mark, Key: mark, Until: time.Now().Add(time.Minute), Authenticator: identity.TOTPAuthenticator}
		verdict, who, err := d.Prove(t.Context(), "/alpha", c.user, guess, func(_ context.Context, who identity.Identity) (bool, error) {
			return slices.Contains(who.Attributes["sn"], c.surname), nil
		})
		if err != nil || verdict != c.want || (who.Name == "") != (c.want == identity.Unknown) {
			t.Errorf("%s by %s: %d of %q, %v", c.user, c.surname, verdict, who.Name, err)
		}
	}
}

func TestDirectoryMarkerMovesWhileTheDirectoryIsDown(t *testing.T) {
	entries, local := newUsers(identity.Identity{Name: "demo", InDirectory: true}), newEmbedded(t, EmbeddedConfig{Users: newUsers()})
	d := Directory{LDAP: directory{Repository: newEmbedded(t, EmbeddedConfig{Users: entries})}, Local: local}
	users := ByRealm{Default: local, Realms: map[realm.Name]Directory{realm.Root.Key(): d}}
	editor := account.Editor{Users: users, MoveDirectoryMarker: users.MoveDirectoryMarker, Now: time.Now}
	entries.err = identity.ErrUnavailable
	if err := editor.RevokeAll(t.Context(), realm.Root, "Demo", account.Actor{}); err != nil {
		t.Fatal(err)
	}
	entries.err = nil
	if who, err := users.Lookup(t.Context(), realm.Root, "demo"); err != nil || !who.Revocation().RevokesToken(time.Time{}) {
		t.Errorf("%+v, %v", who, err)
	}
	if err := users.MoveDirectoryMarker(t.Context(), "/other", "demo", identity.Revocation{}); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("in a realm without a directory: %v", err)
	}
}

// Members derive the key for record names from the cluster secret, which operators can rotate.
func TestDirectoryMarkerOutlastsTheClusterSecret(t *testing.T) {
	store, entries := newUsers(), directory{Repository: newEmbedded(t, EmbeddedConfig{Users: newUsers(identity.Identity{Name: "demo"})})}
	withKey := func(key string) Directory {
		return Directory{LDAP: entries, Local: newEmbedded(t, EmbeddedConfig{Users: store, Names: []byte(key)})}
	}
	if err := withKey("old").moveMarker(t.Context(), realm.Root, "demo", identity.Revocation{}.Next(time.Now(), identity.Mark{}, false)); err != nil {
		t.Fatal(err)
	}
	for in, want := range map[realm.Name]bool{realm.Root: true, "/other": false} {
		if who, err := withKey("new").Lookup(t.Context(), in, "demo"); err != nil || who.Revocation().RevokesToken(time.Time{}) != want {
			t.Errorf("in %s: %+v, %v", in, who, err)
		}
	}
}
