package groups

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"sojourn/http/api"
	"sojourn/http/service"
	"sojourn/http/service/groups"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// createGroup creates the group in the request body, and returns 409 if the name is taken.
func (c Config) createGroup(r *api.Request) error {
	in, err := readGroupInput(r)
	if err != nil {
		return err
	}
	if _, err = c.saveGroup(r, in, realm.Precondition{IfNoneMatch: true}); errors.Is(err, realm.ErrConflict) {
		return service.Taken(wire.FieldGroupName, "Group "+api.Shorten(in.name)+" already exists")
	} else if err != nil {
		return err
	}
	return c.writeGroup(r, in.name, true, in.name)
}

// putGroup creates a group, or changes the fields that the request body has.
func (c Config) putGroup(r *api.Request) error {
	in, err := readGroupInput(r)
	if err != nil {
		return err
	}
	if in.name != "" && !strings.EqualFold(in.name, r.Path[0]) {
		return api.BadRequest("The name in the body differs from the name in the URL: to rename a group, use _action=rename")
	}
	in.name = r.Path[0]
	precondition, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	created, err := c.saveGroup(r, in, precondition)
	if err != nil {
		return err
	}
	return c.writeGroup(r, in.name, created, "")
}

// saveGroup stores a group and the list of its users, and reports whether the group was created.
func (c Config) saveGroup(r *api.Request, in groupInput, p realm.Precondition) (bool, error) {
	actor, err := r.Actor("")
	if err != nil {
		return false, err
	}
	_, created, err := c.Groups.Put(r.Context(), r.Realm, in.name, in.fields, p, actor)
	return created, err
}

// deleteGroup deletes a group. For a large group it only starts the deletion.
func (c Config) deleteGroup(r *api.Request) error {
	precondition, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	actor, err := r.Actor("")
	if err != nil {
		return err
	}
	g, done, err := c.Groups.Delete(r.Context(), r.Realm, r.Path[0], precondition, actor)
	switch {
	case err != nil:
		return err
	case !done:
		return writeAccepted(r, g)
	}
	return api.WriteJSON(r, map[string]string{"_id": g.Name, "_rev": g.Rev, "success": "true"})
}

// renameGroup renames a group. For a large group it only starts the rename.
func (c Config) renameGroup(r *api.Request) error {
	in, err := readGroupInput(r)
	if err != nil {
		return err
	}
	precondition, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	actor, err := r.Actor("")
	if err != nil {
		return err
	}
	g, done, err := c.Groups.Rename(r.Context(), r.Realm, r.Path[0], in.name, precondition, actor)
	switch {
	case err != nil:
		return err
	case !done:
		return writeAccepted(r, g)
	}
	if r.Settings, err = r.RealmSettings(r.Realm); err != nil { // the group's role is now under its new name
		return err
	}
	return c.writeGroup(r, in.name, false, "")
}

// writeAccepted responds with 202 and a group that is still being deleted or renamed.
func writeAccepted(r *api.Request, g groups.Group) error {
	body, err := amjson.Marshal(toWireGroup(r, g))
	if err == nil {
		r.Buf = append(r.Buf[:0], body...)
		r.Write(http.StatusAccepted, r.Buf)
	}
	return err
}

func (c Config) addMember(r *api.Request) error {
	group, username := r.Path[0], api.ResourceName(r)
	actor, err := r.Actor(username)
	if err == nil {
		err = c.Groups.AddMember(r.Context(), r.Realm, group, username, actor)
	}
	return writeMemberResult(r, username, err)
}

func (c Config) removeMember(r *api.Request) error {
	group, username := r.Path[0], api.ResourceName(r)
	actor, err := r.Actor(username)
	if err == nil {
		err = c.Groups.RemoveMember(r.Context(), r.Realm, group, username, actor)
	}
	return writeMemberResult(r, username, err)
}

// updateMemberships implements PingAM's action that replaces a user's groups.
func (c Config) updateMemberships(r *api.Request) error {
	var body struct{ Groups []string }
	if err := decodeBody(r, &body); err != nil {
		return err
	}
	if body.Groups == nil {
		return api.BadRequest(`The field "groups" is missing: send {"groups":[]} to remove the user from all groups`)
	}
	username := r.Path[0]
	actor, err := r.Actor(username)
	if err == nil {
		err = c.Groups.SetUserGroups(r.Context(), r.Realm, username, body.Groups, actor)
	}
	return writeMemberResult(r, username, err)
}

// changeMemberships adds a user to some groups, which need not exist, and removes the user from others.
func (c Config) changeMemberships(r *api.Request) error {
	var body struct{ Join, Leave []string }
	if err := decodeBody(r, &body); err != nil {
		return err
	}
	username := r.Path[0]
	actor, err := r.Actor(username)
	if err == nil {
		err = c.Groups.ChangeUserGroups(r.Context(), r.Realm, username, body.Leave, body.Join, actor)
	}
	return writeMemberResult(r, username, err)
}

// writeMemberResult responds to a change of a user's memberships that ended with err. A 404 says
// whether the user or the group is missing.
func writeMemberResult(r *api.Request, username string, err error) error {
	if errors.Is(err, identity.ErrNotFound) {
		return api.Error{Status: http.StatusNotFound, Message: fmt.Sprintf("there is no such user: %.100q", username)}
	}
	if err != nil {
		return err
	}
	return api.WriteSuccess(r)
}
