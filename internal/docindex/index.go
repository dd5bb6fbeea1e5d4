// Package docindex finds configuration documents by their content, without reading all documents of a realm.
//
// An Index is an inverted index in the memory of one member. It follows the Journal in which that member's store
// notes every change that it applies, so it does not matter which member or release has made the change.
package docindex

import (
	"context"
	"errors"
	"maps"
	"slices"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Store reads documents and their Journal.
type Store interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// ScanDocuments visits the documents whose IDs are not less than from, in the order of their IDs.
	ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error
	// ChangedDocuments is Journal.Since. The result includes every change that an earlier read could see.
	ChangedDocuments(ctx context.Context, since uint64) (Changes, error)
}

// Index maps terms of type T to the documents that have them. It reads all documents of a kind in a realm when it is
// first asked about them, and afterward only those that have changed. It is safe for concurrent use.
type Index[T comparable] struct {
	listTerms func(realm.Document) []T

	lock     chan struct{} // a semaphore for the other fields, because its holder can wait for the store
	position uint64        // in the store's journal
	tables   map[tableKey]*table[T]
}

type tableKey struct {
	kind  realm.DocumentKind
	realm realm.Name
}

// table indexes the documents of one kind in one realm.
type table[T comparable] struct {
	terms    map[string][]T // by document ID
	ids      map[T][]string
	outdated map[string]bool // the IDs of the documents to read again
}

// New returns an index of the terms that listTerms finds in a document. Pass the same store to all of its methods.
func New[T comparable](listTerms func(realm.Document) []T) *Index[T] {
	return &Index[T]{listTerms: listTerms, lock: make(chan struct{}, 1), tables: map[tableKey]*table[T]{}}
}

// Find returns the sorted IDs of the documents that have one of the terms.
func (x *Index[T]) Find(ctx context.Context, store Store, kind realm.DocumentKind, r realm.Name, terms ...T) (ids []string, err error) {
	if len(terms) == 0 {
		return nil, nil
	}
	err = x.read(ctx, store, tableKey{kind: kind, realm: r}, func(t *table[T]) {
		for _, term := range terms {
			ids = append(ids, t.ids[term]...)
		}
	})
	slices.Sort(ids)
	return slices.Compact(ids), err
}

// Terms returns the terms of all documents of a kind in a realm, in no particular order.
func (x *Index[T]) Terms(ctx context.Context, store Store, kind realm.DocumentKind, r realm.Name) (terms []T, err error) {
	err = x.read(ctx, store, tableKey{kind: kind, realm: r}, func(t *table[T]) {
		terms = slices.AppendSeq(make([]T, 0, len(t.ids)), maps.Keys(t.ids))
	})
	return terms, err
}

// read brings a table up to date, and passes it to use.
func (x *Index[T]) read(ctx context.Context, store Store, key tableKey, use func(*table[T])) error {
	select {
	case x.lock <- struct{}{}:
		defer func() { <-x.lock }()
	case <-ctx.Done():
		return unavailable.FromContextError(ctx.Err())
	}
	if err := x.markOutdated(ctx, store); err != nil {
		return err
	}
	t := x.tables[key]
	if t == nil {
		t = &table[T]{terms: map[string][]T{}, ids: map[T][]string{}, outdated: map[string]bool{}}
		if err := store.ScanDocuments(ctx, key.kind, key.realm, "", func(d realm.Document) bool {
			t.add(d.ID, x.listTerms(d))
			return true
		}); err != nil {
			return err
		}
		x.tables[key] = t
	}
	for id := range t.outdated {
		d, err := store.Document(ctx, key.kind, key.realm, id)
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return err
		}
		t.remove(id)
		if err == nil {
			t.add(id, x.listTerms(d))
		}
		delete(t.outdated, id)
	}
	use(t)
	return nil
}

// markOutdated notes the documents that have changed since its last call.
func (x *Index[T]) markOutdated(ctx context.Context, store Store) error {
	changes, err := store.ChangedDocuments(ctx, x.position)
	if err != nil {
		return err
	}
	x.position = changes.Next
	if changes.Incomplete {
		clear(x.tables)
	}
	for _, changed := range changes.Keys {
		if t := x.tables[tableKey{kind: changed.Kind, realm: changed.Realm}]; t != nil {
			t.outdated[changed.ID] = true
		}
		if changed.Kind == realm.KindRealm { // frees the memory of a deleted realm
			maps.DeleteFunc(x.tables, func(key tableKey, _ *table[T]) bool { return string(key.realm) == changed.ID })
		}
	}
	return nil
}

func (t *table[T]) add(id string, terms []T) {
	if len(terms) > 0 {
		t.terms[id] = terms
	}
	for _, term := range terms {
		t.ids[term] = append(t.ids[term], id)
	}
}

func (t *table[T]) remove(id string) {
	for _, term := range t.terms[id] {
		t.ids[term] = slices.DeleteFunc(t.ids[term], func(other string) bool { return other == id })
		if len(t.ids[term]) == 0 {
			delete(t.ids, term)
		}
	}
	delete(t.terms, id)
}
