package journeys

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/client"
)

// Addition reports what AddMissing did with one journey.
type Addition struct {
	Name string
	// Existed is true if the realm already had a journey with this name.
	Existed bool
	// ExistingTemplates names the journey's email templates that the realm already had.
	ExistingTemplates []string
}

// AddMissing stores the journeys and email templates that the realm does not have yet, and changes no
// existing ones. If it fails, it also returns the journeys that it handled before the error.
func AddMissing(ctx context.Context, c *client.Client, realmPath string, journeys []tree.Journey) (additions []Addition, err error) {
	stored, err := FetchTrees(ctx, c, realmPath)
	if err != nil {
		return nil, err
	}
	storedTemplates, err := fetchTemplates(ctx, c, realmPath)
	if err != nil {
		return nil, err
	}
	for _, j := range journeys {
		addition := Addition{Name: j.Tree.Name, Existed: stored.Trees[j.Tree.Name] != nil}
		if !addition.Existed {
			for _, name := range slices.Sorted(maps.Keys(j.EmailTemplates)) {
				if storedTemplates[name] != nil {
					addition.ExistingTemplates = append(addition.ExistingTemplates, name)
					delete(j.EmailTemplates, name)
				}
			}
			if _, err := Store(ctx, c, realmPath, j, client.JourneyOptions{}); err != nil {
				return additions, fmt.Errorf("store journey %q: %w", j.Tree.Name, err)
			}
		}
		additions = append(additions, addition)
	}
	return additions, nil
}
