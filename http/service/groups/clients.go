package groups

import (
	"context"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// checkClientAccess returns a *service.ConflictError if renaming a group would grant or withdraw access to an
// OAuth client for the users in that group. Disabled clients count, because they can be enabled later.
func (s *Service) checkClientAccess(ctx context.Context, r realm.Name, name, newName string) error {
	documents, err := s.Store.Documents(ctx, realm.KindClient, r)
	if err != nil {
		return err
	}
	for _, d := range documents {
		client, _ := settings.DecodeStoredClient(d.ID, d.Body) // an error in another attribute does not affect the rule
		if client.AllowedGroups.Allows([]string{name}) != client.AllowedGroups.Allows([]string{newName}) {
			return conflict(`Renaming %q to %q would change who may use the client %q: first allow both names or neither with "sojourn clients set --group"`, name, newName, d.ID)
		}
	}
	return nil
}
