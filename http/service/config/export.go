package config

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

// DocumentOf is the inverse of ForAPI.
func DocumentOf(d changelog.Document) realm.Document {
	return realm.Document{Kind: realm.DocumentKind(d.Kind), Realm: realm.Name(d.Realm), ID: d.ID, Body: d.Body}
}

// ForAPI returns a document as the REST API has it.
func ForAPI(d realm.Document) changelog.Document {
	return changelog.Document{Address: changelog.Address{Kind: string(d.Kind), Realm: string(d.Realm), ID: d.ID}, Body: json.RawMessage(d.Body)}
}

// Export returns the configuration of a realm and its sub-realms at one moment, and with the top-level realm also
// the global settings. If reveal is true, it includes the secrets that an administrator may read.
func (s *Service) Export(ctx context.Context, root realm.Name, reveal bool) ([]changelog.Document, error) {
	for {
		tx := s.newTx()
		documents, err := tx.readAll(ctx, root)
		if err != nil {
			return nil, err
		}
		if isCurrent, err := tx.isCurrent(ctx); err != nil {
			return nil, err
		} else if !isCurrent {
			continue
		}
		all := make([]changelog.Document, len(documents))
		for i, d := range documents {
			all[i] = ForAPI(d)
			if redact := s.Kinds.Of(d.Kind).Redact; redact != nil {
				all[i].Body, all[i].Omitted = redact(d.Body, s.NodeTypes, reveal)
			}
		}
		return all, nil
	}
}

func (tx *Tx) readAll(ctx context.Context, root realm.Name) (all []realm.Document, err error) {
	realms, err := tx.realmsWithin(ctx, root)
	if err != nil {
		return nil, err
	}
	for _, name := range realms {
		if name != realm.Root {
			declared, err := tx.Document(ctx, realm.KindRealm, realm.Root, string(name))
			if err != nil {
				return nil, err
			}
			if realm.StateOf(declared) == realm.Deleting {
				continue
			}
			all = append(all, declared)
		}
		for _, kind := range tx.service.Kinds.Portable() {
			documents, err := tx.Documents(ctx, kind, name)
			if err != nil {
				return nil, err
			}
			all = append(all, documents...)
		}
	}
	if root != realm.Root {
		return all, nil
	}
	global, err := readBodies(ctx, tx, realm.KindGlobal, realm.Root)
	global = withExplicitDefaults(global)
	for _, id := range slices.Sorted(maps.Keys(global)) {
		all = append(all, realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: id, Body: global[id]})
	}
	return all, err
}

// isCurrent reports whether no realm that tx has read has changed since.
func (tx *Tx) isCurrent(ctx context.Context) (bool, error) {
	for _, guard := range tx.guards {
		if stored, err := tx.service.History.readIfExists(ctx, guard); err != nil || stored.Rev != guard.Rev {
			return false, err
		}
	}
	return true, nil
}
