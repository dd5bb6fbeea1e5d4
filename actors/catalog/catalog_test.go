package catalog

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/internal/realm"
)

// pausingDocuments can pause a caller of ViewDocuments.
type pausingDocuments struct {
	*catalogtest.Store
	pause chan struct{} // receiving from it pauses one reader until going is closed
	going chan struct{}
}

func (d *pausingDocuments) ViewDocuments(ctx context.Context, read func(realm.DocumentGetter) error) error {
	select {
	case d.pause <- struct{}{}:
		<-d.going
	default:
	}
	return d.Store.ViewDocuments(ctx, read)
}

// Aliases are reloaded after a realm is invalidated, and not before.
func TestAliasesFollowRealms(t *testing.T) {
	docs := &catalogtest.Store{}
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	want := func(name string, want realm.Name) {
		t.Helper()
		if got, ok, err := catalog.ResolveAlias(t.Context(), "Customers"); got != want || ok != (want != "") || err != nil {
			t.Errorf("%s: %q, %t, %v", name, got, ok, err)
		}
	}
	want("no realm", "")
	docs.Put(realm.KindRealm, "/alpha", `{"aliases":["customers"]}`)
	want("not told yet", "")
	catalog.Invalidate(realm.KindTree, "/alpha")
	want("told of a tree", "")
	catalog.Invalidate(realm.KindRealm, realm.Root)
	want("told", "/alpha")
}

// After a change, a caller never gets the old tree, even while another caller is still loading the new one.
func TestNoStaleTreeDuringReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		docs := &pausingDocuments{&catalogtest.Store{}, make(chan struct{}), make(chan struct{})}
		catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
		if _, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say"); !errors.Is(err, journey.ErrNoTree) {
			t.Fatal(err)
		}
		docs.PutMessageTree("Say", "new")
		catalog.Invalidate(realm.KindTree, realm.Root)
		var readers sync.WaitGroup
		read := func() {
			if _, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say"); err != nil {
				t.Error(err)
			}
		}
		paused := make(chan struct{})
		go func() { <-docs.pause; close(paused) }()
		synctest.Wait()
		readers.Go(read)
		<-paused
		readers.Go(read)
		synctest.Wait()
		close(docs.going)
		readers.Wait()
	})
}

// countingDocuments counts the documents that are read.
type countingDocuments struct {
	*catalogtest.Store
	read int
}

func (d *countingDocuments) Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	all, err := d.Store.Documents(ctx, kind, r)
	d.read += len(all)
	return all, err
}

func (d *countingDocuments) ViewDocuments(ctx context.Context, read func(realm.DocumentGetter) error) error {
	return d.Store.ViewDocuments(ctx, func(get realm.DocumentGetter) error {
		return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
			d.read++
			return get(kind, r, id)
		})
	})
}

// The cost of a change does not grow with the size of the realm. Unrelated trees are read neither to load the
// settings, which every request needs, nor to start a tree.
func TestChangeDoesNotReloadUnrelatedTrees(t *testing.T) {
	docs := &countingDocuments{Store: &catalogtest.Store{}}
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	for i := range 300 {
		docs.PutMessageTree("Other"+strconv.Itoa(i), "hello")
	}
	docs.PutMessageTree("Say", "hello")
	first, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say")
	if err != nil {
		t.Fatal(err)
	}
	docs.read = 0
	catalog.Invalidate(realm.KindTree, realm.Root)
	catalog.Invalidate(realm.KindNode, realm.Root)
	if _, err := catalog.Settings(t.Context(), realm.Root); err != nil || docs.read != 0 {
		t.Errorf("settings read %d documents after a change of trees, %v", docs.read, err)
	}
	again, err := catalog.CurrentPlan(t.Context(), realm.Root, "Say")
	if err != nil || docs.read > 4 {
		t.Errorf("a tree of one node read %d documents, %v", docs.read, err)
	}
	if again != first {
		t.Error("a tree that did not change was compiled again")
	}
}
