package shortform

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/textfile"
	"sojourn/internal/realm"
)

// The keys of a node that are no attributes of its type.
const (
	keyType = "type"
	keyThen = "then"
	others  = "else" // all outcomes that are not named
)

// ends are the names of the nodes that every tree shares.
func ends() map[string]tree.NodeID {
	return map[string]tree.NodeID{"success": tree.Success, "failure": tree.Failure}
}

// journey is one that is being written.
type journey struct {
	*writer

	name                  string
	places                []place
	nodes, inner, scripts map[string]any
}

// place is a node of the tree, in the order of the file.
type place struct {
	name        string
	id          tree.NodeID
	typeName    string
	connections map[tree.Outcome]tree.NodeID
}

// id is made of names, so that it stays what it is.
func (j *journey) id(names ...string) tree.NodeID { return tree.DerivedID(j.name, names...) }

// configured is what a node says of itself.
type configured struct {
	tree.Config // without a type where there is none to be read

	then     *yaml.Node     // nil for none
	outcomes []tree.Outcome // nil where they are not known
}

// read reads the nodes of the tree. The first is where it begins.
func (j *journey) read(all []textfile.Pair) {
	targets := ends()
	for _, p := range all {
		if _, taken := ends()[p.Name()]; taken {
			j.fault(textfile.Fault(p.Key, "the name %s is reserved for the end of a journey: rename this node", p.Name()))
		}
		targets[p.Name()] = j.id(p.Name())
	}
	for _, p := range all {
		c := j.node(p.Value, p.Name())
		if c.Type == "" {
			continue
		}
		at := place{name: p.Name(), id: c.ID, typeName: c.Type}
		if c.then == nil {
			j.fault(textfile.Fault(p.Key, "node %q needs %q to specify the next node", p.Name(), keyThen))
		} else {
			at.connections = j.connections(c, targets)
		}
		j.nodes[string(c.ID)] = document(c.Config)
		j.places = append(j.places, at)
	}
}

// node reads a type alone, or a type with its attributes and what comes after it.
func (j *journey) node(n *yaml.Node, names ...string) configured {
	c := configured{Config: tree.Config{ID: j.id(names...), Attributes: map[string]json.RawMessage{}}}
	if n.Kind == yaml.ScalarNode {
		c.Type = n.Value
		j.judge(&c, n, nil)
		return c
	}
	kind := n
	var attributes []textfile.Pair
	for _, p := range j.pairs(n) {
		switch p.Name() {
		case keyType:
			kind, c.Type = p.Value, p.Value.Value
		case keyThen:
			c.then = p.Value
		default:
			attributes = append(attributes, p)
		}
	}
	if c.Type == "" {
		if n.Kind == yaml.MappingNode {
			j.fault(textfile.Fault(n, "node %q needs a %s, such as DataStoreDecisionNode", names[len(names)-1], keyType))
		}
		return c
	}
	switch { // frodo exports neither without these
	case strings.HasPrefix(c.Type, providerHandler):
		c.Attributes["script"] = json.RawMessage(strconv.Quote(realm.Unset))
	case c.Type == "SelectIdPNode":
		c.Attributes["filteredProviders"] = json.RawMessage("[]")
	}
	for _, p := range attributes {
		switch {
		case p.Name() == "nodes" && c.Type == tree.PageType:
			c.Attributes[p.Name()], c.outcomes = j.children(p.Value, names)
		case p.Name() == "script":
			c.Attributes[p.Name()] = j.script(p.Value, c.Type, names)
		default:
			c.Attributes[p.Name()] = j.raw(p.Value)
		}
	}
	j.judge(&c, kind, attributes)
	return c
}

// judge notes what the type does not take, and which outcomes there are.
func (j *journey) judge(c *configured, kind *yaml.Node, attributes []textfile.Pair) {
	d, ok := j.types.Describe(c.Config)
	if !ok {
		j.fault(textfile.Fault(kind, "the node type %q is not supported%s", c.Type, Instead(c.Type)))
		c.Type = ""
		return
	}
	if c.Type != tree.PageType {
		c.outcomes = d.Outcomes
	}
	schema, _ := j.types.Schema(c.Type) // it is known
	known := map[string]bool{}
	for _, p := range schema {
		known[p.Name] = true
	}
	at := func(name string) textfile.Pair {
		i := slices.IndexFunc(attributes, func(p textfile.Pair) bool { return p.Name() == name })
		if i < 0 {
			return textfile.Pair{Key: kind, Value: kind}
		}
		return attributes[i]
	}
	for _, name := range d.UnknownAttributes {
		j.fault(textfile.Fault(at(name).Key, "%s has no attribute %q%s", c.Type, name, textfile.Nearest(name, known)))
	}
	for _, fault := range d.Errors {
		name, _, _ := strings.Cut(fault, ": ")
		j.fault(textfile.Fault(at(name).Value, "%s", fault))
	}
}

// children reads the nodes of a page, whose outcomes are those of the last.
func (j *journey) children(n *yaml.Node, page []string) (json.RawMessage, []tree.Outcome) {
	if n.Kind != yaml.SequenceNode {
		j.fault(textfile.Fault(n, "a page's nodes must be a list, not %s", textfile.Shape(n)))
		return json.RawMessage("[]"), nil
	}
	list, count := make([]map[string]any, 0, len(n.Content)), map[string]int{}
	var outcomes []tree.Outcome
	for _, one := range n.Content {
		typeName := one.Value
		for i := 0; i+1 < len(one.Content); i += 2 {
			if one.Content[i].Value == keyType {
				typeName = one.Content[i+1].Value
			}
		}
		count[typeName]++
		c := j.node(one, slices.Concat(page, []string{typeName, strconv.Itoa(count[typeName])})...)
		if c.then != nil {
			j.fault(textfile.Fault(c.then, "a node inside a page cannot have \"then\": set it on the page"))
		}
		if c.Type == "" {
			continue
		}
		d, _ := j.types.Describe(c.Config) // it is known
		j.inner[string(c.ID)], outcomes = document(c.Config), c.outcomes
		list = append(list, map[string]any{"_id": c.ID, "nodeType": c.Type, "displayName": d.Title})
	}
	return j.marshal(n, list), outcomes
}

// providerHandler begins the names of the types that have a script for profiles.
const providerHandler = "SocialProviderHandlerNode"

// script makes a script of a text, which may lie in a file, or of a text with attributes. An id
// is that of a script of the realm.
func (j *journey) script(n *yaml.Node, typeName string, names []string) json.RawMessage {
	if tree.IsScriptID(n.Value) {
		return j.raw(n)
	}
	context := script.DecisionContext
	if strings.HasPrefix(typeName, providerHandler) {
		context = script.ProfileContext
	} else if typeName != "ScriptedDecisionNode" {
		context = "CONFIG_PROVIDER_NODE"
	}
	made := map[string]any{
		"name": strings.Join(append([]string{j.name}, names...), " - "), "context": context, "language": "JAVASCRIPT", "evaluatorVersion": "2.0",
	}
	text := n
	if n.Kind == yaml.MappingNode {
		for _, p := range j.pairs(n) {
			if p.Name() == "script" {
				text = p.Value
			} else {
				made[p.Name()] = j.raw(p.Value)
			}
		}
	}
	if text.Kind != yaml.ScalarNode || text.Value == "" {
		j.fault(textfile.Fault(text, "script must be source code, or file:// followed by a path relative to this file"))
	}
	if made["script"] = text.Value; !strings.HasPrefix(text.Value, "file://") {
		made["script"] = strings.Split(text.Value, "\n")
	}
	id := string(j.id(append(slices.Clone(names), "script")...))
	j.scripts[id] = made
	return j.marshal(n, id)
}

// connections reads where the outcomes of a node lead: one name where there is one outcome, else a
// name for each. What is not named goes where "else" does.
func (j *journey) connections(c configured, targets map[string]tree.NodeID) map[tree.Outcome]tree.NodeID {
	target := func(n *yaml.Node) tree.NodeID {
		id, ok := targets[n.Value]
		if !ok || n.Kind != yaml.ScalarNode {
			j.fault(textfile.Fault(n, "there is no node %s%s", textfile.Shape(n), textfile.Nearest(n.Value, targets)))
		}
		return id
	}
	led := map[tree.Outcome]tree.NodeID{}
	if c.then.Kind != yaml.MappingNode {
		to := target(c.then)
		if len(c.outcomes) > 1 {
			j.fault(textfile.Fault(c.then, "%s has several outcomes: specify the next node for each of %s", c.Type, named(c.outcomes)))
		}
		for _, o := range append(c.outcomes, node.Next)[:1] {
			led[o] = to
		}
		return led
	}
	var rest tree.NodeID
	for _, p := range j.pairs(c.then) {
		o := tree.Outcome(p.Name())
		known := map[string]bool{others: true}
		for _, one := range c.outcomes {
			known[string(one)] = true
		}
		switch {
		case c.outcomes == nil || slices.Contains(c.outcomes, o):
			led[o] = target(p.Value)
		case p.Name() == others:
			rest = target(p.Value)
		default:
			j.fault(textfile.Fault(p.Key, "%s has no outcome %q%s; its outcomes are %s", c.Type, p.Name(), textfile.Nearest(p.Name(), known), named(c.outcomes)))
		}
	}
	for _, o := range c.outcomes {
		if _, there := led[o]; !there && rest == "" {
			j.fault(textfile.Fault(c.then, "outcome %q is not connected: add it to \"then\", or use %q for all remaining outcomes", o, others))
		} else if !there {
			led[o] = rest
		}
	}
	return led
}

func named(outcomes []tree.Outcome) string {
	names := make([]string, len(outcomes))
	for i, o := range outcomes {
		names[i] = string(o)
	}
	return strings.Join(names, ", ")
}

func document(c tree.Config) map[string]any {
	out := map[string]any{"_id": c.ID, "_type": map[string]string{"_id": c.Type}}
	for name, value := range c.Attributes {
		out[name] = value
	}
	return out
}

// Distances between nodes in an editor.
const (
	across = 220
	down   = 120
)

// lay gives the nodes their places in an editor: further right, the more nodes come before them.
func (j *journey) lay() (nodes, static map[string]any) {
	depth, rows := map[tree.NodeID]int{j.places[0].id: 1}, map[int]int{}
	for changed := true; changed; {
		changed = false
		for _, p := range j.places {
			for _, to := range p.connections {
				if at := depth[p.id]; at > 0 && depth[to] == 0 {
					depth[to], changed = at+1, true
				}
			}
		}
	}
	nodes = map[string]any{}
	last := 1
	for _, p := range j.places {
		at := max(depth[p.id], 1)
		nodes[string(p.id)] = map[string]any{
			"nodeType": p.typeName, "displayName": p.name, "connections": p.connections, "x": 70 + at*across, "y": 120 + rows[at]*down,
		}
		rows[at]++
		last = max(last, at)
	}
	x := 70 + (last+1)*across
	return nodes, map[string]any{
		"startNode": map[string]int{"x": 70, "y": 120}, string(tree.Success): map[string]int{"x": x, "y": 120}, string(tree.Failure): map[string]int{"x": x, "y": 120 + down},
	}
}
