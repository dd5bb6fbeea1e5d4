package cts

import (
	"context"
	"sync/atomic"

	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// identityCacheSize is the maximum number of decoded identities that are cached in memory.
const identityCacheSize = 10_000

// Directory stores identities (users) and finds them by name or attribute. Changes to one identity
// are serialized, so that no update is lost.
type Directory struct {
	storeDeps
	cache   *memory.ReadCache[identity.Identity]
	indexes searchIndexes
	// groups and names are replaced when all data is replaced. indexesDue signals that they must be built.
	groups     atomic.Pointer[groupIndex]
	names      atomic.Pointer[nameIndex]
	indexesDue chan struct{}
}

func newDirectory(deps storeDeps) *Directory {
	s := &Directory{storeDeps: deps, cache: memory.NewReadCache[identity.Identity](identityCacheSize), indexesDue: make(chan struct{}, 1)}
	s.resetUserIndexes()
	return s
}

// observe keeps the user cache and the search indexes in sync with the database. effect describes
// one change made by an applied raft log entry.
func (s *Directory) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.IdentityChanged:
		s.cache.Invalidate(e.Key)
		s.indexes.markChanged(e.Key)
	case record.GroupsChanged:
		s.groups.Load().update(e)
	case record.NamesChanged:
		s.names.Load().update(e)
	case record.RestoreStarted, record.RestoreCompleted:
		s.resetUserIndexes()
		s.cache.Clear()
		s.indexes.clear()
	}
}

// Identity returns the named user in realm r, or identity.ErrNotFound.
func (s *Directory) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return identity.Identity{}, err
	}
	return s.loadIdentity(r, name)
}

// loadIdentity returns a user from the cache or from Badger without checking the read lease. The
// caller must know that this member is up to date.
func (s *Directory) loadIdentity(r realm.Name, name string) (user identity.Identity, err error) {
	key := record.IdentityKey(r, name)
	if cached, ok := s.cache.Get(key); ok {
		return cached, nil
	}
	generation := s.cache.Generation()
	err = s.leases.LocalView(func(v state.View) error {
		user, err = readIdentity(v, key)
		return err
	})
	if err == nil {
		s.cache.Fill(key, user, generation)
	}
	return user, err
}

func readIdentity(v state.View, key []byte) (identity.Identity, error) {
	value, ok, err := v.Get(key)
	if err != nil {
		return identity.Identity{}, err
	}
	if !ok {
		return identity.Identity{}, identity.ErrNotFound
	}
	return record.DecodeIdentity(value)
}

// Identities returns one page of up to limit users of realm r, sorted by normalized username
// (identity.Key). Pass the last username of the previous page as the parameter after, or "" for the
// first page.
func (s *Directory) Identities(ctx context.Context, r realm.Name, after string, limit int) (users []identity.Identity, err error) {
	prefix, afterKey := record.IdentitiesPrefix(r), identity.Key(after)
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Scan(prefix, []byte(afterKey), func(key, value []byte) (bool, error) {
			if len(users) >= limit {
				return false, nil
			}
			if string(key[len(prefix):]) == afterKey {
				return true, nil
			}
			user, err := record.DecodeIdentity(value)
			if err == nil {
				users = append(users, user)
			}
			return true, err
		})
	})
	return users, err
}

// IdentitiesByEmail is like Identities, but returns only the users who have the email address,
// compared by identity.Key. Its cost does not depend on the number of other users.
func (s *Directory) IdentitiesByEmail(ctx context.Context, r realm.Name, address, after string, limit int) (users []identity.Identity, err error) {
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return visitByEmail(v, r, address, identity.Key(after), func(user identity.Identity) bool {
			if len(users) < limit {
				users = append(users, user)
			}
			return len(users) < limit
		})
	})
	return users, err
}

// visitByEmail calls visit, until it returns false, for each user of realm r who has the email
// address and whose normalized name sorts after afterKey.
func visitByEmail(v state.View, r realm.Name, address, afterKey string, visit func(identity.Identity) bool) error {
	if len(address) > record.MaxNameBytes {
		return nil
	}
	prefix := record.AttributePrefix(r, identity.AttributeEmail, address)
	return v.Keys(prefix, []byte(afterKey+"\x00"), func(key []byte) (bool, error) {
		user, err := readIdentity(v, append(record.IdentitiesPrefix(r), key[len(prefix):]...))
		has, _ := user.HasEmail(address) // the index does not distinguish all domains
		return err == nil && (!has || visit(user)), err
	})
}
