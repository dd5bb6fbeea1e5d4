package users

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/service"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// request returns the service's operations on behalf of the caller of r.
func (c Config) request(r *api.Request) *users.Request {
	return &users.Request{Service: c.Service, Realm: r.Realm, Settings: r.Settings, Now: r.Now, Caller: r}
}

// readUserBody decodes and validates the user in the request body.
func readUserBody(r *api.Request) (wire.User, error) {
	body, err := r.Body()
	if err != nil {
		return wire.User{}, err
	}
	return users.Decode(body)
}

// createUser creates the user in the request body, and returns 409 if the name is taken.
func (c Config) createUser(r *api.Request) error {
	u, err := readUserBody(r)
	if err != nil {
		return err
	}
	user, err := c.request(r).NewUser(r.Context(), u)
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
	w.CreateGroups = r.Query.Get("createGroups") == "true"
	err := c.request(r).Create(r.Context(), w)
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
		request := c.request(r)
		user, err := request.NewUser(r.Context(), u)
		if err == nil {
			err = request.Create(r.Context(), account.Creation(user, r.PlainActor()))
		}
		if errors.Is(err, identity.ErrNameTaken) {
			return realm.ErrConflict
		} else if err != nil {
			return err
		}
		return c.writeCreatedUser(r, user.Name, "")
	case err != nil:
		return err
	case !api.MatchesRevision(precondition, toWireUser(r, stored).Rev):
		return realm.ErrConflict
	}
	if stored, err = c.updateUser(r, stored, u, relianceOf(precondition, users.OnNothing)); err != nil {
		return err
	}
	return writeUser(r, stored, false, "")
}

// relianceOf returns what an update with the precondition p relies on, which is least if p names no revision.
func relianceOf(p realm.Precondition, least users.Reliance) users.Reliance {
	if p.IfMatch != "" && p.IfMatch != "*" {
		return users.OnEverything
	}
	return least
}

// updateUser calls users.Request.Update, and keeps callers logged in who have changed their own password.
func (c Config) updateUser(r *api.Request, stored identity.Identity, u wire.User, relies users.Reliance) (identity.Identity, error) {
	callerSess, err := callerSession(r)
	if err != nil {
		return stored, err
	}
	after, err := c.request(r).Update(r.AuditContext(r.Context()), stored, u, relies)
	demoted := u.Admin != nil && !*u.Admin
	if err == nil && (u.Password != "" || u.Hash != "") && !r.KeepsSessions() && !demoted && after.Status != identity.Inactive && after.Name == stored.Name {
		_, err = c.renewSession(r, callerSess, after.Name)
	}
	return after, err
}

// renameUser gives the user in the request path the username in the request body, and responds with
// the renamed user.
func (c Config) renameUser(r *api.Request) error {
	if _, err := api.ParsePrecondition(r); err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	name, err := wire.Member(body, "username")
	if err != nil {
		return err
	}
	renamed, err := c.request(r).Rename(r.AuditContext(r.Context()), r.Path[0], name, preconditionOf(r))
	if err != nil {
		return err
	}
	return writeUser(r, renamed, false, "")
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
	stored, err := c.request(r).Delete(r.AuditContext(r.Context()), name, preconditionOf(r))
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

// preconditionOf returns the check of the request's If-Match and If-None-Match headers.
func preconditionOf(r *api.Request) users.Precondition {
	return func(stored identity.Identity) (bool, error) {
		p, err := api.ParsePrecondition(r)
		if err == nil && !api.MatchesRevision(p, toWireUser(r, stored).Rev) {
			err = realm.ErrConflict
		}
		return p.IfMatch != "" && p.IfMatch != "*", err
	}
}
