package daemon

import (
	"context"

	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cts"
	"sojourn/http/api"
	"sojourn/http/server"
	"sojourn/internal/realm"
)

// attachmentStore stores the drafts and tests of journeys. It writes an audit event for each change, but no
// entry in the change history, which the edits of one draft would fill.
type attachmentStore struct {
	*cts.Configuration

	trail *audit.Trail
}

// withheldContent replaces the content of an attachment in the audit log, because it can contain secrets.
const withheldContent = "{}"

func (s attachmentStore) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	stored, created, err := s.Configuration.PutDocument(ctx, d, p)
	if err != nil {
		return stored, false, toAPIError(err)
	}
	change := audit.ConfigChange{Kind: d.Kind, Realm: d.Realm, ID: d.ID, After: []byte(withheldContent)}
	if !created {
		change.Before = change.After
	}
	s.logChange(ctx, change)
	return stored, created, nil
}

func (s attachmentStore) DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	deleted, err := s.Configuration.DeleteDocument(ctx, kind, r, id, p)
	if err == nil {
		s.logChange(ctx, audit.ConfigChange{Kind: kind, Realm: r, ID: id, Before: []byte(withheldContent)})
	}
	return deleted, err
}

func (s attachmentStore) logChange(ctx context.Context, change audit.ConfigChange) {
	change.RunAs, change.Transaction = api.CallerIDFromContext(ctx), server.TransactionID(ctx)
	s.trail.LogConfigChange(change)
}
