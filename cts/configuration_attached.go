package cts

import (
	"context"
	"slices"

	"sojourn/cts/record"
	"sojourn/internal/realm"
)

// Attached writes record something about a write of documents, such as its entry in the change
// history. They are committed in the same raft entry, so a failure cannot separate the two. If that
// is impossible, because the batch is too large, they follow in a second entry. The documents that
// they write are not locked.

// PutDocumentWith is like PutDocument, and applies the attached writes if it succeeds.
func (s *Configuration) PutDocumentWith(ctx context.Context, d realm.Document, p realm.Precondition, attached []realm.DocumentWrite) (
	stored realm.Document, created bool, err error,
) {
	result, err := s.actor.Write(ctx, record.StoreDocument{Document: d, Precondition: p, Attached: attached})
	if err != nil {
		return stored, false, err
	}
	return *result.Document, !result.Existed, nil
}

// DeleteDocumentWith is like DeleteDocument, and applies the attached writes if it succeeds.
func (s *Configuration) DeleteDocumentWith(
	ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition, attached []realm.DocumentWrite,
) (realm.Document, error) {
	result, err := s.actor.Write(ctx, record.RemoveDocument{Kind: kind, Realm: r, ID: id, Precondition: p, Attached: attached})
	if err != nil {
		return realm.Document{}, err
	}
	return *result.Document, nil
}

// WriteDocumentsWith is like WriteDocuments, and applies the attached writes if it succeeds.
func (s *Configuration) WriteDocumentsWith(ctx context.Context, writes, attached []realm.DocumentWrite) (existed []bool, err error) {
	if all := slices.Concat(writes, attached); fitsOneEntry(all) {
		existed, err = s.WriteDocuments(ctx, all)
		return existed[:min(len(existed), len(writes))], err
	}
	if existed, err = s.WriteDocuments(ctx, writes); err == nil {
		s.writeSeparately(ctx, attached)
	}
	return existed, err
}

// writeSeparately commits attached writes, such as a history entry, after the document write that they
// belong to. The document write is already in effect, so a failure is only logged.
func (s *Configuration) writeSeparately(ctx context.Context, attached []realm.DocumentWrite) {
	if _, err := s.WriteDocuments(ctx, attached); err != nil {
		s.config.Log.Error("cannot record a configuration change: the change is in effect, but the change history may lack it", "err", err)
	}
}

// attach returns cmd followed by the commands of the attached writes.
func (s *Configuration) attach(cmd record.Command, attached []realm.DocumentWrite) ([]record.Command, error) {
	commands := []record.Command{cmd}
	for _, w := range attached {
		if err := validateDocument(w.Document); err != nil {
			return nil, err
		}
		commands = append(commands, s.commandFor(w, realm.Document{}))
	}
	return commands, nil
}
