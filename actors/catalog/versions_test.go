package catalog

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

// newCatalog returns a catalog and its empty document store.
func newCatalog(t testing.TB) (*Catalog, *catalogtest.Store) {
	docs := &catalogtest.Store{}
	logger := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	return New(docs, nodes.Builtin(), realm.DefaultDeployment(), logger, time.Now), docs
}

// versionsOf returns the stored versions of a tree.
func versionsOf(t testing.TB, docs *catalogtest.Store, name string) map[string]storedVersion {
	t.Helper()
	found := map[string]storedVersion{}
	all, _ := docs.Documents(t.Context(), realm.KindVersion, realm.Root)
	for _, d := range all {
		a, err := decodeStoredVersion(d)
		if err != nil {
			t.Fatal(err)
		}
		if a.Tree == name {
			found[d.ID] = a
		}
	}
	return found
}

// A login cannot start if the version of its tree cannot be stored.
func TestStartFailsIfVersionCannotBeStored(t *testing.T) {
	catalog, docs := newCatalog(t)
	docs.PutMessageTree("Say", "hello")
	begin := func() error {
		_, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say")
		return err
	}
	away := error(&unavailable.Error{Reason: "no leader"})
	docs.WriteErr.Store(&away)
	if err := begin(); !errors.Is(err, away) {
		t.Fatalf("got %v, want the store's error", err)
	}
	docs.WriteErr.Store(nil)
	if err := begin(); err != nil {
		t.Fatal(err)
	}
	docs.WriteErr.Store(&away)
	if err := begin(); err != nil { // the version is already stored
		t.Fatal(err)
	}
}

// A version that another member has just stored may not be visible yet. The write then reports a conflict, which
// means that the version exists.
func TestVersionStoredConcurrently(t *testing.T) {
	catalog, docs := newCatalog(t)
	docs.PutMessageTree("Say", "hello")
	conflict := realm.ErrConflict
	docs.WriteErr.Store(&conflict)
	if _, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say"); err != nil {
		t.Fatal(err)
	}
}

func TestVersionDamaged(t *testing.T) {
	tests := []struct{ name, body string }{
		{"not JSON", `{`},
		{"a later format", `{"format":2}`},
		{"another tree", `{"format":1,"tree":"Other"}`},
		{"nothing in it", `{"format":1,"tree":"Login"}`},
		{"other definitions", `{"format":1,"tree":"Login","trees":{"Login":{"entryNodeId":"` + catalogtest.Success + `"}}}`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var log bytes.Buffer
			docs := &catalogtest.Store{}
			catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.NewTextHandler(&log, nil)), time.Now)
			version := journey.Version{1}
			docs.PutRaw(realm.KindVersion, realm.Root, version.String(), tt.body)
			if _, err := catalog.PlanAtVersion(t.Context(), realm.Root, "Login", version); !errors.Is(err, journey.ErrGone) {
				t.Errorf("got %v, want ErrGone", err)
			}
			if !strings.Contains(log.String(), "cannot run a stored journey version") {
				t.Errorf("the log does not report the damaged version: %q", log.String())
			}
		})
	}
}

// Every journey in the corpus compiles to the same plan from its stored version.
func TestCorpusCompilesFromStoredVersions(t *testing.T) {
	files, published := testenv.JourneyFiles(t, "frodo")
	plans := 0
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		export, err := tree.DecodeExport(raw)
		if err != nil {
			continue
		}
		set := (&tree.Set{Realm: realm.Root}).WithExport(export)
		for name := range set.Trees {
			plan, err := journey.Compile(set, name, nodes.Builtin())
			if err != nil {
				continue
			}
			a, err := newStoredVersion(set, name, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			again, err := a.compile(realm.Root, plan.Version.String(), nodes.Builtin())
			if err != nil || again.Version != plan.Version {
				t.Errorf("%s: tree %q: %v", filepath.Base(file), name, err)
			}
			plans++
		}
	}
	if plans == 0 || published && plans < 50 {
		t.Errorf("only %d plans were compiled", plans)
	}
}

// FuzzArchived checks that a stored version compiles only if its content matches its version ID.
func FuzzArchived(f *testing.F) {
	f.Add([]byte(`{"format":1,"tree":"Login","trees":{"Login":{"entryNodeId":"` + catalogtest.Success + `"}},"nodes":{}}`))
	f.Add([]byte(`{"format":1,"tree":"Login","since":"2026-11-22T04:00:00Z","until":"x"}`))
	f.Add([]byte(`{"format":1,"trees":{"\u0000":{}},"nodes":{"a":{"_type":null}}}`))
	types := nodes.Builtin()
	f.Fuzz(func(t *testing.T, body []byte) {
		a, err := decodeStoredVersion(realm.Document{ID: "x", Body: body})
		if err != nil {
			return
		}
		if _, err := a.compile(realm.Root, journey.Version{1}.String(), types); err == nil {
			t.Fatal("a document compiled under a version ID that does not match its content")
		}
	})
}
