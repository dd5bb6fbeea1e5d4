package config_test

import (
	"context"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// listingCounter counts how often all documents of a kind are read.
type listingCounter struct {
	config.Store

	listings int
}

func (c *listingCounter) ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error {
	if from == "" {
		c.listings++
	}
	return c.Store.ScanDocuments(ctx, kind, r, from, visit)
}

func (c *listingCounter) Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	c.listings++
	return c.Store.Documents(ctx, kind, r)
}

func TestKeyChecksReadARealmOnlyOnce(t *testing.T) {
	f := apitest.New(t)
	store := &listingCounter{Store: f.Docs}
	f.Service.History.Store = store
	for range 2 {
		store.listings = 0
		for _, w := range []realm.DocumentWrite{put(library("a", "shared")), remove(library("a", "shared"))} {
			if _, err := f.Service.Apply(t.Context(), f.Service.History.Log, func(tx *config.Tx) error { return tx.Write(t.Context(), w) }); err != nil {
				t.Fatal(err)
			}
		}
	}
	if store.listings > 0 {
		t.Errorf("the second round has listed documents %d times", store.listings)
	}
}

func TestLibrariesOmitsOtherScripts(t *testing.T) {
	f := apitest.New(t)
	decision := scriptDocument("u", "Check", "AUTHENTICATION_TREE_DECISION_NODE", "")
	if err := restore(f, put(library("a", "shared")), put(decision)); err != nil {
		t.Fatal(err)
	}
	if got, err := f.Service.Libraries(t.Context(), realm.Root); err != nil || len(got) != 1 || got[0].Name != "shared" {
		t.Errorf("got %v, %v", got, err)
	}
}
