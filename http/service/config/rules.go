package config

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"sojourn/cluster/placement"
	"sojourn/http/service"
	"sojourn/internal/realm"
)

// checkWritable refuses the writes of documents that are loaded from files.
func (tx *Tx) checkWritable() error {
	for _, w := range tx.writes {
		equal := tx.service.Kinds.Of(w.Kind).EqualExceptSecret
		if err := tx.service.Writable(w.Kind); err != nil && (equal == nil || w.Before == nil || w.After == nil || !equal(w.Before, w.After)) {
			return err
		}
	}
	return nil
}

// check applies the rules between documents to the result of the change. The error comes from the store.
func (tx *Tx) check(ctx context.Context) (refusals Refusals, err error) {
	for _, w := range tx.writes {
		if kind := tx.service.Kinds.Of(w.Kind); w.After != nil && kind.Feature != 0 && !tx.service.Supports(kind.Feature) {
			const reason = "The %s cannot be stored yet, because members of release %s would ignore it: finish the upgrade first"
			refusals.add(w, &service.ConflictError{Reason: fmt.Sprintf(reason, kind.Noun, placement.PreviousRelease)})
		}
	}
	if tx.isRestore {
		return refusals, nil
	}
	for _, kind := range tx.service.Kinds {
		writes := slices.DeleteFunc(tx.Writes(), func(w Write) bool { return w.Kind != kind.Name })
		if kind.Check == nil || len(writes) == 0 {
			continue
		}
		found, err := kind.Check(ctx, tx, writes)
		if err != nil {
			return nil, err
		}
		refusals = append(refusals, found...)
	}
	indexes := map[realm.Name]*keyIndex{}
	for _, w := range tx.writes {
		if indexes[w.Realm] == nil {
			indexes[w.Realm] = &keyIndex{tx: tx, realm: w.Realm, written: map[*keySearch]map[Key][]realm.Document{}}
		}
		err := indexes[w.Realm].check(ctx, w)
		if _, isInUse := errors.AsType[*service.ConflictError](err); err != nil && !isInUse && !errors.Is(err, realm.ErrTaken) {
			return nil, err
		}
		refusals.add(w, err)
	}
	return refusals, nil
}

// check refuses a write that gives a key a second owner, or removes a key that is still in use. It looks only at the
// keys that the write adds or removes, so a violation in the stored data blocks nothing else.
func (x *keyIndex) check(ctx context.Context, w Write) error {
	kind := x.tx.service.Kinds.Of(w.Kind)
	before := kind.keysOf(w.documentWith(w.Before))
	after := kind.keysOf(w.documentWith(w.After))
	for _, key := range without(after, before) {
		if err := x.checkUnique(ctx, key, w); err != nil {
			return err
		}
	}
	for _, key := range without(before, after) {
		if err := x.checkUnused(ctx, key, w); err != nil {
			return err
		}
	}
	return nil
}

func (k Kind) keysOf(d realm.Document) []Key {
	if d.Body == nil || k.Keys == nil {
		return nil
	}
	return k.Keys(d)
}

func without(keys, others []Key) []Key {
	return slices.DeleteFunc(slices.Clone(keys), func(key Key) bool { return slices.Contains(others, key) })
}

// keyIndex finds the owners and the users of keys in one realm, as they are after the writes of tx.
type keyIndex struct {
	tx      *Tx
	realm   realm.Name
	written map[*keySearch]map[Key][]realm.Document
}

func (x *keyIndex) checkUnique(ctx context.Context, key Key, w Write) error {
	owners, err := x.find(ctx, x.tx.service.indexes().owners, key)
	for _, other := range owners {
		if other.Kind != w.Kind || other.ID != w.ID {
			return realm.Taken(key.Field, key.Value, x.tx.service.Kinds.Identify(other))
		}
	}
	return err
}

func (x *keyIndex) checkUnused(ctx context.Context, key Key, w Write) error {
	if owners, err := x.find(ctx, x.tx.service.indexes().owners, key); err != nil || len(owners) > 0 {
		return err
	}
	users, err := x.find(ctx, x.tx.service.indexes().users, key)
	if len(users) == 0 {
		return err
	}
	return &service.ConflictError{Reason: fmt.Sprintf("The %s is used by %s: remove that use first", x.tx.service.Kinds.Of(w.Kind).Noun, x.tx.service.Kinds.Identify(users[0]))}
}

// find returns the documents that search finds for a key: first the written ones, and then the other stored ones.
func (x *keyIndex) find(ctx context.Context, search *keySearch, key Key) ([]realm.Document, error) {
	found := slices.Clone(x.indexWrites(search)[key])
	for _, kind := range x.tx.service.Kinds {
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
			if _, isWritten := x.tx.positions[Address{Kind: kind.Name, Realm: r, ID: id}]; isWritten {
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
		kind := x.tx.service.Kinds.Of(w.Kind)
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

// Identify names a document in a message.
func (t Table) Identify(d realm.Document) string {
	kind := t.Of(d.Kind)
	if kind.DisplayName == nil {
		return fmt.Sprintf("%s %.100s", kind.Noun, d.ID)
	}
	return fmt.Sprintf("%s %.100s (%.100s)", kind.Noun, d.ID, kind.DisplayName(d.Body))
}
