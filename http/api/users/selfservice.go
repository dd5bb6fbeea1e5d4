package users

import (
	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// applyEdit changes the named user's account on behalf of the caller and returns the updated user.
// Callers who change their own security settings need a login that is recent and strong enough.
func (c Config) applyEdit(r *api.Request, name string, edit account.Edit) (identity.Identity, error) {
	actor, err := r.Actor(name)
	if err != nil {
		return identity.Identity{}, err
	}
	actor.SelfService = actor.Session != session.ID{}
	if edit.Current != nil && actor.SelfService { // knowing the current password substitutes for a recent login
		actor.Authorize = func(user identity.Identity, _ account.Changes) error {
			return r.RequireLogin(user, account.Requirement{Enrolled: r.ChangeRequirement(user).Strongest})
		}
	}
	return c.Service.Apply(r.AuditContext(r.Context()), r.Realm, name, edit, actor)
}

// requireStrongestLogin authorizes a sensitive action on the user in the request path, such as
// deleting the account or removing a remembered device, which account.Editor does not check itself.
// The account's owner needs a recent login with the account's strongest authenticator. Any other
// caller needs the given role.
func (c Config) requireStrongestLogin(r *api.Request, required realm.Role) error {
	name, role, err := authorizeTargetUser(r, required)
	if err != nil || role > realm.User {
		return err
	}
	user, err := c.Service.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	return r.RequireLogin(user, r.ChangeRequirement(user))
}

// revokeSessions revokes all of a user's sessions and tokens, except the caller's session.
func (c Config) revokeSessions(r *api.Request, name string) error {
	actor, err := r.Actor(name)
	if err != nil {
		return err
	}
	return c.Service.Editor.RevokeAll(r.AuditContext(r.Context()), r.Realm, name, actor)
}
