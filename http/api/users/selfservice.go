package users

import (
	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// apply edits a user on behalf of the request. The editor checks the caller's login for each change to
// the caller's own account: see api.Request.Actor.
func (c Config) apply(r *api.Request, name string, edit account.Edit) (identity.Identity, error) {
	by, err := r.Actor(name)
	if err != nil {
		return identity.Identity{}, err
	}
	by.SelfService = by.Authorize != nil
	if edit.Current != nil && by.Authorize != nil { // the current password is as good as a recent login
		by.Authorize = func(who identity.Identity, _ account.Changes) error {
			return r.RequireLogin(who, account.Requirement{Enrolled: r.ChangeRequirement().Strongest})
		}
	}
	return c.Editor.Apply(r.AuditContext(r.Context()), r.Realm, name, edit, by)
}

// requireStrongestLogin refuses callers who manage their own account without a recent login with its
// strongest authenticator. It covers what the editor does not see as a change: deleting the account,
// and removing a remembered device. Callers who manage another account need the role needs.
func (c Config) requireStrongestLogin(r *api.Request, needs realm.Role) error {
	name, as, err := subject(r, needs)
	if err != nil || as > realm.User {
		return err
	}
	who, err := c.Store.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	return r.RequireLogin(who, r.ChangeRequirement())
}

// requireRecentLogin refuses a caller who has not logged in recently, with any authenticator.
func requireRecentLogin(r *api.Request) error {
	return r.RequireLogin(identity.Identity{}, account.Requirement{Since: r.ChangeRequirement().Since})
}
