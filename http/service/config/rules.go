package config

import (
	"context"
	"errors"
	"fmt"
	"slices"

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
	if tx.isRestore {
		return nil, nil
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
			indexes[w.Realm] = &keyIndex{kinds: tx.service.Kinds, documents: tx, realm: w.Realm}
		}
		err := indexes[w.Realm].check(ctx, w)
		if _, isInUse := errors.AsType[*ConflictError](err); err != nil && !isInUse && !errors.Is(err, realm.ErrTaken) {
			return nil, err
		}
		refusals.add(w, err)
	}
	return refusals, nil
}

// check refuses a write that gives a key a second owner, or removes a key that is still in use. It looks only at the
// keys that the write adds or removes, so a violation in the stored data blocks nothing else.
func (x *keyIndex) check(ctx context.Context, w Write) error {
	kind := x.kinds.Of(w.Kind)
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

// keyIndex finds the owners and the users of keys in one realm. It reads the documents when it first needs them.
type keyIndex struct {
	kinds     Table
	documents Reader
	realm     realm.Name
	owners    map[Key][]realm.Document
	users     map[Key][]realm.Document
}

func (x *keyIndex) checkUnique(ctx context.Context, key Key, w Write) error {
	owners, err := x.findOwners(ctx, key)
	for _, other := range owners {
		if other.Kind != w.Kind || other.ID != w.ID {
			return realm.Taken(key.Field, key.Value, x.kinds.Identify(other))
		}
	}
	return err
}

func (x *keyIndex) checkUnused(ctx context.Context, key Key, w Write) error {
	if owners, err := x.findOwners(ctx, key); err != nil || len(owners) > 0 {
		return err
	}
	users, err := x.findUsers(ctx, key)
	if len(users) == 0 {
		return err
	}
	return &ConflictError{Reason: fmt.Sprintf("The %s is used by %s: remove that use first", x.kinds.Of(w.Kind).Noun, x.kinds.Identify(users[0]))}
}

func (x *keyIndex) findOwners(ctx context.Context, key Key) (_ []realm.Document, err error) {
	if x.owners == nil {
		x.owners, err = x.build(ctx, func(k Kind) func(realm.Document) []Key { return k.Keys })
	}
	return x.owners[key], err
}

func (x *keyIndex) findUsers(ctx context.Context, key Key) (_ []realm.Document, err error) {
	if x.users == nil {
		x.users, err = x.build(ctx, func(k Kind) func(realm.Document) []Key { return k.References })
	}
	return x.users[key], err
}

// build groups the realm's documents by their keys. choose returns the function that lists them for one kind.
func (x *keyIndex) build(ctx context.Context, choose func(Kind) func(realm.Document) []Key) (map[Key][]realm.Document, error) {
	byKey := map[Key][]realm.Document{}
	for _, kind := range x.kinds {
		listKeys := choose(kind)
		if listKeys == nil {
			continue
		}
		documents, err := x.documents.Documents(ctx, kind.Name, kind.realmOf(x.realm))
		if err != nil {
			return nil, err
		}
		for _, d := range documents {
			for _, key := range listKeys(d) {
				byKey[key] = append(byKey[key], d)
			}
		}
	}
	return byKey, nil
}

// Identify names a document in a message.
func (t Table) Identify(d realm.Document) string {
	kind := t.Of(d.Kind)
	if kind.DisplayName == nil {
		return fmt.Sprintf("%s %.100s", kind.Noun, d.ID)
	}
	return fmt.Sprintf("%s %.100s (%.100s)", kind.Noun, d.ID, kind.DisplayName(d.Body))
}
