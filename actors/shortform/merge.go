package shortform

import (
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/tree"
	"sojourn/internal/textfile"
)

// mergeInto returns the YAML text earlier, changed so that it describes the view's journey.
func (v *view) mergeInto(earlier string) (string, error) {
	document, err := parseFormatted(earlier)
	if err != nil {
		return "", err
	}
	p, err := v.findJourney(document.root.Content[0])
	if err != nil {
		return "", err
	}
	old := v.parseJourney(p.Value)
	if err := old.joinErrors(); err != nil {
		return "", err
	}
	mergeValue(p.Key, newString(v.journey.Tree.Name))
	mergeValue(p.Value, v.phraseJourney(old))
	if nodes := findValue(p.Value, "nodes").Content; len(nodes) > 0 {
		moveToFront(nodes, v.shown.vertices[0].key.Value)
	}
	return document.format()
}

// moveToFront makes the pair with the given key the first in the content of a mapping.
func moveToFront(content []*yaml.Node, key string) {
	for i := 0; i < len(content); i += 2 {
		if content[i].Value == key {
			copy(content, slices.Concat(content[i:i+2], content[:i]))
			return
		}
	}
}

// phraseJourney returns the journey's definition. Where the short form has several ways to write the same thing,
// it uses the way of old, the earlier text. It also gives the nodes of old their current names.
func (v *view) phraseJourney(old *journeyBuilder) *yaml.Node {
	// Nodes of the same name are numbered in an order that changes with the connections, so match by content first.
	origins := matchVertices(old, v.shown,
		func(n vertex) string { return string(n.ID) + n.describeContent() },
		func(n vertex) string {
			return strings.TrimRight(n.key.Value, " 0123456789") + " " + n.describeContent()
		})
	names := map[string]string{"success": "success", "failure": "failure"} // the current name for each old one
	isRetained := map[*yaml.Node]bool{}
	for i, origin := range origins {
		if origin != noOrigin {
			key := old.vertices[origin].key
			names[key.Value], isRetained[key] = v.shown.vertices[i].key.Value, true
		}
	}
	nodes := newMapping()
	for i, now := range v.shown.vertices {
		definition := now.definition
		if origins[i] != noOrigin {
			was := old.vertices[origins[i]]
			definition = v.phraseNode(v.ids[i], was.parsedNode, now.parsedNode)
			definition = withValue(definition, keyThen, phraseConnections(was, now, names))
			if was.ID != now.ID {
				mergeValue(was.key, now.key)
			}
		}
		nodes.Content = append(nodes.Content, now.key, definition)
	}
	if oldNodes := findValue(old.definition, "nodes"); oldNodes != nil { // a renamed node may have taken a removed node's name
		deletePairs(oldNodes, func(p textfile.Pair) bool { return !isRetained[p.Key] })
	}
	out := withValue(v.shown.definition, "nodes", nodes)
	retainPairs(out, old.definition, func(p textfile.Pair) bool { return isDefaultSetting(p.Name(), toValue(p.Value)) })
	return out
}

// phraseNode returns the definition of now, with the attributes that old explicitly sets to their default.
func (v *view) phraseNode(id tree.NodeID, old, now parsedNode) *yaml.Node {
	if old.definition.Kind != yaml.MappingNode {
		return now.definition
	}
	out := asMapping(now.definition, keyType)
	retainPairs(out, old.definition, old.isRedundant)
	if was, is := old.findAttribute("script").Value, now.findAttribute("script").Value; was != nil && is != nil {
		out = withValue(out, "script", v.phraseScript(v.journey.Nodes[id], was, is))
	}
	if len(now.children) == 0 {
		return out
	}
	list := *now.findAttribute("nodes").Value
	list.Content = slices.Clone(list.Content)
	children, _ := tree.Children(findConfig(v.journey, id, now.Type)) // the encoder has validated them
	for i, origin := range matchChildren(old, now) {
		if origin != noOrigin {
			list.Content[i] = v.phraseNode(children[i].ID, old.children[origin], now.children[i])
		}
	}
	return withValue(out, "nodes", &list)
}

// phraseScript returns now, the value of the attribute "script" of the node c, with the settings of old that still
// apply. If old refers to the same script by its ID, it returns old.
func (v *view) phraseScript(c tree.Config, old, now *yaml.Node) *yaml.Node {
	id := c.ScriptID()
	s, exists := v.journey.Scripts[id]
	if old.Value == id {
		return old
	}
	if !exists || old.Kind != yaml.MappingNode {
		return now
	}
	out := asMapping(now, "script")
	retainPairs(out, old, func(p textfile.Pair) bool { return hasScriptSetting(s, p.Name(), readScriptSetting(p)) })
	return out
}

// phraseConnections returns the value of "then" for now. It is a mapping if that of old is, and uses "else" for
// the outcomes for which old does. names holds the current name of each old node.
func phraseConnections(old, now vertex, names map[string]string) *yaml.Node {
	if old.then == nil || old.then.Kind != yaml.MappingNode || len(now.outcomes) == 0 {
		return now.then
	}
	out := asMapping(now.then, string(now.outcomes[0]))
	rest := findValue(old.then, keyElse)
	if rest == nil || slices.Contains(now.outcomes, keyElse) {
		return out
	}
	if rest.Kind == yaml.ScalarNode {
		name, exists := names[rest.Value]
		if !exists {
			return out
		}
		rest = newString(name)
	}
	isListed := indexPairs(old.then)
	deletePairs(out, func(p textfile.Pair) bool {
		return isListed[p.Name()].Key == nil && p.Value.Kind == rest.Kind && p.Value.Value == rest.Value
	})
	addPair(out, keyElse, rest)
	return out
}

// listPairs returns the pairs of a mapping that a converter has validated.
func listPairs(mapping *yaml.Node) []textfile.Pair {
	pairs := make([]textfile.Pair, len(mapping.Content)/2)
	for i := range pairs {
		pairs[i] = textfile.Pair{Key: mapping.Content[2*i], Value: mapping.Content[2*i+1]}
	}
	return pairs
}

func indexPairs(mapping *yaml.Node) map[string]textfile.Pair {
	index := map[string]textfile.Pair{}
	for _, p := range listPairs(mapping) {
		index[p.Name()] = p
	}
	return index
}

// findValue returns the value that a mapping has for a key, or nil.
func findValue(mapping *yaml.Node, key string) *yaml.Node { return indexPairs(mapping)[key].Value }

// asMapping returns a copy of the mapping n. If n is something else, it returns a mapping from key to n.
func asMapping(n *yaml.Node, key string) *yaml.Node {
	if n.Kind != yaml.MappingNode {
		return newSortedMapping(map[string]*yaml.Node{key: n})
	}
	out := *n
	out.Content = slices.Clone(n.Content)
	return &out
}

// withValue returns a copy of a mapping with another value for one of its keys.
func withValue(mapping *yaml.Node, key string, value *yaml.Node) *yaml.Node {
	out := asMapping(mapping, "")
	for i, p := range listPairs(out) {
		if p.Name() == key {
			out.Content[2*i+1] = value
		}
	}
	return out
}

// retainPairs adds the pairs of old that the mapping out lacks and for which retain returns true.
func retainPairs(out, old *yaml.Node, retain func(textfile.Pair) bool) {
	existing := indexPairs(out)
	for _, p := range listPairs(old) {
		if existing[p.Name()].Key == nil && retain(p) {
			out.Content = append(out.Content, p.Key, p.Value)
		}
	}
}

func deletePairs(mapping *yaml.Node, isDeleted func(textfile.Pair) bool) {
	pairs := slices.DeleteFunc(listPairs(mapping), isDeleted)
	mapping.Content = nil
	for _, p := range pairs {
		mapping.Content = append(mapping.Content, p.Key, p.Value)
	}
}

// mergeValue gives old the value of now. It changes as little as possible, and does not modify now.
func mergeValue(old, now *yaml.Node) {
	switch {
	case old == now:
	case old.Kind != now.Kind || old.Kind != yaml.ScalarNode && (len(old.Content) == 0 || len(now.Content) == 0):
		replaceValue(old, now)
	case old.Kind == yaml.MappingNode:
		mergeMapping(old, now)
	case old.Kind == yaml.SequenceNode:
		mergeList(old, now)
	case toValue(old) != toValue(now):
		quotes := old.Style & (yaml.SingleQuotedStyle | yaml.DoubleQuotedStyle)
		if replaceValue(old, now); now.ShortTag() == "!!str" {
			old.Style = cmp.Or(now.Style, quotes)
		}
	}
}

// replaceValue gives old the value and style of now, and retains its comments.
func replaceValue(old, now *yaml.Node) {
	old.Kind, old.Style, old.Tag, old.Value, old.Content = now.Kind, now.Style, now.Tag, now.Value, slices.Clone(now.Content)
}

// mergeMapping retains the order of the keys of old. A new key follows the key that precedes it in now.
func mergeMapping(old, now *yaml.Node) {
	oldPairs, newPairs := indexPairs(old), indexPairs(now)
	added := map[*yaml.Node][]*yaml.Node{} // by the preceding key of old, or nil
	var previous *yaml.Node
	for _, p := range listPairs(now) {
		if key := oldPairs[p.Name()].Key; key != nil {
			previous = key
		} else {
			added[previous] = append(added[previous], p.Key, p.Value)
		}
	}
	content := added[nil]
	for _, p := range listPairs(old) {
		if value := newPairs[p.Name()].Value; value != nil {
			mergeValue(p.Value, value)
			placeLineComment(p)
			content = append(append(content, p.Key, p.Value), added[p.Key]...)
		}
	}
	old.Content = content
}

// placeLineComment attaches the comment on the line of a key where the YAML library expects it: to the key if
// the value starts on the next line, and otherwise to the value.
func placeLineComment(p textfile.Pair) {
	from, to := p.Key, p.Value
	if p.Value.Kind != yaml.ScalarNode && p.Value.Style&yaml.FlowStyle == 0 && len(p.Value.Content) > 0 {
		from, to = to, from
	}
	if from.LineComment != "" {
		from.LineComment, to.LineComment = "", strings.TrimSpace(from.LineComment+" "+to.LineComment)
	}
}

func mergeList(old, now *yaml.Node) {
	content := slices.Clone(now.Content)
	for i, origin := range matchList(old.Content, now.Content, describeValue, describeItemKind) {
		if origin != noOrigin {
			content[i] = old.Content[origin]
			mergeValue(content[i], now.Content[i])
		}
	}
	old.Content = content
}

// describeItemKind returns the type of a page's child, or else the value of a scalar.
func describeItemKind(item *yaml.Node) string {
	if item.Kind == yaml.MappingNode {
		return cmp.Or(findValue(item, keyType), item).Value
	}
	return item.Value
}
