package config

import (
	"context"
	"fmt"
	"slices"

	"sojourn/actors/tree"
	"sojourn/internal/docindex"
	"sojourn/internal/realm"
)

// checkWritable refuses the writes of documents that are loaded from files.
func (tx *Tx) checkWritable() error {
	for _, w := range tx.writes {
		equal := KindOf(w.Kind).EqualExceptSecret
		if err := tx.service.Writable(w.Kind); err != nil && (equal == nil || w.Before == nil || w.After == nil || !equal(w.Before, w.After)) {
			return err
		}
	}
	return nil
}

// checkKeys refuses a change that gives a key a second owner, or removes a key that is still in use. It looks only
// at the keys that the change adds or removes, so a violation in the stored data blocks nothing else.
func (tx *Tx) checkKeys(ctx context.Context) error {
	if tx.isRestore {
		return nil
	}
	indexes := map[realm.Name]*keyIndex{}
	for _, w := range tx.writes {
		kind := KindOf(w.Kind)
		if kind.Keys == nil {
			continue
		}
		if indexes[w.Realm] == nil {
			indexes[w.Realm] = &keyIndex{tx: tx, realm: w.Realm, written: map[*keySearch]map[Key][]realm.Document{}}
		}
		before := kind.keysOf(w.documentWith(w.Before))
		after := kind.keysOf(w.documentWith(w.After))
		for _, key := range without(after, before) {
			if err := indexes[w.Realm].checkUnique(ctx, key, w); err != nil {
				return err
			}
		}
		for _, key := range without(before, after) {
			if err := indexes[w.Realm].checkUnused(ctx, key, w); err != nil {
				return err
			}
		}
	}
	return nil
}

func (k Kind) keysOf(d realm.Document) []Key {
	if d.Body == nil {
		return nil
	}
	return k.Keys(d)
}

func without(keys, others []Key) []Key {
	return slices.DeleteFunc(slices.Clone(keys), func(key Key) bool { return slices.Contains(others, key) })
}

// keySearch finds the documents for which one function of their Kind returns a key.
type keySearch struct {
	choose func(Kind) func(realm.Document) []Key
	stored *docindex.Index[Key]
}

func newKeySearch(choose func(Kind) func(realm.Document) []Key) *keySearch {
	return &keySearch{choose: choose, stored: docindex.New(func(d realm.Document) []Key { return choose(KindOf(d.Kind))(d) })}
}

// keyIndex finds the owners and the users of keys in one realm, as they are after the writes of tx.
type keyIndex struct {
	tx      *Tx
	realm   realm.Name
	written map[*keySearch]map[Key][]realm.Document
}

func (x *keyIndex) checkUnique(ctx context.Context, key Key, w Write) error {
	owners, err := x.find(ctx, x.tx.service.History.owners, key)
	for _, other := range owners {
		if other.Kind != w.Kind || other.ID != w.ID {
			return realm.Taken(key.Field, key.Value, identify(other))
		}
	}
	return err
}

func (x *keyIndex) checkUnused(ctx context.Context, key Key, w Write) error {
	if owners, err := x.find(ctx, x.tx.service.History.owners, key); err != nil || len(owners) > 0 {
		return err
	}
	users, err := x.find(ctx, x.tx.service.History.users, key)
	if len(users) == 0 {
		return err
	}
	return &ConflictError{Reason: fmt.Sprintf("The %s is used by %s: change or delete the %s first",
		KindOf(w.Kind).Noun, identify(users[0]), KindOf(users[0].Kind).Noun)}
}

// find returns the documents that search finds for a key: first the written ones, and then the other stored ones.
func (x *keyIndex) find(ctx context.Context, search *keySearch, key Key) ([]realm.Document, error) {
	found := slices.Clone(x.indexWrites(search)[key])
	for _, kind := range Kinds() {
		if search.choose(kind) == nil {
			continue
		}
		r := kind.realmOf(x.realm)
		if err := x.tx.watch(ctx, r); err != nil {
			return nil, err
		}
		history := x.tx.service.History
		ids, err := search.stored.Find(ctx, history.Store, kind.Name, r, key)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			if _, isWritten := x.tx.positions[documentKey{kind: kind.Name, realm: r, id: id}]; isWritten {
				continue
			}
			d, err := history.readIfExists(ctx, realm.Document{Kind: kind.Name, Realm: r, ID: id})
			if err != nil {
				return nil, err
			}
			if d.Body != nil {
				found = append(found, d)
			}
		}
	}
	return found, nil
}

// indexWrites groups the documents that tx stores by the keys that search finds in them.
func (x *keyIndex) indexWrites(search *keySearch) map[Key][]realm.Document {
	if x.written[search] != nil {
		return x.written[search]
	}
	byKey := map[Key][]realm.Document{}
	for _, w := range x.tx.writes {
		kind := KindOf(w.Kind)
		if listKeys := search.choose(kind); listKeys != nil && w.After != nil && w.Realm == kind.realmOf(x.realm) {
			d := w.documentWith(w.After)
			for _, key := range listKeys(d) {
				byKey[key] = append(byKey[key], d)
			}
		}
	}
	x.written[search] = byKey
	return byKey
}

// Libraries returns the stored library scripts of a realm, sorted by ID, without reading its other scripts.
func (s *Service) Libraries(ctx context.Context, r realm.Name) (libraries []tree.Script, err error) {
	h := s.History
	keys, err := h.owners.stored.Terms(ctx, h.Store, realm.KindScript, r)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(key Key) bool { return key != libraryKey(key.Value) })
	ids, err := h.owners.stored.Find(ctx, h.Store, realm.KindScript, r, keys...)
	for _, id := range ids {
		d, err := h.readIfExists(ctx, realm.Document{Kind: realm.KindScript, Realm: r, ID: id})
		if err != nil {
			return nil, err
		}
		if library, err := tree.DecodeScript(d.Body); err == nil {
			libraries = append(libraries, library)
		}
	}
	return libraries, err
}

// identify names a document in a message.
func identify(d realm.Document) string {
	kind := KindOf(d.Kind)
	if kind.DisplayName == nil {
		return fmt.Sprintf("%s %.100s", kind.Noun, d.ID)
	}
	return fmt.Sprintf("%s %.100s (%.100s)", kind.Noun, d.ID, kind.DisplayName(d.Body))
}
