package journeyhistory

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

const (
	pageID   = "aaaaaaaa-0000-4000-8000-000000000001"
	childID  = "bbbbbbbb-0000-4000-8000-000000000002"
	scriptID = "cccccccc-0000-4000-8000-000000000003"
	mailID   = "dddddddd-0000-4000-8000-000000000004"
)

// memoryStore holds the documents of one realm, and records versions for each write.
type memoryStore struct {
	t         *testing.T
	documents map[partKey]realm.Document
	rev       int
	now       time.Time
	origin    changelog.Origin
}

// newStore returns a store with the journey Login, for which no version is recorded. Its page has a child
// that runs a script.
func newStore(t *testing.T) *memoryStore {
	s := &memoryStore{t: t, documents: map[partKey]realm.Document{}, now: time.Unix(1e9, 0), origin: changelog.Origin{Author: "ann", Via: changelog.ViaREST}}
	s.apply(script("one"), child("a"), mailNode("a.example", "s3cret"), treeWrite("Login", tree.Success, 0),
		write(realm.KindNode, pageID, `{"_type":{"_id":"PageNode"},"nodes":[{"_id":%q,"nodeType":"ScriptedDecisionNode"}]}`, childID))
	return s
}

func write(kind realm.DocumentKind, id, format string, args ...any) realm.DocumentWrite {
	return realm.DocumentWrite{Document: realm.Document{Kind: kind, Realm: realm.Root, ID: id, Body: fmt.Appendf(nil, format, args...)}}
}

func script(text string) realm.DocumentWrite {
	return write(realm.KindScript, scriptID, `{"name":"Risk","script":[%q]}`, text)
}

func child(outcome string) realm.DocumentWrite {
	return write(realm.KindNode, childID, `{"_type":{"_id":"ScriptedDecisionNode"},"script":%q,"outcomes":[%q]}`, scriptID, outcome)
}

func mailNode(host, password string) realm.DocumentWrite {
	return write(realm.KindNode, mailID, `{"_type":{"_id":"OneTimePasswordSmtpSenderNode"},"hostName":%q,"password":%q}`, host, password)
}

func treeWrite(name string, end tree.NodeID, x int) realm.DocumentWrite {
	return write(realm.KindTree, name, `{"entryNodeId":%q,"nodes":{%[1]q:{"nodeType":"PageNode","connections":{"a":%[2]q}},`+
		`%[2]q:{"nodeType":"OneTimePasswordSmtpSenderNode","displayName":"Mail","x":%[3]d,"connections":{"outcome":%[4]q}}}}`, pageID, mailID, x, end)
}

func (s *memoryStore) Documents(_ context.Context, kind realm.DocumentKind, _ realm.Name) ([]realm.Document, error) {
	return slices.DeleteFunc(slices.Collect(maps.Values(s.documents)), func(d realm.Document) bool { return d.Kind != kind }), nil
}

func (s *memoryStore) ViewDocuments(_ context.Context, read func(realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
		if d, ok := s.documents[partKey{kind, id}]; ok {
			return d, nil
		}
		return realm.Document{}, realm.ErrNoDocument
	})
}

func (s *memoryStore) ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error {
	all, err := s.Documents(ctx, kind, r)
	slices.SortFunc(all, func(a, b realm.Document) int { return strings.Compare(a.ID, b.ID) })
	for _, d := range all {
		if d.ID >= from && !visit(d) {
			break
		}
	}
	return err
}

func TestLookupCurrentVersion(t *testing.T) {
	s := newStore(t)
	check := func(name string, want int) {
		t.Helper()
		if got, err := LookupCurrentVersion(t.Context(), s, realm.Root, name, nodes.Builtin()); got != want || err != nil {
			t.Errorf("%s has version %d, %v; want %d", name, got, err, want)
		}
	}
	check("Login", 1) // installed without a recorded version
	check("Missing", 0)
	for number := 2; number <= MaxVersions+2; number++ {
		s.publish(script(strconv.Itoa(number % 2)))
		check("Login", number)
	}
	s.publish(treeWrite("Login2", tree.Success, 0), treeWrite("Login", tree.Success, 50)) // only moves a node
	check("Login", MaxVersions+2)
	check("Login2", 1)
	s.apply(script("written by an earlier release"))
	check("Login", MaxVersions+3)
}

func (s *memoryStore) apply(writes ...realm.DocumentWrite) {
	for _, w := range writes {
		s.rev++
		w.Rev = strconv.Itoa(s.rev)
		if s.documents[partKey{w.Kind, w.ID}] = w.Document; w.Delete {
			delete(s.documents, partKey{w.Kind, w.ID})
		}
	}
}

func (s *memoryStore) load() *History {
	h, err := Load(s.t.Context(), s, realm.Root, nodes.Builtin())
	if err != nil {
		s.t.Fatal(err)
	}
	return h
}

// publish applies each write as a request of its own.
func (s *memoryStore) publish(writes ...realm.DocumentWrite) {
	s.t.Helper()
	for _, w := range writes {
		versions, _, err := s.load().Plan(Publication{Writes: []realm.DocumentWrite{w}}, s.origin, s.now)
		if err != nil {
			s.t.Fatal(err)
		}
		s.apply(append(versions, w)...)
	}
}

// wantVersions compares the numbers and authors of Login's versions. An asterisk marks the current one.
func (s *memoryStore) wantVersions(want string) {
	s.t.Helper()
	versions, err := s.load().Versions("Login")
	var got []string
	for _, v := range versions {
		got = append(got, strconv.Itoa(v.Number)+v.Author+map[bool]string{true: "*"}[v.Current])
	}
	if err != nil || strings.Join(got, " ") != want {
		s.t.Errorf("versions %q, %v; want %q", got, err, want)
	}
}

func TestEveryPartChangesTheRevision(t *testing.T) {
	s := newStore(t)
	for _, w := range []realm.DocumentWrite{script("two"), child("b"), mailNode("a.example", "other"), treeWrite("Login", tree.Success, 5)} {
		_, revision := s.load().Journey("Login")
		p := Publication{Journey: "Login", Precondition: realm.Precondition{IfMatch: revision}}
		if _, _, err := s.load().Plan(p, s.origin, s.now); err != nil {
			t.Fatal(err)
		}
		s.apply(w)
		if _, _, err := s.load().Plan(p, s.origin, s.now); !errors.Is(err, realm.ErrConflict) {
			t.Errorf("after a change of %s %s: %v", w.Kind, w.ID, err)
		}
	}
}

func TestSeparateRequestsFormOneVersion(t *testing.T) {
	s := newStore(t)
	s.wantVersions("1*")
	s.publish(script("two"), child("b"), treeWrite("Login", tree.Failure, 0))
	s.wantVersions("2ann* 1")
	s.publish(script("three"), script("four"))
	s.wantVersions("4ann* 3ann 2ann 1")
	s.now = s.now.Add(maxPause + 1)
	s.publish(child("c"))
	s.origin.Author = "ben"
	s.publish(script("five"))
	s.wantVersions("6ben* 5ann 4ann 3ann 2ann 1")
}

func TestChangesWithoutAVersion(t *testing.T) {
	s := newStore(t)
	s.publish(treeWrite("Login", tree.Success, 5), mailNode("a.example", "other"),
		write(realm.KindScript, scriptID, `{"name":"Risk","script":["one"],"lastModifiedDate":5}`))
	s.wantVersions("1*")
}

func TestUnrecordedAndDeletedVersions(t *testing.T) {
	s := newStore(t)
	s.publish(script("two"))
	s.apply(script("by an earlier release"))
	s.wantVersions("3* 2ann 1")
	s.publish(realm.DocumentWrite{Document: realm.Document{Kind: realm.KindTree, Realm: realm.Root, ID: "Login"}, Delete: true})
	s.wantVersions("3 2ann 1")
	s.publish(treeWrite("Login", tree.Success, 0))
	s.wantVersions("4ann* 3 2ann 1")
}

func TestLimits(t *testing.T) {
	s := newStore(t)
	for i := range MaxVersions + 2 {
		s.publish(script(strconv.Itoa(i)))
	}
	if stored, _ := s.Documents(t.Context(), Kind, realm.Root); len(stored) != MaxVersions {
		t.Errorf("%d versions are stored", len(stored))
	}
	if _, _, err := s.load().Restore("Login", 3); err == nil || !strings.Contains(err.Error(), "from 4 to 23") {
		t.Errorf("restoring a removed version: %v", err)
	}
	s.publish(script(strings.Repeat("x ", maxVersionBytes/2)))
	if _, _, err := s.load().Restore("Login", 24); err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("restoring a large version: %v", err)
	}
	third := make([]byte, maxRealmBytes/3)
	retained := applyLimits(map[string][]version{"a": {{storedAt: 1, content: third}, {content: third}}, "b": {{storedAt: 2, content: third}, {storedAt: 3, content: third}}})
	if len(retained) != 3 || retained[0].storedAt != 0 || retained[2].storedAt != 2 {
		t.Errorf("%d versions of a full realm are retained, or not the newest", len(retained))
	}
}

func TestSecretsAreNotRetained(t *testing.T) {
	s := newStore(t)
	s.publish(script("two"))
	if j, warnings, err := s.load().Restore("Login", 1); err != nil || len(warnings) > 0 || j.Scripts[scriptID].Text != "one" {
		t.Errorf("restoring for the same server: %v, %q, %v", j.Scripts, warnings, err)
	}
	s.publish(mailNode("b.example", "s3cret"))
	if _, warnings, err := s.load().Restore("Login", 1); err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "has no password") {
		t.Errorf("restoring for another server: %q, %v", warnings, err)
	}
	for key, d := range s.documents {
		if key.kind == Kind && strings.Contains(string(d.Body), "s3cret") {
			t.Errorf("%s contains a secret", d.ID)
		}
	}
}

func TestCompare(t *testing.T) {
	s := newStore(t)
	s.publish(script("two"), treeWrite("Login", tree.Failure, 5))
	d, err := s.load().Compare("Login", 0, 0)
	got, _ := json.Marshal(d)
	const want = `{"from":1,"to":2,"objects":[` +
		`{"kind":"node","id":"` + mailID + `","name":"Mail","operation":"modified","fields":[{"path":"connections","before":["outcome → Success"],"after":["outcome → Failure"]}]},` +
		`{"kind":"script","id":"` + scriptID + `","name":"Risk","operation":"modified","fields":[{"path":"script","before":"one","after":"two"}]}]}`
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}
