package journeys

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/client"
)

// ListExclusiveNodes returns the nodes of a journey that no other journey in set uses, sorted by ID.
func ListExclusiveNodes(set *tree.Set, name string) []tree.Config {
	j, _ := set.Journey(name) // a missing journey has no nodes
	for other := range set.Trees {
		if shared, _ := set.Journey(other); other != name {
			for id := range shared.Nodes {
				delete(j.Nodes, id)
			}
		}
	}
	var exclusive []tree.Config
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		exclusive = append(exclusive, j.Nodes[id])
	}
	return exclusive
}

// Deletion reports what Delete did after it had deleted the journey itself.
type Deletion struct {
	// Nodes counts the deleted nodes. NodeErr joins the errors for the nodes that are left.
	Nodes   int
	NodeErr error
}

// Delete deletes a journey of the realm that stored describes, and the nodes that no other journey uses. Its
// scripts, versions, draft and stored tests remain.
func Delete(ctx context.Context, c *client.Client, stored *tree.Set, name string) (d Deletion, err error) {
	realmPath := string(stored.Realm)
	switch err := c.DeleteJourney(ctx, realmPath, name, client.JourneyOptions{}); {
	case err == nil:
		return Deletion{Nodes: len(ListExclusiveNodes(stored, name))}, nil
	case !client.IsStatus(err, http.StatusNotFound) && !client.IsStatus(err, http.StatusMethodNotAllowed) && !client.IsStatus(err, http.StatusNotImplemented):
		return d, fmt.Errorf("delete journey %q: %w", name, err)
	}
	// Release 0.4.0 needs a request for each part.
	if err := c.DeleteTree(ctx, realmPath, name); err != nil {
		return d, fmt.Errorf("delete journey %q: %w", name, err)
	}
	for _, n := range ListExclusiveNodes(stored, name) {
		if err := c.DeleteNode(ctx, realmPath, n.Type, string(n.ID)); err != nil {
			d.NodeErr = errors.Join(d.NodeErr, fmt.Errorf("delete node %s: %w", n.ID, err))
		} else {
			d.Nodes++
		}
	}
	return d, nil
}
