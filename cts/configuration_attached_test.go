package cts

import (
	"errors"
	"slices"
	"testing"

	"sojourn/cts/record"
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

		commit := func(op record.ShortForm) error {
			_, err := s.Commit(ctx, op.Transaction())
			return err
		}
		expect(commit(record.StoreDocument{Document: d, Precondition: realm.Precondition{IfNoneMatch: true}, Attached: note("1 put")}), nil)
		expect(commit(record.StoreDocument{Document: d, Precondition: stale, Attached: note("2 refused put")}), realm.ErrConflict)
		expect(commit(record.RemoveDocument{Kind: d.Kind, Realm: d.Realm, ID: d.ID, Precondition: stale, Attached: note("3 refused deletion")}), realm.ErrConflict)
		expect(commit(record.RemoveDocument{Kind: d.Kind, Realm: d.Realm, ID: d.ID, Attached: note("4 deletion")}), nil)
		expect(commit(record.Transaction{Documents: []realm.ConditionalWrite{{DocumentWrite: realm.DocumentWrite{Document: d}}}, Attached: note("5 batch")}), nil)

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
