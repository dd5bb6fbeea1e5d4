package identity_test

import (
	"bytes"
	"testing"
	"time"

	"sojourn/internal/users/identity"
)

// TestAccountReferenceMatchesOnlyItsAccount checks that an account reference matches only the account that it was created for. A reference from
// the first release has no ID, and matches the account that existed at the reference's time.
func TestAccountReferenceMatchesOnlyItsAccount(t *testing.T) {
	noon := time.Date(2026, 12, 19, 12, 0, 0, 0, time.UTC)
	made := func(seed byte, at time.Time) identity.Identity {
		t.Helper()
		i, err := identity.Identity{Name: "sam", Hash: identity.Hash("$" + string(seed))}.WithNewID(bytes.NewReader(bytes.Repeat([]byte{seed}, 16)), at)
		if err != nil {
			t.Fatal(err)
		}
		return i
	}
	first, second, old := made('a', noon), made('b', noon.Add(time.Hour)), identity.Identity{Name: "sam", Hash: "$a"}
	for name, tc := range map[string]struct {
		of      identity.Identity
		account string
		at      time.Time
		want    bool
	}{
		"its own":                             {first, first.AccountID(), noon, true},
		"another's":                           {second, first.AccountID(), noon.Add(2 * time.Hour), false},
		"without an id, before the account":   {second, "", noon, false},
		"without an id, of its first second":  {first, "", noon, true},
		"without an id, to one of long ago":   {old, "", noon, true},
		"with an id, to one that has none":    {old, first.AccountID(), noon, false},
		"imported over with another password": {second.InheritID(first), first.AccountID(), noon, false},
		"imported over with the same":         {first.InheritID(made('a', noon.Add(time.Hour))).InheritID(first), first.AccountID(), noon, true},
		"one of long ago, imported over":      {first.InheritID(old), "", noon.Add(-time.Hour), true},
	} {
		if got := tc.of.MatchesAccountRef(tc.account, tc.at); got != tc.want {
			t.Errorf("%s: MatchesAccountRef returned %t, want the opposite", name, got)
		}
	}
	if again, err := first.WithNewID(nil, noon); err != nil || again.AccountID() != first.AccountID() {
		t.Errorf("a second WithNewID returned the ID %q, %v; want the existing ID", again.AccountID(), err)
	}
	if len(first.Attributes) != 2 || first.Profile() != nil {
		t.Errorf("want two internal attributes and an empty profile, got the profile %v", first.Profile())
	}
}
