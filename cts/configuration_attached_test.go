package cts

import (
	"errors"
	"slices"
	"testing"

	"sojourn/internal/realm"
)

// Attached writes take effect if and only if the write that they belong to does, also when a follower
// forwards them.
func TestAttachedWrites(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		leader, _ := c.leader()
		s, ctx := c.member(c.others(leader)[0]).Store, t.Context()
		note := func(id string) []realm.DocumentWrite {
			return []realm.DocumentWrite{{Document: realm.Document{Kind: realm.KindChange, Realm: realm.Root, ID: id, Body: []byte("note")}}}
		}
		expect := func(err, want error) {
			t.Helper()
			if !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
		}
		d, stale := realm.Document{Kind: realm.KindTree, Realm: realm.Root, ID: "Login", Body: []byte("{}")}, realm.Precondition{IfMatch: "1"}

		_, _, err := s.PutDocumentWith(ctx, d, realm.Precondition{IfNoneMatch: true}, note("1 put"))
		expect(err, nil)
		_, _, err = s.PutDocumentWith(ctx, d, stale, note("2 refused put"))
		expect(err, realm.ErrConflict)
		_, err = s.DeleteDocumentWith(ctx, d.Kind, d.Realm, d.ID, stale, note("3 refused deletion"))
		expect(err, realm.ErrConflict)
		_, err = s.DeleteDocumentWith(ctx, d.Kind, d.Realm, d.ID, realm.Precondition{}, note("4 deletion"))
		expect(err, nil)
		existed, err := s.WriteDocumentsWith(ctx, []realm.DocumentWrite{{Document: d}}, note("5 batch"))
		if expect(err, nil); !slices.Equal(existed, []bool{false}) {
			t.Errorf("existed = %v, want one result for the one write", existed)
		}

		for from, want := range map[string][]string{"": {"1 put", "4 deletion"}, "2": {"4 deletion", "5 batch"}} {
			var got []string
			expect(s.ScanDocuments(ctx, realm.KindChange, realm.Root, from, func(d realm.Document) bool {
				got = append(got, d.ID)
				return len(got) < 2
			}), nil)
			if !slices.Equal(got, want) {
				t.Errorf("the first two notes from %q are %q, want %q", from, got, want)
			}
		}
	})
}
