// Package groups serves PingAM's groups endpoint, and the action that replaces a user's groups.
// Readers can view groups. Every change requires an administrator, because a group can carry a role.
package groups

import (
	"context"
	"errors"
	"net/http"

	"sojourn/http/api"
	"sojourn/http/service/groups"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Config holds the dependencies of the groups API module.
type Config struct {
	Groups *groups.Service
	// User returns a user, who may be in an LDAP directory.
	User func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	// Clients returns the active OAuth clients of a realm, sorted by ID.
	Clients func(ctx context.Context, r realm.Name) ([]*realm.Client, error)
}

// Mount implements api.Module.
func (c Config) Mount() (api.RouteTable, error) {
	if c.Groups == nil || c.User == nil || c.Clients == nil {
		return api.RouteTable{}, errors.New("groups: every field is required")
	}
	versions := []string{"1.2", "2.1", "3.0", "4.0"}
	return api.RouteTable{
		Endpoints: []api.Endpoint{
			{Name: "groups", Versions: versions, Operations: []api.Operation{
				{Method: "GET", Access: api.Reader, Run: c.queryGroups},
				{Method: "POST", Action: "create", Access: api.Admin, Run: c.createGroup},
				{Method: "GET", Path: "{name}", Access: api.Reader, Run: c.readGroup},
				{Method: "PUT", Path: "{name}", Access: api.Admin, Run: c.putGroup},
				{Method: "DELETE", Path: "{name}", Access: api.Admin, Run: c.deleteGroup},
				{Method: "POST", Path: "{name}", Action: "rename", Access: api.Admin, Run: c.renameGroup},
				{Method: "GET", Path: "{name}/usage", Access: api.Reader, Run: c.readGroupUsage},
				{Method: "GET", Path: "{name}/members", Access: api.Reader, Run: c.queryMembers},
				{Method: "PUT", Path: "{name}/members/{username}", Access: api.Admin, Run: c.addMember},
				{Method: "DELETE", Path: "{name}/members/{username}", Access: api.Admin, Run: c.removeMember},
			}},
			{Name: "users", Versions: versions, Operations: []api.Operation{
				{Method: "GET", Path: "{id}/groups/usage", Access: api.Reader, Run: c.readUserGroupUsage},
				{Method: "POST", Path: "{id}/groups", Action: "updateMemberships", Access: api.Admin, Run: c.updateMemberships},
				{Method: "POST", Path: "{id}/groups", Action: "changeMemberships", Access: api.Admin, Run: c.changeMemberships},
			}},
		},
		MapError: mapError,
	}, nil
}

// mapError converts the errors of package http/service/groups to HTTP errors.
func mapError(err error) (api.Error, bool) {
	if errors.Is(err, groups.ErrNotFound) {
		return api.Error{Status: http.StatusNotFound, Message: err.Error()}, true
	}
	return api.MapStoreError(err)
}
