// Package catalogtest provides an in-memory document store for tests.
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

// Store is an in-memory implementation of catalog.DocumentStore. The zero value is empty and ready
// to use.
type Store struct {
	// WriteErr, if set, is the error that every call of PutDocument returns.
	WriteErr atomic.Pointer[error]

	mu     sync.Mutex
	docs   []realm.Document
	writes int // number of documents stored by PutDocument
	puts   int // number of documents stored by Put and PutRaw
}

// Put stores a document in the root realm, as if another member had written it. It panics if body
// is not valid JSON.
func (s *Store) Put(kind realm.DocumentKind, id, body string) {
	if !json.Valid([]byte(body)) {
		panic("not JSON: " + body)
	}
	s.PutRaw(kind, realm.Root, id, body)
}

// PutRaw stores a document in a realm without checking that body is valid JSON.
func (s *Store) PutRaw(kind realm.DocumentKind, r realm.Name, id, body string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.docs = slices.DeleteFunc(s.docs, func(d realm.Document) bool { return d.Kind == kind && d.Realm == r && d.ID == id })
	s.puts++
	s.docs = append(s.docs, realm.Document{Kind: kind, Realm: r, ID: id, Body: []byte(body), Rev: "p" + strconv.Itoa(s.puts)})
}

// IDs of the success and failure nodes of every tree, and of the Message node that PutMessageTree
// stores.
const (
	Success       = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
	Failure       = "e301438c-0bd0-429c-ab0c-66126501069a"
	MessageNodeID = "00000000-0000-4000-8000-000000000006"
)

// PutMessageTree stores a tree that consists of a single Message node.
func (s *Store) PutMessageTree(name, message string) {
	s.Put(realm.KindNode, MessageNodeID, fmt.Sprintf(`{"_type":{"_id":"MessageNode"},"message":{"en":%q}}`, message))
	s.Put(realm.KindTree, name, fmt.Sprintf(`{"entryNodeId":%q,"nodes":{%q:{"nodeType":"MessageNode","connections":{"true":%q,"false":%q}}}}`,
		MessageNodeID, MessageNodeID, Success, Failure))
}

// Remove deletes the documents with the given kind and ID from all realms.
func (s *Store) Remove(kind realm.DocumentKind, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.docs = slices.DeleteFunc(s.docs, func(d realm.Document) bool { return d.Kind == kind && d.ID == id })
}

// CopyFrom replaces the documents of s with those of other, to simulate replication catching up.
func (s *Store) CopyFrom(other *Store) {
	other.mu.Lock()
	docs := slices.Clone(other.docs)
	other.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.docs = docs
}

// Writes returns the number of documents that PutDocument has stored.
func (s *Store) Writes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes
}

// ViewDocuments calls read with a getter for the store's documents. Unlike the real store, it
// provides no snapshot isolation.
func (s *Store) ViewDocuments(ctx context.Context, read func(realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return s.Document(ctx, kind, r, id)
	})
}

// Documents returns all documents of one kind in a realm.
func (s *Store) Documents(_ context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []realm.Document
	for _, d := range s.docs {
		if d.Kind == kind && d.Realm == r {
			out = append(out, d)
		}
	}
	return out, nil
}

// Document returns one document, or realm.ErrNoDocument if it does not exist.
func (s *Store) Document(_ context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.indexOf(kind, r, id); i >= 0 {
		return s.docs[i], nil
	}
	return realm.Document{}, realm.ErrNoDocument
}

func (s *Store) indexOf(kind realm.DocumentKind, r realm.Name, id string) int {
	return slices.IndexFunc(s.docs, func(d realm.Document) bool { return d.Kind == kind && d.Realm == r && d.ID == id })
}

// PutDocument stores a document if the precondition holds. If WriteErr is set, it returns that
// error instead.
func (s *Store) PutDocument(_ context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.WriteErr.Load(); err != nil {
		return realm.Document{}, false, *err
	}
	i := s.indexOf(d.Kind, d.Realm, d.ID)
	if i >= 0 && p.IfNoneMatch || p.IfMatch != "" && (i < 0 || p.IfMatch != s.docs[i].Rev) {
		return realm.Document{}, false, realm.ErrConflict
	}
	s.writes++
	d.Rev = strconv.Itoa(s.writes)
	if i >= 0 {
		s.docs[i] = d
	} else {
		s.docs = append(s.docs, d)
	}
	return d, i < 0, nil
}

// DeleteDocument removes a document if the precondition holds, and returns the removed document.
func (s *Store) DeleteDocument(_ context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.indexOf(kind, r, id)
	switch {
	case i < 0:
		return realm.Document{}, realm.ErrNoDocument
	case p.IfMatch != "" && p.IfMatch != s.docs[i].Rev:
		return realm.Document{}, realm.ErrConflict
	}
	deleted := s.docs[i]
	s.docs = slices.Delete(s.docs, i, i+1)
	return deleted, nil
}
