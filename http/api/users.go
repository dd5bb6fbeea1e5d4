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

// FindAccountName returns the username of the account that name identifies, which is the name that
// sessions and grants carry. An LDAP directory also finds users by other login names, such as
// CORP\bob. If there is no such account, or on an error, it returns name.
func FindAccountName(ctx context.Context, users Users, realmName realm.Name, name string) (string, error) {
	found, err := users.Identity(ctx, realmName, name)
	switch {
	case errors.Is(err, identity.ErrNotFound):
		return name, nil
	case err != nil:
		return name, err
	}
	return found.Name, nil
}
