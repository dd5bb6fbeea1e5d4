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
)

// A version that was replaced stays until the last journey on it has ended; one
// that is current again stays.
func TestVersionsGo(t *testing.T) {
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
			t.Fatalf("the current version is to go: %+v", kept[one])
		}
		two := publish("two")
		kept := tend(0)
		if want := 5*time.Minute + retentionMargin; kept[one].Until.Sub(kept[one].Replaced) != want || !kept[two].Until.IsZero() {
			t.Fatalf("replaced for %v, want %v; current %+v", kept[one].Until.Sub(kept[one].Replaced), want, kept[two])
		}
		if kept := tend(5 * time.Minute); len(kept) != 2 {
			t.Fatalf("gone while a journey may be on it: %d", len(kept))
		}
		publish("one") // back again
		tend(0)
		if kept := tend(time.Hour); len(kept) != 1 || !kept[one].Until.IsZero() {
			t.Fatalf("after a roll-back: %d kept, %+v", len(kept), kept[one])
		}
		docs.Remove(realm.KindTree, "Say")
		catalog.Invalidate(realm.KindTree, realm.Root)
		tend(0)
		if kept := tend(time.Hour); len(kept) != 0 {
			t.Fatalf("of a deleted tree %d are kept", len(kept))
		}
	})
}

// The longest journey counts: by the realm, the tree, and the nodes.
func TestVersionsStayAsLongAsJourneys(t *testing.T) {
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
					t.Errorf("kept for %v, want %v", got, tt.want)
				}
			}
		})
	}
}

// Publishing in a loop is bounded, and the version that was current for long is
// the last to go.
func TestVersionsAreBounded(t *testing.T) {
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
			t.Errorf("%d versions are kept, %d were at one time; the limit is %d", kept, most, maxOldVersions)
		}
		other := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
		if _, err := other.PlanAtVersion(t.Context(), realm.Root, "Say", first); err != nil {
			t.Errorf("a journey on the version that was current for long: %v", err)
		}
	})
}
