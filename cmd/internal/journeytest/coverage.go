package journeytest

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

// Gap is a node that the cases have not seen all of.
type Gap struct {
	Journey, Node string
	// Outcomes are those that no case took.
	Outcomes []string
	// DeadEnd says that neither Success nor Failure can be reached from the node.
	DeadEnd bool
}

// Coverage is how much of their journeys the cases have seen.
type Coverage struct {
	Taken, Outcomes int
	Gaps            []Gap
}

// Coverage looks at all journeys that the cases begin, with their inner ones.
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
	for _, name := range sorted(reached) {
		if !reached[name] {
			continue
		}
		t := s.set.Trees[name]
		ends := leading(t)
		for _, id := range slices.Sorted(maps.Keys(t.Nodes)) {
			gap := Gap{Journey: name, Node: title(s.set, name, id), DeadEnd: !ends[id]}
			for _, outcome := range s.outcomes(t, id) {
				c.Outcomes++
				if s.taken[exit{name, id, short(outcome)}] {
					c.Taken++
				} else {
					gap.Outcomes = append(gap.Outcomes, short(outcome))
				}
			}
			if gap.Outcomes != nil || gap.DeadEnd {
				c.Gaps = append(c.Gaps, gap)
			}
		}
	}
	return c
}

// outcomes are those of a node that lead somewhere.
func (s *Suite) outcomes(t *tree.Tree, id tree.NodeID) []tree.Outcome {
	connected := t.Nodes[id].Connections
	d, _ := s.set.Describe(s.set.Nodes[id], nodes.Builtin())
	if len(d.Outcomes) == 0 {
		return slices.Sorted(maps.Keys(connected))
	}
	return slices.DeleteFunc(d.Outcomes, func(o tree.Outcome) bool { return connected[o] == "" })
}

// leading are the nodes of a tree from which an end can be reached.
func leading(t *tree.Tree) map[tree.NodeID]bool {
	ends := map[tree.NodeID]bool{tree.Success: true, tree.Failure: true}
	for changed := true; changed; {
		changed = false
		for id, v := range t.Nodes {
			for _, next := range v.Connections {
				if ends[next] && !ends[id] {
					ends[id], changed = true, true
				}
			}
		}
	}
	return ends
}

// exit is a node that was left by an outcome, which is short.
type exit struct {
	tree    string
	node    tree.NodeID
	outcome string
}

// short is an outcome without the id that newer pages put before it.
func short(o tree.Outcome) string {
	if text := string(o); len(text) > 37 && tree.IsUUID(tree.NodeID(text[:36])) {
		return text[37:]
	}
	return string(o)
}

// title is what people call a node.
func title(set *tree.Set, name string, id tree.NodeID) string {
	t := set.Trees[name]
	if t == nil { // one of the server's step-up trees, whose node IDs are their names
		return string(id)
	}
	v := t.Nodes[id]
	return cmp.Or(strings.TrimSpace(v.DisplayName), v.Type, string(id))
}
