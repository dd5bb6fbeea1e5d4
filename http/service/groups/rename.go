package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/http/service"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Rename moves a group's ID, description and users to an unused name, and updates the realm's configuration. Its
// results are like those of Delete. It refuses a rename that would change what anyone is granted or required to do.
func (s *Service) Rename(ctx context.Context, r realm.Name, name, newName string, p realm.Precondition, actor account.Actor) (g Group, done bool, err error) {
	if err := identity.CheckGroupName(newName); err != nil {
		return g, false, err
	}
	if g, err = s.mark(ctx, r, name, newName, p, actor); err != nil {
		return g, false, err
	}
	done, err = s.continueRemoval(ctx, r, g, membersPerCall, actor)
	return g, done, err
}

// successor returns the unstored group that g is being renamed to.
func (g Group) successor() Group {
	return Group{Name: g.Removal.NewName, Description: g.Description, ID: g.ID, RenamedFrom: g.Name, Rev: unstoredRev}
}

// startRename is like save for a group that is marked as being renamed. The same transaction takes the new name and
// adds it to the realm's rules, so that no other group can get it together with their rights.
func (s *Service) startRename(ctx context.Context, c Change, g Group) (Group, error) {
	newName := g.Removal.NewName
	respells := strings.EqualFold(g.Name, newName)
	if _, err := s.Get(ctx, c.Realm, newName); err == nil && !respells {
		return g, nameTaken(newName)
	} else if err != nil && !errors.Is(err, ErrNotFound) {
		return g, err
	}
	plan, err := s.Config(c.Actor).PlanGroupRename(ctx, config.GroupRename{Realm: c.Realm, From: g.Name, To: newName})
	if err == nil && plan.ChangesRules && !respells {
		err = s.checkProviders(ctx, c.Realm, g.Name)
	}
	if err != nil {
		return g, err
	}
	c.with = plan.Transaction
	if g, err = s.planDocument(&c, g); err != nil {
		return g, err
	}
	if !respells {
		if _, err := s.planDocument(&c, g.successor()); err != nil {
			return g, err
		}
		c.Groups[1].CheckOnly = true // a leader of release 0.4.0 commits only attached writes with the first document
		c.with.Attached = append(c.with.Attached, c.Groups[1].DocumentWrite)
	}
	if g.Rev, err = s.commit(ctx, c); err == nil {
		plan.Committed()
	}
	return g, err
}

// checkProviders returns a *service.ConflictError if an identity provider grants a member the group without a
// mapping. That member's next login would restore the old name, to which no rule applies after the rename.
func (s *Service) checkProviders(ctx context.Context, r realm.Name, name string) error {
	documents, err := s.Store.Documents(ctx, realm.KindIdentityProvider, r)
	if err != nil {
		return err
	}
	mappings := map[string]identity.GroupMapping{} // of the providers that also grant other groups
	for _, d := range documents {
		if provider, err := realm.DecodeIdentityProvider(d.ID, d.Body); err == nil && !provider.Sync.MappedOnly {
			mappings[d.ID] = provider.Sync.GroupMapping
		}
	}
	isUnmapped := func(granted identity.ProviderGroup) bool {
		mapping, grantsAny := mappings[granted.Provider]
		_, isMapped := mapping[granted.Name]
		return grantsAny && !granted.Mapped && !isMapped && strings.EqualFold(granted.Name, name)
	}
	for after := ""; len(mappings) > 0; {
		page, err := s.Store.GroupMembers(ctx, r, name, after, removalPageSize)
		if err != nil || len(page) == 0 {
			return err
		}
		for _, user := range page {
			granted := user.ProviderGroups()
			if i := slices.IndexFunc(granted, isUnmapped); i >= 0 {
				return conflict("The group %q cannot be renamed, because the identity provider %s would put its users back into the old group: "+
					"first map its group %q to %q", name, granted[i].Provider, granted[i].Name, name)
			}
			after = user.Name
		}
	}
	return nil
}

func nameTaken(name string) error {
	return service.Taken(wire.FieldGroupName, fmt.Sprintf("The group %q already exists: choose another name", name))
}

// checkRenameFinished returns a *service.ConflictError if a rename is still moving users into the group g. Those
// users would otherwise be added after g is gone.
func (s *Service) checkRenameFinished(ctx context.Context, r realm.Name, g Group) error {
	if g.RenamedFrom == "" {
		return nil
	}
	source, err := s.load(ctx, r, g.RenamedFrom)
	if err == nil && source.ID == g.ID {
		return checkNotInRemoval(source)
	}
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// claimNewName stores the document of the group that g is being renamed to, which is missing if release 0.4.0 has
// started the rename. If another group has taken the name, no user has been moved yet, and the rename is canceled.
func (s *Service) claimNewName(ctx context.Context, r realm.Name, g Group) error {
	newName := g.Removal.NewName
	target, err := s.load(ctx, r, newName)
	if errors.Is(err, ErrNotFound) {
		target, err = s.save(ctx, Change{Realm: r}, g.successor())
		if errors.Is(err, realm.ErrConflict) {
			target, err = s.load(ctx, r, newName)
		}
	}
	if err != nil || target.ID == g.ID {
		return err
	}
	g.Removal = nil
	if _, err := s.save(ctx, Change{Realm: r}, g); err != nil && !errors.Is(err, realm.ErrConflict) {
		return err
	}
	return nameTaken(newName)
}
