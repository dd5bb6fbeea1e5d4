package analysis

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// graph is a journey with its inner journeys, reduced to what the search needs.
type graph struct {
	main  *tree.Tree
	entry *vertex
	// success, failure and fault are the ends of every journey in the graph. fault stands for an
	// error, which the outcome "error" of a calling node can catch.
	success, failure, fault *vertex
	catchesErrors           bool
}

// vertex is a node of a journey.
type vertex struct {
	edges []*edge
	// inner is the entry of the journey that the node calls, or nil for other nodes.
	inner *vertex
	// catchesErrors is true if an error in the inner journey takes the outcome "error".
	catchesErrors bool
	// branches is true if the rest of the login depends on which outcome the node takes.
	branches bool
}

// edge is a connected outcome of a node.
type edge struct {
	step    Step
	effects []effect
	opacity opacity
	to      *vertex
}

// apply returns a login's state after it has followed the edge e, or false if a login in state s cannot
// take that outcome.
func (e *edge) apply(s state) (_ state, possible bool) {
	for _, change := range e.effects {
		if s, possible = change(s); !possible {
			return s, false
		}
	}
	return s, true
}

// addRule adds to the edge e the effects that the rule r specifies for the given outcome.
func (e *edge) addRule(r rule, outcome tree.Outcome) {
	if effects := slices.Concat(r.always, r.byOutcome[outcome]); len(effects) > 0 {
		e.effects, e.opacity = append(e.effects, effects...), max(e.opacity, r.opacity)
	}
}

type graphBuilder struct {
	*graph

	set      *tree.Set
	types    *node.Registry
	vertices map[nodeRef]*vertex
}

type nodeRef struct {
	journey *tree.Tree
	id      tree.NodeID
}

// buildGraph returns the graph of the named journey. It returns nil if set is nil, or if the
// journey is missing or inner-only.
func buildGraph(set *tree.Set, name string, types *node.Registry) *graph {
	if set == nil || set.Trees[name] == nil || set.Trees[name].InnerOnly {
		return nil
	}
	g := &graph{main: set.Trees[name], success: &vertex{}, failure: &vertex{}, fault: &vertex{}}
	g.entry = graphBuilder{g, set, types, map[nodeRef]*vertex{}}.buildVertex(g.main, g.main.Entry)
	return g
}

// buildVertex returns the vertex of a node, and builds all vertices that it leads to.
func (b graphBuilder) buildVertex(t *tree.Tree, id tree.NodeID) *vertex {
	definition, exists := t.Nodes[id]
	switch {
	case id == tree.Success:
		return b.success
	case id == tree.Failure:
		return b.failure
	case !exists:
		return b.fault
	case b.vertices[nodeRef{t, id}] != nil:
		return b.vertices[nodeRef{t, id}]
	}
	v := &vertex{}
	b.vertices[nodeRef{t, id}] = v
	config := b.nodeConfig(id, definition.Type)
	var exits map[tree.Outcome]*edge
	exits, v.branches = b.buildExits(config, definition)
	for _, outcome := range slices.Sorted(maps.Keys(exits)) {
		if next, connected := definition.Connections[outcome]; connected {
			e := exits[outcome]
			e.step, e.to = Step{t.Name, id, definition.DisplayName, outcome}, b.buildVertex(t, next)
			v.edges = append(v.edges, e)
		}
	}
	if inner := b.innerJourney(config); inner != nil {
		v.inner, v.catchesErrors = b.buildVertex(inner, inner.Entry), exits[node.ErrorOutcome] != nil
		b.catchesErrors = b.catchesErrors || v.catchesErrors
	}
	return v
}

// nodeConfig returns a node's configuration with the defaults of its placeholders. As in the engine,
// the type that the journey specifies takes precedence.
func (b graphBuilder) nodeConfig(id tree.NodeID, typeName string) tree.Config {
	config, _ := node.ResolvePlaceholders(b.set.Nodes[id], func(string) (string, bool) { return "", false })
	config.ID, config.Type = id, typeName
	return config
}

// innerJourney returns the journey that a node calls, or nil if there is none. A disabled journey is
// included, because enabling it does not change its callers.
func (b graphBuilder) innerJourney(config tree.Config) *tree.Tree {
	return b.set.Trees[tree.InnerTreeName(config)]
}

// buildExits returns an unconnected edge for each outcome of a node, and whether the node branches.
// A page runs all of its children, and has the outcomes of the last.
func (b graphBuilder) buildExits(config tree.Config, definition tree.Vertex) (exits map[tree.Outcome]*edge, branches bool) {
	var leading []tree.Child
	last, exposedName := config, func(o tree.Outcome) tree.Outcome { return o }
	if children, _ := tree.Children(config); len(children) > 0 { // validation reports a malformed page
		child := children[len(children)-1]
		leading, last = children[:len(children)-1], b.nodeConfig(child.ID, child.Type)
		exposedName = func(o tree.Outcome) tree.Outcome {
			return tree.PageOutcome(cmp.Or(definition.Version, config.Version), child.ID, o)
		}
	}
	outcomes, targets := b.listOutcomes(last, definition, exposedName("")), map[tree.NodeID]bool{}
	for _, outcome := range outcomes {
		targets[definition.Connections[exposedName(outcome)]] = true
	}
	exits, branches = map[tree.Outcome]*edge{}, len(targets) > 1
	lastRule := b.findRule(last, branches)
	lastType, known := b.types.Type(last.Type)
	for _, outcome := range outcomes {
		e := &edge{}
		if !known || outcome != lastType.SkipPageOutcome {
			for _, child := range leading {
				e.addRule(b.findRule(b.nodeConfig(child.ID, child.Type), false), node.Next)
			}
		}
		e.addRule(lastRule, outcome)
		exits[exposedName(outcome)] = e
	}
	return exits, branches
}

// listOutcomes returns the outcomes of a node. If its type or configuration does not determine them,
// it returns the connected outcomes, without the prefix that a page adds.
func (b graphBuilder) listOutcomes(config tree.Config, definition tree.Vertex, pagePrefix tree.Outcome) []tree.Outcome {
	if description, _ := b.types.Describe(config); description.Outcomes != nil {
		return description.Outcomes
	}
	var outcomes []tree.Outcome
	for outcome := range definition.Connections {
		outcomes = append(outcomes, tree.Outcome(strings.TrimPrefix(string(outcome), string(pagePrefix))))
	}
	return outcomes
}

// findRule returns the rule that describes how a node changes a login's state. A node whose definition
// is unavailable may do anything.
func (b graphBuilder) findRule(config tree.Config, branches bool) rule {
	t, known := b.types.Type(config.Type)
	_, configured := b.set.Nodes[config.ID]
	if !known || !configured || t.Name == tree.InnerTreeType && b.innerJourney(config) == nil {
		return opaqueRule(true)
	}
	return configuredNode{t, config}.rule(branches)
}
