package users

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// readUserBody decodes and validates the user in the request body.
func readUserBody(r *api.Request) (wire.User, error) {
	body, err := r.Body()
	if err != nil {
		return wire.User{}, err
	}
	var u wire.User
	if err := u.UnmarshalJSON(body); err != nil {
		return u, err
	}
	return u, validateUser(u)
}

// validateUser checks the status, attributes and field combinations of a submitted user. It does
// not check the username or the password policy.
func validateUser(u wire.User) error {
	switch {
	case u.Password != "" && u.Hash != "":
		return api.BadRequest("Send either userpassword or _hash, not both")
	case u.Status != "" && u.Status != string(identity.Active) && u.Status != string(identity.Inactive):
		return api.InvalidAttribute("inetUserStatus", "must be Active or Inactive")
	case len(u.Attributes) > maxAttributes:
		return api.BadRequest("Too many attributes")
	}
	for _, rule := range [...]struct {
		name   string
		values []string
	}{{identity.AttributeReset, []string{"TRUE", "FALSE"}}, {identity.AttributeRole, []string{realm.Support.String(), realm.Reader.String()}}} {
		for name, values := range u.Attributes {
			if !strings.EqualFold(name, rule.name) {
				continue
			}
			known := func(value string) bool {
				return slices.ContainsFunc(rule.values, func(candidate string) bool { return strings.EqualFold(candidate, value) })
			}
			if name != rule.name || len(values) > 1 || len(values) == 1 && !known(values[0]) {
				return api.InvalidAttribute(rule.name, "must be "+strings.Join(rule.values, " or ")+", and the attribute name is case-sensitive")
			}
		}
	}
	return nil
}

// passwordHash returns the hash to store for the password or precomputed hash in u, or "" if u has
// neither. The realm's password policy can be enforced only for a plaintext password.
func (c Config) passwordHash(ctx context.Context, r *api.Request, name string, u wire.User) (identity.Hash, error) {
	if u.Hash != "" {
		return password.Canonical(identity.Hash(u.Hash))
	}
	if u.Password == "" {
		return "", nil
	}
	if err := identity.CheckNewPassword(identity.Secret(u.Password), name, r.Settings.Passwords); err != nil {
		return "", err
	}
	return c.Service.Hash(ctx, identity.Secret(u.Password))
}

// newIdentity validates a submitted user and builds the identity to store, with its password
// hashed. A role or a chosen ID requires a recent login.
func (c Config) newIdentity(ctx context.Context, r *api.Request, u wire.User) (identity.Identity, error) {
	name, err := api.ResolveUsername(ctx, c.Service, r.Realm, u.Name)
	if err != nil {
		return identity.Identity{}, err
	}
	if err := identity.CheckName(name); err != nil {
		return identity.Identity{}, err
	}
	hash, err := c.passwordHash(ctx, r, name, u)
	if err != nil {
		return identity.Identity{}, err
	}
	id, err := extractID(&u)
	if err != nil {
		return identity.Identity{}, err
	}
	maps.DeleteFunc(u.Attributes, func(_ string, values []string) bool { return len(values) == 0 }) // an empty list means "no such attribute", as it does in an update
	user := identity.Identity{Realm: r.Realm, Name: name, Attributes: u.Attributes, Hash: hash, Status: identity.Status(u.Status)}
	user.Status = cmp.Or(user.Status, identity.Active)
	if id != "" {
		if err := identity.CheckID(id); err != nil {
			return identity.Identity{}, api.InvalidAttribute(identity.AttributeID, err.Error())
		}
		user = user.WithID(id, r.Now)
	}
	user = user.WithAdmin(u.Admin != nil && *u.Admin)
	if user.Role(r.Settings.Roles) > realm.User || id != "" { // with the ID of a deleted user, applications take the account for that user's
		return user, r.RequireRecentLogin() //nolint:contextcheck // it uses the request's context
	}
	return user, nil
}

// createUser creates the user in the request body, and returns 409 if the name is taken.
func (c Config) createUser(r *api.Request) error {
	u, err := readUserBody(r)
	if err != nil {
		return err
	}
	user, err := c.newIdentity(r.Context(), r, u)
	if err != nil {
		return err
	}
	if err := c.commitCreation(r, account.Creation(user, r.PlainActor()), u.Name); err != nil {
		return err
	}
	return c.writeCreatedUser(r, user.Name, u.Name)
}

// commitCreation stores a new user, and returns 409 if the name is taken.
func (c Config) commitCreation(r *api.Request, w account.Write, requestedName string) error {
	if err := c.newUniquenessChecker(r).checkNew(r.Context(), w.After); err != nil {
		return err
	}
	w.CreateGroups = r.Query.Get("createGroups") == "true"
	_, err := c.Service.Commit(r.Context(), w)
	if errors.Is(err, identity.ErrNameTaken) {
		return service.Taken(wire.FieldUsername, "Identity "+requestedName+" already exists")
	}
	return err
}

// writeCreatedUser responds with a new user as read back from the store, which includes its
// generated ID.
func (c Config) writeCreatedUser(r *api.Request, name, location string) error {
	stored, err := c.Service.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	return writeUser(r, stored, true, location)
}

// putUser handles PUT of a user. For an existing user, it changes only the fields in the body. A
// missing user is created unless the request has If-Match.
func (c Config) putUser(r *api.Request) error {
	u, bodyErr := readUserBody(r)
	name, role, err := authorizeTargetUser(r, roleRequiredForUpdate(r, u))
	if err != nil {
		return err
	}
	precondition, err := api.ParsePrecondition(r)
	switch {
	case err != nil || bodyErr != nil:
		return cmp.Or(err, bodyErr)
	case role == realm.User:
		return c.updateOwnProfile(r, func(identity.Identity) (wire.User, error) { return u, nil })
	case role == realm.Support:
		return c.updateAsSupport(r, name, u, precondition)
	}
	stored, err := c.Service.Identity(r.Context(), r.Realm, api.ResourceName(r))
	switch {
	case errors.Is(err, identity.ErrNotFound) && precondition.IfMatch == "":
		u.Name = api.ResourceName(r)
		user, err := c.newIdentity(r.Context(), r, u)
		if err != nil {
			return err
		}
		created, err := c.newUniquenessChecker(r).create(r.Context(), user, r.PlainActor())
		if err != nil {
			return err
		}
		if !created {
			return realm.ErrConflict
		}
		return c.writeCreatedUser(r, user.Name, "")
	case err != nil:
		return err
	case !api.MatchesRevision(precondition, toWireUser(r, stored).Rev):
		return realm.ErrConflict
	}
	if stored, err = c.updateUser(r, stored, u, precondition.IfMatch != "" && precondition.IfMatch != "*"); err != nil {
		return err
	}
	return writeUser(r, stored, false, "")
}

// updateUser applies the fields set in u to the stored user and returns the result. If conditional
// is true, the write fails with realm.ErrConflict if the user has changed since stored was read.
func (c Config) updateUser(r *api.Request, stored identity.Identity, u wire.User, conditional bool) (identity.Identity, error) {
	edit := account.Edit{NameFollowsEmail: r.Settings.NameFollowsEmail()}
	if u.Password != "" {
		if err := identity.CheckNewPassword(identity.Secret(u.Password), stored.Name, r.Settings.Passwords); err != nil {
			return stored, err
		}
		edit.Password, u.Password = identity.Secret(u.Password), ""
	}
	var err error
	if edit.Change, err = c.buildChange(r.Context(), r, c.newUniquenessChecker(r), stored, u); err != nil {
		return stored, err
	}
	if edit.Change.Admin != nil && stored.InDirectory {
		return stored, api.InvalidAttribute("_admin", "LDAP users become administrators through a group; set roles.administrators")
	}
	demoted := u.Admin != nil && !*u.Admin
	if edit.Change.Admin != nil && !demoted || conditional {
		edit.Change = edit.Change.IfUnchanged(stored, r.Now)
	}
	callerSess, err := callerSession(r)
	if err != nil {
		return stored, err
	}
	actor, err := r.Actor(stored.Name)
	if err != nil {
		return stored, err
	}
	if demoted { // sessions record administrator status, so a demotion must revoke them
		edit.Revoke, actor.Session = true, session.ID{}
	}
	if edit.Password == "" && len(edit.Change.Changes()) == 0 && edit.Change.Admin == nil && !demoted {
		return stored, nil
	}
	name := stored.Name
	if stored, err = c.Service.Apply(r.AuditContext(r.Context()), r.Realm, name, edit, actor); err != nil {
		return stored, err
	}
	if (edit.Password != "" || edit.Change.Hash != "") && !actor.KeepSessions && !demoted && stored.Status != identity.Inactive && stored.Name == name {
		_, err = c.renewSession(r, callerSess, stored.Name)
	}
	return stored, err
}

// buildChange converts the submitted user u to a change of the stored user. It rejects a different
// user ID, and identity provider links that belong to another user.
func (c Config) buildChange(ctx context.Context, r *api.Request, unique *uniquenessChecker, stored identity.Identity, u wire.User) (edit identity.CompareAndSet, err error) {
	id, err := extractID(&u)
	if err != nil {
		return edit, err
	}
	if id != "" && !strings.EqualFold(id, stored.StableID()) {
		return edit, errIDChange
	}
	if err := unique.check(ctx, stored, identity.Identity{Attributes: u.Attributes}); err != nil {
		return edit, err
	}
	hash, err := c.passwordHash(ctx, r, stored.Name, u)
	edit = identity.CompareAndSet{Hash: hash, Attributes: u.Attributes, Status: identity.Status(u.Status)}
	if u.Admin != nil && *u.Admin != stored.IsAdmin() {
		edit.Admin = u.Admin
	}
	return edit, err
}

// deleteUser deletes a user and ends the user's sessions.
func (c Config) deleteUser(r *api.Request) error {
	name, role, err := authorizeTargetUser(r, realm.Administrator)
	if err != nil {
		return err
	}
	if role == realm.User {
		if !r.Settings.Account.Deletable {
			return api.Error{Status: http.StatusForbidden, Message: "Only an administrator can delete this account"}
		}
		if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
			return err
		}
	}
	stored, err := c.deleteAccount(r, name)
	if err != nil {
		return redactConflict(err, role)
	}
	if _, source := r.Token(); role == realm.User && source == api.InCookie {
		r.ClearCookies()
	}
	resp, err := api.WithMeta(json.RawMessage(`{"success":"true"}`), stored.Name, toWireUser(r, stored).Rev, nil)
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], resp...))
}

// deleteAccount deletes the named user if the request's precondition holds, and returns that user. Without
// one, the deletion is unconditional, so that users cannot prevent it by editing their profile.
func (c Config) deleteAccount(r *api.Request, name string) (identity.Identity, error) {
	ctx, actor := r.AuditContext(r.Context()), r.PlainActor()
	stored, err := c.Service.Identity(ctx, r.Realm, name)
	if errors.Is(err, identity.ErrNotFound) { // an interrupted deletion by release 0.4.0 may have left sessions
		cutoff := account.Deletion(identity.Identity{Realm: r.Realm, Name: name}, actor, r.Now).Cutoff
		_, cutoffErr := c.Service.Commit(ctx, account.Write{Cutoff: cutoff})
		return stored, cmp.Or(cutoffErr, err)
	}
	precondition, preconditionErr := api.ParsePrecondition(r)
	if err := cmp.Or(err, preconditionErr); err != nil {
		return stored, err
	}
	if !api.MatchesRevision(precondition, toWireUser(r, stored).Rev) {
		return stored, realm.ErrConflict
	}
	deletion := account.Deletion(stored, actor, r.Now)
	if precondition.IfMatch == "" || precondition.IfMatch == "*" {
		deletion.User.IfUnchanged = nil
	}
	_, err = c.Service.Commit(ctx, deletion)
	return stored, err
}
