package userstore

import (
	"context"
	"errors"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// HashPassword returns the change that gives a user a new password.
func (e *Embedded) HashPassword(ctx context.Context, who identity.Identity, next identity.Secret) (identity.SetPassword, error) {
	hash, err := e.hashing.Make(ctx, next)
	change := identity.SetPassword{Hash: hash}
	if e.mark != nil && who.Hash != "" && who.Imported == (identity.Mark{}) && password.Outdated(who.Hash, e.hashing.Params()) {
		change.Imported = e.mark(who.Hash) // so that importing the same file again does not restore the old password
	}
	return change, err
}

// Create stores a new account. Its name is without marks that nobody sees, as is that of
// every new user.
func (e *Embedded) Create(ctx context.Context, who identity.Identity, secret identity.Secret) (identity.Identity, error) {
	found, err := e.Lookup(ctx, who.Realm, who.Name)
	if !errors.Is(err, identity.ErrNotFound) {
		return same(who, found, err)
	}
	who.Name = identity.Unmarked(who.Name)
	if err := identity.CheckName(who.Name); err != nil {
		return identity.Identity{}, err
	}
	if secret != "" {
		if who.Hash, err = e.hashing.Make(ctx, secret); err != nil {
			return identity.Identity{}, err
		}
	}
	if err := e.users.PutIdentity(ctx, who, true); err != nil {
		found, missing := e.Lookup(ctx, who.Realm, who.Name)
		if missing != nil {
			return identity.Identity{}, err
		}
		return same(who, found, nil)
	}
	return who, nil
}

// same is the account that was found where who is to be stored, if it is who.
func same(who, found identity.Identity, err error) (identity.Identity, error) {
	switch {
	case err != nil:
		return identity.Identity{}, err
	case found.Account() == "" || found.Account() != who.Account():
		return identity.Identity{}, identity.ErrTaken
	}
	return found, nil
}
