package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

// nodesReference is a table of the node types that journeys can have, for
// docs/reference/nodes.md.
func nodesReference() string {
	var b strings.Builder
	b.WriteString("| node | type | attributes, with their defaults | outcomes |\n| --- | --- | --- | --- |\n")
	types := nodes.Builtin().Types()
	slices.SortFunc(types, func(a, b *node.Type) int { return strings.Compare(a.Title, b.Title) })
	for _, t := range types {
		fmt.Fprintf(&b, "| %s | `%s` | %s | %s |\n", t.Title, t.Name, attributesOf(t), outcomesOf(t))
	}
	return b.String()
}

func attributesOf(t *node.Type) string {
	var all []string
	for _, p := range t.Properties() {
		if p.Given() {
			continue
		}
		text := "`" + p.Name + "`"
		switch preset, err := json.Marshal(p.Default); {
		case err == nil && p.Default != nil && string(preset) != "[]":
			text += " `" + strings.ReplaceAll(string(preset), "|", `\|`) + "`"
		case p.Required:
			text += " (required)"
		}
		if p.Secret {
			text += " (secret)"
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// outcomesOf names the exits of a node, and those that it has once a switch among
// its attributes is on.
func outcomesOf(t *node.Type) string {
	if t.Name == node.PageType {
		return "those of its last node"
	}
	always, all := outcomesWith(t, false), outcomesWith(t, true)
	if len(all) == 0 {
		return "as configured"
	}
	var further []string
	for _, name := range all {
		if !slices.Contains(always, name) {
			further = append(further, name)
		}
	}
	text := strings.Join(always, ", ")
	if len(further) > 0 {
		text += "; when switched on " + strings.Join(further, ", ")
	}
	return text
}

// outcomesWith are the exits when only what has to be set is set, and all switches
// are on or have their defaults.
func outcomesWith(t *node.Type, on bool) []string {
	sample := map[string]string{"string": `"1"`, "integer": `1`, "array": `["1"]`, "object": `{"en":"1"}`}
	c := tree.Config{Type: t.Name, Attributes: map[string]json.RawMessage{}}
	for _, p := range t.Properties() {
		switch {
		case on && p.Type == "boolean":
			c.Attributes[p.Name] = json.RawMessage("true")
		case p.Required && len(p.Options) > 0:
			c.Attributes[p.Name] = json.RawMessage(`"` + p.Options[0] + `"`)
		case p.Required:
			c.Attributes[p.Name] = json.RawMessage(sample[p.Type])
		}
	}
	made, err := t.Make(c)
	if made.Outcomes == nil { // a type may find fault with the sample's values
		panic(fmt.Sprintf("a sample of %s: %v", t.Name, err))
	}
	var names []string
	for _, o := range made.Outcomes {
		names = append(names, "`"+string(o)+"`")
	}
	return names
}
