package catalog

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// A replaced version is retained until the last login that uses it has expired. A version that becomes current
// again is not deleted.
func TestReplacedVersionsAreDeletedAfterLoginsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		catalog, docs := newCatalog(t)
		publish := func(message string) string {
			docs.PutMessageTree("Say", message)
			catalog.Invalidate(realm.KindNode, realm.Root)
			p, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say")
			if err != nil {
				t.Fatal(err)
			}
			return p.Version.String()
		}
		tend := func(after time.Duration) map[string]storedVersion {
			time.Sleep(after)
			if err := catalog.collectAllRealms(t.Context()); err != nil {
				t.Fatal(err)
			}
			return versionsOf(t, docs, "Say")
		}
		one := publish("one")
		if kept := tend(time.Hour); !kept[one].Until.IsZero() {
			t.Fatalf("the current version is scheduled for deletion: %+v", kept[one])
		}
		two := publish("two")
		kept := tend(0)
		if want := 5*time.Minute + retentionMargin; kept[one].Until.Sub(kept[one].Replaced) != want || !kept[two].Until.IsZero() {
			t.Fatalf("the replaced version is retained for %v, want %v; the current version is %+v", kept[one].Until.Sub(kept[one].Replaced), want, kept[two])
		}
		if kept := tend(5 * time.Minute); len(kept) != 2 {
			t.Fatalf("got %d versions, want 2 while a login may still use the old one", len(kept))
		}
		publish("one") // roll back
		tend(0)
		if kept := tend(time.Hour); len(kept) != 1 || !kept[one].Until.IsZero() {
			t.Fatalf("after a rollback: %d versions are stored, and the current one is %+v; want one, without an expiry", len(kept), kept[one])
		}
		docs.Remove(realm.KindTree, "Say")
		catalog.Invalidate(realm.KindTree, realm.Root)
		tend(0)
		if kept := tend(time.Hour); len(kept) != 0 {
			t.Fatalf("%d versions of a deleted tree remain, want 0", len(kept))
		}
	})
}

// A version is retained for the longest login timeout that the realm, the tree and its nodes allow.
func TestVersionsAreRetainedForLongestLoginTimeout(t *testing.T) {
	const waitID = "00000000-0000-4000-8000-00000000000a"
	tests := []struct {
		name, tree, limit string
		want              time.Duration
	}{
		{"realm", "", `{"operation":"SET","value":1}`, 5 * time.Minute},
		{"tree", `"treeTimeout":30,`, `{"operation":"SET","value":1}`, 30 * time.Minute},
		{"node", `"treeTimeout":30,`, `{"operation":"SET","value":40}`, 40 * time.Minute},
		{"node adds", `"treeTimeout":30,`, `{"operation":"MODIFY","value":40}`, 70 * time.Minute},
		{"node takes", "", `{"operation":"MODIFY","value":-4}`, 5 * time.Minute},
		{"for ever", "", `{"operation":"SET","value":2147483647}`, 366 * 24 * time.Hour},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			catalog, docs := newCatalog(t)
			docs.Put(realm.KindNode, waitID, `{"_type":{"_id":"UpdateJourneyTimeoutNode"},`+tt.limit[1:])
			docs.Put(realm.KindTree, "Long", fmt.Sprintf(`{%s"entryNodeId":%q,"nodes":{
				%q:{"nodeType":"UpdateJourneyTimeoutNode","connections":{"outcome":%q}},
				%q:{"nodeType":"MessageNode","connections":{"true":%q,"false":%q}}}}`, tt.tree, waitID, waitID, catalogtest.MessageNodeID, catalogtest.MessageNodeID, catalogtest.Success, catalogtest.Failure))
			catalog.Invalidate(realm.KindTree, realm.Root)
			if _, err := catalog.CurrentPlan(t.Context(), realm.Root, "Long"); err != nil {
				t.Fatal(err)
			}
			docs.Remove(realm.KindTree, "Long")
			catalog.Invalidate(realm.KindTree, realm.Root)
			if err := catalog.collectAllRealms(t.Context()); err != nil {
				t.Fatal(err)
			}
			for _, a := range versionsOf(t, docs, "Long") {
				if got := a.Until.Sub(a.Replaced) - retentionMargin; got != tt.want {
					t.Errorf("the version is retained for %v, want %v", got, tt.want)
				}
			}
		})
	}
}

// The number of stored versions stays bounded when a tree is published in a loop. A version that was current for a
// long time is deleted last.
func TestVersionsAreBounded(t *testing.T) {
	testenv.SkipUnlessSlow(t, "publishes hundreds of large versions")
	synctest.Test(t, func(t *testing.T) {
		catalog, docs := newCatalog(t)
		ctx, stop := context.WithCancel(t.Context())
		var tending sync.WaitGroup
		tending.Go(func() { catalog.RunVersionGC(ctx) })
		begin := func() journey.Version {
			p, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say")
			if err != nil {
				t.Fatal(err)
			}
			return p.Version
		}
		docs.PutMessageTree("Say", "for long")
		catalog.Invalidate(realm.KindNode, realm.Root)
		first := begin()
		time.Sleep(2 * time.Minute)
		const padding = 20 << 10
		most := 0
		for i := range 2 * maxOldVersions {
			docs.PutMessageTree("Say", strconv.Itoa(i)+strings.Repeat("x", padding))
			catalog.Invalidate(realm.KindNode, realm.Root)
			begin()
			time.Sleep(100 * time.Millisecond)
			if all, _ := docs.Documents(t.Context(), realm.KindVersion, realm.Root); len(all) > most {
				most = len(all)
			}
		}
		time.Sleep(2 * time.Second)
		stop()
		tending.Wait()
		if kept := len(versionsOf(t, docs, "Say")); kept > maxOldVersions+gcTriggerVersions || most > maxOldVersions+2*gcTriggerVersions {
			t.Errorf("%d versions are stored, and the peak was %d; the limit is %d", kept, most, maxOldVersions)
		}
		other := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
		if _, err := other.PlanAtVersion(t.Context(), realm.Root, "Say", first); err != nil {
			t.Errorf("cannot load the version that was current for a long time: %v", err)
		}
	})
}
