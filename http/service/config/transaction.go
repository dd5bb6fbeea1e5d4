package config

import (
	"context"
	"errors"
	"slices"

	"sojourn/cts/record"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
)

// transaction is a batch of writes, with everything that was read and computed to record it.
type transaction struct {
	batch    []realm.DocumentWrite
	replaced []realm.Document      // for each write of batch; zero if the document does not exist
	attached []realm.DocumentWrite // history entries and journey versions
	// guards holds the journeyhistory.Guard of each realm whose journeys the batch writes, with the
	// revision that it had before anything else was read.
	guards []realm.Document
	// draft is the stored draft that the transaction deletes, or zero.
	draft  realm.Document
	result journeyhistory.Result
}

// errOutdated reports that a document has changed since a transaction was prepared.
var errOutdated = errors.New("the transaction is outdated")

// outdatedIfConflict converts the failure of a precondition that a transaction has added.
func outdatedIfConflict(err error) error {
	if errors.Is(err, realm.ErrConflict) {
		return errOutdated
	}
	return err
}

// unchanged returns the precondition that d, which was read and has no revision if it did not exist, is
// still current.
func unchanged(d realm.Document) realm.Precondition {
	return realm.Precondition{IfMatch: d.Rev, IfNoneMatch: d.Rev == ""}
}

// apply prepares a transaction for p and calls commit, again for as long as that returns errOutdated.
func (r Recorder) apply(ctx context.Context, p journeyhistory.Publication, commit func(transaction) error) (transaction, error) {
	realms := listJourneyRealms(p.Writes)
	if len(realms) > 0 {
		select {
		case r.History.journeyTurn <- struct{}{}:
			defer func() { <-r.History.journeyTurn }()
		case <-ctx.Done():
			return transaction{}, ctx.Err()
		}
	}
	for {
		t, err := r.prepare(ctx, p, realms)
		if err == nil {
			err = r.History.purgeJourneyData(ctx, t.listWrites())
		}
		if err == nil {
			err = commit(t)
		}
		if errors.Is(err, errOutdated) {
			continue
		}
		if err != nil {
			return transaction{}, err
		}
		for _, w := range t.listWrites() {
			if w.Before != nil || w.After != nil {
				r.OnWrite(ctx, w)
			}
		}
		if d := t.draft; d.Rev != "" {
			r.OnWrite(ctx, Write{Kind: d.Kind, Realm: d.Realm, ID: d.ID, Before: []byte("{}")}) // the content can have secrets
		}
		return t, nil
	}
}

// listJourneyRealms returns the realms in which batch writes a part of a journey.
func listJourneyRealms(batch []realm.DocumentWrite) (realms []realm.Name) {
	for _, w := range batch {
		if journeyhistory.IsPart(w.Kind) && !slices.Contains(realms, w.Realm) {
			realms = append(realms, w.Realm)
		}
	}
	return realms
}

// prepare reads what p replaces, and computes the writes that record it. p writes journeys in realms.
func (r Recorder) prepare(ctx context.Context, p journeyhistory.Publication, realms []realm.Name) (t transaction, err error) {
	t.batch = p.Writes
	for _, name := range realms {
		if err := r.addJourneyVersions(ctx, &t, p, name); err != nil {
			return t, err
		}
	}
	if p.DiscardDraft != "" {
		draft, err := r.History.readIfExists(ctx, realm.Document{Kind: journeyhistory.KindDraft, Realm: realms[0], ID: p.Journey})
		if err != nil {
			return t, err
		}
		if draft.Rev == p.DiscardDraft {
			t.draft = draft
		}
	}
	t.replaced = make([]realm.Document, len(t.batch))
	for i, w := range t.batch {
		if t.replaced[i], err = r.History.readIfExists(ctx, w.Document); err != nil {
			return t, err
		}
	}
	t.attached = append(t.attached, r.entriesFor(ctx, t.listWrites())...)
	return t, nil
}

// addJourneyVersions adds the guard of one realm to t, and the versions that p creates there.
func (r Recorder) addJourneyVersions(ctx context.Context, t *transaction, p journeyhistory.Publication, name realm.Name) error {
	guard := journeyhistory.Guard(name)
	stored, err := r.History.readIfExists(ctx, guard)
	if err != nil {
		return err
	}
	guard.Rev = stored.Rev
	history, err := journeyhistory.Load(ctx, r.History.Store, name, r.NodeTypes)
	if err != nil {
		return err
	}
	versions, result, err := history.Plan(p, r.Origin(ctx), r.History.Now())
	t.guards, t.attached, t.result = append(t.guards, guard), append(t.attached, versions...), result
	return err
}

// readIfExists returns the stored document with the key of d, or the zero document.
func (h *History) readIfExists(ctx context.Context, d realm.Document) (realm.Document, error) {
	stored, err := h.Store.Document(ctx, d.Kind, d.Realm, d.ID)
	if errors.Is(err, realm.ErrNoDocument) {
		return realm.Document{}, nil
	}
	return stored, err
}

func (t transaction) listWrites() []Write {
	writes := make([]Write, len(t.batch))
	for i, w := range t.batch {
		writes[i] = Write{Kind: w.Kind, Realm: w.Realm, ID: w.ID, Before: t.replaced[i].Body}
		if !w.Delete {
			writes[i].After = w.Body
		}
	}
	return writes
}

// commitGuarded commits t atomically, provided that no journey of its realm has changed since it was
// prepared.
func (h *History) commitGuarded(ctx context.Context, t transaction) error {
	guard := t.guards[0]
	tx := record.StoreDocument{Document: guard, Precondition: unchanged(guard), Attached: slices.Concat(t.batch, t.attached)}.Transaction()
	if guard.Rev != "" && t.batch[0].Delete {
		// The store accepts a deletion even if disk space is low, so delete the guard and create it again.
		tx.Documents[0].Delete = true
		tx.Documents[0].MustExist = true
		tx.Attached = slices.Concat(t.batch, t.attachedWithGuards())
	}
	if t.draft.Rev != "" {
		tx.Documents = append(tx.Documents, realm.ConditionalWrite{DocumentWrite: realm.DocumentWrite{Document: t.draft, Delete: true}, Precondition: unchanged(t.draft)})
	}
	_, err := h.Store.Commit(ctx, tx)
	if errors.Is(err, realm.ErrNoDocument) {
		return errOutdated
	}
	return outdatedIfConflict(err)
}

// attachedWithGuards returns the attached writes, and writes of the guards that make other transactions
// outdated.
func (t transaction) attachedWithGuards() []realm.DocumentWrite {
	writes := slices.Clone(t.attached)
	for _, guard := range t.guards {
		writes = append(writes, realm.DocumentWrite{Document: journeyhistory.Guard(guard.Realm)})
	}
	return writes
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
