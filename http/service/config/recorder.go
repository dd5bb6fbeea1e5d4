package config

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
)

// Recorder writes configuration documents, each together with its entry in the history and with the journey
// versions that it creates. The REST API and the realms directory both write through it.
// All fields are required.
type Recorder struct {
	History *History
	// NodeTypes declares which attributes of nodes are secret.
	NodeTypes *node.Registry
	// Origin identifies the author of the write with the given context.
	Origin func(context.Context) changelog.Origin
	// OnWrite is called after each successful write of a document.
	OnWrite func(context.Context, Write)
}

// Write is the write of one document. Before is nil if the document is new, and After if it is deleted.
type Write struct {
	Kind          realm.DocumentKind
	Realm         realm.Name
	ID            string
	Before, After []byte
}

// Documents returns all documents of one kind in a realm.
func (r Recorder) Documents(ctx context.Context, kind realm.DocumentKind, realmName realm.Name) ([]realm.Document, error) {
	return r.History.Store.Documents(ctx, kind, realmName)
}

// PutDocument stores the document d if the precondition p holds. It returns d with its new revision,
// and whether it was created. The write is conditional on the version that was read before it, so that
// the history describes the version that is really replaced.
func (r Recorder) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (stored realm.Document, created bool, err error) {
	return r.PutDocumentWith(ctx, d, p, nil)
}

// PutDocumentWith is like PutDocument, and applies other writes in the same transaction.
func (r Recorder) PutDocumentWith(ctx context.Context, d realm.Document, p realm.Precondition, others []realm.DocumentWrite) (stored realm.Document, created bool, err error) {
	batch := append([]realm.DocumentWrite{{Document: d}}, others...)
	_, err = r.apply(ctx, journeyhistory.Publication{Writes: batch}, func(t transaction) (err error) {
		current := t.replaced[0]
		if err := r.checkScriptName(ctx, d, current); err != nil {
			return err
		}
		switch {
		case !journeyhistory.Satisfies(current.Rev, p):
			return realm.ErrConflict
		case len(t.guards) == 1 && d.Kind != realm.KindRealm: // the guard does not cover a realm's own document
			if err = r.History.commitGuarded(ctx, t); err == nil {
				stored, created = r.readBack(ctx, d), current.Rev == ""
			}
			return err
		}
		stored, created, err = r.History.Store.PutDocumentWith(ctx, d, unchanged(current), slices.Concat(others, t.attachedWithGuards()))
		return outdatedIfConflict(err)
	})
	return stored, created, err
}

// checkScriptName returns realm.ErrTaken if d is a script that gets the name of another script. The realm's
// journeyhistory.Guard makes the result hold until the write.
func (r Recorder) checkScriptName(ctx context.Context, d, replaced realm.Document) error {
	if d.Kind != realm.KindScript {
		return nil
	}
	name := scriptName(d)
	if name == scriptName(replaced) {
		return nil
	}
	scripts, err := r.Documents(ctx, d.Kind, d.Realm)
	if slices.ContainsFunc(scripts, func(other realm.Document) bool { return other.ID != d.ID && scriptName(other) == name }) {
		return realm.Taken("name", name, "another script")
	}
	return err
}

// scriptName returns "" for a missing or malformed script.
func scriptName(d realm.Document) string {
	var script struct {
		Name string `json:"name"`
	}
	_ = json.Unmarshal(d.Body, &script)
	return script.Name
}

// readBack returns d, which was just written, with its revision. If d has been replaced already or cannot be
// read, the revision is one that no stored document has.
func (r Recorder) readBack(ctx context.Context, d realm.Document) realm.Document {
	stored, err := r.History.readIfExists(ctx, d)
	if d.Rev = stored.Rev; err != nil || !bytes.Equal(stored.Body, d.Body) {
		d.Rev = "0"
	}
	return d
}

// DeleteDocument deletes a document if the precondition p holds, and returns its last version.
func (r Recorder) DeleteDocument(ctx context.Context, kind realm.DocumentKind, realmName realm.Name, id string, p realm.Precondition) (deleted realm.Document, err error) {
	deletion := realm.DocumentWrite{Document: realm.Document{Kind: kind, Realm: realmName, ID: id}, Delete: true}
	_, err = r.apply(ctx, journeyhistory.Publication{Writes: []realm.DocumentWrite{deletion}}, func(t transaction) error {
		switch deleted = t.replaced[0]; {
		case deleted.Rev == "":
			return realm.ErrNoDocument
		case !journeyhistory.Satisfies(deleted.Rev, realm.Precondition{IfMatch: p.IfMatch}):
			return realm.ErrConflict
		case len(t.guards) == 1:
			return r.History.commitGuarded(ctx, t)
		}
		_, err := r.History.Store.DeleteDocumentWith(ctx, kind, realmName, id, unchanged(deleted), t.attachedWithGuards())
		return outdatedIfConflict(err)
	})
	return deleted, err
}

// WriteDocuments applies a batch of unconditional writes, and reports for each whether the document
// existed.
func (r Recorder) WriteDocuments(ctx context.Context, batch []realm.DocumentWrite) (existed []bool, err error) {
	t, err := r.applyBatch(ctx, journeyhistory.Publication{Writes: batch})
	for _, d := range t.replaced {
		existed = append(existed, d.Rev != "")
	}
	return existed, err
}

// PublishJourney writes a whole journey, or returns realm.ErrConflict if the precondition does not
// hold.
func (r Recorder) PublishJourney(ctx context.Context, p journeyhistory.Publication) (journeyhistory.Result, error) {
	t, err := r.applyBatch(ctx, p)
	return t.result, err
}

func (r Recorder) applyBatch(ctx context.Context, p journeyhistory.Publication) (transaction, error) {
	return r.apply(ctx, p, func(t transaction) error {
		if len(t.guards) == 1 {
			return r.History.commitGuarded(ctx, t)
		}
		_, err := r.History.Store.WriteDocumentsWith(ctx, t.batch, t.attachedWithGuards())
		return err
	})
}

// DescribeDeletion returns the history entries for deleting the given documents of a realm that is
// itself being deleted, and therefore needs no journey versions.
func (r Recorder) DescribeDeletion(ctx context.Context, stored []realm.Document) []realm.DocumentWrite {
	writes := make([]Write, len(stored))
	for i, d := range stored {
		writes[i] = Write{Kind: d.Kind, Realm: d.Realm, ID: d.ID, Before: d.Body}
	}
	return r.entriesFor(ctx, writes)
}

// maxCompared is the size of the largest batch whose differences are recorded. For a larger one, such as
// a restore, the history only names the objects.
const maxCompared = 500

// entriesFor returns the history entries for writes, which are none if nothing changes.
func (r Recorder) entriesFor(ctx context.Context, writes []Write) (entries []realm.DocumentWrite) {
	byRealm := map[realm.Name][]changelog.Object{}
	for _, w := range writes {
		if object, changed := describe(w, r.NodeTypes, len(writes) <= maxCompared); changed {
			byRealm[w.owner()] = append(byRealm[w.owner()], object)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byRealm)) {
		entries = append(entries, r.History.NewEntries(r.Origin(ctx), name, byRealm[name])...)
	}
	return entries
}

// owner returns the realm in whose history w appears.
func (w Write) owner() realm.Name {
	if w.Kind == realm.KindRealm {
		return realm.Name(w.ID)
	}
	return w.Realm
}
