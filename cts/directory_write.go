package cts

import (
	"context"

	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// PutIdentity creates or replaces a user, whose account ID the caller has generated. If createOnly is
// set and the user exists, it returns ErrExists. As with all writes of users, the change is visible on
// every member after a successful call, and it fails with identity.ErrEmailTaken if it violates
// Config.UniqueEmail.
func (s *Directory) PutIdentity(ctx context.Context, user identity.Identity, createOnly bool) error {
	_, err := s.actor.Write(ctx, record.StoreIdentity{Identity: user, CreateOnly: createOnly})
	return err
}

// UpdateIdentity applies change to a stored user and returns the updated user. Changes to one user
// are serialized, so none is lost. A change of type identity.Once has an idempotency key, so it can
// be retried on any member and is applied only once. The key is retained for one to two minutes
// beyond Once.Until. A change of type identity.CompareAndSet fails with realm.ErrConflict if the
// user has changed since the caller read it.
func (s *Directory) UpdateIdentity(ctx context.Context, r realm.Name, name string, change identity.Change) (identity.Identity, error) {
	result, err := s.actor.Write(ctx, record.UpdateIdentity{Realm: r, Name: name, Change: change})
	if err != nil {
		return identity.Identity{}, err
	}
	return *result.Identity, nil
}

// DeleteIdentity deletes the named user in realm r, or returns identity.ErrNotFound. It leaves the
// user's sessions alone, so accounts are deleted by Store.Commit.
func (s *Directory) DeleteIdentity(ctx context.Context, r realm.Name, name string) error {
	_, err := s.actor.Write(ctx, record.DeleteIdentity{Realm: r, Name: name})
	return err
}
