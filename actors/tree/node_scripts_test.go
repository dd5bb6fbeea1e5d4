package tree_test

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"sojourn/actors/tree"
)

// AllScripts returns every script that a journey's nodes run, including the scripts of Node Designer types.
func TestAllScripts(t *testing.T) {
	const id, other = "1f0c6a52-7c1b-4a58-9d0e-000000000001", "1f0c6a52-7c1b-4a58-9d0e-000000000002"
	export, err := tree.DecodeExport([]byte(`{"tree":{"_id":"T","entryNodeId":"` + id + `","nodes":{"` + id + `":{"nodeType":"designer-5a"},"` + other + `":{"nodeType":"ScriptedDecisionNode"}}},
		"nodes":{"` + id + `":{"_type":{"_id":"designer-5a"}},"` + other + `":{"_type":{"_id":"ScriptedDecisionNode"},"script":"` + other + `"}},
		"nodeTypes":{"5a-1":{"displayName":"Greeting","script":["a","b"]}},"scripts":{"` + other + `":{"name":"Own","script":["c"]}}}`))
	if err != nil || export.Err() != nil {
		t.Fatal(err, export.Err())
	}
	j := export.Journeys[0]
	all := j.AllScripts()
	if keys := slices.Sorted(maps.Keys(all)); !slices.Equal(keys, []string{other, "designer-5a"}) {
		t.Errorf("got the script keys %q", keys)
	}
	if made := all[j.Nodes[id].ScriptKey()]; made.Name != "Greeting" || made.Text != "a\nb" {
		t.Errorf("the type's script is %+v", made)
	}
	if own := all[j.Nodes[other].ScriptKey()]; own.Name != "Own" {
		t.Errorf("the journey's own script is %+v", own)
	}
	if runs := (tree.Config{Type: "PageNode"}).ScriptKey(); runs != "" {
		t.Errorf("a page runs %q", runs)
	}
	match := tree.Config{Type: "DeviceMatchNode", Attributes: map[string]json.RawMessage{"script": json.RawMessage(`"` + id + `"`), "useScript": json.RawMessage(`false`)}}
	if runs := match.ScriptKey(); runs != "" {
		t.Errorf("a node that uses no script runs %q", runs)
	}
}
