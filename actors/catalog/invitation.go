package catalog

import (
	"cmp"
	"context"
	"maps"

	"sojourn/actors/journey"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// invitationPlan compiles the journey in which a user accepts an invitation. The server provides that journey,
// so that every realm has it. It is not stored: each member builds it from the node settings of the realm's
// login journeys, and gets the same result.
func (c *Catalog) invitationPlan(ctx context.Context, r realm.Name) (*Plan, error) {
	cache, realmSettings, err := c.loadActiveRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	build := c.types.InvitationBuilder()
	if build == nil {
		return nil, journey.ErrNoTree
	}
	list, err := c.loadTreeList(ctx, cache, r)
	if err != nil {
		return nil, err
	}
	loginNodes := map[tree.NodeID]tree.Config{}
	for _, link := range append([]realm.TreeLink{{Tree: realmSettings.DefaultTree}}, list.links.Login...) {
		t, err := c.loadTree(ctx, cache, r, link.Tree)
		if err != nil {
			return nil, err
		}
		if t.plan != nil {
			maps.Copy(loginNodes, t.set.Nodes)
		}
	}
	set, types := build(cmp.Or(realmSettings.Theme.Name, "Account"), loginNodes)
	set.Realm = r
	compiled, err := journey.Compile(set, tree.InvitationJourney, types)
	if err != nil {
		return nil, err
	}
	return newPlan(compiled), nil
}

// invitationPlanAtVersion returns the journey for invitations, or journey.ErrGone if that journey no
// longer has the given version. The user must then open the invitation again.
func (c *Catalog) invitationPlanAtVersion(ctx context.Context, r realm.Name, version journey.Version) (*Plan, error) {
	p, err := c.invitationPlan(ctx, r)
	if err == nil && p.Version != version {
		return nil, journey.ErrGone
	}
	return p, err
}
