package config

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
)

// Tx collects the writes of one change. It is not safe for concurrent use.
type Tx struct {
	service *Service
	// guards holds the guard of each realm that was read, with the revision that it had before that.
	guards    []realm.Document
	writes    []Write
	positions map[Address]int // of each document in writes
	// isRestore is true if the writes return to a state that was stored before.
	isRestore bool
	// isIndivisible is true if the change is refused rather than stored in several steps during an upgrade.
	isIndivisible bool
	// journey is the journey that the change publishes, if any, and discarded its draft.
	journey   journeyhistory.Publication
	discarded realm.Document
	versions  []realm.DocumentWrite
	result    Result
}

// Write is the write of one document. Before is nil if the document is new, and After if it is deleted.
type Write struct {
	Kind          realm.DocumentKind
	Realm         realm.Name
	ID            string
	Before, After []byte

	rev string // of Before
}

// owner returns the realm in whose history w appears.
func (w Write) owner() realm.Name { return OwnerOf(w.documentWith(nil)) }

// OwnerOf returns the realm that a document configures.
func OwnerOf(d realm.Document) realm.Name {
	if d.Kind == realm.KindRealm {
		return realm.Name(d.ID)
	}
	return d.Realm
}

// Address returns that of the written document.
func (w Write) Address() Address { return Address{Kind: w.Kind, Realm: w.Realm, ID: w.ID} }

func (w Write) documentWith(body []byte) realm.Document {
	return realm.Document{Kind: w.Kind, Realm: w.Realm, ID: w.ID, Rev: w.rev, Body: body}
}

// DocumentWrite returns w as the store takes it.
func (w Write) DocumentWrite() realm.DocumentWrite {
	return realm.DocumentWrite{Document: w.documentWith(w.After), Delete: w.After == nil}
}

// watch reads the guard of a realm, unless tx has done so. The commit then fails if the realm has changed since.
func (tx *Tx) watch(ctx context.Context, r realm.Name) error {
	if slices.ContainsFunc(tx.guards, func(guard realm.Document) bool { return guard.Realm == r }) {
		return nil
	}
	guard := journeyhistory.Guard(r)
	stored, err := tx.service.History.readIfExists(ctx, guard)
	if err != nil {
		return err
	}
	guard.Rev = stored.Rev
	tx.guards = append(tx.guards, guard)
	return nil
}

// current returns the write of the document with the key of d. If tx has none, it changes nothing.
func (tx *Tx) current(ctx context.Context, d realm.Document) (Write, error) {
	if i, isWritten := tx.positions[AddressOf(d)]; isWritten {
		return tx.writes[i], nil
	}
	if err := tx.watch(ctx, d.Realm); err != nil {
		return Write{}, err
	}
	stored, err := tx.service.History.readIfExists(ctx, d)
	return Write{Kind: d.Kind, Realm: d.Realm, ID: d.ID, Before: stored.Body, After: stored.Body, rev: stored.Rev}, err
}

// record adds w to the change, in place of an earlier write of the same document.
func (tx *Tx) record(w Write) error {
	if len(w.After) > realm.MaxDocumentBytes {
		return ErrTooLarge
	}
	key := w.Address()
	if i, isWritten := tx.positions[key]; isWritten {
		tx.writes[i] = w
		return nil
	}
	tx.positions[key] = len(tx.writes)
	tx.writes = append(tx.writes, w)
	return nil
}

// Document implements Reader.
func (tx *Tx) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	w, err := tx.current(ctx, realm.Document{Kind: kind, Realm: r, ID: id})
	if err != nil || w.After == nil {
		return realm.Document{}, cmp.Or(err, realm.ErrNoDocument)
	}
	return w.documentWith(w.After), nil
}

// Getter returns Document with ctx as its context.
func (tx *Tx) Getter(ctx context.Context) realm.DocumentGetter {
	return func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return tx.Document(ctx, kind, r, id)
	}
}

// Documents implements Reader.
func (tx *Tx) Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	if err := tx.watch(ctx, r); err != nil {
		return nil, err
	}
	documents, err := tx.service.Documents(ctx, kind, r)
	if err != nil {
		return nil, err
	}
	documents = slices.DeleteFunc(documents, func(d realm.Document) bool {
		_, isWritten := tx.positions[AddressOf(d)]
		return isWritten
	})
	for _, w := range tx.writes {
		if w.Kind == kind && w.Realm == r && w.After != nil {
			documents = append(documents, w.documentWith(w.After))
		}
	}
	slices.SortFunc(documents, func(a, b realm.Document) int { return cmp.Compare(a.ID, b.ID) })
	return documents, nil
}

// Put validates and stores a document. It returns realm.ErrConflict if the precondition does not hold.
func (tx *Tx) Put(ctx context.Context, d realm.Document, p realm.Precondition) error {
	return tx.Update(ctx, d, p, Draft.Prepare)
}

// Prepare returns the body to store, by the rules of the draft's kind.
func (d Draft) Prepare() (json.RawMessage, error) {
	if prepare := d.Kinds.Of(d.Kind).Prepare; prepare != nil {
		return prepare(d)
	}
	return withoutMetadata(d.Body, false)
}

func (tx *Tx) draft(d realm.Document, stored []byte) Draft {
	return Draft{Document: d, Environment: &tx.service.Environment, Stored: stored, Now: tx.service.History.Now(), Warn: func(text string) {
		tx.result.Warnings = append(tx.result.Warnings, Problem{Address: AddressOf(d), Err: errors.New(text)})
	}}
}

// Update is like Put, with prepare in place of the kind's own function.
func (tx *Tx) Update(ctx context.Context, d realm.Document, p realm.Precondition, prepare func(Draft) (json.RawMessage, error)) error {
	w, err := tx.current(ctx, d)
	if err != nil {
		return err
	}
	w.After, err = prepare(tx.draft(d, w.After))
	if err != nil {
		return err
	}
	if !journeyhistory.Satisfies(w.rev, p) {
		return realm.ErrConflict
	}
	return tx.record(w)
}

// Delete deletes the document with the key of d. It returns realm.ErrNoDocument if there is none, and
// realm.ErrConflict if it does not have the revision in p.
func (tx *Tx) Delete(ctx context.Context, d realm.Document, p realm.Precondition) error {
	w, err := tx.current(ctx, d)
	switch {
	case err != nil:
		return err
	case w.After == nil:
		return realm.ErrNoDocument
	case !journeyhistory.Satisfies(w.rev, realm.Precondition{IfMatch: p.IfMatch}):
		return realm.ErrConflict
	}
	w.After = nil
	return tx.record(w)
}

// Write stores documents that are in their stored form already, or deletes them if they exist.
func (tx *Tx) Write(ctx context.Context, writes ...realm.DocumentWrite) error {
	for _, write := range writes {
		w, err := tx.current(ctx, write.Document)
		if err != nil {
			return err
		}
		w.After = write.Body
		if write.Delete {
			w.After = nil
		}
		if err := tx.record(w); err != nil {
			return err
		}
	}
	return nil
}

// Restore is like Write, for documents from a backup. It exempts the change from the rules between documents,
// because whatever an earlier release has stored must be accepted again.
func (tx *Tx) Restore(ctx context.Context, writes ...realm.DocumentWrite) error {
	tx.isRestore = true
	for _, w := range writes {
		if w.Kind == realm.KindAgent && !w.Delete {
			w.Body = withNewGeneration(w.Body)
		}
		if err := tx.Write(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

// Publish writes a whole journey, which gets one new version. The change fails with realm.ErrConflict if the
// journey does not meet the precondition of p.
func (tx *Tx) Publish(ctx context.Context, p journeyhistory.Publication) error {
	tx.journey = p
	if p.DiscardDraft != "" {
		draft, err := tx.service.History.readIfExists(ctx, realm.Document{Kind: journeyhistory.KindDraft, Realm: p.Writes[0].Realm, ID: p.Journey})
		if err != nil {
			return err
		}
		if draft.Rev == p.DiscardDraft {
			tx.discarded = draft
		}
	}
	return tx.Write(ctx, p.Writes...)
}

// Writes returns the writes so far.
func (tx *Tx) Writes() []Write { return slices.Clone(tx.writes) }

// NewRealms returns the realms that tx creates.
func (tx *Tx) NewRealms() (names []realm.Name) {
	for _, w := range tx.writes {
		if w.Kind == realm.KindRealm && w.Before == nil && w.After != nil {
			names = append(names, w.owner())
		}
	}
	return names
}

// realmsWithin returns a realm and all realms below it.
func (tx *Tx) realmsWithin(ctx context.Context, root realm.Name) ([]realm.Name, error) {
	all, err := tx.Documents(ctx, realm.KindRealm, realm.Root)
	names := []realm.Name{root}
	for _, d := range all {
		if name := realm.Name(d.ID); name != root && name.IsWithin(root) {
			names = append(names, name)
		}
	}
	return names, err
}
