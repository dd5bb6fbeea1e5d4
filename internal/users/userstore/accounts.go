package userstore

import (
	"context"
	"errors"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// HashPassword hashes a user's new password and returns the change that sets it. The caller must
// store the change.
func (e *Embedded) HashPassword(ctx context.Context, user identity.Identity, newPassword identity.Secret) (identity.SetPassword, error) {
	hash, err := e.hashPool.Hash(ctx, newPassword)
	change := identity.SetPassword{Hash: hash}
	if e.digestImportedHash != nil && user.Hash != "" && user.ImportedHash == (identity.Digest{}) && password.NeedsRehash(user.Hash, e.hashPool.Params()) {
		change.Imported = e.digestImportedHash(user.Hash) // so that importing the same file again does not restore the old password
	}
	return change, err
}

// Create stores a new account, after removing invisible characters from its name. It is idempotent
// for the same account ID, and returns identity.ErrNameTaken if another account has the name.
func (e *Embedded) Create(ctx context.Context, user identity.Identity, secret identity.Secret) (identity.Identity, error) {
	found, err := e.Lookup(ctx, user.Realm, user.Name)
	if !errors.Is(err, identity.ErrNotFound) {
		return requireSameAccount(user, found, err)
	}
	user.Name = identity.StripInvisible(user.Name)
	if err := identity.CheckName(user.Name); err != nil {
		return identity.Identity{}, err
	}
	if err := e.checkNameIsNoEmail(ctx, user); err != nil {
		return identity.Identity{}, err
	}
	if secret != "" {
		if user.Hash, err = e.hashPool.Hash(ctx, secret); err != nil {
			return identity.Identity{}, err
		}
	}
	if err := e.users.PutIdentity(ctx, user, true); err != nil {
		found, lookupErr := e.Lookup(ctx, user.Realm, user.Name)
		if lookupErr != nil {
			return identity.Identity{}, err
		}
		return requireSameAccount(user, found, nil)
	}
	return user, nil
}

// requireSameAccount handles a username that already exists when the account user is created. found
// and err are the results of looking up that name. It returns the existing account if it has the
// same account ID, which means that the creation is being retried. Otherwise it returns
// identity.ErrNameTaken, or err if the lookup failed.
func requireSameAccount(user, found identity.Identity, err error) (identity.Identity, error) {
	switch {
	case err != nil:
		return identity.Identity{}, err
	case found.AccountID() == "" || found.AccountID() != user.AccountID():
		return identity.Identity{}, identity.ErrNameTaken
	}
	return found, nil
}
