// Package diagram draws a journey as SVG.
//
// New converts a journey to a Diagram, which holds what is shown but no coordinates. The caller can
// then add links, marks and counts to its nodes and ports. Diagram.Document and Diagram.Element lay it out
// and write the SVG.
package diagram

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// Diagram is the content of a journey's picture.
type Diagram struct {
	// Name is the journey's name.
	Name string
	// Start leads to the journey's entry node.
	Start Port
	// Nodes is in reading order: depth first from the entry node, and then the nodes that no login
	// can reach.
	Nodes []*Node
	// IsEditable adds a circle of the class "handle" to each port, from which a script can drag a connection.
	IsEditable bool

	byID map[tree.NodeID]*Node
}

// Label names a node, or a node on a page, and its type.
type Label struct {
	ID tree.NodeID
	// Name is the display name. TypeTitle is the type's display name, such as "Data Store Decision".
	Name, TypeTitle string
	// Type is nil if Sojourn does not support the node's type.
	Type *node.Type
}

// Node is one box of a diagram.
type Node struct {
	Label

	// Children holds the nodes on a page.
	Children []Label
	// InnerJourney names the journey that the node calls, if any.
	InnerJourney string
	// Ports has the node's outcomes in the order of its type, followed by any other outcomes that
	// the journey connects.
	Ports []*Port

	// URL, if set, makes the node a link, and InnerURL does the same for its inner journey.
	URL, InnerURL string
	Marks         []Mark
	// Caption, if set, is shown as a warning below the node.
	Caption string
}

// Port is an outcome of a node, with the edge or tag that follows it.
type Port struct {
	Outcome tree.Outcome
	// Name is the outcome in words, such as "Not registered". Help explains it, if the type does.
	Name, Help string
	// Target is the next node, tree.Success or tree.Failure. It is empty if the outcome is not
	// connected, and may name a node that does not exist.
	Target tree.NodeID

	// Count, if set, is shown on the edge or in the tag. CountURL makes it a link.
	Count, CountURL string
	// Weight, if set, becomes the edge's attribute data-weight, by which a stylesheet can set its width.
	Weight int

	Marks []Mark
}

// Mark highlights a node or port. Its value is a class in diagram.css.
type Mark string

// The marks of nodes and ports.
const (
	Selected Mark = "selected"
	// OnPath marks what one login has passed. If Diagram.Start has this mark, all edges without it
	// are faded.
	OnPath Mark = "on-path"
	// Changed marks what a draft has added or changed.
	Changed Mark = "changed"
)

// New returns the diagram of the journey t, whose node configurations are in set. It accepts invalid
// journeys too.
func New(t *tree.Tree, set *tree.Set, types *node.Registry) *Diagram {
	d := &Diagram{Name: t.Name, Start: Port{Name: "Start", Target: t.Entry}, byID: make(map[tree.NodeID]*Node, len(t.Nodes))}
	var visit func(id tree.NodeID)
	visit = func(id tree.NodeID) {
		vertex, exists := t.Nodes[id]
		if !exists || id.IsTerminal() || d.byID[id] != nil {
			return
		}
		n := newNode(id, vertex, set, types)
		d.Nodes, d.byID[id] = append(d.Nodes, n), n
		for _, port := range n.Ports {
			visit(port.Target)
		}
	}
	visit(t.Entry)
	for _, id := range slices.Sorted(maps.Keys(t.Nodes)) {
		visit(id)
	}
	return d
}

// InsertBeforeSuccess adds a node that is not part of the journey, and leads all connections to Success there instead.
func (d *Diagram) InsertBeforeSuccess(last *Node) {
	for _, n := range d.Nodes {
		for _, port := range n.Ports {
			if port.Target == tree.Success {
				port.Target = last.ID
			}
		}
	}
	d.Nodes = append(d.Nodes, last)
	d.byID[last.ID] = last
}

// Node returns the node with the given ID, or nil if the diagram has none.
func (d *Diagram) Node(id tree.NodeID) *Node { return d.byID[id] }

// TargetName returns where a port leads, in words: the name of a node, "Success", "Failure", "Not
// connected" or "Missing node".
func (d *Diagram) TargetName(p *Port) string {
	switch {
	case d.Node(p.Target) != nil:
		return d.Node(p.Target).Name
	case p.Target == tree.Success:
		return "Success"
	case p.Target == tree.Failure:
		return "Failure"
	case p.Target == "":
		return "Not connected"
	}
	return "Missing node"
}

// newNode returns the box for one node of a journey.
func newNode(id tree.NodeID, vertex tree.Vertex, set *tree.Set, types *node.Registry) *Node {
	config := set.Nodes[id]
	config.ID, config.Type, config.Version = id, vertex.Type, cmp.Or(vertex.Version, config.Version)
	n := &Node{Label: newLabel(config, vertex.DisplayName, types), InnerJourney: tree.InnerTreeName(config)}
	decider := n.Label                   // the node that chooses the outcome, which on a page is the last one
	children, _ := tree.Children(config) // a malformed page is drawn without its nodes
	for _, child := range children {
		decider = newLabel(tree.Config{ID: child.ID, Type: child.Type, Title: set.Nodes[child.ID].Title}, child.DisplayName, types)
		n.Children = append(n.Children, decider)
	}
	description, _ := set.Describe(config, types) // a node of an unknown type has only its connections
	for _, outcome := range listOutcomes(description.Outcomes, vertex.Connections) {
		name := strings.TrimPrefix(string(outcome), string(decider.ID)+"-") // see tree.PageOutcome
		port := &Port{Outcome: outcome, Name: name, Target: vertex.Connections[outcome]}
		if decider.Type == nil || !decider.Type.CustomOutcomes {
			port.Name = spellOutcome(name)
		}
		if decider.Type != nil {
			port.Help = decider.Type.Help.Outcomes[name]
		}
		n.Ports = append(n.Ports, port)
	}
	return n
}

// newLabel returns the label of a node. A node without a display name is named after its type.
func newLabel(config tree.Config, displayName string, types *node.Registry) Label {
	label := Label{ID: config.ID, TypeTitle: cmp.Or(config.Title, config.Type, "No type")}
	if t, known := types.Type(config.Type); known {
		label.Type = t
		if !tree.IsDesignerType(config.Type) { // all custom types share one node.Type
			label.TypeTitle = t.ShortTitle()
		}
	}
	label.Name = cmp.Or(displayName, label.TypeTitle)
	return label
}

// listOutcomes returns the declared outcomes, followed by the other connected ones. Those are sorted
// by name, but with "true" first, as in the types that declare it.
func listOutcomes(declared []tree.Outcome, connections map[tree.Outcome]tree.NodeID) []tree.Outcome {
	outcomes := slices.Clone(declared)
	for _, outcome := range append([]tree.Outcome{node.True}, slices.Sorted(maps.Keys(connections))...) {
		if _, isConnected := connections[outcome]; isConnected && !slices.Contains(outcomes, outcome) {
			outcomes = append(outcomes, outcome)
		}
	}
	return outcomes
}

// nextName is the name of the outcome of a node that makes no decision.
const nextName = "Next"

// wordBoundary matches the place between two words of a name in camel case.
var wordBoundary = regexp.MustCompile(`(\p{Ll})(\p{Lu})`)

// spellOutcome returns an outcome's identifier in words: both "notRegisteredOutcome" and
// "NOT_REGISTERED" become "Not registered".
func spellOutcome(outcome string) string {
	switch outcome {
	case string(node.Next):
		return nextName
	case "inprogress":
		return "In progress"
	case "NOMATCHRESPONSE":
		return "No matching response"
	}
	words := wordBoundary.ReplaceAllString(strings.TrimSuffix(outcome, "Outcome"), "$1 $2")
	letters := []rune(strings.ToLower(strings.ReplaceAll(words, "_", " ")))
	if len(letters) == 0 {
		return outcome
	}
	return strings.ToUpper(string(letters[0])) + string(letters[1:])
}
