package cts_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func (s *suite) testIdentities(t *testing.T) {
	demo := identity.Identity{
		Realm: "/alpha", Name: "Demo", Hash: "$2b$04$abc", Status: identity.Active, LoginCount: 3,
		Attributes: map[string][]string{"mail": {"demo@example.com"}}, Retries: map[string]int{"n": 1},
		Failures: identity.Failures{Count: 1, Since: s.clock.Now()},
	}
	if err := s.PutIdentity(t.Context(), demo, true); err != nil {
		t.Fatal(err)
	}
	got, err := s.Identity(t.Context(), "/alpha", "DEMO")
	if err != nil || fmt.Sprintf("%#v", got) != fmt.Sprintf("%#v", demo) || got.Hash != demo.Hash {
		t.Errorf("identity = %#v, %v\nwant       %#v", got, err, demo)
	}
	if err := s.PutIdentity(t.Context(), identity.Identity{Realm: "/alpha", Name: "dEmO"}, true); !errors.Is(err, cts.ErrExists) {
		t.Errorf("creating a user with the same name = %v, want ErrExists", err)
	}
	if _, err := s.Identity(t.Context(), "/", "demo"); !errors.Is(err, identity.ErrNotFound) {
		t.Errorf("lookup in another realm = %v, want ErrNotFound", err)
	}
	for _, i := range []identity.Identity{{Realm: "/alpha", Name: "bob"}, {Realm: "/alpha", Name: "Amy"}, {Realm: "/alpha/eu", Name: "carl"}} {
		if err := s.PutIdentity(t.Context(), i, true); err != nil {
			t.Fatal(err)
		}
	}
	names := func(after string, limit int) (text string) {
		t.Helper()
		found, err := s.Identities(t.Context(), "/alpha", after, limit)
		if err != nil {
			t.Fatal(err)
		}
		for _, i := range found {
			text += i.Name + " "
		}
		return text
	}
	if got := names("", 10) + "| " + names("AMY", 1) + "| " + names("demo", 10); got != "Amy bob Demo | bob | " {
		t.Errorf("wrong pages of users: %q", got)
	}
	if err := s.DeleteIdentity(t.Context(), "/alpha", "demo"); err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteIdentity(t.Context(), "/alpha", "demo"); !errors.Is(err, identity.ErrNotFound) {
		t.Errorf("second delete = %v, want ErrNotFound", err)
	}
	if _, err := s.SearchIdentity(t.Context(), "/alpha", "mail", "demo@example.com"); !errors.Is(err, identity.ErrNotFound) {
		t.Errorf("search by email address after the delete = %v, want ErrNotFound", err)
	}
}

func (s *suite) testSearch(t *testing.T) {
	for _, i := range []identity.Identity{
		{Realm: "/", Name: "amy", Attributes: map[string][]string{"mail": {"Amy@Example.com"}, "sn": {"Lee"}}},
		{Realm: "/", Name: "bob", Attributes: map[string][]string{"mail": {"bob@example.com", "team@example.com"}, "sn": {"Lee"}}},
		{Realm: "/", Name: "carl", Attributes: map[string][]string{"Mail": {"team@example.com"}, "employeeNumber": {"7"}}},
		{Realm: "/alpha", Name: "amy", Attributes: map[string][]string{"mail": {"amy@example.com"}}},
	} {
		if err := s.PutIdentity(t.Context(), i, true); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		attribute, value, want string
		err                    error
	}{
		{"mail", "amy@example.COM", "amy", nil},
		{"mail", "bob@example.com", "bob", nil},
		{"mail", "team@example.com", "", identity.ErrAmbiguous},
		{"mail", "nobody@example.com", "", identity.ErrNotFound},
		{"mail", "bob@example", "", identity.ErrNotFound},
		{"userName", "CARL", "carl", nil},
		{"_id", "carl", "carl", nil},
		{"employeenumber", "7", "carl", nil},
		{"sn", "lee", "", identity.ErrAmbiguous},
		{"sn", "le", "", identity.ErrNotFound},
	} {
		got, err := s.SearchIdentity(t.Context(), "/", test.attribute, test.value)
		if got.Name != test.want || !errors.Is(err, test.err) {
			t.Errorf("%s=%s: %q, %v; want %q, %v", test.attribute, test.value, got.Name, err, test.want, test.err)
		}
	}
	change := identity.SetAttributes{Attributes: map[string][]string{"mail": {"bob@example.com"}}}
	if _, err := s.UpdateIdentity(t.Context(), "/", "bob", change); err != nil {
		t.Fatal(err)
	}
	if got, err := s.SearchIdentity(t.Context(), "/", "mail", "team@example.com"); err != nil || got.Name != "carl" {
		t.Errorf("search for the address that bob gave up = %q, %v; want carl", got.Name, err)
	}
	// An in-memory index reflects changes that are made after it was built.
	for _, step := range []struct {
		user, number, want string
		err                error
	}{{"amy", "7", "", identity.ErrAmbiguous}, {"carl", "8", "amy", nil}, {"amy", "9", "", identity.ErrNotFound}, {"carl", "7", "carl", nil}} {
		if _, err := s.UpdateIdentity(t.Context(), "/", step.user, identity.SetAttributes{Attributes: map[string][]string{"employeeNumber": {step.number}}}); err != nil {
			t.Fatal(err)
		}
		if got, err := s.SearchIdentity(t.Context(), "/", "employeeNumber", "7"); got.Name != step.want || !errors.Is(err, step.err) {
			t.Errorf("after %s got number %s: search = %q, %v; want %q, %v", step.user, step.number, got.Name, err, step.want, step.err)
		}
	}
	if err := s.DeleteIdentity(t.Context(), "/", "carl"); err != nil {
		t.Fatal(err)
	}
	if got, err := s.SearchIdentity(t.Context(), "/", "employeeNumber", "7"); !errors.Is(err, identity.ErrNotFound) {
		t.Errorf("search after carl was deleted = %q, %v; want ErrNotFound", got.Name, err)
	}
}

func (s *suite) testUpdates(t *testing.T) {
	if err := s.PutIdentity(t.Context(), identity.Identity{Realm: "/", Name: "demo"}, true); err != nil {
		t.Fatal(err)
	}
	const each = 25
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			for range each {
				if _, err := s.UpdateIdentity(t.Context(), "/", "Demo", identity.CountLogin{}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	if got, err := s.Identity(t.Context(), "/", "demo"); err != nil || got.LoginCount != 8*each {
		t.Errorf("counted %d of %d, %v", got.LoginCount, 8*each, err)
	}
	if _, err := s.UpdateIdentity(t.Context(), "/", "nobody", identity.CountLogin{}); !errors.Is(err, identity.ErrNotFound) {
		t.Errorf("update of an unknown user = %v, want ErrNotFound", err)
	}
}

// testIdempotentChanges checks that a change with an idempotency key is applied once, and that a retry returns the original
// result.
func (s *suite) testIdempotentChanges(t *testing.T) {
	if err := s.PutIdentity(t.Context(), identity.Identity{Realm: "/", Name: "demo"}, true); err != nil {
		t.Fatal(err)
	}
	until := s.clock.Now().Add(time.Minute)
	once := func(key byte, c identity.Change) identity.Identity {
		t.Helper()
		now, err := s.UpdateIdentity(t.Context(), "/", "Demo", identity.Once{Key: identity.Digest{key}, Until: until, Change: c})
		if err != nil {
			t.Fatal(err)
		}
		return now
	}
	var askers sync.WaitGroup
	for range 8 {
		askers.Go(func() {
			for key := range byte(5) {
				_, err := s.UpdateIdentity(t.Context(), "/", "demo",
					identity.Once{Key: identity.Digest{100, key}, Until: until, Change: identity.CountLogin{}})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	askers.Wait()
	if now := once(1, identity.CountLogin{}); now.LoginCount != 6 {
		t.Errorf("the login count is %d after 6 logins with retries, want 6", now.LoginCount)
	}
	retry := identity.CountRetry{Node: "n", Limit: 2}
	for i, want := range []int{1, 2, 0, 1} {
		if got := once(10+byte(i), retry).Retries["n"]; got != want {
			t.Errorf("pass %d: the retry count is %d, want %d", i, got, want)
		}
	}
	for i, want := range []int{1, 2, 0, 1} {
		if got := once(10+byte(i), retry).Retries["n"]; got != want {
			t.Errorf("pass %d, repeated: the retry count is %d, want %d", i, got, want)
		}
	}
	lockout := realm.Lockout{Enabled: true, Failures: 2, Duration: time.Hour, Multiplier: 1}
	failure := identity.CountFailure{At: s.clock.Now(), Policy: lockout}
	first := once(20, failure)
	locked := once(21, failure)
	if first.Failures.Count != 1 || !locked.Locked(failure.At) {
		t.Errorf("failures = %+v, then %+v; want one failure, then a locked account", first.Failures, locked.Failures)
	}
	if again := once(20, failure); again.Locked(failure.At) || again.Failures != first.Failures {
		t.Errorf("repeating the first failure returned %+v, want the original result", again.Failures)
	}
	once(30, identity.SetAttributes{Attributes: map[string][]string{"sn": {"Lee"}}})
	if now := once(30, identity.SetAttributes{}); now.Attributes["sn"] == nil {
		t.Errorf("attributes after a repeated change = %v, want sn", now.Attributes)
	}
}

func (s *suite) testDocuments(t *testing.T) {
	d := realm.Document{Kind: realm.KindTree, Realm: "/alpha", ID: "Login", Body: json.RawMessage(`{"a":1}`)}
	first, created, err := s.PutDocument(t.Context(), d, realm.Precondition{})
	if err != nil || !created {
		t.Fatalf("PutDocument = %v, %v", created, err)
	}
	d.Body = json.RawMessage(`{"a":2}`)
	second, created, err := s.PutDocument(t.Context(), d, realm.Precondition{})
	a, errA := strconv.ParseUint(first.Rev, 10, 64)
	b, errB := strconv.ParseUint(second.Rev, 10, 64)
	if err != nil || created || errA != nil || errB != nil || b <= a {
		t.Errorf("revisions %q, then %q (created: %v, %v); want an update with a higher revision", first.Rev, second.Rev, created, err)
	}
	got, err := s.Document(t.Context(), realm.KindTree, "/alpha", "Login")
	if err != nil || got.Rev != second.Rev || string(got.Body) != `{"a":2}` {
		t.Errorf("Document = %+v, %v", got, err)
	}
	for _, other := range []realm.Document{
		{Kind: realm.KindTree, Realm: "/alpha", ID: "Another"},
		{Kind: realm.KindNode, Realm: "/alpha", ID: "x"},
		{Kind: realm.KindTree, Realm: "/alpha/eu", ID: "x"},
	} {
		if _, _, err := s.PutDocument(t.Context(), other, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
	}
	all, err := s.Documents(t.Context(), realm.KindTree, "/alpha")
	if err != nil || len(all) != 2 || all[0].ID != "Another" || all[1].ID != "Login" {
		t.Errorf("Documents = %+v, %v", all, err)
	}
	if was, err := s.DeleteDocument(t.Context(), realm.KindTree, "/alpha", "Login", realm.Precondition{}); err != nil || was.Rev != second.Rev {
		t.Errorf("DeleteDocument = %+v, %v", was, err)
	}
	if _, err := s.Document(t.Context(), realm.KindTree, "/alpha", "Login"); !errors.Is(err, realm.ErrNoDocument) {
		t.Errorf("Document after the delete = %v, want ErrNoDocument", err)
	}
	again, created, err := s.PutDocument(t.Context(), d, realm.Precondition{})
	c, errC := strconv.ParseUint(again.Rev, 10, 64)
	if err != nil || !created || errC != nil || c <= b {
		t.Errorf("the recreated document has revision %q, want above %q (created: %v, %v)", again.Rev, second.Rev, created, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	want := []string{
		"tree/alpha", "tree/alpha", "tree/alpha", "node/alpha", "tree/alpha/eu", "tree/alpha", "tree/alpha",
	}
	if !slices.Equal(s.changed, want) {
		t.Errorf("reported changes = %v, want %v", s.changed, want)
	}
}

func (s *suite) testPreconditions(t *testing.T) {
	d := realm.Document{Kind: realm.KindSettings, Realm: "/", ID: "session", Body: json.RawMessage(`{}`)}
	put := func(p realm.Precondition) (realm.Document, error) {
		stored, _, err := s.PutDocument(t.Context(), d, p)
		return stored, err
	}
	if _, err := put(realm.Precondition{IfMatch: "*"}); !errors.Is(err, realm.ErrConflict) {
		t.Errorf("put with IfMatch * of a missing document = %v, want ErrConflict", err)
	}
	first, err := put(realm.Precondition{IfNoneMatch: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := put(realm.Precondition{IfNoneMatch: true}); !errors.Is(err, realm.ErrConflict) {
		t.Errorf("put with IfNoneMatch of an existing document = %v, want ErrConflict", err)
	}
	second, err := put(realm.Precondition{IfMatch: first.Rev})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := put(realm.Precondition{IfMatch: first.Rev}); !errors.Is(err, realm.ErrConflict) {
		t.Errorf("put with an old revision = %v, want ErrConflict", err)
	}
	stale := realm.Precondition{IfMatch: first.Rev}
	if _, err := s.DeleteDocument(t.Context(), d.Kind, d.Realm, d.ID, stale); !errors.Is(err, realm.ErrConflict) {
		t.Errorf("delete with an old revision = %v, want ErrConflict", err)
	}
	if _, err := s.DeleteDocument(t.Context(), d.Kind, d.Realm, d.ID, realm.Precondition{IfMatch: second.Rev}); err != nil {
		t.Error(err)
	}
	if _, err := s.DeleteDocument(t.Context(), d.Kind, d.Realm, d.ID, realm.Precondition{}); !errors.Is(err, realm.ErrNoDocument) {
		t.Errorf("delete of a missing document = %v, want ErrNoDocument", err)
	}
	// Exactly one of several writers with the same revision wins.
	base, err := put(realm.Precondition{})
	if err != nil {
		t.Fatal(err)
	}
	var wins atomic.Int32
	var writers sync.WaitGroup
	for range 16 {
		writers.Go(func() {
			switch _, err := put(realm.Precondition{IfMatch: base.Rev}); {
			case err == nil:
				wins.Add(1)
			case !errors.Is(err, realm.ErrConflict):
				t.Error(err)
			}
		})
	}
	writers.Wait()
	if wins.Load() != 1 {
		t.Errorf("%d writers won, want 1", wins.Load())
	}
}

// testBatchWrites checks writing several documents in one batch.
func (s *suite) testBatchWrites(t *testing.T) {
	document := func(id, body string) realm.Document {
		return realm.Document{Kind: realm.KindNode, Realm: "/alpha", ID: id, Body: json.RawMessage(body)}
	}
	old, _, err := s.PutDocument(t.Context(), document("old", "1"), realm.Precondition{})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.PutDocument(t.Context(), document("gone", "1"), realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	existed, err := s.WriteDocuments(t.Context(), []realm.DocumentWrite{
		{Document: document("new", "2")},
		{Document: document("old", "2")},
		{Document: document("gone", ""), Delete: true},
		{Document: document("never", ""), Delete: true},
	})
	if err != nil || !slices.Equal(existed, []bool{false, true, true, false}) {
		t.Fatalf("WriteDocuments = %v, %v", existed, err)
	}
	err = s.ViewDocuments(t.Context(), func(get realm.DocumentGetter) error {
		for _, id := range []string{"new", "old"} {
			if d, err := get(realm.KindNode, "/alpha", id); err != nil || string(d.Body) != "2" || d.Rev == old.Rev {
				t.Errorf("document %s = %+v, %v; want the new body and a new revision", id, d, err)
			}
		}
		for _, id := range []string{"gone", "never"} {
			if _, err := get(realm.KindNode, "/alpha", id); !errors.Is(err, realm.ErrNoDocument) {
				t.Errorf("document %s: got %v, want ErrNoDocument", id, err)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	if existed, err := s.WriteDocuments(t.Context(), nil); err != nil || len(existed) != 0 {
		t.Errorf("WriteDocuments of an empty batch = %v, %v; want no results", existed, err)
	}
}
