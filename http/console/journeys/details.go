package journeys

import (
	"encoding/json"
	"maps"
	"slices"

	"sojourn/actors/diagram"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
)

// nodeDetails is the content of the side panel for one node.
type nodeDetails struct {
	*diagram.Node

	Config configuration
	// OnPage has the configuration of each node on a page.
	OnPage []configuration
}

// configuration holds the attributes of a node in a form that is safe to show.
type configuration struct {
	diagram.Label

	// Changed holds the attributes that differ from their defaults, and Defaults the others.
	Changed, Defaults []attribute
	// Undeclared names the attributes that the node's type does not declare. Their values are not
	// shown, because any of them could be a secret.
	Undeclared []string
}

// attribute is one attribute of a node. Lines holds its value, with one line for each element of a
// list or map.
type attribute struct {
	Title, Help string
	Lines       []string
	IsSecret    bool
}

// describeNode returns the side panel's content for n.
func describeNode(n *diagram.Node, j tree.Journey, types *node.Registry) *nodeDetails {
	details := &nodeDetails{Node: n, Config: describeConfiguration(n.Label, j, types)}
	for _, child := range n.Children {
		details.OnPage = append(details.OnPage, describeConfiguration(child, j, types))
	}
	return details
}

// describeConfiguration returns the attributes of a node, without the values of secrets.
func describeConfiguration(label diagram.Label, j tree.Journey, types *node.Registry) configuration {
	c := configuration{Label: label}
	values := maps.Clone(j.Nodes[label.ID].Attributes)
	var properties []node.Property
	if label.Type != nil {
		properties, _ = types.Schema(label.Type.Name)
	}
	for _, p := range properties {
		raw := values[p.Name]
		delete(values, p.Name)
		if label.Type.Name == tree.PageType && p.Name == "nodes" { // shown as nodeDetails.OnPage
			continue
		}
		a, isDefault := describeAttribute(p, raw, label.Type.Help.Attributes[p.Name])
		if script, exists := j.Scripts[j.Nodes[label.ID].ScriptID()]; exists && p.Name == scriptAttribute {
			a.Lines, a.Help = []string{script.Name}, ""
		}
		if isDefault {
			c.Defaults = append(c.Defaults, a)
		} else {
			c.Changed = append(c.Changed, a)
		}
	}
	c.Undeclared = slices.Sorted(maps.Keys(values))
	return c
}

// describeAttribute returns an attribute whose configured value is raw, and whether that value is the
// default.
func describeAttribute(p node.Property, raw json.RawMessage, help string) (a attribute, isDefault bool) {
	defaultJSON, _ := json.Marshal(p.TemplateValue) // cannot fail: it is a scalar, or a list or map of strings
	if p.Secret && string(raw) == "null" {          // the API has omitted it
		return attribute{Title: p.Title, Help: help, IsSecret: true}, false
	}
	if amjson.IsAbsent(raw) {
		raw = defaultJSON
	}
	a = attribute{Title: p.Title, Help: help, Lines: formatValue(raw)}
	isDefault = slices.Equal(a.Lines, formatValue(defaultJSON))
	if p.Secret && len(a.Lines) > 0 {
		a.Lines, a.IsSecret = nil, true
	}
	return a, isDefault
}

// formatValue returns a JSON value as lines of text. An empty value has no lines.
func formatValue(raw json.RawMessage) (lines []string) {
	var list []json.RawMessage
	var entries map[string]json.RawMessage
	switch {
	case amjson.IsAbsent(raw) || string(raw) == `""`:
	case json.Unmarshal(raw, &list) == nil:
		for _, element := range list {
			lines = append(lines, formatElement(element))
		}
	case json.Unmarshal(raw, &entries) == nil:
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			lines = append(lines, key+": "+formatElement(entries[key]))
		}
	default:
		lines = []string{formatElement(raw)}
	}
	return lines
}

// formatElement returns the content of a JSON string, or the JSON text of any other value.
func formatElement(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return string(raw)
	}
	return text
}
