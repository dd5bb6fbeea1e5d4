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
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// The store indexes few attributes, and no release can add one: all members must make the same keys
// of a command. For any other a member makes an index of its own, in memory, when somebody first
// searches by it. That knows who may have a value; who has is read from the store.

const (
	maxIndexes = 256
	// maxBehind bounds the changes that an index has yet to look at, and the entries that it gains
	// beyond twice those that it began with. Then it is made anew.
	maxBehind = 1 << 16
)

// indexes are those that a member has in memory.
type indexes struct {
	mu  sync.Mutex
	all map[indexed]*index
}

type indexed struct {
	realm     string // as keys have it
	attribute string // in small letters
}

type index struct {
	indexed

	changed map[string]struct{} // keys of identities, guarded by indexes.mu

	turn          chan struct{}       // is had by who reads or writes what follows
	holders       map[uint64][]string // by the hash of a value: their keys without the realm
	next          []byte              // where reading the realm goes on
	whole         bool                // it was read to its end
	entries, most int
}

// changed notes that what is stored under the key of an identity is new.
func (x *indexes) changed(key []byte) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for of, one := range x.all {
		if len(key) < len(of.realm) || string(key[:len(of.realm)]) != of.realm {
			continue
		}
		if one.changed[string(key)] = struct{}{}; len(one.changed) > maxBehind {
			delete(x.all, of)
		}
	}
}

func (x *indexes) clear() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.all = nil
}

func (x *indexes) of(what indexed) *index {
	x.mu.Lock()
	defer x.mu.Unlock()
	if one, ok := x.all[what]; ok {
		return one
	}
	if x.all == nil || len(x.all) == maxIndexes {
		x.all = map[indexed]*index{}
	}
	one := &index{indexed: what, changed: map[string]struct{}{}, turn: make(chan struct{}, 1), holders: map[uint64][]string{}}
	x.all[what] = one
	return one
}

// news takes the keys of what has changed. It is false for an index that is told of nothing any more.
func (x *indexes) news(one *index) (map[string]struct{}, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if one.whole && one.entries > one.most && x.all[one.indexed] == one {
		delete(x.all, one.indexed)
	}
	changed := one.changed
	one.changed = map[string]struct{}{}
	return changed, x.all[one.indexed] == one
}

func (x *indexes) drop(one *index) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.all[one.indexed] == one {
		delete(x.all, one.indexed)
	}
}

// SearchIdentity returns the one identity that has a value of an attribute:
// identity.ErrNotFound for none, identity.ErrAmbiguous for several. Values
// compare without case. An identity's name counts as its uid, userName and
// _id. The first search by another attribute than these and mail reads the realm through; if ctx ends
// before, that is identity.ErrUnavailable, and the next one goes on from there.
func (s *Directory) SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (found identity.Identity, err error) {
	if len(value) > record.LongestName || len(attribute) > record.MaxName {
		return found, identity.ErrNotFound
	}
	if record.Indexed(attribute) {
		err = s.leases.ConsistentView(ctx, func(v state.View) error {
			found, err = searchStored(v, r, attribute, value)
			return err
		})
		return found, err
	}
	if err := s.leases.AwaitLease(ctx); err != nil {
		return found, err
	}
	for current := false; !current; {
		one := s.indexes.of(indexed{string(record.IdentitiesPrefix(r)), strings.ToLower(attribute)})
		select {
		case one.turn <- struct{}{}:
		case <-ctx.Done():
			return found, identity.ErrUnavailable
		}
		found, current, err = s.searchIn(ctx, one, identity.Key(value))
		<-one.turn
	}
	return found, err
}

// searchIn searches by an index, if that is a current one. Changes are told when they can be read, so
// a view from afterwards has them.
func (s *Directory) searchIn(ctx context.Context, one *index, value string) (found identity.Identity, current bool, err error) {
	changed, current := s.indexes.news(one)
	if !current {
		return found, false, nil
	}
	told := false
	err = s.leases.LocalView(func(v state.View) error {
		if err := one.learn(v, changed); err != nil {
			return err
		}
		told = true
		if err := one.fill(ctx, v); err != nil {
			return err
		}
		found, err = one.search(v, value)
		return err
	})
	if !told {
		s.indexes.drop(one)
	}
	return found, true, err
}

// learn looks at identities that have changed.
func (x *index) learn(v state.View, changed map[string]struct{}) error {
	for key := range changed {
		who, err := readIdentity(v, []byte(key))
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
			return err
		}
		name := key[len(x.realm):]
		for _, value := range x.values(who) {
			if !slices.Contains(x.holders[xxhash.Sum64String(value)], name) {
				x.add(value, name)
			}
		}
	}
	return nil
}

// fill reads what has not been read of the realm.
func (x *index) fill(ctx context.Context, v state.View) error {
	if x.whole {
		return nil
	}
	err := v.Scan([]byte(x.realm), bytes.Clone(x.next), func(key, stored []byte) (bool, error) {
		if x.next = append(x.next[:0], key[len(x.realm):]...); ctx.Err() != nil {
			return false, identity.ErrUnavailable
		}
		who, err := record.DecodeIdentity(stored)
		for _, value := range x.values(who) {
			x.add(value, string(x.next))
		}
		return true, err
	})
	x.whole, x.most = err == nil, 2*x.entries+maxBehind
	return err
}

func (x *index) add(value, name string) {
	at := xxhash.Sum64String(value)
	x.holders[at] = append(x.holders[at], name)
	x.entries++
}

// values are those that somebody has of the attribute, as they compare.
func (x *index) values(who identity.Identity) (all []string) {
	for name, values := range who.Attributes {
		if strings.EqualFold(name, x.attribute) {
			for _, value := range values {
				all = append(all, identity.Key(value))
			}
		}
	}
	return all
}

func (x *index) search(v state.View, value string) (found identity.Identity, err error) {
	holder := ""
	for _, name := range x.holders[xxhash.Sum64String(value)] {
		who, err := readIdentity(v, []byte(x.realm+name))
		switch {
		case err != nil && !errors.Is(err, identity.ErrNotFound):
			return identity.Identity{}, err
		case name == holder || !slices.Contains(x.values(who), value):
		case holder != "":
			return identity.Identity{}, identity.ErrAmbiguous
		default:
			found, holder = who, name
		}
	}
	if holder == "" {
		return found, identity.ErrNotFound
	}
	return found, nil
}

// searchStored searches by an attribute that the store indexes.
func searchStored(v state.View, r realm.Name, attribute, value string) (identity.Identity, error) {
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
