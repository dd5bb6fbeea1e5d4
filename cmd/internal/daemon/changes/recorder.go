package changes

import (
	"context"
	"errors"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

// Recorder writes configuration documents, each together with its entry in the history. The REST API
// and the realms directory both write through it. All fields are required.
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

// PutDocument stores d if p holds. It returns d with its new revision, and whether it was created.
func (r Recorder) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (stored realm.Document, created bool, err error) {
	err = r.writeOne(ctx, realm.DocumentWrite{Document: d}, p, func(p realm.Precondition, entries []realm.DocumentWrite) (err error) {
		stored, created, err = r.History.Store.PutDocumentWith(ctx, d, p, entries)
		return err
	})
	return stored, created, err
}

// DeleteDocument deletes a document if p holds, and returns its last version.
func (r Recorder) DeleteDocument(ctx context.Context, kind realm.DocumentKind, realmName realm.Name, id string, p realm.Precondition) (deleted realm.Document, err error) {
	deletion := realm.DocumentWrite{Document: realm.Document{Kind: kind, Realm: realmName, ID: id}, Delete: true}
	err = r.writeOne(ctx, deletion, realm.Precondition{IfMatch: p.IfMatch}, func(p realm.Precondition, entries []realm.DocumentWrite) (err error) {
		if p.IfNoneMatch { // the document did not exist when it was read
			return realm.ErrNoDocument
		}
		deleted, err = r.History.Store.DeleteDocumentWith(ctx, kind, realmName, id, p, entries)
		return err
	})
	return deleted, err
}

// writeOne calls commit with the history entries for w. So that they describe the version that is really
// replaced, the write is conditional on that version, and is repeated after a concurrent write.
func (r Recorder) writeOne(ctx context.Context, w realm.DocumentWrite, requested realm.Precondition, commit func(realm.Precondition, []realm.DocumentWrite) error) error {
	for {
		write, rev, err := r.prepare(ctx, w)
		if err != nil {
			return err
		}
		p := requested
		if p == (realm.Precondition{}) || p.IfMatch == "*" && rev != "" {
			p = realm.Precondition{IfMatch: rev, IfNoneMatch: rev == ""}
		}
		err = commit(p, r.entriesFor(ctx, []Write{write}))
		if err == nil {
			r.OnWrite(ctx, write)
		}
		if !errors.Is(err, realm.ErrConflict) || p == requested {
			return err
		}
	}
}

// WriteDocuments applies a batch of unconditional writes, and reports for each whether the document
// existed.
func (r Recorder) WriteDocuments(ctx context.Context, batch []realm.DocumentWrite) (existed []bool, err error) {
	writes := make([]Write, len(batch))
	for i, w := range batch {
		if writes[i], _, err = r.prepare(ctx, w); err != nil {
			return nil, err
		}
	}
	if existed, err = r.History.Store.WriteDocumentsWith(ctx, batch, r.entriesFor(ctx, writes)); err != nil {
		return existed, err
	}
	for _, w := range writes {
		if w.Before != nil || w.After != nil {
			r.OnWrite(ctx, w)
		}
	}
	return existed, nil
}

// prepare reads the document that w replaces. rev is empty if there is none.
func (r Recorder) prepare(ctx context.Context, w realm.DocumentWrite) (write Write, rev string, err error) {
	current, err := r.History.Store.Document(ctx, w.Kind, w.Realm, w.ID)
	if err != nil && !errors.Is(err, realm.ErrNoDocument) {
		return Write{}, "", err
	}
	write = Write{Kind: w.Kind, Realm: w.Realm, ID: w.ID, Before: current.Body}
	if !w.Delete {
		write.After = w.Body
	}
	return write, current.Rev, nil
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
		entries = append(entries, r.History.newEntries(r.Origin(ctx), name, byRealm[name])...)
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
