package config

import (
	"context"
	"slices"
	"sync"

	"sojourn/actors/tree"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
)

// indexes find stored documents without reading all of a realm. All services of a member share them.
type indexes struct {
	create        sync.Once
	owners, users *keySearch
	scriptNames   *docindex.Index[string]
}

func (s *Service) indexes() *indexes {
	x := &s.History.indexes
	x.create.Do(func() {
		x.owners = newKeySearch(s.Kinds, func(k Kind) func(realm.Document) []Key { return k.Keys })
		x.users = newKeySearch(s.Kinds, func(k Kind) func(realm.Document) []Key { return k.References })
		x.scriptNames = docindex.New(func(d realm.Document) []string { return []string{readName(d.Body)} })
	})
	return x
}

// keySearch finds the documents for which one function of their Kind returns a key.
type keySearch struct {
	choose func(Kind) func(realm.Document) []Key
	stored *docindex.Index[Key]
}

func newKeySearch(kinds Table, choose func(Kind) func(realm.Document) []Key) *keySearch {
	return &keySearch{choose: choose, stored: docindex.New(func(d realm.Document) []Key { return choose(kinds.Of(d.Kind))(d) })}
}

// Libraries returns the stored library scripts of a realm, sorted by ID, without reading its other scripts.
func (s *Service) Libraries(ctx context.Context, r realm.Name) (libraries []tree.Script, err error) {
	h := s.History
	keys, err := s.indexes().owners.stored.Terms(ctx, h.Store, realm.KindScript, r)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(key Key) bool { return key != libraryKey(key.Value) })
	ids, err := s.indexes().owners.stored.Find(ctx, h.Store, realm.KindScript, r, keys...)
	for _, id := range ids {
		d, err := h.readIfExists(ctx, realm.Document{Kind: realm.KindScript, Realm: r, ID: id})
		if err != nil {
			return nil, err
		}
		if library, err := tree.DecodeScript(d.Body); err == nil {
			libraries = append(libraries, library)
		}
	}
	return libraries, err
}

// HasScriptNamed reports whether a realm has a stored script with the given name.
func (s *Service) HasScriptNamed(ctx context.Context, r realm.Name, name string) (bool, error) {
	ids, err := s.indexes().scriptNames.Find(ctx, s.History.Store, realm.KindScript, r, name)
	return len(ids) > 0, err
}
