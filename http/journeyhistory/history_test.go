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
	"sojourn/internal/docindex"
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
	journal   docindex.Journal
	index     *Index
	reads     int // of documents
}

// newStore returns a store with the journey Login, for which no version is recorded. Its page has a child
// that runs a script.
func newStore(t *testing.T) *memoryStore {
	s := &memoryStore{t: t, index: NewIndex(), documents: map[partKey]realm.Document{}, now: time.Unix(1e9, 0), origin: changelog.Origin{Author: "ann", Via: changelog.ViaREST}}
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

func (s *memoryStore) Document(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	s.reads++
	if d, ok := s.documents[partKey{kind, id}]; ok {
		return d, nil
	}
	return realm.Document{}, realm.ErrNoDocument
}

func (s *memoryStore) ViewDocuments(ctx context.Context, read func(realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return s.Document(ctx, kind, r, id)
	})
}

func (s *memoryStore) ChangedDocuments(_ context.Context, since uint64) (docindex.Changes, error) {
	return s.journal.Since(since), nil
}

func (s *memoryStore) ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error {
	all, err := s.Documents(ctx, kind, r)
	slices.SortFunc(all, func(a, b realm.Document) int { return strings.Compare(a.ID, b.ID) })
	for _, d := range all {
		if d.ID < from {
			continue
		}
		s.reads++
		if !visit(d) {
			break
		}
	}
	return err
}

func TestCurrentVersion(t *testing.T) {
	s := newStore(t)
	check := func(name string, want int) {
		t.Helper()
		if got, err := s.load().CurrentVersion(name); got != want || err != nil {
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
		s.journal.Add(docindex.Key{Kind: w.Kind, Realm: w.Realm, ID: w.ID})
		w.Rev = strconv.Itoa(s.rev)
		if s.documents[partKey{w.Kind, w.ID}] = w.Document; w.Delete {
			delete(s.documents, partKey{w.Kind, w.ID})
		}
	}
}

// load returns a History that outlives Read, which is safe because a memoryStore never fails.
func (s *memoryStore) load() (history *History) {
	if err := s.index.Read(s.t.Context(), s, realm.Root, nodes.Builtin(), func(h *History) error {
		history = h
		return nil
	}); err != nil {
		s.t.Fatal(err)
	}
	return history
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
}

func TestFullRealmLosesItsOldestVersions(t *testing.T) {
	s := newStore(t)
	s.publish(script("two"))
	for _, name := range []string{"B", "A", "C"} {
		v := version{Format: versionFormat, Journey: name, content: make([]byte, maxRealmBytes/3)}
		v.Number = 1
		s.apply(realm.DocumentWrite{Document: v.document(realm.Root)})
	}
	s.publish(script("three"))
	var retained []string
	for key := range s.documents {
		if key.kind == Kind {
			retained = append(retained, key.id)
		}
	}
	slices.Sort(retained)
	if want := []string{"A/1", "C/1", "Login/3"}; !slices.Equal(retained, want) {
		t.Errorf("retained %q, want %q", retained, want)
	}
}

func TestWriteReadsOnlyTheJourneysThatItChanges(t *testing.T) {
	countReads := func(others int) int {
		s := newStore(t)
		for i := range others {
			id := fmt.Sprintf("%08d-0000-4000-8000-000000000009", i)
			s.publish(write(realm.KindNode, id, `{"_type":{"_id":"UsernameCollectorNode"}}`),
				write(realm.KindTree, fmt.Sprint("Other", i), `{"entryNodeId":%q,"nodes":{%[1]q:{"nodeType":"UsernameCollectorNode"}}}`, id))
		}
		s.publish(script("two"))
		s.reads = 0
		s.publish(script("three"), child("b"), treeWrite("Login", tree.Failure, 0))
		return s.reads
	}
	if few, many := countReads(2), countReads(40); few != many {
		t.Errorf("%d reads next to 2 journeys, and %d next to 40", few, many)
	}
}

func TestJourneyFromAnotherWriterIsAffected(t *testing.T) {
	s := newStore(t)
	s.publish(script("two"))
	s.apply(treeWrite("Other", tree.Success, 0))
	_, result, err := s.load().Plan(Publication{Writes: []realm.DocumentWrite{script("three")}}, s.origin, s.now)
	if want := []string{"Login", "Other"}; err != nil || !slices.Equal(result.Affected, want) {
		t.Errorf("affected %q, %v; want %q", result.Affected, err, want)
	}
}

type failingStore struct{ *memoryStore }

var errStore = errors.New("the store has failed")

func (failingStore) ViewDocuments(_ context.Context, read func(realm.DocumentGetter) error) error {
	return read(func(realm.DocumentKind, realm.Name, string) (realm.Document, error) {
		return realm.Document{}, errStore
	})
}

func TestUnreadableJourneyIsNotReportedAsMissing(t *testing.T) {
	err := NewIndex().Read(t.Context(), failingStore{newStore(t)}, realm.Root, nodes.Builtin(), func(h *History) error {
		_, err := h.Versions("Login")
		return err
	})
	if !errors.Is(err, errStore) {
		t.Errorf("got %v, want %v", err, errStore)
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
