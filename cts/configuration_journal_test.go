package cts

import (
	"context"
	"testing"
	"time"

	"sojourn/internal/realm"
)

// OnDocument runs when both documents are readable, but only the first is in the journal.
func TestChangedDocumentsOmitsNoReadableChange(t *testing.T) {
	t.Parallel()
	var s *Store
	c := testConfig(t, t.TempDir())
	c.OnDocument = func(kind realm.DocumentKind, _ realm.Name) {
		if kind != realm.KindTree {
			return
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if changes, err := s.ChangedDocuments(ctx, 0); err == nil && len(changes.Keys) < 2 {
			t.Errorf("during the write, the changes are %+v", changes)
		}
	}
	s = openStore(t, c)
	if _, err := s.WriteDocuments(t.Context(), []realm.DocumentWrite{
		{Document: realm.Document{Kind: realm.KindTree, Realm: realm.Root, ID: "Login", Body: []byte("{}")}},
		{Document: realm.Document{Kind: realm.KindNode, Realm: realm.Root, ID: "1", Body: []byte("{}")}},
	}); err != nil {
		t.Fatal(err)
	}
	if changes, err := s.ChangedDocuments(t.Context(), 0); err != nil || len(changes.Keys) != 2 || changes.Keys[1].ID != "1" {
		t.Errorf("after the write, the changes are %+v, %v", changes, err)
	}
}
