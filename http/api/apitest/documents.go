package apitest

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"

	"sojourn/cts/record"
	"sojourn/http/journeyhistory"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
)

// Documents is an in-memory store of configuration documents, which implements config.Store. If Fail is set,
// calls return that error.
type Documents struct {
	mu   sync.Mutex
	All  map[DocumentKey]realm.Document
	revs int
	Fail error

	journal   docindex.Journal
	journaled map[DocumentKey]realm.Document // All, as the journal has last seen it
}

// DocumentKey identifies a document in Documents.All.
type DocumentKey struct {
	Kind  realm.DocumentKind
	Realm realm.Name
	ID    string
}

func keyOf(d realm.Document) DocumentKey { return DocumentKey{Kind: d.Kind, Realm: d.Realm, ID: d.ID} }

// FailWith makes all later calls return err. It is safe to call while requests are running.
func (m *Documents) FailWith(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Fail = err
}

// Document implements config.Reader.
func (m *Documents) Document(_ context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	d, ok := m.All[DocumentKey{Kind: kind, Realm: r, ID: id}]
	if !ok {
		return d, cmp.Or(m.Fail, realm.ErrNoDocument)
	}
	return d, m.Fail
}

// Documents implements config.Reader.
func (m *Documents) Documents(_ context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return nil, m.Fail
	}
	var found []realm.Document
	for key, d := range m.All {
		if key.Kind == kind && key.Realm == r {
			found = append(found, d)
		}
	}
	slices.SortFunc(found, func(a, b realm.Document) int { return cmp.Compare(a.ID, b.ID) })
	return found, nil
}

// ScanDocuments implements config.Store.
func (m *Documents) ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error {
	documents, err := m.Documents(ctx, kind, r)
	for _, d := range documents {
		if d.ID >= from && !visit(d) {
			break
		}
	}
	return err
}

// ViewDocuments implements config.Store.
func (m *Documents) ViewDocuments(ctx context.Context, read func(realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return m.Document(ctx, kind, r, id)
	})
}

// ChangedDocuments implements config.Store. It compares revisions, because tests also change All directly.
func (m *Documents) ChangedDocuments(_ context.Context, since uint64) (docindex.Changes, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, documents := range []map[DocumentKey]realm.Document{m.All, m.journaled} {
		for key := range documents {
			if m.All[key].Rev != m.journaled[key].Rev {
				m.journal.Add(docindex.Key(key))
			}
		}
	}
	m.journaled = maps.Clone(m.All)
	return m.journal.Since(since), m.Fail
}

// Commit applies the document writes of a transaction, all or none.
func (m *Documents) Commit(_ context.Context, tx record.Transaction) (result record.OperationResult, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Fail != nil {
		return result, m.Fail
	}
	var writes []realm.DocumentWrite
	for _, w := range tx.Documents {
		stored, exists := m.All[keyOf(w.Document)]
		switch {
		case w.MustExist && !exists:
			return result, realm.ErrNoDocument
		case !journeyhistory.Satisfies(stored.Rev, w.Precondition):
			return result, realm.ErrConflict
		case !w.CheckOnly:
			writes = append(writes, w.DocumentWrite)
		}
		result.Found = append(result.Found, exists)
	}
	m.revs++
	for _, w := range append(writes, tx.Attached...) {
		w.Rev = strconv.Itoa(m.revs)
		m.All[keyOf(w.Document)] = w.Document
		result.Document = cmp.Or(result.Document, &w.Document)
		if w.Delete {
			delete(m.All, keyOf(w.Document))
		}
	}
	return result, nil
}

// WriteDocuments applies writes without preconditions, and reports for each whether the document existed.
func (m *Documents) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) ([]bool, error) {
	result, err := m.Commit(ctx, record.WriteDocuments{Writes: writes}.Transaction())
	return result.Found, err
}

// PutDocument stores d with a new revision and reports whether it was created.
func (m *Documents) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	result, err := m.Commit(ctx, record.StoreDocument{Document: d, Precondition: p}.Transaction())
	if err != nil {
		return d, false, err
	}
	d, err = m.Document(ctx, d.Kind, d.Realm, d.ID)
	return d, !result.Found[0], err
}

// DeleteDocument deletes a document and returns it.
func (m *Documents) DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	d, err := m.Document(ctx, kind, r, id)
	if err == nil {
		_, err = m.Commit(ctx, record.Transaction{Documents: []realm.ConditionalWrite{{DocumentWrite: realm.DocumentWrite{Document: d, Delete: true}, Precondition: p}}})
	}
	return d, err
}
