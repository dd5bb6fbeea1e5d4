package cts

import (
	"context"
	"slices"

	"sojourn/cts/record"
	"sojourn/internal/realm"
)

// Attached writes record something about a write of documents, such as its entry in the change
// history. They are committed in the same raft entry, so a failure cannot separate the two. The documents
// that they write are not locked.

// PutDocumentWith is like PutDocument, and applies the attached writes if it succeeds.
func (s *Configuration) PutDocumentWith(ctx context.Context, d realm.Document, p realm.Precondition, attached []realm.DocumentWrite) (
	stored realm.Document, created bool, err error,
) {
	result, err := s.actor.writeTransaction(ctx, record.StoreDocument{Document: d, Precondition: p, Attached: attached})
	if err != nil {
		return stored, false, err
	}
	return *result.Document, !result.Existed, nil
}

// DeleteDocumentWith is like DeleteDocument, and applies the attached writes if it succeeds.
func (s *Configuration) DeleteDocumentWith(
	ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition, attached []realm.DocumentWrite,
) (realm.Document, error) {
	result, err := s.actor.writeTransaction(ctx, record.RemoveDocument{Kind: kind, Realm: r, ID: id, Precondition: p, Attached: attached})
	if err != nil {
		return realm.Document{}, err
	}
	return *result.Document, nil
}

// WriteDocumentsWith is like WriteDocuments, and applies the attached writes if it succeeds.
func (s *Configuration) WriteDocumentsWith(ctx context.Context, writes, attached []realm.DocumentWrite) (existed []bool, err error) {
	existed, err = s.WriteDocuments(ctx, slices.Concat(writes, attached))
	return existed[:min(len(existed), len(writes))], err
}
