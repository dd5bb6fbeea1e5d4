package cts

import (
	"context"

	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// hotIdentities is how many decoded identities are kept in memory.
const hotIdentities = 10_000

// Directory is the identities of a store: found by name or attribute, and changed one after
// the other, so that no change is lost.
type Directory struct {
	ground
	hot     *memory.Identities
	indexes indexes
}

// observe keeps what is in memory up to date with what was applied.
func (s *Directory) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.IdentityChanged:
		s.hot.Changed(e.Key)
		s.indexes.changed(e.Key)
	case record.Restoring, record.Restored:
		s.hot.Clear()
		s.indexes.clear()
	}
}

// Identity returns a stored identity, or identity.ErrNotFound.
func (s *Directory) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return identity.Identity{}, err
	}
	return s.identity(r, name)
}

// identity is Identity for whoever knows that this member is up to date.
func (s *Directory) identity(r realm.Name, name string) (found identity.Identity, err error) {
	key := record.IdentityKey(r, name)
	if known, ok := s.hot.Get(key); ok {
		return known, nil
	}
	generation := s.hot.Generation()
	err = s.leases.LocalView(func(v state.View) error {
		found, err = readIdentity(v, key)
		return err
	})
	if err == nil {
		s.hot.Fill(key, found, generation)
	}
	return found, err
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

// Identities lists a realm's identities in the order of identity.Key, beginning
// after a name; the empty name begins at the start.
func (s *Directory) Identities(ctx context.Context, r realm.Name, after string, limit int) (found []identity.Identity, err error) {
	prefix, last := record.IdentitiesPrefix(r), identity.Key(after)
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Scan(prefix, []byte(last), func(key, value []byte) (bool, error) {
			if len(found) >= limit {
				return false, nil
			}
			if string(key[len(prefix):]) == last {
				return true, nil
			}
			one, err := record.DecodeIdentity(value)
			if err == nil {
				found = append(found, one)
			}
			return true, err
		})
	})
	return found, err
}
