package cts

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/realm"
)

// generation returns writes for 40 documents that all contain the number n.
func generation(n int) []realm.DocumentWrite {
	writes := make([]realm.DocumentWrite, 40)
	for i := range writes {
		writes[i].Document = realm.Document{
			Kind: realm.KindNode, Realm: realm.Root, ID: fmt.Sprint(i), Body: json.RawMessage(fmt.Sprint(n)),
		}
	}
	return writes
}

// distinctBodies returns the distinct bodies of the documents in one consistent view. A missing document counts as "".
func distinctBodies(t *testing.T, s *Store) map[string]bool {
	found := map[string]bool{}
	err := s.ViewDocuments(t.Context(), func(get realm.DocumentGetter) error {
		for _, w := range generation(0) {
			d, err := get(w.Kind, w.Realm, w.ID)
			if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return err
			}
			found[string(d.Body)] = true
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return found
}

// A batch of document writes is atomic: on every member, a concurrent reader sees all of it or none of it.
func TestDocumentBatchIsAtomic(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		asked := c.member(c.others(name)[0])
		var writing atomic.Bool
		writing.Store(true)
		var readers sync.WaitGroup
		for _, other := range c.others(name) {
			s := c.member(other).Store
			readers.Go(func() {
				for writing.Load() {
					if found := distinctBodies(t, s); len(found) != 1 {
						t.Errorf("one view contains documents of different batches: %v", found)
						return
					}
					time.Sleep(time.Millisecond)
				}
			})
		}
		for n := range 30 {
			if _, err := asked.WriteDocuments(t.Context(), generation(n)); err != nil {
				t.Error(err)
			}
			for _, other := range c.others(name) {
				if found := distinctBodies(t, c.member(other).Store); !found[fmt.Sprint(n)] {
					t.Errorf("after write %d, %s does not have the new documents: %v", n, other, found)
				}
			}
		}
		writing.Store(false)
		readers.Wait()
	})
}
