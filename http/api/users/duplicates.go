package users

import (
	"context"
	"errors"
	"slices"

	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Limits on the report of duplicate email addresses.
const (
	maxDuplicateAddresses = 1000
	maxDuplicateUsers     = 100 // users per address
)

// listDuplicateEmails responds with the email addresses that several users of the realm share.
func (c Config) listDuplicateEmails(r *api.Request) error {
	addresses, err := c.Service.DuplicateEmails(r.Context(), r.Realm, maxDuplicateAddresses+1)
	if err != nil {
		return err
	}
	report := wire.DuplicateEmails{Result: []wire.DuplicateEmail{}, Truncated: len(addresses) > maxDuplicateAddresses}
	for _, address := range addresses[:min(len(addresses), maxDuplicateAddresses)] {
		users, err := usersWithEmail(r.Context(), c.Service, r.Realm, address)
		if err != nil {
			return err
		}
		duplicate := wire.DuplicateEmail{Email: address}
		for _, user := range users {
			has, verified := user.HasEmail(address)
			duplicate.Users = append(duplicate.Users, wire.DuplicateUser{
				Name: user.Name, Active: user.Status != identity.Inactive, Unverified: has && !verified, NameOnly: !has,
			})
		}
		report.Result = append(report.Result, duplicate)
	}
	return api.WriteJSON(r, report)
}

// usersWithEmail returns the users who have the address as an email address or as a name.
func usersWithEmail(ctx context.Context, store *users.Service, r realm.Name, address string) ([]identity.Identity, error) {
	users, err := store.Candidates(ctx, r, filter.AnyOf{
		&filter.Comparison{Attribute: identity.AttributeEmail, Op: "eq", Value: address},
		&filter.Comparison{Attribute: "username", Op: "eq", Value: address},
	}, "", maxDuplicateUsers)
	return slices.DeleteFunc(users, func(user identity.Identity) bool {
		has, _ := user.HasEmail(address)
		return !has && !identity.SameName(user.Name, address)
	}), err
}

// redactEmailConflict hides who has an email address from callers who may not read other users.
func redactEmailConflict(err error, role realm.Role) error {
	if role == realm.User && errors.Is(err, identity.ErrEmailTaken) {
		return &api.ConflictError{Reason: "This email address is already in use: enter another address"}
	}
	return err
}
