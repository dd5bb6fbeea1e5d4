package effect_test

import (
	"context"
	"crypto/rand"
	"log/slog"
	"testing"
	"time"

	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore"
	"sojourn/internal/users/userstore/userstoretest"
)

// The userstore_*_test.go files test effects and account edits against the real user store.

const testPassword identity.Secret = "correct horse"

// cheap returns argon2 parameters that make hashing fast.
func cheap() password.Params { return password.Params{Memory: 8, Time: 1, Threads: 1} }

func hashOf(t *testing.T, secret identity.Secret) identity.Hash {
	t.Helper()
	h, err := password.Hash(secret, cheap(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func newEmbedded(t *testing.T, c userstore.EmbeddedConfig) *userstore.Embedded {
	t.Helper()
	hashing, err := userstore.NewHashPool(userstore.HashPoolConfig{Workers: 1, Queue: 4096, Params: cheap(), Rand: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hashing.Close)
	c.HashPool, c.Rand = hashing, rand.Reader
	e, err := userstore.NewEmbedded(c)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// lockoutFixture is a set of members that share one store, which contains the user demo.
type lockoutFixture struct {
	store   *userstoretest.Users
	members []*userstore.Embedded
	effects []*effect.Runner
}

func newLockoutFixture(t *testing.T, members int) *lockoutFixture {
	t.Helper()
	g := &lockoutFixture{store: userstoretest.New(identity.Identity{Name: "demo", Hash: hashOf(t, testPassword)})}
	for range members {
		e := newEmbedded(t, userstore.EmbeddedConfig{Users: g.store})
		g.members = append(g.members, e)
		r, err := effect.New(effect.Config{Users: e, Editor: *newEditor(e), Meter: &effect.Meters{}, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		g.effects = append(g.effects, r)
	}
	return g
}

// login checks demo's password as login number n, on one of the members.
func (f *lockoutFixture) login(ctx context.Context, n int, password identity.Secret, lockout realm.Lockout) (identity.Verdict, error) {
	verdict, _, err := f.loginAs(ctx, "demo", n, password, lockout)
	return verdict, err
}

// loginAs is like login for any username. After a failure, it also returns the user's state.
func (f *lockoutFixture) loginAs(ctx context.Context, user string, n int, password identity.Secret, lockout realm.Lockout) (identity.Verdict, identity.Identity, error) {
	return f.loginWithEffect(ctx, n, node.Authenticate{User: user, Password: password, Lockout: lockout})
}

// loginWithEffect is like loginAs for any effect that checks a credential.
func (f *lockoutFixture) loginWithEffect(ctx context.Context, n int, check any) (identity.Verdict, identity.Identity, error) {
	e := f.effects[n%len(f.effects)]
	once := effect.Invocation{Journey: journey.ID{byte(n >> 8), byte(n)}, Step: 1, Expires: time.Now().Add(5 * time.Minute)}
	result, err := e.Run(ctx, once, "/", check)
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	if proven, is := result.(node.ProofResult); is {
		result = node.AuthenticateResult{Verdict: proven.Verdict, Identity: proven.Identity}
	}
	checked := result.(node.AuthenticateResult)
	if checked.Verdict == identity.Match || checked.Verdict == identity.MatchButLocked {
		return checked.Verdict, identity.Identity{}, nil
	}
	return checked.Verdict, checked.Identity, nil
}

func (f *lockoutFixture) passwordChecks() (n uint64) {
	for _, m := range f.members {
		n += m.Metrics().Checked
	}
	return n
}

func lockoutAfter(failures int) realm.Lockout {
	return realm.Lockout{Enabled: true, Failures: failures, Window: 5 * time.Minute, Multiplier: 1}
}
