// Package userstoretest provides in-memory stores for tests that use package userstore.
package userstoretest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Users is an in-memory userstore.Users. It has one set of users for all realms.
type Users struct {
	// Err, if set, is returned by Identity, UpdateIdentity and PutIdentity.
	Err error
	// BeforeWrite, if set, runs before each write to simulate a concurrent request.
	BeforeWrite func()
	// Lookups counts the calls of Identity.
	Lookups int
	// LastUpdate is the most recent change that was passed to UpdateIdentity.
	LastUpdate identity.Change

	mu                sync.Mutex
	byKey             map[string]identity.Identity
	idempotentResults map[identity.Digest][]byte // results of applied changes, by idempotency key
}

// New returns a store that contains the given users.
func New(users ...identity.Identity) *Users {
	u := &Users{byKey: map[string]identity.Identity{}, idempotentResults: map[identity.Digest][]byte{}}
	for _, i := range users {
		u.byKey[identity.Key(i.Name)] = i
	}
	return u
}

// storeKey returns the map key for an identity. Records in identity.PseudoRealm, which track login
// attempts for unknown user names, get keys that cannot collide with those of users.
func storeKey(r realm.Name, name string) string {
	if r == identity.PseudoRealm {
		return identity.Key(name) + " " // no user's key ends with a space
	}
	return identity.Key(name)
}

// Identity returns the user with the given name, regardless of realm, or identity.ErrNotFound. It
// counts the call in u.Lookups, and fails with u.Err if that is set.
func (u *Users) Identity(_ context.Context, r realm.Name, name string) (identity.Identity, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.Lookups++
	if u.Err != nil {
		return identity.Identity{}, u.Err
	}
	i, ok := u.byKey[storeKey(r, name)]
	if !ok {
		return identity.Identity{}, identity.ErrNotFound
	}
	return i, nil
}

// SearchIdentity returns any one user whose attribute has exactly the value, or
// identity.ErrNotFound. Unlike the real store, it ignores the realm and does not report multiple
// matches.
func (u *Users) SearchIdentity(_ context.Context, _ realm.Name, attribute, value string) (identity.Identity, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, i := range u.byKey {
		if slices.Contains(i.Attributes[attribute], value) {
			return i, nil
		}
	}
	return identity.Identity{}, identity.ErrNotFound
}

// IdentitiesByEmail returns a page of the users who have the email address, regardless of realm.
func (u *Users) IdentitiesByEmail(_ context.Context, _ realm.Name, address, after string, limit int) (page []identity.Identity, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(u.byKey)) {
		if has, _ := u.byKey[key].HasEmail(address); has && key > identity.Key(after) && len(page) < limit {
			page = append(page, u.byKey[key])
		}
	}
	return page, nil
}

// UpdateIdentity applies a change to a stored user and returns the result. Like the real store, it
// honors idempotency keys and rejects a stale identity.CompareAndSet. It first calls u.BeforeWrite
// and fails with u.Err, if those are set.
func (u *Users) UpdateIdentity(_ context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	if u.BeforeWrite != nil {
		u.BeforeWrite()
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.Err != nil {
		return identity.Identity{}, u.Err
	}
	key := storeKey(r, name)
	i, ok := u.byKey[key]
	if !ok && r != identity.PseudoRealm {
		return identity.Identity{}, identity.ErrNotFound
	}
	if !ok {
		i = identity.Identity{Realm: r, Name: name}
	}
	u.LastUpdate = c
	once, hasKey := c.(identity.Once)
	if result, applied := u.idempotentResults[once.Key]; hasKey && applied {
		if recalled, ok := once.Replay(i, result); ok {
			return recalled, nil
		}
	}
	if matched, isConditional := c.(identity.CompareAndSet); isConditional && !matched.Matches(i) {
		return identity.Identity{}, realm.ErrConflict
	}
	i = identity.Apply(i, c)
	if result, ok := once.RecordResult(i); hasKey && ok {
		u.idempotentResults[once.Key] = result
	}
	delete(u.byKey, key)
	u.byKey[storeKey(r, i.Name)] = i
	return i, nil
}

// PutIdentity stores a user, after calling u.BeforeWrite if that is set. With createOnly, it fails
// if the name exists. Otherwise it stores the user and returns u.Err, which simulates a write that
// fails but takes effect.
func (u *Users) PutIdentity(_ context.Context, i identity.Identity, createOnly bool) error {
	if u.BeforeWrite != nil {
		u.BeforeWrite()
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if _, exists := u.byKey[identity.Key(i.Name)]; exists && createOnly {
		return errors.New("it exists")
	}
	u.byKey[storeKey(i.Realm, i.Name)] = i
	return u.Err
}

// Set stores a user, replacing any user of the same name.
func (u *Users) Set(i identity.Identity) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.byKey[identity.Key(i.Name)] = i
}

// Hash returns the stored password hash of a user.
func (u *Users) Hash(name string) identity.Hash {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.byKey[name].Hash
}

// Directory simulates an LDAP directory: it rejects updates of counters and of the lockout state.
type Directory struct {
	identity.Repository
	identity.DirectoryPasswords
}

// Update simulates an LDAP directory, which cannot store counters or lockout state. It applies only
// identity.CompareAndSet changes, and returns identity.ErrReadOnly for all others.
func (d Directory) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	if _, isConditional := c.(identity.CompareAndSet); !isConditional {
		return identity.Identity{}, identity.ErrReadOnly
	}
	return d.Repository.Update(ctx, r, name, c)
}
