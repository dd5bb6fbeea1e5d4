package api

import (
	"context"
	"errors"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Users knows the users of the embedded repository.
type Users interface {
	// Identity finds a user by a name that compares as identity.Key does, or returns
	// identity.ErrNotFound.
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
}

// UserCalled is the name of the user whom somebody calls so, who need not exist: the
// name itself, unless marks that nobody sees were pasted with it.
func UserCalled(ctx context.Context, all Users, in realm.Name, name string) (string, error) {
	plain := identity.StripInvisible(name)
	if plain == name {
		return plain, nil
	}
	found, err := all.Identity(ctx, in, name)
	if errors.Is(err, identity.ErrNotFound) {
		return plain, nil
	}
	return found.Name, err
}
