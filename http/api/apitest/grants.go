package apitest

import (
	"context"
	"slices"

	"sojourn/cts/grant"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Grants is an in-memory store of OAuth grants and clients.
type Grants struct {
	All     []grant.Grant
	Clients map[string]*realm.Client
}

// ListByUser implements users.Grants.
func (g *Grants) ListByUser(_ context.Context, r realm.Name, username string) ([]grant.Grant, error) {
	return slices.DeleteFunc(slices.Clone(g.All), func(item grant.Grant) bool { return item.Realm != r || !identity.SameName(item.Username, username) }), nil
}

// Revoke removes the given OAuth grants from the in-memory store.
func (g *Grants) Revoke(_ context.Context, revoked ...grant.Grant) error {
	g.All = slices.DeleteFunc(g.All, func(item grant.Grant) bool {
		return slices.ContainsFunc(revoked, func(other grant.Grant) bool { return item.ID == other.ID })
	})
	return nil
}

// Client returns the OAuth client with the given ID, for use as users.Config.Client.
func (g *Grants) Client(_ context.Context, _ realm.Name, id string) (*realm.Client, error) {
	if found := g.Clients[id]; found != nil {
		return found, nil
	}
	return nil, realm.ErrNoClient
}
