package journeys

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
)

// FetchEffective fetches the journey that a login with the given name runs, without its secrets. That may be an
// authentication chain, or a journey that a sign-in method provides. The error has status 404 if there is none.
func FetchEffective(ctx context.Context, c *client.Client, realmPath, name string) (tree.Journey, error) {
	raw, err := c.ExportEffectiveJourney(ctx, realmPath, name)
	if err != nil {
		return tree.Journey{}, err
	}
	j, err := tree.DecodeJourney(raw)
	if err != nil {
		return j, fmt.Errorf("decode the journey %q: %w", name, err)
	}
	return j, nil
}

// IsMissing reports whether a realm certainly has no journey of the given name, neither stored nor derived.
func IsMissing(ctx context.Context, c *client.Client, realmPath, name string) bool {
	if _, err := c.Tree(ctx, realmPath, name); !client.IsStatus(err, http.StatusNotFound) {
		return false
	}
	derived, err := ListDerived(ctx, c, realmPath)
	return err == nil && !slices.ContainsFunc(derived, func(j changelog.JourneySummary) bool { return j.Name == name })
}

// ListDerived lists the journeys that a realm has without storing them. A server of release 0.4.0 lists none.
func ListDerived(ctx context.Context, c *client.Client, realmPath string) ([]changelog.JourneySummary, error) {
	index, err := c.JourneyIndex(ctx, realmPath, client.JourneyIndexQuery{})
	if err != nil && !client.IsStatus(err, http.StatusNotFound) {
		return nil, fmt.Errorf("list journeys: %w", err)
	}
	return slices.DeleteFunc(index.Journeys, func(j changelog.JourneySummary) bool { return !j.IsDerived() }), nil
}

// AddDerived adds to set, which holds a realm's stored journeys, those of the named ones that the realm has without
// storing them. It ignores a name that does not exist.
func AddDerived(ctx context.Context, c *client.Client, set *tree.Set, names ...string) error {
	for _, name := range names {
		if set.Trees[name] != nil {
			continue
		}
		j, err := FetchEffective(ctx, c, string(set.Realm), name)
		if client.IsStatus(err, http.StatusNotFound) {
			continue
		} else if err != nil {
			return err
		}
		*set = *set.WithExport(tree.Export{Journeys: []tree.Journey{j}})
	}
	return nil
}
