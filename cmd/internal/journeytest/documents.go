package journeytest

import (
	"context"
	"fmt"

	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// documents are those of one realm, as a cluster's store would have them.
type documents map[place]realm.Document

type place struct {
	kind realm.DocumentKind
	id   string
}

func newDocuments(r realm.Name, e tree.Export, types tree.Types) (documents, error) {
	d := documents{{realm.KindRealm, string(r)}: {Kind: realm.KindRealm, ID: string(r), Body: []byte("{}")}}
	for _, j := range e.Journeys {
		all, err := j.Documents(r, types)
		if err != nil {
			return nil, fmt.Errorf("journey %q: %w", j.Tree.Name, err)
		}
		for _, one := range append(all, j.ProviderDocuments(r)...) {
			one.Rev = "1"
			d[place{one.Kind, one.ID}] = one
		}
	}
	return d, nil
}

// Documents is described at catalog.Documents, as are the others.
func (d documents) Documents(_ context.Context, kind realm.DocumentKind, _ realm.Name) ([]realm.Document, error) {
	var all []realm.Document
	for at, one := range d {
		if at.kind == kind {
			all = append(all, one)
		}
	}
	return all, nil
}

func (d documents) Document(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	one, ok := d[place{kind, id}]
	if !ok {
		return one, realm.ErrNoDocument
	}
	return one, nil
}

func (d documents) PutDocument(_ context.Context, one realm.Document, _ realm.Precondition) (realm.Document, bool, error) {
	d[place{one.Kind, one.ID}] = one
	return one, true, nil
}

func (d documents) DeleteDocument(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string, _ realm.Precondition) (realm.Document, error) {
	was := d[place{kind, id}]
	delete(d, place{kind, id})
	return was, nil
}

func (d documents) ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return d.Document(ctx, kind, r, id)
	})
}
