package cts

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

func putUser(ctx context.Context, s *Store, user identity.Identity, exempt identity.UniqueKeys) error {
	_, err := s.Commit(ctx, record.Transaction{Users: []identity.Write{{Realm: user.Realm, Name: user.Name, Record: &user, Exempt: exempt}}})
	return err
}

func scriptWrite(r realm.Name, id string) realm.DocumentWrite {
	return realm.DocumentWrite{Document: realm.Document{Kind: realm.KindScript, Realm: r, ID: id, Body: []byte("{}")}}
}

func declareRealm(ctx context.Context, s *Store, name, body string) error {
	_, _, err := s.PutDocument(ctx, realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: name, Body: []byte(body)}, realm.Precondition{})
	return err
}

const deletingRealm = `{"sojournState":"deleting"}`

// wideTransaction returns a transaction that writes one record of each kind.
func wideTransaction(precondition realm.Precondition) record.Transaction {
	return record.Transaction{
		Users:     []identity.Write{{Realm: "/", Name: "ann", Change: identity.CompareAndSet{Status: identity.Inactive}}},
		Documents: []realm.ConditionalWrite{{DocumentWrite: scriptWrite("/", "main"), Precondition: precondition}},
		Attached:  []realm.DocumentWrite{scriptWrite("/", "attached")},
		Jobs:      []token.Put{{Kind: token.Script, ID: token.ID{1}, Expires: time.Now().Add(time.Hour), Body: []byte("job")}},
	}
}

// countWideWrites returns how many of the four writes of wideTransaction s has applied.
func countWideWrites(t *testing.T, s *Store) (n int) {
	t.Helper()
	ann, _ := s.Identity(t.Context(), "/", "ann")
	scripts, _ := s.Documents(t.Context(), realm.KindScript, "/")
	jobs, _ := s.ListTokens(t.Context(), token.Script, nil, 9)
	if ann.Status == identity.Inactive {
		n++
	}
	return n + len(scripts) + len(jobs)
}

func TestTransactionIsAllOrNothing(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		follower := c.member(c.others(name)[0]).Store
		putUsers(t, follower, userWith("ann", "sn", "A"))
		if _, err := follower.Commit(t.Context(), wideTransaction(realm.Precondition{IfMatch: "1"})); !errors.Is(err, realm.ErrConflict) || countWideWrites(t, follower) != 0 {
			t.Fatalf("with a failed precondition: %v, and %d writes", err, countWideWrites(t, follower))
		}
		before, _ := leader.actor.ProposalCounts()
		result, err := follower.Commit(t.Context(), wideTransaction(realm.Precondition{IfNoneMatch: true}))
		if err != nil || result.Identity.Status != identity.Inactive || result.Document.Rev == "" {
			t.Fatalf("got %+v, %v", result, err)
		}
		if after, _ := leader.actor.ProposalCounts(); after-before > 2 { // the second announces the commit
			t.Errorf("the transaction took %d writes", after-before)
		}
		for _, name := range c.names() {
			if n := countWideWrites(t, c.member(name).Store); n != 4 {
				t.Errorf("member %s has %d of the 4 writes", name, n)
			}
		}
	})
}

// A batch that exceeds a message and an entry is staged in small entries, and still has all of its effects or none.
func TestLargeTransactionIsStaged(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		follower := c.member(c.others(name)[0]).Store
		var tx record.Transaction
		for i := range 5000 {
			w := realm.ConditionalWrite{DocumentWrite: scriptWrite("/", fmt.Sprint(i))}
			w.Body = fmt.Appendf(nil, "%1000d", i)
			tx.Documents = append(tx.Documents, w)
		}
		last := &tx.Documents[len(tx.Documents)-1]
		last.Precondition.IfMatch = "1"
		_, err := follower.Commit(t.Context(), tx)
		if scripts, _ := follower.Documents(t.Context(), realm.KindScript, "/"); !errors.Is(err, realm.ErrConflict) || len(scripts) > 0 {
			t.Fatalf("with a failed precondition: %v, and %d documents", err, len(scripts))
		}
		last.Precondition.IfMatch = ""
		parts, _ := leader.ListTokens(t.Context(), token.Staged, nil, 999)
		before, _ := leader.actor.ProposalCounts()
		result, err := follower.Commit(t.Context(), tx)
		if scripts, _ := follower.Documents(t.Context(), realm.KindScript, "/"); err != nil || len(scripts) != 5000 || len(result.Found) != 5000 {
			t.Fatalf("%v, with %d documents and %d results", err, len(scripts), len(result.Found))
		}
		if after, _ := leader.actor.ProposalCounts(); int(after-before) < 2*len(parts) || len(parts) < 38 { //nolint:gosec // a small count
			t.Errorf("%d writes for 5 MB, of which the follower stages %d", after-before, len(parts))
		}
		if left, _ := leader.ListTokens(t.Context(), token.Staged, nil, 999); len(left) != 2*len(parts) {
			t.Errorf("%d staged parts remain, want only the follower's %d", len(left), 2*len(parts))
		}
	})
}

func TestCheckedDocumentIsNotWritten(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	stored, _, err := s.PutDocument(t.Context(), scriptWrite("/", "main").Document, realm.Precondition{})
	if err != nil {
		t.Fatal(err)
	}
	for rev, want := range map[string]error{stored.Rev: nil, "1": realm.ErrConflict} {
		check := realm.ConditionalWrite{DocumentWrite: scriptWrite("/", "main"), Precondition: realm.Precondition{IfMatch: rev}, CheckOnly: true}
		if _, err := s.Commit(t.Context(), record.Transaction{Documents: []realm.ConditionalWrite{check}}); !errors.Is(err, want) {
			t.Errorf("revision %s: %v, want %v", rev, err, want)
		}
	}
	if now, err := s.Document(t.Context(), realm.KindScript, "/", "main"); err != nil || now.Rev != stored.Rev {
		t.Errorf("revision %s, want %s: %v", now.Rev, stored.Rev, err)
	}
}

// Without transactions, the same writes arrive in steps, also if the caller has hung up.
func TestTransactionInSteps(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	ann := userWith("ann", "sn", "A")
	putUsers(t, s, ann)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	result, err := s.actor.commitInSteps(canceled, wideTransaction(realm.Precondition{}))
	if err != nil || result.Identity.Status != identity.Inactive || countWideWrites(t, s) != 4 {
		t.Fatalf("got %+v, %v, and %d writes", result, err, countWideWrites(t, s))
	}
	stale := identity.Write{Realm: "/", Name: "ann", IfUnchanged: new(identity.CompareAndSet{}.IfUnchanged(ann, time.Now()))}
	for name, commit := range map[string]func(context.Context, record.Transaction) (record.OperationResult, error){"steps": s.actor.commitInSteps, "whole": s.Commit} {
		if _, err := commit(t.Context(), record.Transaction{Users: []identity.Write{stale}}); !errors.Is(err, realm.ErrConflict) {
			t.Errorf("%s: deleting a user who has changed: %v", name, err)
		}
	}
}

func TestIndivisibleTransactionTakesOneStepOrNone(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	write := func(id string) realm.DocumentWrite {
		return realm.DocumentWrite{Document: realm.Document{Kind: realm.KindGroup, Realm: realm.Root, ID: id, Body: []byte("{}")}}
	}
	tx := record.Transaction{IsIndivisible: true, Documents: []realm.ConditionalWrite{{DocumentWrite: write("a")}, {DocumentWrite: write("b")}}, Attached: []realm.DocumentWrite{write("c")}}
	for _, want := range []struct {
		err    error
		stored int
	}{{err: record.ErrNeedsSteps}, {stored: 2}} {
		_, err := s.actor.commitInSteps(t.Context(), tx)
		if stored, _ := s.Documents(t.Context(), realm.KindGroup, realm.Root); !errors.Is(err, want.err) || len(stored) != want.stored {
			t.Errorf("got %d documents, %v; want %+v", len(stored), err, want)
		}
		tx.Documents[1].CheckOnly = true
	}
}

func TestUniqueKeysHaveOneOwner(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	for name, claim := range map[string]func(ctx context.Context, round, writer int) error{
		"ID": func(ctx context.Context, round, writer int) error {
			return putUser(ctx, s, userWith(fmt.Sprint("id", round, "-", writer), identity.AttributeID, fmt.Sprint("id-", round)), 0)
		},
		"link": func(ctx context.Context, round, writer int) error {
			attribute := identity.LinkAttributes()[writer%2]
			return s.PutIdentity(ctx, userWith(fmt.Sprint("link", round, "-", writer), attribute, fmt.Sprint("google-", round)), true)
		},
		"alias": func(ctx context.Context, round, writer int) error {
			return declareRealm(ctx, s, fmt.Sprint("/r", round, "-", writer), fmt.Sprintf(`{"aliases":["alias%d"]}`, round))
		},
	} {
		s.config.RequireRealms = true
		for round := range 10 {
			var winners atomic.Int32
			var writers sync.WaitGroup
			for writer := range 4 {
				writers.Go(func() {
					if err := claim(t.Context(), round, writer); err == nil {
						winners.Add(1)
					} else if !errors.Is(err, realm.ErrTaken) {
						t.Errorf("%s: %v", name, err)
					}
				})
			}
			if writers.Wait(); winners.Load() != 1 {
				t.Fatalf("%d writers got one %s", winners.Load(), name)
			}
		}
	}
}

func TestWritesRequireTheirRealm(t *testing.T) {
	c := testConfig(t, t.TempDir())
	c.RequireRealms = true
	s, ctx := openStore(t, c), t.Context()
	addUser := func(name string) error {
		return s.PutIdentity(ctx, identity.Identity{Realm: "/shop", Name: name}, true)
	}
	write := func(writes ...realm.DocumentWrite) error {
		_, err := s.WriteDocuments(ctx, writes)
		return err
	}
	logIn := func(n uint64) error {
		sess := sampleSession(n, time.Now())
		sess.Principal.Realm = "/shop"
		_, err := s.Create(ctx, session.CreateRequest{Session: sess})
		if _, readErr := s.Session(ctx, sess.ID, 0); !errors.Is(readErr, err) {
			t.Errorf("creating the session returned %v, but reading it %v", err, readErr)
		}
		return err
	}
	shop := realm.DocumentWrite{Document: realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: "/shop", Body: []byte("{}")}}
	deletion := scriptWrite("/shop", "s")
	deletion.Delete = true
	for _, step := range []struct {
		what      string
		got, want error
	}{
		{"a user without a realm", addUser("ann"), realm.ErrGone},
		{"a document without a realm", write(scriptWrite("/shop", "s")), realm.ErrGone},
		{"a realm without a parent", declareRealm(ctx, s, "/shop/eu", "{}"), realm.ErrGone},
		{"a document together with its realm", write(scriptWrite("/shop", "s"), shop), nil},
		{"a user", addUser("ann"), nil},
		{"a session", logIn(1), nil},
		{"a realm whose name differs only in case", declareRealm(ctx, s, "/Shop", "{}"), realm.ErrTaken},
		{"another realm", declareRealm(ctx, s, "/other", "{}"), nil},
		{"its subrealm", declareRealm(ctx, s, "/other/eu", "{}"), nil},
		{"close a realm that has a subrealm", declareRealm(ctx, s, "/other", deletingRealm), realm.ErrConflict},
		{"close the realm", declareRealm(ctx, s, "/shop", deletingRealm), nil},
		{"a user in the closed realm", addUser("bob"), realm.ErrGone},
		{"a session in the closed realm", logIn(2), session.ErrNotFound},
		{"a document in the closed realm", write(scriptWrite("/shop", "t")), realm.ErrGone},
		{"a subrealm of the closed realm", declareRealm(ctx, s, "/shop/eu", "{}"), realm.ErrGone},
		{"reopen the realm", write(shop), realm.ErrGone},
		{"delete from the closed realm", errors.Join(write(deletion), s.DeleteIdentity(ctx, "/shop", "ann")), nil},
	} {
		if !errors.Is(step.got, step.want) {
			t.Errorf("%s: got %v, want %v", step.what, step.got, step.want)
		}
	}
}

// A write that has found its realm open must be applied before the realm closes, or the deletion could
// miss it.
func TestClosingARealmWaitsForItsWrites(t *testing.T) {
	c := testConfig(t, t.TempDir())
	c.RequireRealms = true
	checked, proceed := make(chan struct{}), make(chan struct{})
	c.UniqueEmail = func(context.Context, realm.Name) (bool, error) { // runs after the check of the realm
		close(checked)
		<-proceed
		return false, nil
	}
	s := openStore(t, c)
	if err := declareRealm(t.Context(), s, "/shop", "{}"); err != nil {
		t.Fatal(err)
	}
	ann := userWith("ann", "mail", "ann@x")
	ann.Realm = "/shop"
	created := make(chan error)
	go func() { created <- s.PutIdentity(t.Context(), ann, true) }()
	<-checked
	impatient, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := declareRealm(impatient, s, "/shop", deletingRealm); err == nil {
		t.Error("the realm closed during a write")
	}
	close(proceed)
	if err := errors.Join(<-created, declareRealm(t.Context(), s, "/shop", deletingRealm)); err != nil {
		t.Error(err)
	}
}
