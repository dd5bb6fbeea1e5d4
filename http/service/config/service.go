package config

import (
	"context"
	"errors"
	"log/slog"

	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/service"
	"sojourn/internal/realm"
)

// Reader reads configuration documents. A Service reads the stored ones, and a Tx also sees its own writes.
type Reader interface {
	// Document returns realm.ErrNoDocument only if the document definitely does not exist.
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// Documents returns all documents of one kind in a realm, sorted by ID.
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
}

// Service changes the configuration on behalf of one source of changes, such as the REST API. All fields but
// RealmsDir are required.
type Service struct {
	Environment

	History *History
	// RealmsDir, if set, is the directory that owns the kinds with InFiles. This service cannot change those.
	RealmsDir string
	// Origin identifies the author of the change with the given context.
	Origin func(context.Context) changelog.Origin
	// OnWrite is called after each successful write of a document.
	OnWrite func(context.Context, Write)
}

// Result describes a change.
type Result struct {
	// Document is the first document that the change wrote, with its new revision, or the last version of one that
	// it deleted. Created is true if that document is new.
	Document realm.Document
	Created  bool
	// Journey is set if the change published a journey.
	Journey journeyhistory.Result
	// Warnings holds what Kind.Prepare has reported.
	Warnings []Problem
}

// Document implements Reader.
func (s *Service) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	return s.History.Store.Document(ctx, kind, r, id)
}

// Documents implements Reader.
func (s *Service) Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	return s.History.Store.Documents(ctx, kind, r)
}

// Writable returns a *service.ConflictError if the documents of a kind are loaded from files.
func (s *Service) Writable(kind realm.DocumentKind) error {
	if s.RealmsDir == "" || !s.Kinds.Of(kind).InFiles {
		return nil
	}
	return &service.ConflictError{Reason: "Realms, settings, journeys, scripts, email templates and clients are read-only, " +
		"because this server loads them from the directory " + s.RealmsDir + " (realmsDir): edit the files instead"}
}

// Apply commits the writes that change makes to its Tx, all or none. It calls change again if another change
// commits in between, so change must have no other effect. log receives the warnings of Kind.Prepare.
func (s *Service) Apply(ctx context.Context, log *slog.Logger, change func(*Tx) error) (Result, error) {
	if err := s.History.takeTurn(ctx); err != nil {
		return Result{}, err
	}
	s.History.endTurn()
	result, err := s.try(ctx, log, change)
	if !errors.Is(err, errOutdated) {
		return result, err
	}
	if err := s.History.takeTurn(ctx); err != nil {
		return Result{}, err
	}
	defer s.History.endTurn()
	for errors.Is(err, errOutdated) {
		result, err = s.try(ctx, log, change)
	}
	return result, err
}

func (s *Service) try(ctx context.Context, log *slog.Logger, change func(*Tx) error) (Result, error) {
	tx, err := s.plan(ctx, change)
	if err != nil || len(tx.writes) == 0 {
		return Result{}, err
	}
	if err := tx.checkWritable(); err != nil {
		return Result{}, err
	}
	if err := service.Reauthorize(ctx); err != nil {
		return Result{}, err
	}
	if err := tx.commit(ctx); err != nil {
		return Result{}, err
	}
	for _, w := range tx.result.Warnings {
		log.Warn("stored a document with a warning", "kind", string(w.Kind), "id", w.ID, "warning", w.Err.Error())
	}
	return tx.result, nil
}

// DryRun is like Apply, but stores nothing, and also works for documents that are loaded from files.
func (s *Service) DryRun(ctx context.Context, change func(*Tx) error) (Result, error) {
	tx, err := s.plan(ctx, change)
	return tx.result, err
}

// plan runs change, checks its result and adds the journey versions that it creates.
func (s *Service) plan(ctx context.Context, change func(*Tx) error) (*Tx, error) {
	tx := s.newTx()
	if err := change(tx); err != nil {
		return tx, err
	}
	if refusals, err := tx.check(ctx); err != nil {
		return tx, err
	} else if len(refusals) > 0 {
		return tx, refusals
	}
	return tx, tx.addJourneyVersions(ctx)
}

func (s *Service) newTx() *Tx { return &Tx{service: s, positions: map[Address]int{}} }
