package users

import (
	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// applyEdit applies edit to the named user on behalf of the caller. For changes to the caller's own
// account, the editor checks that the login is recent and strong enough (see api.Request.Actor).
func (c Config) applyEdit(r *api.Request, name string, edit account.Edit) (identity.Identity, error) {
	actor, err := r.Actor(name)
	if err != nil {
		return identity.Identity{}, err
	}
	actor.SelfService = actor.Authorize != nil
	if edit.Current != nil && actor.Authorize != nil { // knowing the current password substitutes for a recent login
		actor.Authorize = func(user identity.Identity, _ account.Changes) error {
			return r.RequireLogin(user, account.Requirement{Enrolled: r.ChangeRequirement().Strongest})
		}
	}
	return c.Editor.Apply(r.AuditContext(r.Context()), r.Realm, name, edit, actor)
}

// requireStrongestLogin returns an error if callers manage their own account without a recent login
// with its strongest authenticator. It protects actions that the editor does not check, such as
// deleting the account or removing a remembered device. Callers who manage another account need the
// required role instead.
func (c Config) requireStrongestLogin(r *api.Request, required realm.Role) error {
	name, role, err := authorizeTargetUser(r, required)
	if err != nil || role > realm.User {
		return err
	}
	user, err := c.Store.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	return r.RequireLogin(user, r.ChangeRequirement())
}

// requireRecentLogin returns an error unless the caller has logged in recently, with any
// authenticator.
func requireRecentLogin(r *api.Request) error {
	return r.RequireLogin(identity.Identity{}, account.Requirement{Since: r.ChangeRequirement().Since})
}
