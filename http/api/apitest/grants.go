package apitest

import (
	"context"
	"slices"

	"sojourn/cts/grant"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Grants are what users have let applications have, and those applications.
type Grants struct {
	All   []grant.Grant
	Known map[string]*realm.Client
}

// ListByUser implements users.Grants.
func (g *Grants) ListByUser(_ context.Context, r realm.Name, username string) ([]grant.Grant, error) {
	return slices.DeleteFunc(slices.Clone(g.All), func(one grant.Grant) bool { return one.Realm != r || !identity.SameName(one.Username, username) }), nil
}

// Revoke implements users.Grants.
func (g *Grants) Revoke(_ context.Context, gone ...grant.Grant) error {
	g.All = slices.DeleteFunc(g.All, func(one grant.Grant) bool {
		return slices.ContainsFunc(gone, func(other grant.Grant) bool { return one.ID == other.ID })
	})
	return nil
}

// Client is that of users.Config.
func (g *Grants) Client(_ context.Context, _ realm.Name, id string) (*realm.Client, error) {
	if found := g.Known[id]; found != nil {
		return found, nil
	}
	return nil, realm.ErrNoClient
}
