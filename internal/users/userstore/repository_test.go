package userstore

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore/userstoretest"
)

const (
	// testPasswordBcrypt is "correct horse" at bcrypt cost 4.
	testPasswordBcrypt identity.Hash   = "$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u"
	testPassword       identity.Secret = "correct horse"
)

func hashOf(t *testing.T, secret identity.Secret) identity.Hash {
	t.Helper()
	h, err := password.Hash(secret, cheapParams(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func newEmbedded(t *testing.T, c EmbeddedConfig) *Embedded {
	t.Helper()
	if c.HashPool == nil {
		c.HashPool = newHashing(t, HashPoolConfig{})
	}
	c.Rand = rand.Reader
	e, err := NewEmbedded(c)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// TestEmbeddedAuthenticate tries each kind of password on each kind of account, and counts the hashes. The count
// may depend only on the password, so that timing reveals neither an account's state nor whether it exists.
func TestEmbeddedAuthenticate(t *testing.T) {
	future := time.Now().Add(time.Hour)
	users := userstoretest.New(
		identity.Identity{Name: "Demo", Hash: hashOf(t, testPassword)},
		identity.Identity{Name: "inactive", Hash: hashOf(t, testPassword), Status: identity.Inactive},
		identity.Identity{Name: "underlock", Hash: hashOf(t, testPassword), Failures: identity.Failures{Until: future}},
		identity.Identity{Name: "lockover", Hash: hashOf(t, testPassword), Failures: identity.Failures{Until: time.Now()}},
		identity.Identity{Name: "nopassword"},
		identity.Identity{Name: "badhash", Hash: "{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="},
		identity.Identity{Name: "costly", Hash: "$2b$31$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u"},
		identity.Identity{Name: "imported", Hash: testPasswordBcrypt},
	)
	long := identity.Secret(strings.Repeat("x", 73))
	for name, tc := range map[string]struct {
		user     string
		password identity.Secret
		want     identity.Verdict
		hashes   uint64
	}{
		"right":                       {"demo", testPassword, identity.Match, 1},
		"right in other case":         {" DEMO ", testPassword, identity.Match, 1},
		"wrong":                       {"demo", "wrong", identity.Mismatch, 1},
		"unknown":                     {"nobody", testPassword, identity.Unknown, 1},
		"no name":                     {"", testPassword, identity.Unknown, 1},
		"name longer than any":        {strings.Repeat("x", 1<<16), testPassword, identity.Unknown, 1},
		"inactive, right":             {"inactive", testPassword, identity.MatchButLocked, 1},
		"inactive, wrong":             {"inactive", "wrong", identity.Mismatch, 1},
		"under a lock, right":         {"underlock", testPassword, identity.MatchButLocked, 1},
		"lock is over":                {"lockover", testPassword, identity.Match, 1},
		"no hash":                     {"nopassword", testPassword, identity.Passwordless, 1},
		"imported, right":             {"imported", testPassword, identity.Match, 1},
		"imported, wrong":             {"imported", "wrong", identity.Mismatch, 1},
		"empty password":              {"demo", "", identity.Mismatch, 0},
		"empty password, unknown":     {"nobody", "", identity.Unknown, 0},
		"empty password, inactive":    {"inactive", "", identity.Mismatch, 0},
		"endless password":            {"demo", identity.Secret(strings.Repeat("x", 1<<20)), identity.Mismatch, 0},
		"endless password, unknown":   {"nobody", identity.Secret(strings.Repeat("x", 1<<20)), identity.Unknown, 0},
		"too long for bcrypt":         {"imported", long, identity.Mismatch, 1},
		"too long for bcrypt, argon2": {"demo", long, identity.Mismatch, 1},
		"hash without work factor":    {"badhash", testPassword, identity.Mismatch, 1},
		"hash over the limit":         {"costly", testPassword, identity.Mismatch, 1},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEmbedded(t, EmbeddedConfig{Users: users})
			verdict, who, err := e.Authenticate(t.Context(), realm.Root, tc.user, tc.password, identity.Guess{})
			if err != nil || verdict != tc.want {
				t.Fatalf("verdict %d, %v; want %d", verdict, err, tc.want)
			}
			if (who.Name == "") != (verdict == identity.Unknown) {
				t.Errorf("verdict %d with identity %q", verdict, who.Name)
			}
			if got := e.hashPool.Metrics().Done; got != tc.hashes {
				t.Errorf("%d hashes, want %d", got, tc.hashes)
			}
		})
	}
}

// TestEmbeddedOutageReturnsUnavailable checks that an outage returns ErrUnavailable, never a verdict.
func TestEmbeddedOutageReturnsUnavailable(t *testing.T) {
	users := userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)})
	users.Err = identity.ErrUnavailable
	e := newEmbedded(t, EmbeddedConfig{Users: users})
	if _, _, err := e.Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{}); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("store unavailable: got %v, want ErrUnavailable", err)
	}
	users.Err = nil
	e.hashPool.Close()
	for _, user := range []string{"demo", "nobody"} {
		if _, _, err := e.Authenticate(t.Context(), realm.Root, user, testPassword, identity.Guess{}); !errors.Is(err, identity.ErrUnavailable) {
			t.Errorf("%s, pool closed: %v", user, err)
		}
	}
}

func TestEmbeddedRehash(t *testing.T) {
	stored := func(hash identity.Hash) *userstoretest.Users {
		return userstoretest.New(identity.Identity{Name: "demo", Hash: hash})
	}
	login := func(t *testing.T, e *Embedded, password identity.Secret) {
		t.Helper()
		if verdict, _, err := e.Authenticate(t.Context(), realm.Root, "demo", password, identity.Guess{}); err != nil || verdict != identity.Match {
			t.Fatalf("verdict %d, %v", verdict, err)
		}
	}
	t.Run("off by default", func(t *testing.T) {
		users := stored(testPasswordBcrypt)
		login(t, newEmbedded(t, EmbeddedConfig{Users: users}), testPassword)
		if users.Hash("demo") != testPasswordBcrypt {
			t.Fatal("the imported hash was replaced although Rehash is off")
		}
	})
	t.Run("replaces a weaker hash once", func(t *testing.T) {
		users := stored(testPasswordBcrypt)
		e := newEmbedded(t, EmbeddedConfig{Users: users, Rehash: true})
		login(t, e, testPassword)
		login(t, e, testPassword)
		if hash := users.Hash("demo"); !strings.HasPrefix(string(hash), "$argon2id$") {
			t.Fatalf("stored %q", string(hash))
		}
		if m := e.Metrics(); m != (EmbeddedMetrics{Rehashed: 1}) {
			t.Fatalf("metrics %+v", m)
		}
	})
	t.Run("not for a wrong password", func(t *testing.T) {
		users := stored(testPasswordBcrypt)
		e := newEmbedded(t, EmbeddedConfig{Users: users, Rehash: true})
		if _, _, err := e.Authenticate(t.Context(), realm.Root, "demo", "wrong", identity.Guess{}); err != nil {
			t.Fatal(err)
		}
		if users.Hash("demo") != testPasswordBcrypt {
			t.Fatal("a wrong password replaced the hash")
		}
	})
	t.Run("keeps a password that changed meanwhile", func(t *testing.T) {
		users, newer := stored(testPasswordBcrypt), hashOf(t, "newer")
		users.BeforeWrite = func() { users.Set(identity.Identity{Name: "demo", Hash: newer}) }
		e := newEmbedded(t, EmbeddedConfig{Users: users, Rehash: true})
		login(t, e, testPassword)
		if users.Hash("demo") != newer {
			t.Fatal("the rehash overwrote a newer password")
		}
	})
	t.Run("a failure to store does not refuse the login", func(t *testing.T) {
		users := stored(testPasswordBcrypt)
		users.BeforeWrite = func() { users.Err = identity.ErrUnavailable }
		e := newEmbedded(t, EmbeddedConfig{Users: users, Rehash: true})
		login(t, e, testPassword)
		if m := e.Metrics(); m != (EmbeddedMetrics{NotRehashed: 1}) {
			t.Fatalf("metrics %+v", m)
		}
	})
}

// Rehashing a password that must be changed does not clear that requirement.
func TestRehashKeepsMustChange(t *testing.T) {
	marked := identity.Identity{Name: "demo", Hash: hashOf(t, testPassword), Attributes: map[string][]string{identity.AttributeReset: {"TRUE"}}}
	e := newEmbedded(t, EmbeddedConfig{Users: userstoretest.New(marked)})
	e.upgradeHash(t.Context(), realm.Root, marked, testPassword)
	if verdict, _, err := e.Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{}); err != nil || verdict != identity.Expired {
		t.Errorf("verdict %d, %v", verdict, err)
	}
}

func TestEmbeddedDelegatesToStore(t *testing.T) {
	users := userstoretest.New(identity.Identity{Name: "Demo", Attributes: map[string][]string{"mail": {"demo@example.com"}}})
	e := newEmbedded(t, EmbeddedConfig{Users: users})
	if who, err := e.Search(t.Context(), realm.Root, "mail", "demo@example.com"); err != nil || who.Name != "Demo" {
		t.Errorf("Search = %q, %v", who.Name, err)
	}
	if who, err := e.Update(t.Context(), realm.Root, "demo", identity.CountLogin{}); err != nil || who.LoginCount != 1 {
		t.Errorf("Update = %+v, %v", who, err)
	}
	before := users.Lookups
	for _, name := range []string{"", "  ", strings.Repeat("x", identity.MaxNameBytes+1)} {
		if _, err := e.Lookup(t.Context(), realm.Root, name); !errors.Is(err, identity.ErrNotFound) {
			t.Errorf("Lookup: %v", err)
		}
		if _, err := e.Update(t.Context(), realm.Root, name, identity.CountLogin{}); !errors.Is(err, identity.ErrNotFound) {
			t.Errorf("Update: %v", err)
		}
	}
	if users.Lookups != before {
		t.Error("the store was queried for an invalid username")
	}
}

func TestNewEmbeddedRefuses(t *testing.T) {
	h := newHashing(t, HashPoolConfig{})
	for name, c := range map[string]EmbeddedConfig{
		"no users":         {HashPool: h, Rand: rand.Reader},
		"no hashing":       {Users: userstoretest.New(), Rand: rand.Reader},
		"no random source": {Users: userstoretest.New(), HashPool: h},
		"no randomness":    {Users: userstoretest.New(), HashPool: h, Rand: iotest.ErrReader(errors.New("dry"))},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := NewEmbedded(c); err == nil {
				t.Fatal("NewEmbedded accepted an invalid configuration")
			}
		})
	}
}

// silentPut stores an account, but reports an outage as if the response were lost.
type silentPut struct{ *userstoretest.Users }

func (s silentPut) PutIdentity(ctx context.Context, i identity.Identity, createOnly bool) error {
	return errors.Join(s.Users.PutIdentity(ctx, i, createOnly), identity.ErrUnavailable)
}

func TestCreateSucceedsAfterLostResponse(t *testing.T) {
	e := newEmbedded(t, EmbeddedConfig{Users: silentPut{userstoretest.New()}})
	who := identity.Identity{Name: "sam", Attributes: map[string][]string{"entryUUID": {"1"}}}
	if _, err := e.Create(t.Context(), who, testPassword); err != nil {
		t.Errorf("Create failed although the account was stored: %v", err)
	}
}
