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
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

func readUserBody(r *api.Request) (wire.User, error) {
	body, err := r.Body()
	if err != nil {
		return wire.User{}, err
	}
	var u wire.User
	if err := u.UnmarshalJSON(body); err != nil {
		return u, err
	}
	return u, checkUser(u)
}

// checkUser judges everything about a user but its name and password.
func checkUser(u wire.User) error {
	switch {
	case u.Password != "" && u.Hash != "":
		return api.BadRequest("Send either userpassword or _hash, not both")
	case u.Status != "" && u.Status != string(identity.Active) && u.Status != string(identity.Inactive):
		return api.InvalidAttribute("inetUserStatus", "must be Active or Inactive")
	case len(u.Attributes) > maxAttributes:
		return api.BadRequest("Too many attributes")
	}
	for _, own := range [...]struct {
		name   string
		values []string
	}{{identity.AttributeReset, []string{"TRUE", "FALSE"}}, {identity.AttributeRole, []string{realm.Support.String(), realm.Reader.String()}}} {
		for name, values := range u.Attributes {
			if !strings.EqualFold(name, own.name) {
				continue
			}
			known := func(value string) bool {
				return slices.ContainsFunc(own.values, func(one string) bool { return strings.EqualFold(one, value) })
			}
			if name != own.name || len(values) > 1 || len(values) == 1 && !known(values[0]) {
				return api.InvalidAttribute(own.name, "must be "+strings.Join(own.values, " or ")+", and the attribute name is case-sensitive")
			}
		}
	}
	return nil
}

// hashOf is what is stored for the password or hash that u brings, empty for
// neither. The rules of the realm are for passwords: of a hash nobody can tell.
func (c Config) hashOf(ctx context.Context, r *api.Request, name string, u wire.User) (identity.Hash, error) {
	if u.Hash != "" {
		return password.Canonical(identity.Hash(u.Hash))
	}
	if u.Password == "" {
		return "", nil
	}
	if err := identity.CheckNewPassword(identity.Secret(u.Password), name, r.Settings.Passwords); err != nil {
		return "", err
	}
	return c.Store.Hash(ctx, identity.Secret(u.Password))
}

func (c Config) newIdentity(ctx context.Context, r *api.Request, u wire.User) (identity.Identity, error) {
	name, err := api.ResolveUsername(ctx, c.Store, r.Realm, u.Name)
	if err != nil {
		return identity.Identity{}, err
	}
	if err := identity.CheckName(name); err != nil {
		return identity.Identity{}, err
	}
	hash, err := c.hashOf(ctx, r, name, u)
	if err != nil {
		return identity.Identity{}, err
	}
	id, err := takeID(&u)
	if err != nil {
		return identity.Identity{}, err
	}
	maps.DeleteFunc(u.Attributes, func(_ string, values []string) bool { return len(values) == 0 }) // as for one that is there
	i := identity.Identity{Realm: r.Realm, Name: name, Attributes: u.Attributes, Hash: hash, Status: identity.Status(u.Status)}
	i.Status = cmp.Or(i.Status, identity.Active)
	if id != "" {
		if err := identity.CheckID(id); err != nil {
			return identity.Identity{}, api.InvalidAttribute(identity.AttributeID, err.Error())
		}
		i = i.WithID(id, r.Now)
	}
	return i.WithAdmin(u.Admin != nil && *u.Admin), nil
}

func (c Config) create(r *api.Request) error {
	u, err := readUserBody(r)
	if err != nil {
		return err
	}
	i, err := c.newIdentity(r.Context(), r, u)
	if err != nil {
		return err
	}
	created, err := c.newUniqueness(r).create(r.Context(), i)
	switch {
	case err != nil:
		return err
	case !created:
		return api.Error{Status: http.StatusConflict, Message: "Identity " + u.Name + " already exists"}
	}
	return c.answerCreated(r, i.Name, u.Name)
}

// answerCreated responds with a new user as stored, which includes its generated ID.
func (c Config) answerCreated(r *api.Request, name, location string) error {
	stored, err := c.Store.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	return answerUser(r, stored, true, location)
}

// put creates a user that is not there, but for a request with If-Match; of
// one that is, it changes what the body names and nothing else.
func (c Config) put(r *api.Request) error {
	u, fault := readUserBody(r)
	name, as, err := subject(r, takes(r, u))
	if err != nil {
		return err
	}
	p, err := api.ParsePrecondition(r)
	switch {
	case err != nil || fault != nil:
		return cmp.Or(err, fault)
	case as == realm.User:
		return c.changeOwn(r, func(identity.Identity) (wire.User, error) { return u, nil })
	case as == realm.Support:
		return c.help(r, name, u, p)
	}
	found, err := c.Store.Identity(r.Context(), r.Realm, api.ResourceName(r))
	switch {
	case errors.Is(err, identity.ErrNotFound) && p.IfMatch == "":
		u.Name = api.ResourceName(r)
		i, err := c.newIdentity(r.Context(), r, u)
		if err != nil {
			return err
		}
		created, err := c.newUniqueness(r).create(r.Context(), i)
		if err != nil {
			return err
		}
		if !created {
			return realm.ErrConflict
		}
		return c.answerCreated(r, i.Name, "")
	case err != nil:
		return err
	case !api.MatchesRevision(p, showUser(r, found).Rev):
		return realm.ErrConflict
	}
	if found, err = c.change(r, found, u, p.IfMatch != "" && p.IfMatch != "*"); err != nil {
		return err
	}
	return answerUser(r, found, false, "")
}

// change makes of a user what u names, and returns what is stored then; exact says that this must
// still be the one that was found when it is written.
func (c Config) change(r *api.Request, found identity.Identity, u wire.User, exact bool) (identity.Identity, error) {
	var edit account.Edit
	if u.Password != "" {
		if err := identity.CheckNewPassword(identity.Secret(u.Password), found.Name, r.Settings.Passwords); err != nil {
			return found, err
		}
		edit.Password, u.Password = identity.Secret(u.Password), ""
	}
	var err error
	if edit.Change, err = c.changesTo(r.Context(), r, c.newUniqueness(r), found, u); err != nil {
		return found, err
	}
	if edit.Change.Admin != nil && found.InDirectory {
		return found, api.InvalidAttribute("_admin", "LDAP users become administrators through a group; set roles.administrators")
	}
	if edit.Change.Admin != nil || exact {
		edit.Change.Seen, edit.Change.At = found.Fingerprint(r.Now), r.Now
	}
	own, err := callerSession(r)
	if err != nil {
		return found, err
	}
	by, err := r.Actor(found.Name)
	if err != nil {
		return found, err
	}
	demoted := u.Admin != nil && !*u.Admin // a session records whether its user is an administrator
	if demoted {
		edit.Revoke, by.Session = true, session.ID{}
	}
	if edit.Password == "" && len(edit.Change.Changes()) == 0 && edit.Change.Admin == nil && !demoted {
		return found, nil
	}
	if found, err = c.Editor.Apply(r.AuditContext(r.Context()), r.Realm, found.Name, edit, by); err != nil {
		return found, err
	}
	if (edit.Password != "" || edit.Change.Hash != "") && !by.KeepSessions && !demoted && found.Status != identity.Inactive {
		_, err = c.renewSession(r, own, found.Name)
	}
	return found, err
}

// changesTo is the edit that u asks for.
func (c Config) changesTo(ctx context.Context, r *api.Request, unique *uniqueness, found identity.Identity, u wire.User) (edit identity.CompareAndSet, err error) {
	id, err := takeID(&u)
	if err != nil {
		return edit, err
	}
	if id != "" && !strings.EqualFold(id, found.StableID()) {
		return edit, errIDChange
	}
	if err := unique.checkLinks(ctx, found, u.Attributes); err != nil {
		return edit, err
	}
	hash, err := c.hashOf(ctx, r, found.Name, u)
	edit = identity.CompareAndSet{Hash: hash, Attributes: u.Attributes, Status: identity.Status(u.Status)}
	if u.Admin != nil && *u.Admin != found.IsAdmin() {
		edit.Admin = u.Admin
	}
	return edit, err
}

// remove closes an account before it removes it, where only a certain revision of
// it may go: a change that comes in between is refused.
func (c Config) remove(r *api.Request) error {
	name, as, err := subject(r, realm.Administrator)
	if err != nil {
		return err
	}
	if as == realm.User {
		if !r.Settings.Account.Deletable {
			return api.Error{Status: http.StatusForbidden, Message: "Only an administrator can delete this account"}
		}
		if err := c.requireStrongestLogin(r, realm.Administrator); err != nil {
			return err
		}
	}
	found, err := c.Store.Identity(r.Context(), r.Realm, name)
	if errors.Is(err, identity.ErrNotFound) { // an earlier request may have come no further than that
		if err := c.expel(r.Context(), r, name); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	if !api.MatchesRevision(p, showUser(r, found).Rev) {
		return realm.ErrConflict
	}
	if p.IfMatch != "" && p.IfMatch != "*" {
		closed := identity.CompareAndSet{Seen: found.Fingerprint(r.Now), At: r.Now, Status: identity.Inactive}
		by := account.Actor{Cause: cause(r), Transaction: r.TransactionID(), Bulk: true} // the sessions end below
		if _, err := c.Editor.Apply(r.Context(), r.Realm, found.Name, account.Edit{Change: closed}, by); err != nil {
			return err
		}
	}
	if err := c.Store.DeleteIdentity(r.Context(), r.Realm, found.Name); err != nil {
		return told(err, as)
	}
	if err := c.expel(r.Context(), r, found.Name); err != nil {
		return err
	}
	if _, from := r.Token(); as == realm.User && from == api.InCookie {
		r.ClearCookies()
	}
	answer, err := api.WithMeta(json.RawMessage(`{"success":"true"}`), found.Name, showUser(r, found).Rev, nil)
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], answer...))
}

func cause(r *api.Request) session.Cause {
	return session.Cause{Reason: session.Destroyed, By: r.CallerID}
}

// expel ends the sessions of a user whose account is gone.
func (c Config) expel(ctx context.Context, r *api.Request, name string) error {
	return c.Sessions.EndForDeletedAccounts(r.AuditContext(ctx), cause(r), r.Realm, name)
}
