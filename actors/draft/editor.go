package draft

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
)

// ErrNoNode reports that an operation refers to a node that the journey does not have.
var ErrNoNode = errors.New("the journey has no such node")

// Editor changes a journey in place. It allows incomplete journeys, whose problems tree.Validate reports. After
// an error, the journey must be discarded.
type Editor struct {
	tree.Journey

	Types *node.Registry
	// Random is the source of IDs.
	Random io.Reader
}

// Outlet is where a connection begins: an outcome of a node or, as the zero value, the start of the journey.
type Outlet struct {
	Node    tree.NodeID
	Outcome tree.Outcome
}

// NewID returns an ID for a node or script.
func (e Editor) NewID() (string, error) {
	id, err := uuid.NewRandomFromReader(e.Random)
	return id.String(), err
}

// Connect makes an outlet lead to a node, tree.Success or tree.Failure. An empty target disconnects it.
func (e Editor) Connect(from Outlet, target tree.NodeID) error {
	if _, exists := e.Tree.Nodes[target]; !exists && target != "" && !target.IsTerminal() {
		return ErrNoNode
	}
	if from == (Outlet{}) {
		e.Tree.Entry = target
		return nil
	}
	vertex, exists := e.Tree.Nodes[from.Node]
	if !exists {
		return ErrNoNode
	}
	if _, isConnected := vertex.Connections[from.Outcome]; !isConnected && !slices.Contains(e.listOutcomes(from.Node), from.Outcome) {
		return fmt.Errorf("the node has no outcome %.80q", from.Outcome)
	}
	if vertex.Connections[from.Outcome] = target; target == "" {
		delete(vertex.Connections, from.Outcome)
	}
	return nil
}

// listOutcomes returns the outcomes of a node in the graph, or nil if its configuration does not determine them.
func (e Editor) listOutcomes(id tree.NodeID) []tree.Outcome {
	config, vertex := e.Nodes[id], e.Tree.Nodes[id]
	config.Type, config.Version = vertex.Type, cmp.Or(vertex.Version, config.Version)
	description, _ := (&tree.Set{Nodes: e.Nodes}).Describe(config, e.Types) // an unknown type has no outcomes
	return description.Outcomes
}

// AddNode adds a node with the default configuration of its type, and no connections.
func (e Editor) AddNode(typeName string) (tree.NodeID, error) {
	config, title, err := e.addConfig(typeName)
	if err != nil {
		return "", err
	}
	e.Tree.Nodes[config.ID] = tree.Vertex{
		Type: config.Type, DisplayName: e.findUnusedName(title), Connections: map[tree.Outcome]tree.NodeID{}, Extra: e.Tree.FindFreePosition(1),
	}
	return config.ID, nil
}

// addConfig adds the default configuration of a node type under a new ID, and returns it with the type's title.
func (e Editor) addConfig(typeName string) (_ tree.Config, title string, err error) {
	t, isKnown := e.Types.Type(typeName)
	if !isKnown || tree.IsDesignerType(typeName) {
		return tree.Config{}, "", fmt.Errorf("nodes of the type %.80q cannot be added", typeName)
	}
	id, err := e.NewID()
	if err != nil {
		return tree.Config{}, "", err
	}
	config := tree.Config{ID: tree.NodeID(id), Type: t.Name, Title: t.Title, Attributes: map[string]json.RawMessage{}}
	template, _ := e.Types.Template(t.Name)
	for name, value := range template {
		if config.Attributes[name], err = amjson.Marshal(value); err != nil {
			return tree.Config{}, "", err
		}
	}
	e.Nodes[config.ID] = config
	return config, t.ShortTitle(), nil
}

// findUnusedName returns name, with a number if a node already has that name.
func (e Editor) findUnusedName(name string) string {
	isUsed := map[string]bool{}
	for _, vertex := range e.Tree.Nodes {
		isUsed[vertex.DisplayName] = true
	}
	candidate := name
	for n := 2; isUsed[candidate]; n++ {
		candidate = name + " " + strconv.Itoa(n)
	}
	return candidate
}

// Insert puts a new node after another node's outcome, or at the start of the journey. The new node's first outcome
// leads to the node that followed before. If that is Failure, all outcomes of the new node lead there.
func (e Editor) Insert(id tree.NodeID, at Outlet) error {
	next := e.Tree.Nodes[at.Node].Connections[at.Outcome]
	if at == (Outlet{}) {
		next = e.Tree.Entry
	}
	if err := e.Connect(at, id); err != nil || next == "" {
		return err
	}
	outcomes := e.listOutcomes(id)
	if len(outcomes) == 0 { // adjustConnections moves the connection once the outcomes are known
		outcomes = []tree.Outcome{node.Next}
	}
	if next != tree.Failure {
		outcomes = outcomes[:1]
	}
	for _, outcome := range outcomes {
		e.Tree.Nodes[id].Connections[outcome] = next
	}
	return nil
}

// Remove removes a node from the graph or from its page. If the node makes no decision, the connections to it
// continue to its next node. Otherwise they are disconnected, so that removing a check does not skip it.
func (e Editor) Remove(id tree.NodeID) error {
	vertex, exists := e.Tree.Nodes[id]
	if !exists {
		return e.changePageOf(id, func(children []tree.Child, i int) []tree.Child { return slices.Delete(children, i, i+1) })
	}
	var next tree.NodeID
	if outcomes := e.listOutcomes(id); len(outcomes) <= 1 && len(vertex.Connections) == 1 {
		next = slices.Collect(maps.Values(vertex.Connections))[0]
	}
	if next == id {
		next = ""
	}
	delete(e.Tree.Nodes, id)
	if e.Tree.Entry == id {
		e.Tree.Entry = next
	}
	for _, other := range e.Tree.Nodes {
		for outcome, target := range other.Connections {
			if target == id && next == "" {
				delete(other.Connections, outcome)
			} else if target == id {
				other.Connections[outcome] = next
			}
		}
	}
	return nil
}

// Rename sets the display name of a node in the graph or on a page.
func (e Editor) Rename(id tree.NodeID, name string) error {
	vertex, exists := e.Tree.Nodes[id]
	if !exists {
		return e.changePageOf(id, func(children []tree.Child, i int) []tree.Child {
			children[i].DisplayName = name
			return children
		})
	}
	vertex.DisplayName = name
	e.Tree.Nodes[id] = vertex
	return nil
}

// Configure sets attributes of a node in the graph or on a page. A nil value removes the attribute.
func (e Editor) Configure(id tree.NodeID, values map[string]json.RawMessage) error {
	owner, typeName := id, e.Tree.Nodes[id].Type
	if page, children, i := e.findPage(id); i >= 0 {
		owner, typeName = page, children[i].Type
	} else if _, exists := e.Tree.Nodes[id]; !exists {
		return ErrNoNode
	}
	before := e.listOutcomes(owner)
	config, isConfigured := e.Nodes[id]
	if !isConfigured { // PingAM accepts a tree that refers to a missing node
		config = tree.Config{ID: id, Type: typeName, Attributes: map[string]json.RawMessage{}}
		e.Nodes[id] = config
	}
	for name, value := range values {
		if config.Attributes[name] = value; value == nil {
			delete(config.Attributes, name)
		}
	}
	e.adjustConnections(owner, before)
	return nil
}

// adjustConnections updates the connections of a reconfigured node, whose earlier outcomes are in before. If
// outcomes have been renamed, or the first one has been replaced, the new outcomes inherit the connections. Other
// connections of outcomes that no longer exist are removed.
func (e Editor) adjustConnections(id tree.NodeID, before []tree.Outcome) {
	after, connections := e.listOutcomes(id), e.Tree.Nodes[id].Connections
	if len(after) == 0 || slices.Equal(before, after) {
		return
	}
	if len(before) == 0 {
		before = slices.Sorted(maps.Keys(connections))
	}
	for i, old := range before {
		target, isConnected := connections[old]
		if !isConnected || slices.Contains(after, old) {
			continue
		}
		delete(connections, old)
		if hasSuccessor := len(before) == len(after) || i == 0; hasSuccessor && !slices.Contains(before, after[i]) {
			connections[after[i]] = target
		}
	}
}
