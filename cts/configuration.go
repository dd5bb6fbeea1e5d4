package cts

import (
	"context"
	"sync/atomic"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Configuration stores the documents that configure realms. Each document has a revision, and
// documents that are written together become visible together.
type Configuration struct {
	storeDeps
	// lastRevision is the last revision number that this member assigned when writing a
	// configuration document.
	lastRevision atomic.Uint64
	journal      docindex.Journal
}

// Document returns a stored configuration document, or realm.ErrNoDocument if it does not exist.
func (s *Configuration) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return realm.Document{}, err
	}
	return s.readDocument(kind, r, id)
}

// readDocument reads a configuration document without checking the read lease. The caller must know
// that this member is up to date.
func (s *Configuration) readDocument(kind realm.DocumentKind, r realm.Name, id string) (doc realm.Document, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		doc, err = documentFromView(v, kind, r, id)
		return err
	})
	return doc, err
}

// LastKnownDocument is like Document, but returns this member's copy even without a quorum, at a standby
// site or during a restore. The result may be outdated, so it must not decide who has access.
func (s *Configuration) LastKnownDocument(kind realm.DocumentKind, r realm.Name, id string) (doc realm.Document, err error) {
	err = s.fsm.View(func(v state.View) error {
		doc, err = documentFromView(v, kind, r, id)
		return err
	})
	return doc, err
}

// LastKnownDocuments is like LastKnownDocument, for the documents of one kind in all realms.
func (s *Configuration) LastKnownDocuments(kind realm.DocumentKind) (docs []realm.Document, err error) {
	err = s.fsm.View(func(v state.View) error {
		return v.Scan(record.KindPrefix(kind), nil, func(_, value []byte) (bool, error) {
			doc, err := record.DecodeDocument(value)
			docs = append(docs, doc)
			return err == nil, err
		})
	})
	return docs, err
}

func documentFromView(v state.View, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	value, ok, err := v.Get(record.DocumentKey(kind, r, id))
	if err != nil {
		return realm.Document{}, err
	}
	if !ok {
		return realm.Document{}, realm.ErrNoDocument
	}
	return record.DecodeDocument(value)
}

// ViewDocuments calls read with a getter that returns configuration documents from one consistent
// snapshot of the store.
func (s *Configuration) ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error {
	return s.leases.ConsistentView(ctx, func(v state.View) error {
		return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
			return documentFromView(v, kind, r, id)
		})
	})
}

// Documents returns all configuration documents of one kind in realm r, sorted by ID.
func (s *Configuration) Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) (docs []realm.Document, err error) {
	err = s.ScanDocuments(ctx, kind, r, "", func(d realm.Document) bool {
		docs = append(docs, d)
		return true
	})
	return docs, err
}

// ScanDocuments calls visit for the documents of one kind in realm r whose IDs are not less than
// from, in the order of their IDs, until visit returns false.
func (s *Configuration) ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error {
	return s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Scan(record.DocumentsPrefix(kind, r), []byte(from), func(_, value []byte) (bool, error) {
			doc, err := record.DecodeDocument(value)
			return err == nil && visit(doc), err
		})
	})
}

// ChangedDocuments implements docindex.Store. A change is readable just before it is in the journal, so this waits
// until the journal has caught up with the data.
func (s *Configuration) ChangedDocuments(ctx context.Context, since uint64) (docindex.Changes, error) {
	var meta state.Meta
	if err := s.leases.ConsistentView(ctx, func(v state.View) (err error) {
		meta, err = v.Meta()
		return err
	}); err != nil {
		return docindex.Changes{}, err
	}
	if err := s.fsm.WaitApplied(ctx, meta.Applied); err != nil {
		return docindex.Changes{}, unavailable.FromContextError(err)
	}
	return s.journal.Since(since), nil
}

// PutDocument creates or replaces a configuration document and returns it with its new revision. It
// checks the precondition p atomically with the write, and returns realm.ErrConflict if p is not
// met. After a successful call, the document is visible on every member.
func (s *Configuration) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (
	stored realm.Document, created bool, err error,
) {
	result, err := s.actor.writeTransaction(ctx, record.StoreDocument{Document: d, Precondition: p})
	if err != nil {
		return stored, false, err
	}
	return *result.Document, !result.Existed, nil
}

// DeleteDocument deletes a configuration document and returns it. It returns realm.ErrNoDocument if
// the document does not exist, and realm.ErrConflict if the precondition p is not met.
func (s *Configuration) DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (
	realm.Document, error,
) {
	result, err := s.actor.writeTransaction(ctx, record.RemoveDocument{Kind: kind, Realm: r, ID: id, Precondition: p})
	if err != nil {
		return realm.Document{}, err
	}
	return *result.Document, nil
}

// WriteDocuments atomically stores or deletes any number of documents, and reports whether each one
// existed before.
func (s *Configuration) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) (existed []bool, err error) {
	if len(writes) == 0 {
		return nil, nil
	}
	result, err := s.actor.writeTransaction(ctx, record.WriteDocuments{Writes: writes})
	return result.Found, err
}
