package builtin

import (
	"sync"

	"sojourn/actors/nodes"
	"sojourn/internal/realm"
)

type documentKey struct {
	kind realm.DocumentKind
	id   string
}

// NewDocumentGetter returns a function that finds the documents that "sojourn journeys add" would store for
// all built-in journeys. It loads them on its first call.
func NewDocumentGetter() realm.DocumentGetter {
	load := sync.OnceValues(loadDocumentBodies)
	return func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		bodies, err := load()
		body, exists := bodies[documentKey{kind: kind, id: id}]
		if err == nil && !exists {
			err = realm.ErrNoDocument
		}
		return realm.Document{Kind: kind, Realm: r, ID: id, Body: body}, err
	}
}

func loadDocumentBodies() (map[documentKey][]byte, error) {
	all, err := LoadAllJourneys()
	if err != nil {
		return nil, err
	}
	bodies := map[documentKey][]byte{}
	types := nodes.Builtin()
	for _, j := range all.Journeys {
		documents, err := j.Documents(realm.Root, types)
		if err != nil {
			return nil, err
		}
		for _, d := range documents {
			bodies[documentKey{kind: d.Kind, id: d.ID}] = d.Body
		}
	}
	return bodies, nil
}
