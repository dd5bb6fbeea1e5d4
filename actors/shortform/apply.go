package shortform

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
	"sojourn/internal/textfile"
)

// Apply returns current with the changes that text makes to its YAML view (see Render). It does not modify
// current, with which the result shares what is unchanged. The IDs of new nodes and scripts are read from random.
//
// The result may be incomplete, as tree.Validate reports. ListErrors returns the lines of an error.
func Apply(text string, current tree.Journey, types *node.Registry, random io.Reader) (tree.Journey, error) {
	v, err := newView(current, types)
	if err != nil {
		return tree.Journey{}, err
	}
	a, err := v.apply(cleanText(text), random)
	if err != nil {
		return tree.Journey{}, err
	}
	return a.result, nil
}

// applier makes the changes by which an edited text differs from the view of a journey.
type applier struct {
	*view

	edited *journeyBuilder // also collects the errors
	line   int             // of the journey's name
	random io.Reader
	// randomErr is the first error of random.
	randomErr error

	result tree.Journey
	// applied holds the nodes of the edited text, by their IDs in result.
	applied map[tree.NodeID]vertex
	// scriptEdits holds the line at which each changed script was first changed.
	scriptEdits map[string]int
}

// apply parses text and applies it to a copy of the journey.
func (v *view) apply(text string, random io.Reader) (*applier, error) {
	file, err := parseText(text)
	if err != nil {
		return nil, err
	}
	p, err := v.findJourney(file)
	if err != nil {
		return nil, err
	}
	edited := v.parseJourney(p.Value)
	if name := v.journey.Tree.Name; p.Name() != name {
		edited.addError(textfile.NodeErrorf(p.Key, "this is the draft of the journey %q: change %q to that name", name, p.Name()))
	}
	if len(edited.vertices) > tree.MaxNodes {
		edited.addError(textfile.NodeErrorf(edited.vertices[tree.MaxNodes].key, "a journey can have at most %d nodes: move some to an inner journey", tree.MaxNodes))
	}
	if err := edited.joinErrors(); err != nil {
		return nil, err
	}
	a := &applier{view: v, edited: edited, line: p.Key.Line, random: random, result: v.journey, applied: map[tree.NodeID]vertex{}, scriptEdits: map[string]int{}}
	a.result.Nodes, a.result.Scripts = maps.Clone(v.journey.Nodes), maps.Clone(v.journey.Scripts)
	if err := a.applySettings(); err != nil {
		return nil, err
	}
	a.applyGraph()
	a.removeUnusedParts()
	if a.randomErr != nil {
		return nil, fmt.Errorf("create an ID: %w", a.randomErr)
	}
	return a, edited.joinErrors()
}

func (a *applier) newID() tree.NodeID {
	id, err := uuid.NewRandomFromReader(a.random)
	if a.randomErr == nil {
		a.randomErr = err
	}
	return tree.NodeID(id.String())
}

// setEntry stores a value in the map *m, which it creates if it is nil.
func setEntry[M ~map[K]V, K comparable, V any](m *M, key K, value V) {
	if *m == nil {
		*m = M{}
	}
	(*m)[key] = value
}

// applySettings sets the result's tree, with the edited settings and the nodes as they were.
func (a *applier) applySettings() error {
	old := a.journey.Tree
	t, err := tree.DecodeTree(old.Name, []byte(toCanonicalJSON(a.edited.settings)))
	if err != nil {
		return textfile.NodeErrorf(a.edited.definition, "%v", err)
	}
	t.Entry, t.Nodes, t.Extra, a.result.Tree = old.Entry, maps.Clone(old.Nodes), maps.Clone(old.Extra), t
	for _, name := range uiConfigKeys() {
		value, isSet := a.edited.ui[name]
		shown, isShown := a.shown.ui[name]
		if value == shown || !isShown && isDefaultSetting(name, decodeJSON([]byte(value))) {
			continue
		}
		ui, _ := amjson.Object(t.Extra["uiConfig"]) // DecodeTree has validated it
		if delete(ui, name); isSet {
			setEntry(&ui, name, a.edited.marshal(a.edited.definition, value))
		}
		setEntry(&t.Extra, "uiConfig", a.edited.marshal(a.edited.definition, ui))
	}
	return nil
}

// isDefaultSetting reports whether omitting a journey's setting has the same effect as writing the value.
func isDefaultSetting(name string, value any) bool {
	switch name {
	case "enabled":
		return value == true
	case "loginLink", "accountLink":
		return false
	}
	return value == nil || isEmptyValue(value)
}

// applyGraph adds, changes and removes the nodes of the graph, and sets the entry node.
func (a *applier) applyGraph() {
	t, origins := a.result.Tree, matchVertices(a.shown, a.edited)
	oldIDs, newIDs := map[tree.NodeID]tree.NodeID{}, map[tree.NodeID]tree.NodeID{} // by the ID that is derived from the name
	for _, id := range terminalNodes() {
		oldIDs[id], newIDs[id] = id, id
	}
	for i, v := range a.shown.vertices {
		oldIDs[v.ID] = a.ids[i]
		delete(t.Nodes, a.ids[i])
	}
	for i, v := range a.edited.vertices {
		if origins[i] == noOrigin {
			newIDs[v.ID] = a.newID()
		} else {
			newIDs[v.ID] = a.ids[origins[i]]
		}
	}
	added := 0
	for i, edited := range a.edited.vertices {
		id := newIDs[edited.ID]
		var shown vertex
		v := a.journey.Tree.Nodes[id]
		if origins[i] == noOrigin {
			added++
			v = tree.Vertex{Type: edited.Type, Connections: map[tree.Outcome]tree.NodeID{}, Extra: a.journey.Tree.FindFreePosition(added)}
		} else {
			shown = a.shown.vertices[origins[i]]
		}
		if shown.ID != edited.ID {
			v.DisplayName = edited.key.Value
		}
		a.applyNode(id, shown.parsedNode, edited, edited.key.Value)
		_, oldPrefix := findDecidingNode(a.journey, id, v)
		_, newPrefix := findDecidingNode(a.result, id, v)
		v.Connections = replaceConnections(v.Connections,
			resolveConnections(shown.connections, oldPrefix, oldIDs), resolveConnections(a.readConnections(shown, edited), newPrefix, newIDs))
		setEntry(&t.Nodes, id, v)
	}
	// A journey that does not start at a node stays so until another node is written first.
	if len(origins) > 0 && origins[0] != 0 {
		t.Entry = newIDs[a.edited.vertices[0].ID]
	} else if len(origins) == 0 && len(a.ids) > 0 {
		t.Entry = ""
	}
}

// readConnections returns the connections of an edited node. If the edit has left it without outcomes, as an
// invalid attribute does, "then" is read with the outcomes that it had.
func (a *applier) readConnections(shown, edited vertex) map[tree.Outcome]tree.NodeID {
	if len(edited.outcomes) > 0 || len(shown.outcomes) == 0 || edited.then == nil {
		return edited.connections
	}
	trial := journeyBuilder{converter: &converter{isDraft: true}, targets: a.edited.targets}
	edited.outcomes = shown.outcomes
	if connections := trial.parseConnections(edited.parsedNode); len(trial.errs) == 0 {
		return connections
	}
	return edited.connections
}

// resolveConnections returns parsed connections as a tree stores them.
func resolveConnections(parsed map[tree.Outcome]tree.NodeID, prefix tree.Outcome, ids map[tree.NodeID]tree.NodeID) map[tree.Outcome]tree.NodeID {
	resolved := make(map[tree.Outcome]tree.NodeID, len(parsed))
	for outcome, to := range parsed {
		resolved[prefix+outcome] = ids[to]
	}
	return resolved
}

// replaceConnections returns a node's connections after an edit: those in edited, and those in all that the
// view has not shown. It may modify edited.
func replaceConnections(all, shown, edited map[tree.Outcome]tree.NodeID) map[tree.Outcome]tree.NodeID {
	if maps.Equal(shown, edited) {
		return all
	}
	for outcome, to := range all {
		if _, isShown := shown[outcome]; !isShown && edited[outcome] == "" {
			edited[outcome] = to
		}
	}
	return edited
}

// applyNode applies the attributes that the user has changed in a node's YAML. The arguments shown and edited are
// that YAML before and after the edit, and shown is zero for a new node. vertexName names the node or its page.
func (a *applier) applyNode(id tree.NodeID, shown parsedNode, edited vertex, vertexName string) {
	a.applied[id] = edited
	c, isConfigured := a.journey.Nodes[id]
	if !isConfigured {
		c = tree.Config{ID: id, Type: edited.Type, Attributes: map[string]json.RawMessage{}}
		maps.Copy(c.Attributes, FrodoAttributes(c.Type))
	}
	changes := map[string]json.RawMessage{} // nil removes an attribute
	for _, p := range shown.attributes {
		property, _ := shown.findProperty(p.Name())
		// As in an import, omitting a secret retains it.
		if isSecret := property.Secret && toValue(p.Value) == nil; !isSecret && edited.findAttribute(p.Name()).Key == nil {
			changes[p.Name()] = FrodoAttributes(edited.Type)[p.Name()]
		}
	}
	for _, p := range edited.attributes {
		name, isShown := p.Name(), shown.findAttribute(p.Name()).Key != nil
		var value json.RawMessage
		switch {
		case edited.isChildList(name):
			value = a.applyChildren(id, shown, edited.parsedNode, vertexName)
		case name == "script":
			value = a.applyScript(c, edited.Type, p.Value, vertexName)
		case isShown && !bytes.Equal(shown.Attributes[name], edited.Attributes[name]), !isShown && !edited.isRedundant(p):
			value = a.restoreSecrets(p, shown.Attributes[name], c.Attributes[name])
		}
		if value != nil {
			changes[name] = value
		}
	}
	if len(changes) == 0 && shown.Type != "" {
		return
	}
	c.Attributes = maps.Clone(c.Attributes)
	for name, value := range changes {
		if delete(c.Attributes, name); value != nil {
			setEntry(&c.Attributes, name, value)
		}
	}
	setEntry(&a.result.Nodes, id, c)
}

// restoreSecrets returns the value of an edited attribute. If it is a map, such as HTTP headers, each entry that
// was shown as null and still is gets its actual value.
func (a *applier) restoreSecrets(edited textfile.Pair, shown, actual json.RawMessage) json.RawMessage {
	value := toValue(edited.Value)
	entries, _ := value.(map[string]any)
	shownEntries, _ := amjson.Object(shown) // any other value has no entries
	actualEntries, _ := amjson.Object(actual)
	for name, raw := range actualEntries {
		if entry, exists := entries[name]; exists && entry == nil && amjson.IsAbsent(shownEntries[name]) {
			entries[name] = raw
		}
	}
	return a.edited.marshal(edited.Value, value)
}

// applyChildren applies the children of a page. It returns the page's attribute "nodes", or nil if that is unchanged.
func (a *applier) applyChildren(pageID tree.NodeID, shown, edited parsedNode, pageName string) json.RawMessage {
	page := findConfig(a.journey, pageID, tree.PageType)
	children, _ := tree.Children(page) // the encoder has validated them
	var references []json.RawMessage
	_ = json.Unmarshal(page.Attributes["nodes"], &references) // a new page has none
	list, isChanged := []any{}, len(children) != len(edited.children)
	for i, origin := range matchChildren(shown, edited) {
		child := vertex{parsedNode: edited.children[i]}
		isChanged = isChanged || origin != i
		switch {
		case child.Type == tree.PageType:
			a.edited.addError(textfile.NodeErrorf(child.definition, "a page cannot contain another page: move its nodes to this page"))
		case origin == noOrigin:
			id := a.newID()
			d, _ := a.types.Describe(child.Config) // cannot fail: parseNode has validated the type
			a.applyNode(id, parsedNode{}, child, pageName)
			list = append(list, newChildReference(id, child.Type, d.Title))
		default:
			a.applyNode(children[origin].ID, shown.children[origin], child, pageName)
			list = append(list, references[origin])
		}
	}
	if !isChanged {
		return nil
	}
	return a.edited.marshal(edited.definition, list)
}

// removeUnusedParts removes the configurations and scripts that the journey used and the result does not.
func (a *applier) removeUnusedParts() {
	for i, id := range a.ids {
		children, _ := tree.Children(findConfig(a.journey, id, a.shown.vertices[i].Type))
		for _, n := range append(children, tree.Child{ID: id}) {
			if _, isUsed := a.applied[n.ID]; !isUsed {
				delete(a.result.Nodes, n.ID)
			}
		}
	}
	used := a.result.ScriptIDs()
	for _, id := range a.journey.ScriptIDs() {
		if _, isUsed := slices.BinarySearch(used, id); !isUsed {
			delete(a.result.Scripts, id)
		}
	}
}
