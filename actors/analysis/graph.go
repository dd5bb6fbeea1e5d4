package analysis

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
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
	// violated is the end of the paths that have a finding before success.
	violated *vertex
	// attributes lists the collected attributes by which nodes select an account or a recipient.
	attributes []string
	// tested holds the authenticators on which an outcome depends, and creates is true if a node creates accounts.
	tested  fact.Credentials
	creates bool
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

// edge is an outcome of a node. An unconnected outcome leads to graph.fault.
type edge struct {
	step    Step
	rules   []rule
	opacity opacity
	to      *vertex
	// repeatsPage is true if the edge stands for a node on a page that is then shown again.
	repeatsPage bool
}

// rule is a declaration of a node, with at least one fact.
type rule struct {
	facts []fact.Fact
	// branches is true if the rest of the login depends on which outcome the node takes.
	branches bool
}

// opacity specifies how much of a node's behavior is hidden from the analysis.
type opacity uint8

const (
	mayDecide opacity = iota + 1 // the node makes a result unknown only in some states
	decides
)

// addRules adds to e those of a node's declarations that apply to the outcome.
func (e *edge) addRules(declarations []fact.Declaration, outcome tree.Outcome, branches bool) {
	for _, d := range declarations {
		if len(d.Facts) == 0 || d.Outcome != "" && d.Outcome != outcome {
			continue
		}
		e.rules = append(e.rules, rule{facts: d.Facts, branches: branches})
		for _, f := range d.Facts {
			switch {
			case f == fact.Unknown, f == fact.AsksService, f == fact.RunsScript && branches:
				e.opacity = decides
			case f == fact.RunsScript, f == fact.VerifiesCode:
				e.opacity = max(e.opacity, mayDecide)
			}
		}
	}
}

// track notes what a state must include for the search to evaluate f.
func (g *graph) track(f fact.Fact) {
	var attribute string
	switch f := f.(type) {
	case fact.FoundBy:
		attribute = string(f)
	case fact.IdentifiedOrFoundBy:
		attribute = string(f)
	case fact.AddressIn:
		attribute = string(f)
	case fact.Has:
		g.tested |= fact.Credentials(f)
	case fact.Lacks:
		g.tested |= fact.Credentials(f)
	case fact.Action:
		g.creates = g.creates || f == fact.Creates
	}
	if attribute != "" && len(g.attributes) < maxAttributes && !slices.Contains(g.attributes, attribute) {
		g.attributes = append(g.attributes, attribute)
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
	g := &graph{main: set.Trees[name], success: &vertex{}, failure: &vertex{}, fault: &vertex{}, violated: &vertex{}}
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
		e := exits[outcome]
		e.step = Step{Journey: t.Name, Node: id, Name: definition.DisplayName, Outcome: outcome}
		e.to = b.buildVertex(t, definition.Connections[outcome])
		v.edges = append(v.edges, e)
	}
	for _, e := range b.buildRepeats(config) {
		e.step = Step{Journey: t.Name, Node: id, Name: definition.DisplayName, Outcome: e.step.Outcome}
		e.to = v
		v.edges = append(v.edges, e)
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
	declarations := b.findDeclarations(last)
	lastType, known := b.types.Type(last.Type)
	for _, outcome := range outcomes {
		e := &edge{}
		if !known || outcome != lastType.SkipPageOutcome {
			for _, child := range leading {
				e.addRules(b.findDeclarations(b.nodeConfig(child.ID, child.Type)), node.Next, false)
			}
		}
		e.addRules(declarations, outcome, branches)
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

// buildRepeats returns an unconnected edge for each outcome of each node on a page. The engine runs all of them
// whenever it shows the page, and what one has done remains if another prompts again.
func (b graphBuilder) buildRepeats(page tree.Config) []*edge {
	var repeats []*edge
	children, _ := tree.Children(page) // validation reports a malformed page
	if len(children) < 2 {
		return nil
	}
	for _, child := range children {
		declarations := b.findDeclarations(b.nodeConfig(child.ID, child.Type))
		var outcomes []tree.Outcome
		for _, d := range declarations {
			outcomes = append(outcomes, cmp.Or(d.Outcome, node.Next))
		}
		slices.Sort(outcomes)
		for _, outcome := range slices.Compact(outcomes) {
			e := &edge{step: Step{Outcome: outcome}, repeatsPage: true}
			e.addRules(declarations, outcome, false)
			repeats = append(repeats, e)
		}
	}
	return repeats
}

// findDeclarations returns what a node proves and changes. A node whose definition is unavailable cannot run, but
// may stand for a check. A node whose type declares nothing does run, and may select and change any account.
func (b graphBuilder) findDeclarations(config tree.Config) []fact.Declaration {
	t, known := b.types.Type(config.Type)
	_, configured := b.set.Nodes[config.ID]
	if !known || !configured || t.Name == tree.InnerTreeType && b.innerJourney(config) == nil {
		return []fact.Declaration{{Facts: []fact.Fact{fact.Unknown}}}
	}
	declarations, declared := t.Declarations(config)
	if !declared {
		return []fact.Declaration{{Facts: []fact.Fact{fact.Unknown, fact.AnyUser, fact.Changes, fact.Identifies}}}
	}
	for _, d := range declarations {
		for _, f := range d.Facts {
			b.track(f)
		}
	}
	return declarations
}
