package tree_test

import (
	"encoding/json"
	"io/fs"
	"strings"
	"testing"

	"sojourn/actors/tree"
)

// A Node Designer type is imported with a journey, stored with its nodes, and exported with the journey again.
func TestNodeTypes(t *testing.T) {
	const id = "00000000-0000-4000-8000-000000000001"
	export, err := tree.DecodeExport([]byte(`{"trees":{"T":{"tree":{"entryNodeId":"` + id + `","nodes":{"` + id + `":{"nodeType":"designer-5a","connections":{}}}},
		"nodes":{"` + id + `":{"_type":{"_id":"designer-5a","name":"ALU","version":"2.0"},"a":1}},
		"nodeTypes":{"5a-2.0":{"serviceName":"5a","script":"x"},"6b-1.0":{"serviceName":"6b"}}}}}`))
	if err != nil || export.Err() != nil {
		t.Fatal(err, export.Err())
	}
	if got := string(export.Journeys[0].Nodes[id].Attributes[tree.TypeDefinitionAttribute]); got != `{"serviceName":"5a","script":"x"}` {
		t.Errorf("the node's type definition is %s", got)
	}
	raw, err := tree.EncodeExport(export.Journeys, tree.ExportMeta{}, sampleTypes())
	if err != nil {
		t.Fatal(err)
	}
	if text := string(raw); !strings.Contains(text, `"nodeTypes":{"5a-2.0":{"serviceName":"5a","script":"x"}}`) || strings.Contains(text, tree.TypeDefinitionAttribute) {
		t.Errorf("exported %s", text)
	}
}

// A type's definition may be in a separate file from the journey, in the layout of any supported tool.
func TestNodeTypesInSeparateFiles(t *testing.T) {
	const id = "00000000-0000-4000-8000-000000000001"
	const journey = `{"trees":{"T":{"tree":{"entryNodeId":"` + id + `","nodes":{"` + id + `":{"nodeType":"designer-5a","connections":{}}}},
		"nodes":{"` + id + `":{"_type":{"_id":"designer-5a"}}}}}}`
	const rest = `"serviceName":"5a","displayName":"Greet"`
	for name, files := range map[string]map[string]string{
		"the console":         {"custom_nodes/custom-nodes.json": `{"meta":{},"nodeTypes":{"5a-1":{` + rest + `,"script":"x"}}}`},
		"frodo":               {"global/nodeTypes/Greet.nodeTypes.json": `{"nodeTypes":{"5a-1":{` + rest + `,"script":"file://Greet.js"}}}`, "global/nodeTypes/Greet.js": "x"},
		"fr-config-manager":   {"custom-nodes/nodes/Greet/Greet.json": `{"_id":"5a-1",` + rest + `,"script":{"file":"Greet.js"}}`, "custom-nodes/nodes/Greet/Greet.js": "x"},
		"a whole deployment":  {"all.json": `{"global":{"nodeTypes":{"5a-1":{` + rest + `,"script":"x"}}},"realm":{"root":{"script":{}}}}`},
		"a file without them": nil,
	} {
		t.Run(name, func(t *testing.T) {
			all := tree.Files{Read: func(name string) ([]byte, error) {
				if text, ok := files[name]; ok {
					return []byte(text), nil
				}
				return nil, fs.ErrNotExist
			}}
			if err := all.Add(tree.File{Name: "journeys/T.json", Text: []byte(journey)}); err != nil {
				t.Fatal(err)
			}
			for name, text := range files {
				if strings.HasSuffix(name, ".json") {
					if err := all.Add(tree.File{Name: name, Text: []byte(text)}); err != nil {
						t.Fatal(err)
					}
				}
			}
			export, err := all.Export("")
			if err != nil || export.Err() != nil {
				t.Fatal(err, export.Err())
			}
			var design struct{ DisplayName, Script string }
			raw := export.Journeys[0].Nodes[id].Attributes[tree.TypeDefinitionAttribute]
			if err := json.Unmarshal(raw, &design); (err != nil || design.DisplayName != "Greet" || design.Script != "x") != (files == nil) {
				t.Errorf("the node's type definition is %s", raw)
			}
		})
	}
}
