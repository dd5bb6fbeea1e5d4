package docindex

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
)

// memoryStore holds the bodies of one realm's scripts by ID.
type memoryStore struct {
	bodies  map[string]string
	journal Journal
	readErr error
}

func (s *memoryStore) Document(_ context.Context, _ realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	if _, exists := s.bodies[id]; !exists {
		return realm.Document{}, realm.ErrNoDocument
	}
	return realm.Document{ID: id, Body: []byte(s.bodies[id])}, s.readErr
}

func (s *memoryStore) ScanDocuments(_ context.Context, _ realm.DocumentKind, _ realm.Name, _ string, visit func(realm.Document) bool) error {
	if s.readErr != nil {
		return s.readErr
	}
	for id, body := range s.bodies {
		visit(realm.Document{ID: id, Body: []byte(body)})
	}
	return nil
}

func (s *memoryStore) ChangedDocuments(_ context.Context, since uint64) (Changes, error) {
	return s.journal.Since(since), nil
}

func TestIndexAgreesWithASearch(t *testing.T) {
	errStore := errors.New("the store has failed")
	rapid.Check(t, func(t *rapid.T) {
		s := &memoryStore{bodies: map[string]string{}}
		index := New(func(d realm.Document) []byte { return d.Body })
		ids := rapid.SampledFrom([]string{"1", "2", "3"})
		bodies := rapid.StringMatching("[ab]{0,3}")
		changed := func(id string) { s.journal.Add(Key{Kind: realm.KindScript, Realm: realm.Root, ID: id}) }
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				id := ids.Draw(t, "id")
				s.bodies[id] = bodies.Draw(t, "body")
				changed(id)
			},
			"delete": func(t *rapid.T) {
				id := ids.Draw(t, "id")
				delete(s.bodies, id)
				changed(id)
			},
			"restore": func(t *rapid.T) {
				s.bodies = rapid.MapOf(ids, bodies).Draw(t, "backup")
				s.journal.Reset()
			},
			"fail": func(t *rapid.T) {
				s.readErr = errStore
				if _, err := index.Find(t.Context(), s, realm.KindScript, realm.Root, 'a'); err != nil && !errors.Is(err, errStore) {
					t.Fatal(err)
				}
				s.readErr = nil
			},
			"find": func(t *rapid.T) {
				want := slices.DeleteFunc(slices.Sorted(maps.Keys(s.bodies)), func(id string) bool { return !strings.Contains(s.bodies[id], "a") })
				if got, err := index.Find(t.Context(), s, realm.KindScript, realm.Root, 'a'); err != nil || !slices.Equal(got, want) {
					t.Fatalf("found %q, %v; want %q", got, err, want)
				}
			},
		})
	})
}

func TestJournalReportsThatItHasDroppedChanges(t *testing.T) {
	var j Journal
	for range 2 * journalLength {
		j.Add(Key{ID: "old"})
	}
	position := j.Since(0).Next
	j.Add(Key{ID: "new"})
	if !j.Since(0).Incomplete {
		t.Error("the journal claims to have all changes")
	}
	if got := j.Since(position); got.Incomplete || !slices.Equal(got.Keys, []Key{{ID: "new"}}) {
		t.Errorf("the latest changes are %+v", got)
	}
}
