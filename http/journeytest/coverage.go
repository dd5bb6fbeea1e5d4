package journeytest

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

// CoverageGap describes a node that has untested outcomes or is a dead end.
type CoverageGap struct {
	Journey, Node string
	// Outcomes lists the node's outcomes that no test case took.
	Outcomes []string
	// DeadEnd is true if neither Success nor Failure can be reached from the node.
	DeadEnd bool
}

// Coverage reports how many of the journeys' node outcomes the test cases took.
type Coverage struct {
	Taken, Outcomes int
	Gaps            []CoverageGap
}

// Coverage reports which node outcomes the test cases run so far have taken, and which they have
// not. It includes every journey that a case starts, and its inner journeys.
func (s *Suite) Coverage() Coverage {
	reached := map[string]bool{}
	for i := range s.file.Cases {
		if reach, ok := s.set.Dependencies(s.file.Cases[i].journey); ok {
			for _, name := range reach.Trees {
				reached[name] = s.set.Trees[name] != nil
			}
		}
	}
	var c Coverage
	for _, name := range sortedKeys(reached) {
		if !reached[name] {
			continue
		}
		t := s.set.Trees[name]
		reachesEnd := findNodesReachingEnd(t)
		for _, id := range slices.Sorted(maps.Keys(t.Nodes)) {
			gap := CoverageGap{Journey: name, Node: nodeDisplayName(s.set, name, id), DeadEnd: !reachesEnd[id]}
			for _, outcome := range s.connectedOutcomes(t, id) {
				c.Outcomes++
				if s.covered[transition{name, id, trimOutcomeID(outcome)}] {
					c.Taken++
				} else {
					gap.Outcomes = append(gap.Outcomes, trimOutcomeID(outcome))
				}
			}
			if gap.Outcomes != nil || gap.DeadEnd {
				c.Gaps = append(c.Gaps, gap)
			}
		}
	}
	return c
}

// connectedOutcomes returns the outcomes of a node that are connected to a next node.
func (s *Suite) connectedOutcomes(t *tree.Tree, id tree.NodeID) []tree.Outcome {
	connected := t.Nodes[id].Connections
	d, _ := s.set.Describe(s.set.Nodes[id], nodes.Builtin())
	if len(d.Outcomes) == 0 {
		return slices.Sorted(maps.Keys(connected))
	}
	return slices.DeleteFunc(d.Outcomes, func(o tree.Outcome) bool { return connected[o] == "" })
}

// findNodesReachingEnd returns the set of nodes in t from which Success or Failure can be reached.
func findNodesReachingEnd(t *tree.Tree) map[tree.NodeID]bool {
	reachesEnd := map[tree.NodeID]bool{tree.Success: true, tree.Failure: true}
	for changed := true; changed; {
		changed = false
		for id, v := range t.Nodes {
			for _, next := range v.Connections {
				if reachesEnd[next] && !reachesEnd[id] {
					reachesEnd[id], changed = true, true
				}
			}
		}
	}
	return reachesEnd
}

// transition records that a login left a node through an outcome.
type transition struct {
	tree    string
	node    tree.NodeID
	outcome string
}

// trimOutcomeID returns the name of a node outcome without its leading UUID, if it has one. Newer
// page nodes add such a prefix to their outcomes.
func trimOutcomeID(o tree.Outcome) string {
	if s := string(o); len(s) > 37 && tree.IsUUID(tree.NodeID(s[:36])) {
		return s[37:]
	}
	return string(o)
}

// nodeDisplayName returns the name of a node for reports: its display name, or else its type or ID.
func nodeDisplayName(set *tree.Set, treeName string, id tree.NodeID) string {
	t := set.Trees[treeName]
	if t == nil { // the server's internal step-up trees are not in the set, and their node IDs are readable names
		return string(id)
	}
	v := t.Nodes[id]
	return cmp.Or(strings.TrimSpace(v.DisplayName), v.Type, string(id))
}
