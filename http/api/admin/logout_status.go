package admin

import (
	"context"
	"maps"
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Logouts reports on the delivery of back-channel logout tokens.
type Logouts interface {
	// Clients returns a realm's active OAuth clients that have a back-channel logout URI, by ID.
	Clients(ctx context.Context, r realm.Name) (map[string]*realm.Client, error)
	Status(ctx context.Context, r realm.Name, c *realm.Client) (wire.LogoutStatus, error)
}

func (c Config) logoutOperations() []api.Operation {
	const path = "sojourn/backchannel-logout"
	return []api.Operation{
		{Method: "GET", Path: path, Run: c.listLogoutStatuses},
		{Method: "GET", Path: path + "/{id}", Run: c.getLogoutStatus},
	}
}

// listLogoutStatuses responds with the state of back-channel logout for each client that uses it.
func (c Config) listLogoutStatuses(r *api.Request) error {
	clients, err := c.Logouts.Clients(r.Context(), r.Realm)
	if err != nil {
		return err
	}
	statuses := make([]wire.LogoutStatus, len(clients))
	for i, id := range slices.Sorted(maps.Keys(clients)) {
		if statuses[i], err = c.Logouts.Status(r.Context(), r.Realm, clients[id]); err != nil {
			return err
		}
	}
	return writeItems(r, statuses)
}

// getLogoutStatus responds with the state of back-channel logout for the client that the URL names.
func (c Config) getLogoutStatus(r *api.Request) error {
	clients, err := c.Logouts.Clients(r.Context(), r.Realm)
	if err != nil {
		return err
	}
	client := clients[api.ResourceName(r)]
	if client == nil {
		return api.NotFound(api.ResourceName(r))
	}
	status, err := c.Logouts.Status(r.Context(), r.Realm, client)
	if err != nil {
		return err
	}
	body, err := amjson.Marshal(status)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}
