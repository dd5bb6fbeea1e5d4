package cts

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
)

// Configuration stores the documents that configure realms. Each document has a revision, and
// documents that are written together become visible together.
type Configuration struct {
	storeDeps
	// lastRevision is the last revision number that this member assigned when writing a
	// configuration document.
	lastRevision atomic.Uint64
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

// validateDocument returns an error if the document has no ID, or if its body, ID, realm or kind
// exceeds the store's size limits.
func validateDocument(d realm.Document) error {
	if len(d.Body) > realm.MaxDocumentBytes {
		return record.NewTooLargeError("a document", len(d.Body), realm.MaxDocumentBytes)
	}
	if d.ID == "" {
		return errors.New("a document ID is required")
	}
	return errors.Join(
		record.CheckNameLength("a document ID", d.ID),
		record.CheckNameLength("a realm name", string(d.Realm)),
		record.CheckNameLength("a document kind", string(d.Kind)))
}

// PutDocument creates or replaces a configuration document and returns it with its new revision. It
// checks the precondition p atomically with the write, and returns realm.ErrConflict if p is not
// met. After a successful call, the document is visible on every member.
func (s *Configuration) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (
	stored realm.Document, created bool, err error,
) {
	return s.PutDocumentWith(ctx, d, p, nil)
}

// DeleteDocument deletes a configuration document and returns it. It returns realm.ErrNoDocument if
// the document does not exist, and realm.ErrConflict if the precondition p is not met.
func (s *Configuration) DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (
	realm.Document, error,
) {
	return s.DeleteDocumentWith(ctx, kind, r, id, p, nil)
}

// maxWriteBytes limits the total size of documents that are written atomically, because a follower
// must forward them to the leader in one message.
const maxWriteBytes = 3 << 20

// fitsOneEntry reports whether a batch of writes is small enough to be committed atomically.
func fitsOneEntry(writes []realm.DocumentWrite) bool {
	size := 0
	for _, w := range writes {
		size += len(w.Body) + len(w.ID) + len(w.Realm) + 64
	}
	return size <= maxWriteBytes && len(writes) <= record.MaxWrites
}

// WriteDocuments atomically stores or deletes several documents, and reports whether each one
// existed before. A batch of more than 3 MiB or record.MaxWrites documents is not atomic: it is
// written one document at a time, in order, so an error can leave it partly applied.
func (s *Configuration) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) (existed []bool, err error) {
	if len(writes) == 0 {
		return nil, nil
	}
	if fitsOneEntry(writes) {
		result, err := s.actor.Write(ctx, record.WriteDocuments{Writes: writes})
		return result.Found, err
	}
	for _, w := range writes {
		var exists bool
		if w.Delete {
			_, err = s.DeleteDocument(ctx, w.Kind, w.Realm, w.ID, realm.Precondition{})
			exists = err == nil
			if errors.Is(err, realm.ErrNoDocument) {
				err = nil
			}
		} else {
			_, exists, err = s.PutDocument(ctx, w.Document, realm.Precondition{})
			exists = !exists // PutDocument reported "created", the opposite of "existed"
		}
		if err != nil {
			return existed, err
		}
		existed = append(existed, exists)
	}
	return existed, nil
}

// executeWriteDocuments runs WriteDocuments on the leader. It commits all writes in one raft log
// entry and waits until every member has applied it.
func (s *Configuration) executeWriteDocuments(ctx context.Context, op record.WriteDocuments) (record.OperationResult, error) {
	keys, addsData := make([][]byte, len(op.Writes)), needsNoSpace
	for i, w := range op.Writes {
		if err := validateDocument(w.Document); err != nil {
			return record.OperationResult{}, err
		}
		keys[i], addsData = record.DocumentKey(w.Kind, w.Realm, w.ID), addsData || !w.Delete
	}
	existed := make([]bool, len(op.Writes))
	done, err := s.actor.ReadModifyWrite(ctx, addsData, func(uint64) ([]record.Command, error) {
		commands := make([]record.Command, len(op.Writes))
		for i, w := range op.Writes {
			current, err := s.readDocument(w.Kind, w.Realm, w.ID)
			if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return nil, err
			}
			existed[i] = err == nil
			commands[i] = s.commandFor(w, current)
		}
		return commands, nil
	}, keys...)
	if err == nil {
		err = s.leases.AwaitAppliedEverywhere(ctx, done.Position)
	}
	return record.OperationResult{Found: existed}, err
}

// commandFor returns the command that applies w to the stored document current.
func (s *Configuration) commandFor(w realm.DocumentWrite, current realm.Document) record.Command {
	if w.Delete {
		return record.DeleteDocument{Kind: w.Kind, Realm: w.Realm, ID: w.ID}
	}
	w.Rev = s.nextRevision(current)
	return record.PutDocument{Document: w.Document}
}

// executePutDocument runs PutDocument on the leader. It checks the precondition and assigns the new
// revision while holding the document's lock.
func (s *Configuration) executePutDocument(ctx context.Context, op record.StoreDocument) (record.OperationResult, error) {
	d, exists := op.Document, false
	if err := validateDocument(d); err != nil {
		return record.OperationResult{}, err
	}
	done, err := s.actor.ReadModifyWrite(ctx, needsSpace, func(uint64) ([]record.Command, error) {
		current, err := s.readDocument(d.Kind, d.Realm, d.ID)
		exists = err == nil
		switch p := op.Precondition; {
		case err != nil && !errors.Is(err, realm.ErrNoDocument):
			return nil, err
		case exists && p.IfNoneMatch, p.IfMatch != "" && !matchesRevision(p.IfMatch, current, exists):
			return nil, realm.ErrConflict
		}
		d.Rev = s.nextRevision(current)
		return s.attach(record.PutDocument{Document: d}, op.Attached)
	}, record.DocumentKey(d.Kind, d.Realm, d.ID))
	if err == nil {
		err = s.leases.AwaitAppliedEverywhere(ctx, done.Position)
	}
	return record.OperationResult{Document: &d, Existed: exists}, err
}

// executeDeleteDocument runs DeleteDocument on the leader. It checks the precondition while holding
// the document's lock.
func (s *Configuration) executeDeleteDocument(ctx context.Context, op record.RemoveDocument) (record.OperationResult, error) {
	var current realm.Document
	done, err := s.actor.ReadModifyWrite(ctx, needsNoSpace, func(uint64) (_ []record.Command, err error) {
		if current, err = s.readDocument(op.Kind, op.Realm, op.ID); err != nil {
			return nil, err
		}
		if p := op.Precondition; p.IfMatch != "" && !matchesRevision(p.IfMatch, current, true) {
			return nil, realm.ErrConflict
		}
		return s.attach(record.DeleteDocument{Kind: op.Kind, Realm: op.Realm, ID: op.ID}, op.Attached)
	}, record.DocumentKey(op.Kind, op.Realm, op.ID))
	if err == nil {
		err = s.leases.AwaitAppliedEverywhere(ctx, done.Position)
	}
	return record.OperationResult{Document: &current}, err
}

func matchesRevision(ifMatch string, current realm.Document, exists bool) bool {
	return exists && (ifMatch == "*" || ifMatch == current.Rev)
}

// nextRevision returns the revision for the next version of the stored document current. A revision
// is the time in microseconds. If necessary, it is raised above the document's revision and above
// every revision that this member has assigned, so revisions increase even if a document is deleted
// and recreated.
func (s *Configuration) nextRevision(current realm.Document) string {
	currentRev, _ := strconv.ParseUint(current.Rev, 10, 64) // 0 for a new document
	now := uint64(max(0, s.config.Now().UnixMicro()))       //nolint:gosec // the value is never negative
	for {
		issued := s.lastRevision.Load()
		next := max(currentRev+1, issued+1, now)
		if s.lastRevision.CompareAndSwap(issued, next) {
			return strconv.FormatUint(next, 10)
		}
	}
}
