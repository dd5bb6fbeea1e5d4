package config

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"sojourn/cts/record"
	"sojourn/http/changelog"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
)

// NewOffline returns a service for dry runs against an installation without any configuration.
func NewOffline(e Environment) *Service {
	e.isOffline = true
	return &Service{
		Environment: e, History: NewHistory(emptyStore{}, time.Now, slog.New(slog.DiscardHandler)),
		Origin: func(context.Context) changelog.Origin { return changelog.Origin{} }, OnWrite: func(context.Context, Write) {},
	}
}

type emptyStore struct{}

func (emptyStore) Document(context.Context, realm.DocumentKind, realm.Name, string) (realm.Document, error) {
	return realm.Document{}, realm.ErrNoDocument
}

func (emptyStore) Documents(context.Context, realm.DocumentKind, realm.Name) ([]realm.Document, error) {
	return nil, nil
}

func (emptyStore) ScanDocuments(context.Context, realm.DocumentKind, realm.Name, string, func(realm.Document) bool) error {
	return nil
}

func (s emptyStore) ViewDocuments(ctx context.Context, read func(realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return s.Document(ctx, kind, r, id)
	})
}

func (emptyStore) ChangedDocuments(context.Context, uint64) (docindex.Changes, error) {
	return docindex.Changes{}, nil
}

func (emptyStore) Commit(context.Context, record.Transaction) (record.OperationResult, error) {
	return record.OperationResult{}, errors.ErrUnsupported
}

func (emptyStore) WriteDocuments(context.Context, []realm.DocumentWrite) ([]bool, error) {
	return nil, errors.ErrUnsupported
}
