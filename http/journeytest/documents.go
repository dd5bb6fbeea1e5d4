package journeytest

import (
	"context"
	"fmt"

	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// documentStore is an in-memory replacement for the replicated store. It holds the configuration
// documents of one realm.
type documentStore map[documentKey]realm.Document

type documentKey struct {
	kind realm.DocumentKind
	id   string
}

// newDocumentStore returns an in-memory configuration store that holds realm r and the exported
// journeys, with their nodes, scripts and identity providers.
func newDocumentStore(r realm.Name, export tree.Export, types tree.Types) (documentStore, error) {
	d := documentStore{{realm.KindRealm, string(r)}: {Kind: realm.KindRealm, ID: string(r), Body: []byte("{}")}}
	for _, j := range export.Journeys {
		all, err := j.Documents(r, types)
		if err != nil {
			return nil, fmt.Errorf("journey %q: %w", j.Tree.Name, err)
		}
		for _, doc := range append(all, j.ProviderDocuments(r)...) {
			doc.Rev = "1"
			d[documentKey{doc.Kind, doc.ID}] = doc
		}
	}
	return d, nil
}

// Documents returns all configuration documents of one kind, such as journeys or scripts. It
// ignores the realm, because a test has only one.
func (d documentStore) Documents(_ context.Context, kind realm.DocumentKind, _ realm.Name) ([]realm.Document, error) {
	var all []realm.Document
	for key, doc := range d {
		if key.kind == kind {
			all = append(all, doc)
		}
	}
	return all, nil
}

func (d documentStore) Document(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	doc, ok := d[documentKey{kind, id}]
	if !ok {
		return doc, realm.ErrNoDocument
	}
	return doc, nil
}

func (d documentStore) PutDocument(_ context.Context, doc realm.Document, _ realm.Precondition) (realm.Document, bool, error) {
	d[documentKey{doc.Kind, doc.ID}] = doc
	return doc, true, nil
}

func (d documentStore) DeleteDocument(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string, _ realm.Precondition) (realm.Document, error) {
	deleted := d[documentKey{kind, id}]
	delete(d, documentKey{kind, id})
	return deleted, nil
}

func (d documentStore) ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return d.Document(ctx, kind, r, id)
	})
}
