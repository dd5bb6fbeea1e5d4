package account

import (
	"context"
	"errors"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Finder is the part of identity.Repository that finds accounts.
type Finder interface {
	Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error)
}

// Resolve returns the account for what a user entered to log in: the account with that name, or else
// the one with that email address, in which case byEmail is true. For text in the form of an address
// it always makes both queries, so that its duration does not reveal which one matched.
func Resolve(ctx context.Context, users Finder, r realm.Name, entered string) (user identity.Identity, byEmail bool, err error) {
	user, err = users.Lookup(ctx, r, entered)
	if !identity.MayBeEmail(entered) || err != nil && !errors.Is(err, identity.ErrNotFound) {
		return user, false, err
	}
	owner, searchErr := users.Search(ctx, r, identity.AttributeEmail, entered)
	if err == nil {
		return user, false, nil
	}
	return owner, searchErr == nil, searchErr
}
