package journeys

import (
	"maps"
	"slices"

	"sojourn/actors/tree"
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
