package tree

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Validate checks the named tree and reports the problems that would prevent it from starting or
// make logins fail. It checks that inner trees exist, but does not validate them. The order of the
// report is deterministic.
func Validate(s *Set, name string, types Types) Report {
	t, ok := s.Trees[name]
	v := validator{set: s, types: types, tree: t}
	if !ok {
		v.addProblem(Error, KindNoTree, location{}, "the journey does not exist")
		v.report[0].Tree = name
		return v.report
	}
	v.checkDefinition()
	for id, vertex := range t.Nodes {
		v.checkVertex(id, vertex)
	}
	v.checkReachability()
	v.report.sort()
	return v.report
}

type validator struct {
	set    *Set
	types  Types
	tree   *Tree
	report Report
	// callers holds the names of the trees that form a call cycle with the tree being validated: it
	// calls them as inner trees and they call it, directly or indirectly. The set is computed on
	// first use.
	callers map[string]struct{}
}

// location identifies the node or page child that has a problem. The zero value means the tree
// itself.
type location struct {
	id   NodeID
	name string
}

// addProblem adds an error or warning about the node at loc, or about the whole tree if loc is
// empty, to the validation report.
func (v *validator) addProblem(severity Severity, kind Kind, loc location, format string, args ...any) {
	p := Problem{Severity: severity, Kind: kind, Node: loc.id, DisplayName: loc.name, Text: fmt.Sprintf(format, args...)}
	if v.tree != nil {
		p.Tree = v.tree.Name
	}
	v.report = append(v.report, p)
}

// checkDefinition checks the tree's name, its size and its entry node.
func (v *validator) checkDefinition() {
	if err := CheckName(v.tree.Name); err != nil {
		v.addProblem(Error, KindName, location{}, "%v", err)
	}
	if n := len(v.tree.Nodes); n > MaxNodes {
		v.addProblem(Error, KindTooLarge, location{}, "%d nodes exceed the limit of %d", n, MaxNodes)
	}
	if _, ok := v.tree.Nodes[v.tree.Entry]; !ok && !v.tree.Entry.IsTerminal() {
		v.addProblem(Error, KindNoEntry, location{}, "%v", &EntryError{Entry: v.tree.Entry})
	}
}

// checkVertex checks the ID, connections, configuration and outcomes of one node in the tree.
func (v *validator) checkVertex(id NodeID, vertex Vertex) {
	loc := location{id, vertex.DisplayName}
	v.checkNodeID(loc)
	for _, outcome := range slices.Sorted(maps.Keys(vertex.Connections)) {
		to := vertex.Connections[outcome]
		if _, ok := v.tree.Nodes[to]; !ok && !to.IsTerminal() {
			v.addProblem(Warning, KindDangling, loc, "outcome %q leads to node %q, which is not in the journey: logins will fail there", outcome, to)
		}
	}
	c, outcomes, ok := v.checkConfig(loc, vertex.Type)
	if !ok {
		return
	}
	switch BaseType(vertex.Type) {
	case PageType:
		outcomes = v.checkPage(loc, c, cmp.Or(vertex.Version, c.Version))
	case InnerTreeType:
		v.checkInnerTree(loc, c)
	}
	v.checkOutcomes(loc, vertex, outcomes)
}

// checkNodeID reports a node ID that is reserved or is not a UUID.
func (v *validator) checkNodeID(loc location) {
	switch {
	case loc.id.IsStatic():
		v.addProblem(Error, KindStaticID, loc, "the node ID is reserved for the Start, Success and Failure nodes")
	case !IsUUID(loc.id):
		v.addProblem(Error, KindNodeID, loc, "the node ID must be a UUID: otherwise logins fail with \"No Configuration found\", as in PingAM")
	}
}

// checkConfig validates the configuration of the node at loc and returns it with the node's
// outcomes, which are nil if they are unknown. ok is false if the type is unknown or the
// configuration is missing or of another type.
func (v *validator) checkConfig(loc location, typeName string) (c Config, outcomes []Outcome, ok bool) {
	c, ok = v.set.Nodes[loc.id]
	if typeName == "" {
		v.addProblem(Error, KindUnknownType, loc, "the node has no type")
		return c, nil, false
	}
	d, known := v.types.Describe(Config{ID: loc.id, Type: typeName, Attributes: c.Attributes})
	if !known {
		v.addProblem(Error, KindUnknownType, loc, "the node type %q is not supported", typeName)
	}
	switch {
	case !ok:
		v.addProblem(Warning, KindMissingConfig, loc, "the node has no configuration: logins that reach it will fail")
		return c, nil, false
	case BaseType(c.Type) != BaseType(typeName):
		v.addProblem(Error, KindMissingConfig, loc, "the node's configuration has the type %q, but the journey expects %q", c.Type, typeName)
		return c, nil, false
	}
	for _, msg := range d.Errors {
		v.addProblem(Error, KindConfig, loc, "%s", msg)
	}
	for _, name := range d.MissingPlaceholders {
		v.addProblem(Warning, KindPlaceholder, loc, "the placeholder &{%.80s} needs a value on the server: set it in scripts.values", name)
	}
	for _, name := range d.UnknownAttributes {
		v.addProblem(Warning, KindUnknownAttribute, loc, "%s has no attribute %q", typeName, name)
	}
	return c, d.Outcomes, known
}

// checkPage validates the children of a Page node and returns the page's outcomes, which are those
// of its last child.
func (v *validator) checkPage(page location, c Config, version string) []Outcome {
	children, err := Children(c)
	if err != nil {
		v.addProblem(Error, KindConfig, page, "%v", err)
		return nil
	}
	if len(children) == 0 {
		v.addProblem(Warning, KindEmptyPage, page, "the page has no nodes: logins that reach it will fail")
		return nil
	}
	var outcomes []Outcome
	for i, child := range children {
		loc := location{child.ID, child.DisplayName}
		v.checkNodeID(loc)
		if base := BaseType(child.Type); base == PageType || base == InnerTreeType {
			v.addProblem(Error, KindNested, loc, "the page %q cannot contain a %s", page.id, base)
			outcomes = nil
			continue
		}
		_, outcomes, _ = v.checkConfig(loc, child.Type)
		if i < len(children)-1 && len(outcomes) > 1 {
			v.addProblem(Error, KindPageOutcomes, loc, "a node with %d outcomes must be the last node of the page %q", len(outcomes), page.id)
		}
	}
	return PageOutcomes(version, children[len(children)-1].ID, outcomes)
}

// checkInnerTree checks that the tree that an inner tree node calls exists and is enabled, and
// warns of recursion.
func (v *validator) checkInnerTree(loc location, c Config) {
	name := InnerTreeName(c)
	called, ok := v.set.Trees[name]
	switch {
	case name == "":
		v.addProblem(Error, KindMissingInner, loc, "no inner journey is specified: set the attribute \"tree\"")
	case !ok:
		v.addProblem(Error, KindMissingInner, loc, "the inner journey %q does not exist", name)
	case !called.Enabled:
		v.addProblem(Error, KindDisabledInner, loc, "the inner journey %q is disabled", name)
	}
	if v.callers == nil {
		v.callers = v.set.RecursiveCallers(v.tree.Name)
	}
	if _, recursive := v.callers[name]; recursive && ok {
		v.addProblem(Warning, KindRecursion, loc, "the inner journey %q calls this journey recursively", name)
	}
}

// checkOutcomes warns of outcomes without a connection, and of connections for outcomes that the
// node does not have.
func (v *validator) checkOutcomes(loc location, vertex Vertex, outcomes []Outcome) {
	if outcomes == nil {
		return
	}
	for _, outcome := range outcomes {
		if _, ok := vertex.Connections[outcome]; !ok {
			v.addProblem(Warning, KindUnconnectedOutcome, loc, "outcome %q is not connected", outcome)
		}
	}
	for _, outcome := range slices.Sorted(maps.Keys(vertex.Connections)) {
		if !slices.Contains(outcomes, outcome) {
			v.addProblem(Warning, KindUnknownOutcome, loc, "the node has no outcome %q", outcome)
		}
	}
}

// checkReachability warns if a node, or Success, cannot be reached from the entry node.
func (v *validator) checkReachability() {
	seen := map[NodeID]struct{}{v.tree.Entry: {}}
	for queue := []NodeID{v.tree.Entry}; len(queue) > 0; queue = queue[1:] {
		for _, to := range v.tree.Nodes[queue[0]].Connections {
			if _, ok := seen[to]; !ok {
				seen[to] = struct{}{}
				queue = append(queue, to)
			}
		}
	}
	for id, vertex := range v.tree.Nodes {
		if _, ok := seen[id]; !ok {
			v.addProblem(Warning, KindUnreachable, location{id, vertex.DisplayName}, "the node cannot be reached from the entry node")
		}
	}
	if _, ok := seen[Success]; !ok {
		v.addProblem(Warning, KindNoSuccess, location{}, "no path leads to Success")
	}
}
