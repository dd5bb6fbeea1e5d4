package cts

import (
	"context"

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
}

// observe keeps the user cache and the search indexes in sync with the database. effect describes
// one change made by an applied raft log entry.
func (s *Directory) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.IdentityChanged:
		s.cache.Invalidate(e.Key)
		s.indexes.markChanged(e.Key)
	case record.RestoreStarted, record.RestoreCompleted:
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
