package api

import (
	"context"
	"errors"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Users looks up users in the embedded user store.
type Users interface {
	// Identity looks up a user by name, normalized with identity.Key. It returns
	// identity.ErrNotFound if there is no such user.
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
}

// ResolveUsername returns the username without invisible characters, which users may paste by
// accident. If an existing user's name does contain those characters, that name is returned
// instead. The result need not belong to an existing user.
func ResolveUsername(ctx context.Context, users Users, realmName realm.Name, name string) (string, error) {
	cleaned := identity.StripInvisible(name)
	if cleaned == name {
		return cleaned, nil
	}
	found, err := users.Identity(ctx, realmName, name)
	if errors.Is(err, identity.ErrNotFound) {
		return cleaned, nil
	}
	return found.Name, err
}
