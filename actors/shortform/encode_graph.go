package shortform

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// journeyEncoder converts one journey to the short form.
type journeyEncoder struct {
	tree.Journey

	types *node.Registry
	// isDraft is true if the journey may be incomplete, and if the encoding is not meant to be imported.
	isDraft bool
}

// findConfig returns the configuration of a node or of a page's child. Its type is typeName without a prefix,
// even if the configuration is missing.
func findConfig(j tree.Journey, id tree.NodeID, typeName string) tree.Config {
	c := j.Nodes[id]
	c.ID, c.Type = id, tree.BaseType(typeName)
	return c
}

// nameNodes returns the journey's nodes in the order of the file, and a unique name for each node
// and for both ends of the journey. Unreachable nodes come last, sorted by name.
func (e journeyEncoder) nameNodes() (order []tree.NodeID, names map[tree.NodeID]string) {
	order, isReachable := e.listReachableNodes()
	reachable := len(order)
	for _, id := range slices.Sorted(maps.Keys(e.Tree.Nodes)) {
		if !isReachable[id] {
			order = append(order, id)
		}
	}
	names, owners := map[tree.NodeID]string{}, terminalNodes()
	for _, id := range order { // first, so that a numbered name never displaces a name that the author chose
		if name := e.preferredName(id); owners[name] == "" {
			owners[name] = id
		}
	}
	lastNumber := map[string]int{}
	for _, id := range order {
		preferred := e.preferredName(id)
		name := preferred
		for owners[name] != "" && owners[name] != id {
			lastNumber[preferred] = max(lastNumber[preferred], 1) + 1
			name = fmt.Sprintf("%s %d", preferred, lastNumber[preferred])
		}
		owners[name] = id
	}
	for name, id := range owners {
		names[id] = name
	}
	slices.SortFunc(order[reachable:], func(a, b tree.NodeID) int { return cmp.Compare(names[a], names[b]) })
	return order, names
}

// preferredName returns a node's display name, or else the title of its type.
func (e journeyEncoder) preferredName(id tree.NodeID) string {
	v := e.Tree.Nodes[id]
	if t, known := e.types.Type(v.Type); known {
		return cmp.Or(v.DisplayName, t.Title)
	}
	return cmp.Or(v.DisplayName, string(id))
}

// listReachableNodes returns the nodes that a login can reach, depth first, so that the file
// begins with the path of each node's first outcome.
func (e journeyEncoder) listReachableNodes() (order []tree.NodeID, isReachable map[tree.NodeID]bool) {
	isReachable = make(map[tree.NodeID]bool, len(e.Tree.Nodes))
	var visit func(tree.NodeID)
	visit = func(id tree.NodeID) {
		if _, exists := e.Tree.Nodes[id]; !exists || isReachable[id] {
			return
		}
		order, isReachable[id] = append(order, id), true
		edges, _ := e.listEdges(id) // encodeVertex reports the error
		for _, next := range edges {
			visit(next.to)
		}
	}
	visit(e.Tree.Entry)
	return order, isReachable
}

// edge is an outcome of a node and the node that follows it. The field to is empty if the outcome
// is not connected.
type edge struct {
	outcome tree.Outcome
	to      tree.NodeID
}

// listEdges returns one edge for each outcome of a node, in the order of the node's type. It omits
// connections for outcomes that the node does not have.
func (e journeyEncoder) listEdges(id tree.NodeID) ([]edge, error) {
	decider, connections := e.findDecider(id)
	d, _ := e.types.Describe(decider) // a node of an unknown type has no outcomes
	outcomes := d.Outcomes
	if outcomes == nil { // the configuration is invalid, or a placeholder determines the outcomes
		outcomes = slices.Sorted(maps.Keys(connections))
	}
	var edges []edge
	isListed := map[tree.Outcome]bool{}
	for _, o := range outcomes {
		if !isListed[o] {
			edges, isListed[o] = append(edges, edge{o, connections[o]}), true
		}
	}
	for _, o := range slices.Sorted(maps.Keys(connections)) {
		if !isListed[o] && !e.isDraft && hasPlaceholder(decider) {
			return nil, fmt.Errorf("whether it has the connected outcome %q may depend on a placeholder", o)
		}
	}
	return edges, nil
}

// findDecider returns the node that chooses the outcome of the node id, which for a page is its
// last child. The connections are keyed by the outcomes of the returned node.
func (e journeyEncoder) findDecider(id tree.NodeID) (tree.Config, map[tree.Outcome]tree.NodeID) {
	v := e.Tree.Nodes[id]
	decider, prefix := findDecidingNode(e.Journey, id, v)
	if prefix == "" {
		return decider, v.Connections
	}
	connections := map[tree.Outcome]tree.NodeID{}
	for o, to := range v.Connections {
		if name, found := strings.CutPrefix(string(o), string(prefix)); found {
			connections[tree.Outcome(name)] = to
		}
	}
	return decider, connections
}

// findDecidingNode returns the node that chooses the outcome of the vertex v, and the prefix that its outcomes
// have in the connections of v.
func findDecidingNode(j tree.Journey, id tree.NodeID, v tree.Vertex) (_ tree.Config, prefix tree.Outcome) {
	c := findConfig(j, id, v.Type)
	children, _ := tree.Children(c) // encodePageChildren reports the error
	if len(children) == 0 {
		return c, ""
	}
	last := children[len(children)-1]
	return findConfig(j, last.ID, last.Type), tree.PageOutcome(cmp.Or(v.Version, c.Version), last.ID, "")
}

func hasPlaceholder(c tree.Config) bool {
	for _, raw := range c.Attributes {
		if bytes.Contains(raw, []byte("&{")) || bytes.Contains(raw, []byte(`\u0026{`)) {
			return true
		}
	}
	return false
}

// encodeVertex returns a node of the journey's graph, with its connections.
func (e journeyEncoder) encodeVertex(id tree.NodeID, names map[tree.NodeID]string) (*yaml.Node, error) {
	out, err := e.encodeNode(id, e.Tree.Nodes[id].Type)
	if err != nil {
		return nil, err
	}
	edges, err := e.listEdges(id)
	if err != nil {
		return nil, err
	}
	then := newMapping()
	for _, next := range edges {
		target := newList() // also for a connection to a missing node, where logins fail too
		if name, exists := names[next.to]; exists {
			target = newString(name)
		}
		addPair(then, string(next.outcome), target)
	}
	if len(edges) == 1 {
		decider, _ := e.findDecider(id)
		if d, _ := e.types.Describe(decider); len(d.Outcomes) == 1 {
			then = then.Content[1]
		}
	}
	addPair(out, keyThen, inlineIfShort(then))
	return out, nil
}
