package cts

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/cespare/xxhash/v2"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/cache"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// The store persists indexes for only a few attributes. No release can add one, because all members
// must derive the same keys from a command. For any other attribute, each member builds an
// in-memory index on the first search. That index only yields candidates, which are then verified
// against the store.

const (
	maxIndexes = 256
	// maxIndexBacklog bounds the memory of an index for searching users by attribute. The index may
	// have this many changed users waiting to be reindexed, and may grow to twice its initial size
	// plus this many entries. Beyond either limit, it is dropped and rebuilt on the next search.
	maxIndexBacklog = 1 << 16
)

// searchIndexes holds this member's in-memory indexes of user attributes.
type searchIndexes struct {
	mu    sync.Mutex
	byKey cache.Map[indexKey, *searchIndex]
}

// indexKey identifies an in-memory index by realm and attribute.
type indexKey struct {
	realmPrefix string // prefix of the database keys of the realm's users
	attribute   string // attribute name in lowercase
}

// searchIndex maps the values of one attribute to the users of a realm who may have them. It may
// contain outdated entries, so searches verify each candidate.
type searchIndex struct {
	indexKey

	changed map[string]struct{} // database keys of users changed since the last search; guarded by searchIndexes.mu

	lock                chan struct{}       // cancelable mutex that guards the fields below
	candidates          map[uint64][]string // maps a value's hash to user keys, without the realm prefix
	resumeKey           []byte              // key at which an interrupted scan of the realm resumes
	complete            bool                // true once all users of the realm have been scanned
	entries, maxEntries int
}

// markChanged records, in every in-memory index of the user's realm, that the user stored under key
// has changed. It drops any index whose backlog of changes is too large.
func (x *searchIndexes) markChanged(key []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for id, idx := range x.byKey {
		if len(key) < len(id.realmPrefix) || string(key[:len(id.realmPrefix)]) != id.realmPrefix {
			continue
		}
		if idx.changed[string(key)] = struct{}{}; len(idx.changed) > maxIndexBacklog {
			delete(x.byKey, id)
		}
	}
}

func (x *searchIndexes) clear() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.byKey = nil
}

// getOrCreate returns the in-memory index for key, creating an empty one if necessary. If there are
// already maxIndexes indexes, it drops one of them first.
func (x *searchIndexes) getOrCreate(key indexKey) *searchIndex {
	x.mu.Lock()
	defer x.mu.Unlock()
	if idx, ok := x.byKey[key]; ok {
		return idx
	}
	idx := &searchIndex{indexKey: key, changed: map[string]struct{}{}, lock: make(chan struct{}, 1), candidates: map[uint64][]string{}}
	x.byKey.Put(key, idx, maxIndexes)
	return idx
}

// takeChanges returns and clears the keys of the users that have changed since idx was last
// searched. The boolean is false if idx has been dropped and no longer receives changes.
func (x *searchIndexes) takeChanges(idx *searchIndex) (map[string]struct{}, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if idx.complete && idx.entries > idx.maxEntries && x.byKey[idx.indexKey] == idx {
		delete(x.byKey, idx.indexKey)
	}
	changed := idx.changed
	idx.changed = map[string]struct{}{}
	return changed, x.byKey[idx.indexKey] == idx
}

// drop discards the in-memory index idx, so that the next search rebuilds it.
func (x *searchIndexes) drop(idx *searchIndex) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.byKey[idx.indexKey] == idx {
		delete(x.byKey, idx.indexKey)
	}
}

// SearchIdentity returns the only user in realm r whose attribute has the given value, ignoring
// case. It returns identity.ErrNotFound if no user matches, and identity.ErrAmbiguous if several
// do. The attributes uid, userName and _id also match the username.
//
// The first search by any attribute other than those three and mail scans the whole realm. If ctx
// is done before the scan finishes, the error is identity.ErrUnavailable, and the next search
// resumes the scan.
func (s *Directory) SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (match identity.Identity, err error) {
	if len(value) > record.MaxNameBytes || len(attribute) > record.MaxKeyNameBytes {
		return match, identity.ErrNotFound
	}
	if record.IsIndexedAttribute(attribute) {
		err = s.leases.ConsistentView(ctx, func(v state.View) error {
			match, err = searchPersistentIndex(v, r, attribute, value)
			return err
		})
		return match, err
	}
	if err := s.leases.AwaitLease(ctx); err != nil {
		return match, err
	}
	for current := false; !current; {
		idx := s.indexes.getOrCreate(indexKey{string(record.IdentitiesPrefix(r)), strings.ToLower(attribute)})
		select {
		case idx.lock <- struct{}{}:
		case <-ctx.Done():
			return match, identity.ErrUnavailable
		}
		match, current, err = s.searchWithIndex(ctx, idx, identity.Key(value))
		<-idx.lock
	}
	return match, err
}

// searchWithIndex updates the in-memory attribute index idx, and uses it to find the only user
// whose attribute has the given value. The result current is false if idx has been dropped, and the
// caller must then retry with a new index. It collects the pending user changes before it opens a
// database view, so that the view includes them all.
func (s *Directory) searchWithIndex(ctx context.Context, idx *searchIndex, value string) (match identity.Identity, current bool, err error) {
	changed, current := s.indexes.takeChanges(idx)
	if !current {
		return match, false, nil
	}
	changesApplied := false
	err = s.leases.LocalView(func(v state.View) error {
		if err := idx.applyChanges(v, changed); err != nil {
			return err
		}
		changesApplied = true
		if err := idx.build(ctx, v); err != nil {
			return err
		}
		match, err = idx.search(v, value)
		return err
	})
	if !changesApplied {
		s.indexes.drop(idx)
	}
	return match, true, err
}

// applyChanges rereads the changed users and adds their current attribute values to the index.
// Outdated entries are not removed.
func (x *searchIndex) applyChanges(v state.View, changed map[string]struct{}) error {
	for key := range changed {
		user, err := readIdentity(v, []byte(key))
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
			return err
		}
		name := key[len(x.realmPrefix):]
		for _, value := range x.normalizedValues(user) {
			if !slices.Contains(x.candidates[xxhash.Sum64String(value)], name) {
				x.add(value, name)
			}
		}
	}
	return nil
}

// build scans the realm's users into the index, resuming where an interrupted scan stopped. It does
// nothing if the index is complete.
func (x *searchIndex) build(ctx context.Context, v state.View) error {
	if x.complete {
		return nil
	}
	err := v.Scan([]byte(x.realmPrefix), bytes.Clone(x.resumeKey), func(key, stored []byte) (bool, error) {
		if x.resumeKey = append(x.resumeKey[:0], key[len(x.realmPrefix):]...); ctx.Err() != nil {
			return false, identity.ErrUnavailable
		}
		user, err := record.DecodeIdentity(stored)
		for _, value := range x.normalizedValues(user) {
			x.add(value, string(x.resumeKey))
		}
		return true, err
	})
	x.complete, x.maxEntries = err == nil, 2*x.entries+maxIndexBacklog
	return err
}

// add records the user with the key name as a candidate for the normalized attribute value.
func (x *searchIndex) add(value, name string) {
	hash := xxhash.Sum64String(value)
	x.candidates[hash] = append(x.candidates[hash], name)
	x.entries++
}

// normalizedValues returns the user's values of the indexed attribute, normalized with identity.Key
// for comparison.
func (x *searchIndex) normalizedValues(user identity.Identity) (normalized []string) {
	for name, values := range user.Attributes {
		if strings.EqualFold(name, x.attribute) {
			for _, value := range values {
				normalized = append(normalized, identity.Key(value))
			}
		}
	}
	return normalized
}

// search returns the only user who has the normalized attribute value, verifying each candidate
// from the index against the store. It returns identity.ErrNotFound or identity.ErrAmbiguous if
// there is not exactly one.
func (x *searchIndex) search(v state.View, value string) (match identity.Identity, err error) {
	matchName := ""
	for _, name := range x.candidates[xxhash.Sum64String(value)] {
		user, err := readIdentity(v, []byte(x.realmPrefix+name))
		switch {
		case err != nil && !errors.Is(err, identity.ErrNotFound):
			return identity.Identity{}, err
		case name == matchName || !slices.Contains(x.normalizedValues(user), value):
		case matchName != "":
			return identity.Identity{}, identity.ErrAmbiguous
		default:
			match, matchName = user, name
		}
	}
	if matchName == "" {
		return match, identity.ErrNotFound
	}
	return match, nil
}

// searchPersistentIndex returns the only user who has the given value, for an attribute that is
// indexed in Badger. It returns identity.ErrNotFound or identity.ErrAmbiguous if there is not
// exactly one.
func searchPersistentIndex(v state.View, r realm.Name, attribute, value string) (identity.Identity, error) {
	names := map[string]bool{}
	if !strings.EqualFold(attribute, "mail") {
		key := record.IdentityKey(r, value)
		if _, ok, err := v.Get(key); err != nil {
			return identity.Identity{}, err
		} else if ok {
			names[identity.Key(value)] = true
		}
	}
	prefix := record.AttributePrefix(r, attribute, value)
	err := v.Keys(prefix, nil, func(key []byte) (bool, error) {
		names[string(key[len(prefix):])] = true
		return len(names) < 2, nil
	})
	if err != nil {
		return identity.Identity{}, err
	}
	if len(names) > 1 {
		return identity.Identity{}, identity.ErrAmbiguous
	}
	for name := range names {
		return readIdentity(v, record.IdentityKey(r, name))
	}
	return identity.Identity{}, identity.ErrNotFound
}
