package actors

import (
	"context"
	"crypto/rand"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/transaction"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// accounts wraps testUsers with an account that a test can delete and recreate.
type accounts struct {
	*testUsers
	now atomic.Pointer[identity.Identity] // nil if the account does not exist
}

// anew replaces the account with a new one that has the same name but another ID.
func (a *accounts) anew(t *testing.T, at time.Time) {
	t.Helper()
	made, err := identity.Identity{}.WithNewID(rand.Reader, at)
	if err != nil {
		t.Fatal(err)
	}
	a.now.Store(&made)
}

// Revocation implements revocations.
func (a *accounts) Revocation(ctx context.Context, r realm.Name, name string) (string, identity.Revocation, error) {
	who, err := a.Lookup(ctx, r, name)
	return who.AccountID(), who.Revocation(), err
}

// revoke moves the revocation marker, as a password change does.
func (a *accounts) revoke() {
	marker := a.now.Load().Revocation().Next(time.Now(), identity.Digest{}, false)
	revoked := identity.Apply(*a.now.Load(), identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: marker.Values()}})
	a.now.Store(&revoked)
}

func (a *accounts) of(who identity.Identity, err error) (identity.Identity, error) {
	now := a.now.Load()
	if err == nil && now == nil {
		return identity.Identity{}, identity.ErrNotFound
	}
	if err == nil {
		who.Attributes = now.Attributes
	}
	return who, err
}

func (a *accounts) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return a.of(a.testUsers.Lookup(ctx, r, name))
}

func (a *accounts) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	verdict, who, err := a.testUsers.Authenticate(ctx, r, name, password, g)
	who, err = a.of(who, err)
	return verdict, who, err
}

// accounting returns a cluster whose user store is an accounts.
func accounting(t *testing.T, change func(*Config)) (*testCluster, *accounts) {
	t.Helper()
	users := &accounts{testUsers: &testUsers{password: "secret"}}
	users.anew(t, time.Now())
	c := newClusterWith(t, 3, func(own *Config) {
		own.Effects.Users, own.Effects.Cookies = users, testCookies(t, 1)
		change(own)
	})
	c.members[0].publishRemember("Remember")
	c.members[0].publishTree(testTree{"Second", []testNode{
		{"seA", "UsernameCollectorNode", "", "outcome>seB"},
		{"seB", "PasswordCollectorNode", "", "outcome>seC"},
		{"seC", "DataStoreDecisionNode", "", "true>seD false>bad"},
		{"seD", "MessageNode", "", "true>ok false>bad"},
	}})
	c.members[0].publishTree(testTree{"Link", []testNode{
		{"liA", "UsernameCollectorNode", "", "outcome>liB"},
		{"liB", "AccountActiveDecisionNode", "", "true>liC false>bad"},
		{"liC", "MailNode", "", "outcome>ok"},
	}})
	return c, users
}

// A persistent cookie, a login in progress and an emailed link work only for the account that they were issued
// for. They stop working after a revocation, after the account is deleted, and after its name goes to a new
// account.
func TestCredentialsAreBoundToTheOriginalAccount(t *testing.T) {
	t.Parallel()
	sent := &linkRecorder{}
	c, users := accounting(t, func(own *Config) {
		own.LoginPage, own.Effects.Meter = func() string { return "https://login.example.com/" }, sent
	})
	press := func(ref journey.Ref) (journey.Reply, error) {
		return c.members[2].Resume(t.Context(), journey.ResumeRequest{Ref: ref, Answers: []callback.Answer{
			{Type: callback.TextOutput}, {Type: callback.Confirmation, Values: []any{0.0}},
		}})
	}
	for name, begin := range map[string]func(t *testing.T) (goOn func() (journey.Reply, error)){
		"a persistent cookie": func(t *testing.T) func() (journey.Reply, error) {
			done, err := c.members[1].answer(t, c.members[0].startWithCookie(t, "").Ref, "demo", "secret")
			if err != nil || len(done.Done.Cookies) != 1 {
				t.Fatalf("no cookie: %+v, %v", done.Done, err)
			}
			return func() (journey.Reply, error) { return c.members[2].startWithCookie(t, done.Done.Cookies[0].Value), nil }
		},
		"a journey behind its password": func(t *testing.T) func() (journey.Reply, error) {
			next, err := c.members[0].answer(t, c.members[0].start(t, "Second").Ref, "demo")
			if err == nil {
				next, err = c.members[1].answer(t, next.Ref, "secret")
			}
			if err != nil || next.Ask == nil {
				t.Fatalf("got %+v, %v; want the prompt for the second factor", next, err)
			}
			return func() (journey.Reply, error) { return press(next.Ref) }
		},
		"a mailed link": func(t *testing.T) func() (journey.Reply, error) {
			if next, err := c.members[0].answer(t, c.members[0].start(t, "Link").Ref, "demo"); err != nil || next.Ask == nil {
				t.Fatalf("not suspended: %+v, %v", next, err)
			}
			id := sent.last(t)
			return func() (journey.Reply, error) { return c.members[2].resumeSuspended(t, id) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			goOn := begin(t)
			if reply, err := goOn(); err != nil || reply.Done == nil || !reply.Done.Success {
				t.Fatalf("with the account unchanged: got %+v, %v; want success", reply, err)
			}
			goOn = begin(t)
			users.revoke()
			if reply, err := goOn(); err == nil && reply.Done != nil && reply.Done.Success {
				t.Error("the login succeeded after a revocation")
			}
			goOn = begin(t)
			users.anew(t, time.Now())
			if reply, err := goOn(); err == nil && reply.Done != nil && reply.Done.Success {
				t.Error("the login succeeded for a new account with the same name")
			}
			goOn = begin(t)
			users.now.Store(nil)
			if reply, err := goOn(); err == nil && reply.Done != nil && reply.Done.Success {
				t.Error("the login succeeded after the account was deleted")
			}
			users.anew(t, time.Now())
		})
	}
}

// sessionHook calls depart after it creates a session, so that a test can change the account at that moment.
type sessionHook struct {
	*memorySessions
	depart func()
}

func (d sessionHook) Create(ctx context.Context, c session.CreateRequest) (session.CreateResult, error) {
	made, err := d.memorySessions.Create(ctx, c)
	d.depart()
	return made, err
}

func TestLoginFailsIfAccountIsDeletedOrRevoked(t *testing.T) {
	t.Parallel()
	sessions := &memorySessions{byJourney: map[[16]byte]session.Session{}}
	var depart atomic.Pointer[func()]
	stay := func() {}
	depart.Store(&stay)
	c, users := accounting(t, func(own *Config) {
		own.Sessions = sessionHook{sessions, func() { (*depart.Load())() }}
	})
	for name, leave := range map[string]func(){
		"deleted":        func() { users.now.Store(nil) },
		"and made again": func() { users.anew(t, time.Now()) },
		"revoked":        users.revoke,
	} {
		users.anew(t, time.Now())
		depart.Store(&leave)
		reply, err := c.members[1].answer(t, c.members[0].start(t, "Login").Ref, "demo", "secret")
		if err == nil {
			t.Errorf("%s: the login returned %+v, want an error", name, reply.Done)
		}
		if n := len(sessions.byJourney); n > 0 {
			t.Errorf("%s: %d sessions remain, want 0", name, n)
		}
	}
}

// A transaction is bound to an account, so a new account with the same name cannot approve it.
func TestTransactionOfAnotherAccount(t *testing.T) {
	t.Parallel()
	users := &accounts{testUsers: &testUsers{password: "secret"}}
	users.anew(t, time.Now())
	p := &paymentFixture{t: t, store: newTokens(time.Now)}
	p.all = effect.NewTransactions(p.store, users, rand.Reader, time.Now)
	p.testCluster = newClusterWith(t, 3, func(own *Config) { own.Effects.Users, own.Effects.Transactions = users, p.all })
	p.members[0].publishTree(testTree{"Pay", []testNode{
		{"paA", "UsernameCollectorNode", "", "outcome>paB"},
		{"paB", "PasswordCollectorNode", "", "outcome>paC"},
		{"paC", "DataStoreDecisionNode", "", "true>ok false>bad"},
	}})
	for _, another := range []bool{false, true} {
		id := p.initiate(transaction.Request{Subject: "demo"})
		if another {
			users.anew(t, time.Now())
		}
		tree, j, err := p.all.Begin(t.Context(), realm.Root, id, nil)
		if err != nil {
			t.Fatal(err)
		}
		begun, err := p.members[0].Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: tree, Transaction: &j})
		if err != nil {
			t.Fatal(err)
		}
		next, err := p.members[2].answer(t, begun.Ref, "demo")
		if err != nil {
			t.Fatal(err)
		}
		done, err := p.members[1].answer(t, next.Ref, "secret")
		if err != nil || done.Done == nil || done.Done.Success == another {
			t.Errorf("account recreated: %t; got %+v, %v; want approval only by the original account", another, done.Done, err)
		}
	}
}
