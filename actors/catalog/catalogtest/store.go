// Package catalogtest has the documents of a cluster in memory, for tests.
package catalogtest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"sojourn/internal/realm"
)

// Store is what a cluster's store keeps for its catalogs. The zero value is
// empty and ready to use.
type Store struct {
	// Fault, when there is one, is what each write ends with.
	Fault atomic.Pointer[error]

	mu     sync.Mutex
	docs   []realm.Document
	writes int // by PutDocument
	puts   int // by Put
}

// Put stores a document of the root realm, as if another member had. It panics when
// the body is not JSON.
func (m *Store) Put(kind realm.DocumentKind, id, body string) {
	if !json.Valid([]byte(body)) {
		panic("not JSON: " + body)
	}
	m.PutRaw(kind, realm.Root, id, body)
}

// PutRaw stores any text as a document of a realm.
func (m *Store) PutRaw(kind realm.DocumentKind, r realm.Name, id, body string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.docs = slices.DeleteFunc(m.docs, func(d realm.Document) bool { return d.Kind == kind && d.Realm == r && d.ID == id })
	m.puts++
	m.docs = append(m.docs, realm.Document{Kind: kind, Realm: r, ID: id, Body: []byte(body), Rev: "p" + strconv.Itoa(m.puts)})
}

// The ends of a tree, and the node of those that PutMessage makes.
const (
	Success   = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
	Failure   = "e301438c-0bd0-429c-ab0c-66126501069a"
	MessageID = "00000000-0000-4000-8000-000000000006"
)

// PutMessage stores a tree that shows a message and ends.
func (m *Store) PutMessage(name, message string) {
	m.Put(realm.KindNode, MessageID, fmt.Sprintf(`{"_type":{"_id":"MessageNode"},"message":{"en":%q}}`, message))
	m.Put(realm.KindTree, name, fmt.Sprintf(`{"entryNodeId":%q,"nodes":{%q:{"nodeType":"MessageNode","connections":{"true":%q,"false":%q}}}}`,
		MessageID, MessageID, Success, Failure))
}

// Remove deletes a document of the root realm.
func (m *Store) Remove(kind realm.DocumentKind, id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.docs = slices.DeleteFunc(m.docs, func(d realm.Document) bool { return d.Kind == kind && d.ID == id })
}

// Become makes these documents the same as others, as when replication catches up.
func (m *Store) Become(others *Store) {
	others.mu.Lock()
	docs := slices.Clone(others.docs)
	others.mu.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.docs = docs
}

// Writes is how many documents were stored by PutDocument.
func (m *Store) Writes() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.writes
}

// Together calls read with a way to get documents.
func (m *Store) ViewDocuments(ctx context.Context, read func(realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return m.Document(ctx, kind, r, id)
	})
}

// Documents returns all of a kind in a realm.
func (m *Store) Documents(_ context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var out []realm.Document
	for _, d := range m.docs {
		if d.Kind == kind && d.Realm == r {
			out = append(out, d)
		}
	}
	return out, nil
}

// Document returns one, or realm.ErrNoDocument.
func (m *Store) Document(_ context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := m.find(kind, r, id); i >= 0 {
		return m.docs[i], nil
	}
	return realm.Document{}, realm.ErrNoDocument
}

func (m *Store) find(kind realm.DocumentKind, r realm.Name, id string) int {
	return slices.IndexFunc(m.docs, func(d realm.Document) bool { return d.Kind == kind && d.Realm == r && d.ID == id })
}

// PutDocument stores a document under a precondition, or returns Fault.
func (m *Store) PutDocument(_ context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.Fault.Load(); err != nil {
		return realm.Document{}, false, *err
	}
	i := m.find(d.Kind, d.Realm, d.ID)
	if i >= 0 && p.IfNoneMatch || p.IfMatch != "" && (i < 0 || p.IfMatch != m.docs[i].Rev) {
		return realm.Document{}, false, realm.ErrConflict
	}
	m.writes++
	d.Rev = strconv.Itoa(m.writes)
	if i >= 0 {
		m.docs[i] = d
	} else {
		m.docs = append(m.docs, d)
	}
	return d, i < 0, nil
}

// DeleteDocument removes a document under a precondition.
func (m *Store) DeleteDocument(_ context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := m.find(kind, r, id)
	switch {
	case i < 0:
		return realm.Document{}, realm.ErrNoDocument
	case p.IfMatch != "" && p.IfMatch != m.docs[i].Rev:
		return realm.Document{}, realm.ErrConflict
	}
	was := m.docs[i]
	m.docs = slices.Delete(m.docs, i, i+1)
	return was, nil
}
