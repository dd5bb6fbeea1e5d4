package config

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"sojourn/cts/record"
	"sojourn/http/journeyhistory"
	"sojourn/http/service"
	"sojourn/internal/realm"
)

// errOutdated reports that a document has changed since a Tx has read it.
var errOutdated = errors.New("the transaction is outdated")

// addJourneyVersions computes the versions of the journeys that tx changes.
func (tx *Tx) addJourneyVersions(ctx context.Context) error {
	s := tx.service
	p := tx.journey
	p.Writes = nil
	for _, w := range tx.writes {
		p.Writes = append(p.Writes, w.DocumentWrite())
	}
	for _, guard := range tx.guards {
		if !slices.ContainsFunc(tx.writes, func(w Write) bool { return w.Realm == guard.Realm && journeyhistory.IsPart(w.Kind) }) {
			continue
		}
		if err := s.ReadJourneys(ctx, guard.Realm, func(h *journeyhistory.History) error {
			versions, result, err := h.Plan(p, s.Origin(ctx), s.History.Now())
			tx.versions = append(tx.versions, versions...)
			tx.result.Journey = result
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// ReadJourneys calls use with the stored journeys of a realm and their versions: see journeyhistory.Index.Read.
func (s *Service) ReadJourneys(ctx context.Context, r realm.Name, use func(*journeyhistory.History) error) error {
	return s.History.journeys.Read(ctx, s.History.Store, r, s.NodeTypes, use)
}

// ReadJourneys is like Service.ReadJourneys, and what use has read still holds at the commit. It does not see the
// writes of tx.
func (tx *Tx) ReadJourneys(ctx context.Context, r realm.Name, use func(*journeyhistory.History) error) error {
	if err := tx.watch(ctx, r); err != nil {
		return err
	}
	return tx.service.ReadJourneys(ctx, r, use)
}

// commit stores the writes of tx with their history, and completes its result.
func (tx *Tx) commit(ctx context.Context) error {
	s := tx.service
	if err := s.History.purgeJourneyData(ctx, tx.writes); err != nil {
		return err
	}
	jobs, err := s.PrepareJobs(tx.writes)
	if err != nil {
		return err
	}
	transaction := tx.transaction()
	transaction.Jobs = jobs
	transaction.Attached = slices.Concat(transaction.Attached, tx.versions, s.entriesFor(ctx, tx.writes))
	if _, err := s.History.Store.Commit(ctx, transaction); errors.Is(err, realm.ErrConflict) {
		return errOutdated
	} else if errors.Is(err, record.ErrNeedsSteps) {
		return &service.ConflictError{Reason: "Nothing was changed, because this change cannot be atomic during the upgrade from release 0.4.0: " +
			"finish the upgrade, or apply fewer files, with at most one new or changed realm or group in total"}
	} else if err != nil {
		return err
	}
	for _, w := range tx.writes {
		if w.Before != nil || w.After != nil {
			s.OnWrite(ctx, w)
		}
	}
	if d := tx.discarded; d.Rev != "" {
		s.OnWrite(ctx, Write{Kind: d.Kind, Realm: d.Realm, ID: d.ID, Before: []byte("{}")}) // the content can have secrets
	}
	first := tx.writes[0]
	tx.result.Document = first.documentWith(first.Before)
	if first.After != nil {
		tx.result.Document = s.History.readBack(ctx, first.documentWith(first.After))
		tx.result.Created = first.Before == nil
	}
	return nil
}

// transaction returns the store's transaction for the writes of tx. Its conditions are that no guard has changed.
//
// A leader of release 0.4.0 checks only the documents that it writes, and commits only the first of them
// together with the attached writes. So that is the document whose conflict matters most: a realm or group, a single
// document that 0.4.0 writes without the guard, or else the guard.
func (tx *Tx) transaction() record.Transaction {
	t := record.Transaction{AllowSharedAliases: tx.isRestore, StartsDeletion: true, IsIndivisible: tx.isIndivisible}
	isWritten := map[realm.Name]bool{}
	for _, w := range tx.writes {
		isWritten[w.Realm] = isWritten[w.Realm] || tx.service.Kinds.Of(w.Kind).Name != "" // not by the keys of a new realm
		t.StartsDeletion = t.StartsDeletion && w.After == nil
		if tx.service.Kinds.Of(w.Kind).HasData || len(tx.writes) == 1 && !journeyhistory.IsPart(w.Kind) {
			t.Documents = append(t.Documents, ifUnchanged(w.DocumentWrite()))
		} else {
			t.Attached = append(t.Attached, w.DocumentWrite())
		}
	}
	var checks []realm.ConditionalWrite
	for _, guard := range tx.guards {
		w := ifUnchanged(realm.DocumentWrite{Document: guard})
		if isWritten[guard.Realm] && len(t.Documents) == 0 {
			t.Documents = append(t.Documents, w)
			continue
		}
		if isWritten[guard.Realm] {
			t.Attached = append(t.Attached, w.DocumentWrite)
		}
		w.CheckOnly = true
		checks = append(checks, w)
	}
	if tx.discarded.Rev != "" {
		t.Documents = append(t.Documents, ifUnchanged(realm.DocumentWrite{Document: tx.discarded, Delete: true}))
	}
	t.Documents = append(t.Documents, checks...)
	return t
}

// ifUnchanged makes w conditional on its revision, which is empty for a document that did not exist.
func ifUnchanged(w realm.DocumentWrite) realm.ConditionalWrite {
	return realm.ConditionalWrite{DocumentWrite: w, Precondition: realm.Precondition{IfMatch: w.Rev, IfNoneMatch: w.Rev == ""}}
}

// readIfExists returns the stored document with the key of d, or the zero document.
func (h *History) readIfExists(ctx context.Context, d realm.Document) (realm.Document, error) {
	stored, err := h.Store.Document(ctx, d.Kind, d.Realm, d.ID)
	if errors.Is(err, realm.ErrNoDocument) {
		return realm.Document{}, nil
	}
	return stored, err
}

// readBack returns d, which was just written, with its revision. If d has been replaced already or cannot be
// read, the revision is one that no stored document has.
func (h *History) readBack(ctx context.Context, d realm.Document) realm.Document {
	stored, err := h.readIfExists(ctx, d)
	d.Rev = stored.Rev
	if err != nil || !bytes.Equal(stored.Body, d.Body) {
		d.Rev = "0"
	}
	return d
}

// purgeJourneyData deletes the versions, drafts and tests of journeys in the sub-realms that writes delete or
// create. A new realm can have them if an earlier release has deleted a realm of the same name.
func (h *History) purgeJourneyData(ctx context.Context, writes []Write) error {
	for _, w := range writes {
		if w.Kind != realm.KindRealm || w.owner() == realm.Root || w.Before != nil && w.After != nil {
			continue
		}
		var deletions []realm.DocumentWrite
		for _, kind := range []realm.DocumentKind{journeyhistory.Kind, journeyhistory.KindDraft, journeyhistory.KindTests} {
			if err := h.Store.ScanDocuments(ctx, kind, w.owner(), "", func(d realm.Document) bool {
				deletions = append(deletions, realm.DocumentWrite{Document: realm.Document{Kind: d.Kind, Realm: d.Realm, ID: d.ID}, Delete: true})
				return true
			}); err != nil {
				return err
			}
		}
		if err := h.writeInBatches(ctx, deletions); err != nil {
			return err
		}
	}
	return nil
}
