package cts

import (
	"errors"
	"strconv"

	"sojourn/cts/record"
	"sojourn/internal/realm"
)

// planDocumentWrites checks the preconditions of the documents in tx, and adds their commands to
// plan. The caller must hold the locks of tx.Documents.
func (s *Configuration) planDocumentWrites(tx record.Transaction, plan *transactionPlan) error {
	for i, w := range tx.Documents {
		if err := validateDocument(w.Document); err != nil {
			return err
		}
		current, err := s.readDocument(w.Kind, w.Realm, w.ID)
		exists := err == nil
		switch p := w.Precondition; {
		case err != nil && (w.MustExist || !errors.Is(err, realm.ErrNoDocument)):
			return err
		case exists && p.IfNoneMatch, p.IfMatch != "" && (!exists || p.IfMatch != "*" && p.IfMatch != current.Rev):
			return realm.ErrConflict
		case w.CheckOnly:
			continue
		}
		written := s.addDocumentCommand(w.DocumentWrite, current, plan)
		plan.result.Found = append(plan.result.Found, exists)
		if i == 0 && written.Rev != "" {
			plan.result.Document = &written
			plan.result.Existed = exists
		}
	}
	for _, w := range tx.Attached {
		if err := validateDocument(w.Document); err != nil {
			return err
		}
		s.addDocumentCommand(w, realm.Document{}, plan)
	}
	return nil
}

// addDocumentCommand adds the command that applies w to the stored document current. It returns the
// new document, or current for a deletion.
func (s *Configuration) addDocumentCommand(w realm.DocumentWrite, current realm.Document, plan *transactionPlan) realm.Document {
	if w.Delete {
		plan.commands = append(plan.commands, record.DeleteDocument{Kind: w.Kind, Realm: w.Realm, ID: w.ID})
		return current
	}
	w.Rev = s.nextRevision(current)
	plan.commands = append(plan.commands, record.PutDocument{Document: w.Document})
	return w.Document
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
