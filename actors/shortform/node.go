package shortform

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// These keys are reserved in a short-form node, and are not attributes of the node's type.
const (
	keyType = "type"
	keyThen = "then"
	keyElse = "else" // inside "then", matches every outcome that is not listed
)

// terminalNodes maps the reserved names "success" and "failure" to the IDs of the nodes that end
// every journey.
func terminalNodes() map[string]tree.NodeID {
	return map[string]tree.NodeID{"success": tree.Success, "failure": tree.Failure}
}

// journeyBuilder collects the nodes and scripts of one journey while it is converted.
type journeyBuilder struct {
	*converter

	name                       string
	definition                 *yaml.Node
	settings                   map[string]any    // the tree's attributes as JSON
	ui                         map[string]string // the entries of the tree's uiConfig
	vertices                   []vertex
	targets                    map[string]tree.NodeID // the nodes and both ends of the journey, by name
	nodes, innerNodes, scripts map[string]any
}

// vertex is a node in the journey's graph, with the next node for each outcome.
type vertex struct {
	parsedNode

	key         *yaml.Node // the node's name
	connections map[tree.Outcome]tree.NodeID
}

// deriveID derives the ID of a node or script from the journey's name and namePath, so that the
// same file always gives the same IDs.
func (b *journeyBuilder) deriveID(namePath ...string) tree.NodeID {
	return tree.DerivedID(b.name, namePath...)
}

// parsedNode is a short-form node whose connections are not resolved yet.
type parsedNode struct {
	tree.Config // Type is empty if the node's type is missing or unsupported

	definition *yaml.Node
	attributes []textfile.Pair // as written, without "type" and "then"
	schema     []node.Property
	children   []parsedNode   // the nodes of a page
	then       *yaml.Node     // value of the "then" key, which names the next nodes; nil if absent
	outcomes   []tree.Outcome // nil if the node's outcomes are unknown
}

// findAttribute returns the attribute with the given name as it is written. Its Value is nil if there is none.
func (c parsedNode) findAttribute(name string) textfile.Pair {
	if i := slices.IndexFunc(c.attributes, func(p textfile.Pair) bool { return p.Name() == name }); i >= 0 {
		return c.attributes[i]
	}
	return textfile.Pair{}
}

// convertNodes converts the journey's YAML nodes, given as pairs of name and definition, to the
// JSON export format, and resolves the connections between them. The first node is the journey's
// entry node.
func (b *journeyBuilder) convertNodes(pairs []textfile.Pair) {
	b.targets = terminalNodes()
	for _, p := range pairs {
		if _, reserved := terminalNodes()[p.Name()]; reserved {
			b.addError(textfile.NodeErrorf(p.Key, "the name %s is reserved for the end of a journey: rename this node", p.Name()))
		}
		b.targets[p.Name()] = b.deriveID(p.Name())
	}
	for _, p := range pairs {
		c := b.parseNode(p.Value, p.Name())
		if c.Type == "" {
			continue
		}
		v := vertex{parsedNode: c, key: p.Key}
		if c.then == nil {
			b.addIncomplete(textfile.NodeErrorf(p.Key, "node %q needs %q to specify the next node", p.Name(), keyThen))
		} else {
			v.connections = b.parseConnections(c)
		}
		b.nodes[string(c.ID)] = nodeDocument(c.Config)
		b.vertices = append(b.vertices, v)
	}
}

// parseNode parses the YAML definition of a journey node: either a type name, or a mapping with the
// keys "type", "then" (the next nodes) and the type's attributes. The node's ID is derived from the
// names in namePath, so it is the same on every import.
func (b *journeyBuilder) parseNode(n *yaml.Node, namePath ...string) parsedNode {
	c := parsedNode{Config: tree.Config{ID: b.deriveID(namePath...), Attributes: map[string]json.RawMessage{}}, definition: n}
	if n.Kind == yaml.ScalarNode {
		c.Type = b.readType(n)
		b.validateNode(&c, n)
		return c
	}
	typeNode := n
	for _, p := range b.mappingPairs(n) {
		switch p.Name() {
		case keyType:
			typeNode, c.Type = p.Value, b.readType(p.Value)
		case keyThen:
			c.then = p.Value
		default:
			c.attributes = append(c.attributes, p)
		}
	}
	if c.Type == "" {
		if n.Kind == yaml.MappingNode {
			b.addError(textfile.NodeErrorf(n, "node %q needs a %s, such as DataStoreDecisionNode", namePath[len(namePath)-1], keyType))
		}
		return c
	}
	maps.Copy(c.Attributes, FrodoAttributes(c.Type))
	for _, p := range c.attributes {
		switch {
		case p.Name() == "nodes" && c.Type == tree.PageType:
			c.Attributes[p.Name()] = b.convertPageChildren(&c, p.Value, namePath)
		case p.Name() == "script":
			c.Attributes[p.Name()] = b.convertScript(p.Value, c.Type, namePath)
		default:
			c.Attributes[p.Name()] = b.toRawJSON(p.Value)
		}
	}
	b.validateNode(&c, typeNode)
	return c
}

// readType returns the node type that n names. A draft ignores the prefix "product-", because its view omits it.
func (b *journeyBuilder) readType(n *yaml.Node) string {
	if b.isDraft {
		return tree.BaseType(n.Value)
	}
	return n.Value
}

// FrodoAttributes returns the attributes without which frodo cannot export a node of the named type.
func FrodoAttributes(typeName string) map[string]json.RawMessage {
	switch {
	case strings.HasPrefix(typeName, providerHandlerPrefix), typeName == "ConfigProviderNode":
		return map[string]json.RawMessage{"script": json.RawMessage(strconv.Quote(realm.Unset))}
	case typeName == "SelectIdPNode":
		return map[string]json.RawMessage{"filteredProviders": json.RawMessage("[]")}
	}
	return nil
}

// validateNode records errors for an unsupported node type and for unknown or invalid attributes.
// It sets c.outcomes, or clears c.Type if the type is unsupported.
func (b *journeyBuilder) validateNode(c *parsedNode, typeNode *yaml.Node) {
	d, ok := b.types.Describe(c.Config)
	if !ok {
		b.addError(textfile.NodeErrorf(typeNode, "the node type %q is not supported%s", c.Type, SuggestReplacement(c.Type)))
		c.Type = ""
		return
	}
	if c.Type != tree.PageType {
		c.outcomes = d.Outcomes
	}
	c.schema, _ = b.types.Schema(c.Type) // cannot fail: Describe has found the type
	for _, name := range d.UnknownAttributes {
		known := map[string]bool{}
		for _, p := range c.schema {
			known[p.Name] = true
		}
		b.addError(textfile.NodeErrorf(cmp.Or(c.findAttribute(name).Key, typeNode), "%s has no attribute %q%s", c.Type, name, textfile.DidYouMean(name, known)))
	}
	for _, problem := range d.Errors {
		name, _, _ := strings.Cut(problem, ": ")
		b.addIncomplete(textfile.NodeErrorf(cmp.Or(c.findAttribute(name).Value, typeNode), "%s", problem))
	}
}

// convertPageChildren converts the child nodes of a page node. It returns the page's "nodes"
// attribute, and sets its children and its outcomes, which are those of its last child.
func (b *journeyBuilder) convertPageChildren(page *parsedNode, n *yaml.Node, pagePath []string) json.RawMessage {
	if n.Kind != yaml.SequenceNode {
		b.addError(textfile.NodeErrorf(n, "a page's nodes must be a list, not %s", textfile.DescribeNode(n)))
		return json.RawMessage("[]")
	}
	list, count := make([]map[string]any, 0, len(n.Content)), map[string]int{}
	for _, child := range n.Content {
		typeName := child.Value
		for i := 0; i+1 < len(child.Content); i += 2 {
			if child.Content[i].Value == keyType {
				typeName = child.Content[i+1].Value
			}
		}
		count[typeName]++
		c := b.parseNode(child, slices.Concat(pagePath, []string{typeName, strconv.Itoa(count[typeName])})...)
		if c.then != nil {
			b.addError(textfile.NodeErrorf(c.then, "a node inside a page cannot have \"then\": set it on the page"))
		}
		if c.Type == "" {
			continue
		}
		d, _ := b.types.Describe(c.Config) // cannot fail: parseNode has validated the type
		b.innerNodes[string(c.ID)] = nodeDocument(c.Config)
		page.children, page.outcomes = append(page.children, c), c.outcomes
		list = append(list, newChildReference(c.ID, c.Type, d.Title))
	}
	return b.marshal(n, list)
}

// newChildReference returns an entry of a page's "nodes" attribute.
func newChildReference(id tree.NodeID, typeName, displayName string) map[string]any {
	return map[string]any{"_id": id, "nodeType": typeName, "displayName": displayName}
}

// providerHandlerPrefix is the name prefix of the node types that take a profile transformation
// script.
const providerHandlerPrefix = "SocialProviderHandlerNode"

// defaultScriptSettings returns the attributes that the script of a node of the named type has
// unless the file sets them.
func defaultScriptSettings(typeName string) map[string]string {
	context := script.DecisionContext
	if strings.HasPrefix(typeName, providerHandlerPrefix) {
		context = script.ProfileContext
	} else if typeName != "ScriptedDecisionNode" {
		context = "CONFIG_PROVIDER_NODE"
	}
	return map[string]string{"context": context, "language": "JAVASCRIPT", "evaluatorVersion": "2.0"}
}

// convertScript converts a node's "script" attribute, adds the script to the export, and returns
// its ID as JSON. The attribute is source code, a file:// reference, or a mapping with the source
// and the script's other attributes. If the attribute is already a script ID, which refers to a
// script in the realm, it is returned unchanged.
func (b *journeyBuilder) convertScript(n *yaml.Node, typeName string, namePath []string) json.RawMessage {
	if tree.IsScriptID(n.Value) {
		return b.toRawJSON(n)
	}
	definition := map[string]any{"name": strings.Join(append([]string{b.name}, namePath...), " - ")}
	for name, value := range defaultScriptSettings(typeName) {
		definition[name] = value
	}
	source, settings := b.splitScript(n)
	for _, p := range settings {
		definition[p.Name()] = b.toRawJSON(p.Value)
	}
	if b.isDraft && source.Kind != yaml.ScalarNode {
		b.addError(textfile.NodeErrorf(source, "script must be source code"))
	} else if !b.isDraft && (source.Kind != yaml.ScalarNode || source.Value == "") {
		b.addError(textfile.NodeErrorf(source, "script must be source code, or file:// followed by a path relative to this file"))
	}
	if definition["script"] = source.Value; !strings.HasPrefix(source.Value, "file://") {
		definition["script"] = strings.Split(source.Value, "\n")
	}
	id := string(b.deriveID(append(slices.Clone(namePath), "script")...))
	b.scripts[id] = definition
	return b.marshal(n, id)
}

// splitScript returns the source code in the value n of a "script" attribute, and the script's other attributes.
func (c *converter) splitScript(n *yaml.Node) (source *yaml.Node, settings []textfile.Pair) {
	if source = n; n.Kind != yaml.MappingNode {
		return source, nil
	}
	for _, p := range c.mappingPairs(n) {
		if p.Name() == "script" {
			source = p.Value
		} else {
			settings = append(settings, p)
		}
	}
	return source, settings
}

// notConnected is the next node of an outcome that the file leaves unconnected on purpose, with an
// empty list instead of a node name. Unlike null, an empty list cannot be the name of a node.
const notConnected tree.NodeID = "[]"

// parseConnections returns the next node for each outcome of c, from its "then" key. That key holds
// one node name if c has a single outcome, and otherwise a mapping from outcomes to node names, in
// which "else" covers all unlisted outcomes.
func (b *journeyBuilder) parseConnections(c parsedNode) map[tree.Outcome]tree.NodeID {
	connections := map[tree.Outcome]tree.NodeID{}
	defer maps.DeleteFunc(connections, func(_ tree.Outcome, to tree.NodeID) bool { return to == notConnected })
	if c.then.Kind != yaml.MappingNode {
		to := b.findTarget(c.then)
		if len(c.outcomes) > 1 {
			b.addError(textfile.NodeErrorf(c.then, "%s has several outcomes: specify the next node for each of %s", c.Type, joinOutcomes(c.outcomes)))
		}
		for _, o := range append(c.outcomes, node.Next)[:1] {
			connections[o] = to
		}
		return connections
	}
	var elseTarget tree.NodeID
	isOutcome := map[string]bool{keyElse: false} // DidYouMean suggests every key
	for _, outcome := range c.outcomes {
		isOutcome[string(outcome)] = true
	}
	for _, p := range b.mappingPairs(c.then) {
		switch {
		case c.outcomes == nil || isOutcome[p.Name()]:
			connections[tree.Outcome(p.Name())] = b.findTarget(p.Value)
		case p.Name() == keyElse:
			elseTarget = b.findTarget(p.Value)
		default:
			b.addError(textfile.NodeErrorf(p.Key, "%s has no outcome %q%s; its outcomes are %s", c.Type, p.Name(), textfile.DidYouMean(p.Name(), isOutcome), joinOutcomes(c.outcomes)))
		}
	}
	for _, o := range c.outcomes {
		if _, connected := connections[o]; !connected && elseTarget == "" {
			b.addIncomplete(textfile.NodeErrorf(c.then, "outcome %q is not connected: add it to \"then\", or use %q for all remaining outcomes", o, keyElse))
		} else if !connected {
			connections[o] = elseTarget
		}
	}
	return connections
}

// findTarget returns the ID of the next node that n names, or notConnected.
func (b *journeyBuilder) findTarget(n *yaml.Node) tree.NodeID {
	if n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
		return notConnected
	}
	id, ok := b.targets[n.Value]
	if !ok || n.Kind != yaml.ScalarNode {
		hint := ""
		if len(b.errs) < maxReportedErrors { // the search compares all names, which is too slow for every node
			hint = textfile.DidYouMean(n.Value, b.targets)
		}
		b.addError(textfile.NodeErrorf(n, "there is no node %s%s", textfile.DescribeNode(n), hint))
	}
	return id
}

func joinOutcomes(outcomes []tree.Outcome) string {
	names := make([]string, len(outcomes))
	for i, o := range outcomes {
		names[i] = string(o)
	}
	return strings.Join(names, ", ")
}

// nodeDocument returns a node's type and attributes as a JSON object in the export format.
func nodeDocument(c tree.Config) map[string]any {
	out := map[string]any{"_id": c.ID, "_type": map[string]string{"_id": c.Type}}
	for name, value := range c.Attributes {
		out[name] = value
	}
	return out
}

// These constants are the distances between nodes in a graphical journey editor.
const (
	columnSpacing = 220
	rowSpacing    = 120
)

// layoutNodes returns the tree's "nodes" and "staticNodes" sections, with coordinates for a
// graphical editor. The further a node is from the entry node, the further right it is placed.
func (b *journeyBuilder) layoutNodes() (nodes, static map[string]any) {
	depth, rows := map[tree.NodeID]int{b.vertices[0].ID: 1}, map[int]int{}
	for changed := true; changed; {
		changed = false
		for _, v := range b.vertices {
			for _, to := range v.connections {
				if column := depth[v.ID]; column > 0 && depth[to] == 0 {
					depth[to], changed = column+1, true
				}
			}
		}
	}
	nodes = map[string]any{}
	lastColumn := 1
	for _, v := range b.vertices {
		column := max(depth[v.ID], 1)
		nodes[string(v.ID)] = map[string]any{
			"nodeType": v.Type, "displayName": v.key.Value, "connections": v.connections, "x": 70 + column*columnSpacing, "y": 120 + rows[column]*rowSpacing,
		}
		rows[column]++
		lastColumn = max(lastColumn, column)
	}
	x := 70 + (lastColumn+1)*columnSpacing
	return nodes, map[string]any{
		"startNode": map[string]int{"x": 70, "y": 120}, string(tree.Success): map[string]int{"x": x, "y": 120}, string(tree.Failure): map[string]int{"x": x, "y": 120 + rowSpacing},
	}
}
