package journeys

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// Index tells which journeys a realm has and how they are related, so that a caller can fetch only those that it needs.
type Index struct {
	Realm realm.Name
	// Stored holds the stored journeys by name. Derived holds the others: chains, and those of the sign-in methods.
	Stored, Derived map[string]changelog.JourneySummary
	// Scripts is sorted by name.
	Scripts []changelog.ScriptSummary
	// Applications has the applications of each journey, by its name.
	Applications map[string]changelog.JourneyApplications
}

// FetchIndex fetches the index of a realm. It needs release 0.5.0.
func FetchIndex(ctx context.Context, c *client.Client, realmPath string, q client.JourneyIndexQuery) (Index, error) {
	listed, err := c.JourneyIndex(ctx, realmPath, q)
	if err != nil {
		return Index{}, fmt.Errorf("list journeys: %w", err)
	}
	x := Index{Realm: realm.Name(realmPath), Stored: make(map[string]changelog.JourneySummary, len(listed.Journeys)), Scripts: listed.Scripts, Applications: listed.Applications}
	x.Derived = map[string]changelog.JourneySummary{}
	for _, summary := range listed.Journeys {
		if summary.IsDerived() {
			x.Derived[summary.Name] = summary
		} else {
			x.Stored[summary.Name] = summary
		}
	}
	return x, nil
}

// QueryNodesOf returns the query for an index that tells which journeys share a node with j.
func QueryNodesOf(j tree.Journey) (q client.JourneyIndexQuery) {
	for id := range j.Nodes {
		q.Nodes = append(q.Nodes, string(id))
	}
	return q
}

// Has reports whether the realm stores the named journey.
func (x Index) Has(name string) bool { return x.Stored[name].Name != "" }

// EmptyTrees returns the stored journeys without their nodes, which is enough to validate a call of one of them.
func (x Index) EmptyTrees() *tree.Set {
	set := &tree.Set{Realm: x.Realm, Trees: make(map[string]*tree.Tree, len(x.Stored))}
	for name, s := range x.Stored {
		set.Trees[name] = &tree.Tree{Name: name, Description: s.Description, Enabled: s.Enabled, InnerOnly: s.InnerOnly}
	}
	return set
}

// WithInner returns the stored journeys among names, and those that they call directly or indirectly.
func (x Index) WithInner(names ...string) []string {
	return x.traverse(names, func(name string) []string { return x.Stored[name].InnerJourneys })
}

// traverse returns the sorted names of the stored journeys that can be reached from start.
func (x Index) traverse(start []string, next func(name string) []string) []string {
	found := map[string]bool{}
	isVisited := map[string]bool{}
	for queue := slices.Clone(start); len(queue) > 0; queue = queue[1:] {
		if name := queue[0]; !isVisited[name] {
			isVisited[name] = true
			queue = append(queue, next(name)...)
			if x.Has(name) {
				found[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// listAffected returns the stored journeys that publishing j may change: its own, those that share one of its
// nodes or of changedScripts, and all that call one of these. It needs QueryNodesOf.
func (x Index) listAffected(j tree.Journey, changedScripts []string) []string {
	changed := []string{j.Tree.Name}
	callers := map[string][]string{}
	for name, other := range x.Stored {
		if slices.ContainsFunc(other.Nodes, func(id string) bool { return j.Nodes[tree.NodeID(id)].ID != "" }) ||
			slices.ContainsFunc(other.Scripts, func(id string) bool { return slices.Contains(changedScripts, id) }) {
			changed = append(changed, name)
		}
		for _, inner := range other.InnerJourneys {
			callers[inner] = append(callers[inner], name)
		}
	}
	return x.traverse(changed, func(name string) []string { return callers[name] })
}

// CountExclusiveNodes returns the number of a journey's nodes that no other journey uses. It needs QueryNodesOf.
func (x Index) CountExclusiveNodes(name string) int {
	exclusive := slices.Clone(x.Stored[name].Nodes)
	for _, other := range x.Stored {
		if other.Name != name {
			exclusive = slices.DeleteFunc(exclusive, func(id string) bool {
				_, isShared := slices.BinarySearch(other.Nodes, id)
				return isShared
			})
		}
	}
	return len(exclusive)
}

// ListInnerJourneys returns the names of the journeys that j calls.
func ListInnerJourneys(j tree.Journey) (names []string) {
	for _, config := range j.Nodes {
		if name := tree.InnerTreeName(config); name != "" {
			names = append(names, name)
		}
	}
	return names
}
