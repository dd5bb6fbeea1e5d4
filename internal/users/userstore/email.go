package userstore

import (
	"context"
	"errors"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// findEmailOwner returns the account that an email address identifies, by the rule of
// identity.EmailOwner.
func (e *Embedded) findEmailOwner(ctx context.Context, r realm.Name, address string) (identity.Identity, error) {
	const pageSize = 2 * identity.MaxSharedEmailAccounts
	owner := identity.EmailOwner{Address: address}
	for after, more := "", true; more; {
		page, err := e.users.IdentitiesByEmail(ctx, r, address, after, pageSize)
		if err != nil {
			return identity.Identity{}, err
		}
		for _, user := range page {
			after, more = user.Name, owner.Consider(user)
		}
		more = more && len(page) == pageSize
	}
	user, err := owner.Result()
	if stripped := identity.StripInvisible(address); stripped != address && errors.Is(err, identity.ErrNotFound) {
		return e.findEmailOwner(ctx, r, stripped)
	}
	return user, err
}

// checkNameIsNoEmail returns identity.ErrNameTaken if the name of a new account is another account's
// verified email address. At login, a username takes precedence over an email address, so such an
// account would block the address's owner, also in a realm that allows shared addresses.
func (e *Embedded) checkNameIsNoEmail(ctx context.Context, user identity.Identity) error {
	if !identity.MayBeEmail(user.Name) {
		return nil
	}
	owner, err := e.findEmailOwner(ctx, user.Realm, user.Name)
	if shared, ok := errors.AsType[*identity.SharedEmailError](err); ok {
		owner, err = shared.Accounts[0], nil
	}
	if _, verified := owner.HasEmail(user.Name); verified && owner.AccountID() != user.AccountID() {
		return identity.ErrNameTaken
	}
	if errors.Is(err, identity.ErrNotFound) {
		return nil
	}
	return err
}
