package journeyhistory

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// IndexedStore reads single configuration documents, and ranges of them.
type IndexedStore interface {
	ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error
	// ScanDocuments visits the documents whose IDs are not less than from, in the order of their IDs.
	ScanDocuments(ctx context.Context, kind realm.DocumentKind, r realm.Name, from string, visit func(realm.Document) bool) error
}

// LookupCurrentVersion returns the number that History.Versions reports for a journey's current version, or zero
// if it reports none. Unlike Load, it reads only the documents of that journey.
func LookupCurrentVersion(ctx context.Context, store IndexedStore, r realm.Name, name string, types *node.Registry) (int, error) {
	h := &History{realm: r, types: types, current: definitions{}, versions: map[string][]version{}}
	if err := store.ViewDocuments(ctx, func(get realm.DocumentGetter) error { return h.loadParts(get, name) }); err != nil {
		return 0, err
	}
	err := store.ScanDocuments(ctx, Kind, r, name+"/", func(d realm.Document) bool {
		if v, ok := decodeVersion(d); ok && v.Journey == name {
			v.content = nil // only the header is needed
			h.versions[name] = append(h.versions[name], v)
		}
		return strings.HasPrefix(d.ID, name+"/")
	})
	slices.SortFunc(h.versions[name], compareNumbers)
	if versions, exists, listErr := h.listVersions(name); exists && listErr == nil {
		return lastOf(versions).Number, err
	}
	return 0, err
}

// loadParts adds the tree, the nodes and the scripts of one journey to h.
func (h *History) loadParts(get realm.DocumentGetter, name string) (firstErr error) {
	assembleJourney(name, func(key partKey) json.RawMessage {
		d, err := get(key.kind, h.realm, key.id)
		if !errors.Is(err, realm.ErrNoDocument) {
			firstErr = cmp.Or(firstErr, err)
		}
		h.current[key] = d.Body
		return d.Body
	})
	return firstErr
}

func compareNumbers(a, b version) int { return cmp.Compare(a.Number, b.Number) }
