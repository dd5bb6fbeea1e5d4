package nodes_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

func TestEveryTypeIsDescribed(t *testing.T) {
	types := nodes.Builtin()
	for _, typ := range types.Types() {
		help := typ.Help
		if !strings.HasSuffix(help.Purpose, ".") || !slices.Contains(node.ListCategories(), help.Category) {
			t.Errorf("%s needs a purpose that ends with a period, and a category", typ.Name)
		}
		schema, _ := types.Schema(typ.Name)
		unknown := maps.Clone(help.Attributes)
		for _, p := range schema {
			if !strings.HasSuffix(help.Attributes[p.Name], ".") {
				t.Errorf("%s: attribute %s needs a description that ends with a period", typ.Name, p.Name)
			}
			delete(unknown, p.Name)
		}
		for name := range unknown {
			t.Errorf("%s describes the attribute %s, which it does not have", typ.Name, name)
		}
	}
}

func TestEveryOutcomeIsDescribed(t *testing.T) {
	for _, typ := range nodes.Builtin().Types() {
		_, outcomes := typ.DefaultInputsAndOutcomes("")
		for _, outcome := range outcomes {
			obvious := len(typ.Help.Outcomes) == 0 && slices.Contains([]tree.Outcome{node.Next, node.True, node.False}, outcome)
			if !obvious && !strings.HasSuffix(typ.Help.Outcomes[string(outcome)], ".") {
				t.Errorf("%s: outcome %s needs a description that ends with a period", typ.Name, outcome)
			}
		}
		outcomes = append(outcomes, listOutcomesWithValues(typ)...)
		for name := range typ.Help.Outcomes {
			if !slices.Contains(outcomes, tree.Outcome(name)) {
				t.Errorf("%s describes the outcome %s, which it does not have", typ.Name, name)
			}
		}
	}
}

// listOutcomesWithValues returns a type's outcomes when each string and integer without a default is set.
func listOutcomesWithValues(typ *node.Type) []tree.Outcome {
	c := tree.Config{Type: typ.Name, Attributes: map[string]json.RawMessage{}}
	for _, p := range typ.Properties() {
		if p.Default == nil && (p.Type == "string" || p.Type == "integer") {
			c.Attributes[p.Name] = json.RawMessage("1")
		}
	}
	made, _ := typ.Build(c) // a type that rejects these values adds no outcomes
	return made.Outcomes
}
