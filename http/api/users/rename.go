package users

import (
	"errors"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// renameUser gives the user in the request path the username in the request body, and responds with
// the renamed user.
func (c Config) renameUser(r *api.Request) error {
	precondition, err := api.ParsePrecondition(r)
	if err != nil {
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
	name = identity.StripInvisible(name)
	if err := identity.CheckName(name); err != nil {
		return err
	}
	stored, err := c.Service.Identity(r.Context(), r.Realm, r.Path[0])
	switch {
	case err != nil:
		return err
	case stored.InDirectory:
		return &api.ConflictError{Reason: "The user is stored in an LDAP directory: rename the user there"}
	case !api.MatchesRevision(precondition, toWireUser(r, stored).Rev):
		return realm.ErrConflict
	}
	edit := account.Edit{Change: identity.CompareAndSet{Name: name}}
	if precondition.IfMatch != "" && precondition.IfMatch != "*" {
		edit.Change = edit.Change.IfUnchanged(stored, r.Now)
	}
	renamed, err := c.applyEdit(r, stored.Name, edit)
	if errors.Is(err, identity.ErrNameTaken) {
		return service.Taken(wire.FieldUsername, "Identity "+name+" already exists: choose another name")
	}
	if err != nil {
		return err
	}
	return writeUser(r, renamed, false, "")
}
