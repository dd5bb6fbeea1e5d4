package userstore

import (
	"context"
	"slices"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore/userstoretest"
)

// An LDAP user's code is verified against the user's entry in the LDAP directory.
func TestLDAPUserCodeVerification(t *testing.T) {
	surname := map[string][]string{"sn": {"User"}}
	entries := userstoretest.New(identity.Identity{Name: "demo", Attributes: surname}, identity.Identity{Name: "inactive", Attributes: surname, Status: identity.Inactive})
	d := Directory{LDAP: userstoretest.Directory{Repository: newEmbedded(t, EmbeddedConfig{Users: entries})}, Local: newEmbedded(t, EmbeddedConfig{Users: userstoretest.New()})}
	for n, c := range []struct {
		user, surname string
		want          identity.Verdict
	}{
		{"demo", "User", identity.Match},
		{"demo", "Other", identity.Mismatch},
		{"inactive", "User", identity.MatchButLocked},
		{"nobody", "User", identity.Unknown},
	} {
		mark := identity.Digest{byte(n + 1)}
		guess := identity.Guess{Journey: mark, Key: mark, Until: time.Now().Add(time.Minute), Authenticator: identity.TOTPAuthenticator}
		verdict, who, err := d.AuthenticateFactor(t.Context(), "/alpha", c.user, guess, func(_ context.Context, who identity.Identity) (bool, error) {
			return slices.Contains(who.Attributes["sn"], c.surname), nil
		})
		if err != nil || verdict != c.want || (who.Name == "") != (c.want == identity.Unknown) {
			t.Errorf("user %s with the proof %s: got verdict %d for %q, %v", c.user, c.surname, verdict, who.Name, err)
		}
	}
}

// An LDAP user's revocation marker survives a rotation of the cluster secret, from which members derive the key
// for record names.
func TestDirectoryMarkerOutlastsTheClusterSecret(t *testing.T) {
	store, entries := userstoretest.New(), userstoretest.Directory{Repository: newEmbedded(t, EmbeddedConfig{Users: userstoretest.New(identity.Identity{Name: "demo"})})}
	withKey := func(key string) Directory {
		return Directory{LDAP: entries, Local: newEmbedded(t, EmbeddedConfig{Users: store, NameKey: []byte(key)})}
	}
	if err := withKey("old").moveMarker(t.Context(), realm.Root, "demo", identity.Revocation{}.Next(time.Now(), identity.Digest{}, false)); err != nil {
		t.Fatal(err)
	}
	for in, want := range map[realm.Name]bool{realm.Root: true, "/other": false} {
		if who, err := withKey("new").Lookup(t.Context(), in, "demo"); err != nil || who.Revocation().RevokesToken(time.Time{}) != want {
			t.Errorf("in %s: %+v, %v", in, who, err)
		}
	}
}
