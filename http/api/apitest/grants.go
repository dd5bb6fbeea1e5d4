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
	All      []grant.Grant
	Consents []grant.Grant
	Clients  map[string]*realm.Client
	// Unseen holds grants that other members have stored, which lists omit until CatchUp.
	Unseen []grant.Grant
}

// CatchUp implements users.Grants.
func (g *Grants) CatchUp(context.Context) error {
	g.All = append(g.All, g.Unseen...)
	g.Unseen = nil
	return nil
}

// ListByUser implements users.Grants.
func (g *Grants) ListByUser(_ context.Context, r realm.Name, username string) ([]grant.Grant, error) {
	return grantsOfUser(g.All, r, username), nil
}

// ListConsents implements users.Grants.
func (g *Grants) ListConsents(_ context.Context, r realm.Name, username string) ([]grant.Grant, error) {
	return grantsOfUser(g.Consents, r, username), nil
}

func grantsOfUser(all []grant.Grant, r realm.Name, username string) []grant.Grant {
	return slices.DeleteFunc(slices.Clone(all), func(item grant.Grant) bool { return item.Realm != r || !identity.SameName(item.Username, username) })
}

// Revoke removes the given OAuth grants and consents from the in-memory store.
func (g *Grants) Revoke(_ context.Context, revoked ...grant.Grant) error {
	isRevoked := func(item grant.Grant) bool {
		return slices.ContainsFunc(revoked, func(other grant.Grant) bool { return item.ID == other.ID })
	}
	g.All, g.Consents = slices.DeleteFunc(g.All, isRevoked), slices.DeleteFunc(g.Consents, isRevoked)
	return nil
}

// Client returns the OAuth client with the given ID, for use as users.Config.Client.
func (g *Grants) Client(_ context.Context, _ realm.Name, id string) (*realm.Client, error) {
	if found := g.Clients[id]; found != nil {
		return found, nil
	}
	return nil, realm.ErrNoClient
}
