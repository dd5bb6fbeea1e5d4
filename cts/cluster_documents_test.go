package cts

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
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

// Account lockout stores known client IP addresses in nested fields of a user, which an earlier release would drop.
// They are therefore recorded only after all members have been upgraded.
func TestKnownClientIPsWaitForTheUpgrade(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		users := c.member(name).Directory
		if err := users.PutIdentity(t.Context(), identity.Identity{Realm: realm.Root, Name: "demo"}, true); err != nil {
			t.Fatal(err)
		}
		for i, old := range []map[string]int{{c.others(name)[0]: placement.OldestProtocol}, nil} {
			c.mu.Lock()
			c.oldProtocols = old
			c.mu.Unlock()
			time.Sleep(time.Second)
			guess := identity.Digest{byte(i + 1)}
			var who identity.Identity
			for _, change := range []identity.Change{
				identity.ReservePermit{Journey: guess, CheckID: 1, At: time.Now(), Policy: realm.Lockout{Enabled: true, Failures: 5, Window: time.Minute}, ClientAddress: "192.0.2.1"},
				identity.SettlePermit{Journey: guess, CheckID: 1, Outcome: identity.Correct, Until: time.Now().Add(time.Minute), ClientAddress: "192.0.2.1"},
			} {
				var err error
				if who, err = users.UpdateIdentity(t.Context(), realm.Root, "demo", change); err != nil {
					t.Fatal(err)
				}
			}
			if known := len(who.KnownAddresses) > 0; known != (old == nil) {
				t.Errorf("with old members %v, the user's known IP addresses are %v; want some if and only if no member is old", old, who.KnownAddresses)
			}
		}
	})
}
