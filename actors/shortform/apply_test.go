package shortform

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

const (
	pageID, nameID, passwordID = "00000000-0000-4000-8000-000000000001", "00000000-0000-4000-8000-000000000002", "00000000-0000-4000-8000-000000000003"
	checkID, riskID, againID   = "00000000-0000-4000-8000-000000000004", "00000000-0000-4000-8000-000000000005", "00000000-0000-4000-8000-000000000006"
	callID, scriptID           = "00000000-0000-4000-8000-000000000007", "00000000-0000-4000-8000-000000000008"
)

// importedExport has everything that YAML does not express.
const importedExport = `{
"tree": {"_id": "Gate", "entryNodeId": "$page", "future": 1, "uiConfig": {"categories": "[]", "annotations": "x"}, "staticNodes": {"startNode": {"x": 1, "y": 2}}, "nodes": {
  "$page": {"nodeType": "PageNode", "version": "2.0", "displayName": "Sign in", "x": 10, "y": 20.5, "connections": {"$password-outcome": "$check"}},
  "$check": {"nodeType": "product-DataStoreDecisionNode", "displayName": "Check", "connections": {"true": "$risk", "false": "$failure", "stale": "$failure"}},
  "$risk": {"nodeType": "ScriptedDecisionNode", "displayName": "Risk", "connections": {"low": "$call", "high": "$again"}},
  "$again": {"nodeType": "ScriptedDecisionNode", "displayName": "Risk", "connections": {"done": "$success"}},
  "$call": {"nodeType": "$rest", "displayName": "Call", "connections": {}}}},
"nodes": {
  "$page": {"_type": {"_id": "PageNode"}, "pageHeader": {}, "nodes": [
    {"_id": "$name", "nodeType": "UsernameCollectorNode", "displayName": "Who"}, {"_id": "$password", "nodeType": "ValidatedPasswordNode", "displayName": "Secret word"}]},
  "$check": {"_type": {"_id": "product-DataStoreDecisionNode"}, "unknown": "x"},
  "$risk": {"_type": {"_id": "ScriptedDecisionNode"}, "script": "$script", "outcomes": ["low", "high"], "inputs": ["*"]},
  "$again": {"_type": {"_id": "ScriptedDecisionNode"}, "script": "$script", "outcomes": ["done"]},
  "$call": {"_type": {"_id": "$rest"}, "restURL": "https://example.com/", "basicAuthnPassword": "typed-password", "headersMap": {"Authorization": "typed-token", "Accept": "text/plain"}}},
"innerNodes": {"$name": {"_type": {"_id": "UsernameCollectorNode"}}, "$password": {"_type": {"_id": "ValidatedPasswordNode"}}},
"scripts": {"$script": {"_id": "$script", "name": "Shared", "description": "d", "language": "JAVASCRIPT", "context": "AUTHENTICATION_TREE_DECISION_NODE", "evaluatorVersion": "2.0",
  "script": ["one();\r", "\ttwo();", "three();\r", ""]}}}`

func newImportedJourney(t rapid.TB) tree.Journey {
	export, err := tree.DecodeExport([]byte(strings.NewReplacer(
		"$page", pageID, "$name", nameID, "$password", passwordID, "$check", checkID, "$risk", riskID, "$again", againID, "$call", callID,
		"$script", scriptID, "$success", string(tree.Success), "$failure", string(tree.Failure), "$rest", "RESTNode",
	).Replace(importedExport)))
	if err != nil || len(export.Journeys) != 1 {
		t.Fatal(err, export.Err())
	}
	return export.Journeys[0]
}

func newRandom(seed byte) io.Reader { return rand.NewChaCha8([32]byte{seed}) }

func render(t rapid.TB, earlier string, j tree.Journey) string {
	t.Helper()
	d, err := Render(earlier, j, builtinTypes)
	if err != nil {
		t.Fatal(err)
	}
	return d.Text
}

func apply(t rapid.TB, text string, j tree.Journey) tree.Journey {
	t.Helper()
	result, err := Apply(text, j, builtinTypes, newRandom(byte(len(text))))
	if err != nil {
		t.Fatalf("%v, in:\n%s", err, text)
	}
	return result
}

// replaceFirst replaces the first occurrence of each text in pairs with the text that follows it.
func replaceFirst(t rapid.TB, text string, pairs ...string) string {
	t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if !strings.Contains(text, pair[0]) {
			t.Fatalf("no %q in:\n%s", pair[0], text)
		}
		text = strings.Replace(text, pair[0], pair[1], 1)
	}
	return text
}

// listValues returns each single value in the export of j, by its path.
func listValues(t rapid.TB, j tree.Journey) map[string]string {
	data, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, builtinTypes)
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]string{}
	var visit func(path string, value any)
	visit = func(path string, value any) {
		object, isObject := value.(map[string]any)
		if !isObject {
			values[strings.TrimPrefix(path, "/trees/"+j.Tree.Name+"/")] = toCanonicalJSON(value)
		}
		for name, member := range object {
			if name != "_outcomes" {
				visit(path+"/"+name, member)
			}
		}
	}
	visit("", decodeJSON(data))
	return values
}

// listChanges returns "path=value" for each value in which two journeys differ. The IDs of the imported journey
// are shortened to their last digit.
func listChanges(t rapid.TB, before, after tree.Journey) (changes []string) {
	old, all := listValues(t, before), listValues(t, after)
	for path := range old {
		all[path] += ""
	}
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if old[path] != all[path] {
			changes = append(changes, strings.NewReplacer(pageID[:35], "#", string(tree.Success), "success").Replace(path+"="+all[path]))
		}
	}
	return changes
}

func TestApplyChangesOnlyWhatIsEdited(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	for name, tt := range map[string]struct{ edits, want []string }{
		"nothing":           {nil, nil},
		"setting":           {[]string{"    nodes:\n", "    enabled: false\n    nodes:\n"}, []string{"tree/enabled=false"}},
		"default setting":   {[]string{"    nodes:\n", "    enabled: true\n    categories: []\n    nodes:\n"}, nil},
		"category":          {[]string{"    nodes:\n", "    categories: [a]\n    nodes:\n"}, []string{`tree/uiConfig/categories="[\"a\"]"`}},
		"connection":        {[]string{"false: failure", "false: success"}, []string{`tree/nodes/#4/connections/false="success"`}},
		"disconnection":     {[]string{", false: failure", ""}, []string{`tree/nodes/#4/connections/false=`}},
		"page connection":   {[]string{"then: Check", "then: Risk"}, []string{`tree/nodes/#1/connections/#3-outcome="#5"`}},
		"attribute":         {[]string{"example.com", "example.org"}, []string{`nodes/#7/restURL="https://example.org/"`}},
		"default attribute": {[]string{"outcomes: [done]", "outcomes: [done]\n        inputs: ['*']"}, nil},
		"type prefix":       {[]string{"type: DataStore", "type: product-DataStore"}, nil},
		"child attribute":   {[]string{"ValidatedPasswordNode]", "{type: ValidatedPasswordNode, validateInput: true}]"}, []string{`innerNodes/#3/validateInput=true`}},
		"child order": {[]string{"UsernameCollectorNode, ValidatedPasswordNode", "ValidatedPasswordNode, UsernameCollectorNode"}, []string{
			`nodes/#1/nodes=[{"_id":"#3","displayName":"Secret word","nodeType":"ValidatedPasswordNode"},{"_id":"#2","displayName":"Who","nodeType":"UsernameCollectorNode"}]`,
			`tree/nodes/#1/connections/#2-outcome="#4"`, `tree/nodes/#1/connections/#3-outcome=`,
		}},
		"rename": {[]string{"      Call:", "      Ask:", "low: Call", "low: Ask"}, []string{`tree/nodes/#7/displayName="Ask"`}},
		"rename and edit": {
			[]string{"      Call:", "      Ask:", "low: Call", "low: Ask", "example.com/", "example.com/a"},
			[]string{`nodes/#7/restURL="https://example.com/a"`, `tree/nodes/#7/displayName="Ask"`},
		},
		"rename of a duplicate":  {[]string{"      Risk 2:", "      Last:", "high: Risk 2", "high: Last"}, []string{`tree/nodes/#6/displayName="Last"`}},
		"shared script":          {[]string{"three();", "3;\n          4;"}, []string{`scripts/#8/script=["one();\r","\ttwo();","3;\r","4;\r",""]`}},
		"shared script twice":    {[]string{"one();", "1;", "one();", "1;"}, []string{`scripts/#8/script=["1;\r","\ttwo();","three();\r",""]`}},
		"script setting":         {[]string{"script: |\n          one();\n          \ttwo();\n          three();", `script: {evaluatorVersion: 1.0, script: "one();\n\ttwo();\nthree();\n"}`}, []string{`scripts/#8/evaluatorVersion="1.0"`}},
		"header beside a secret": {[]string{"text/plain", "text/html"}, []string{`nodes/#7/headersMap/Accept="text/html"`}},
		"omitted secret":         {[]string{"        basicAuthnPassword: null\n", ""}, nil},
		"new secret":             {[]string{"basicAuthnPassword: null", "basicAuthnPassword: new"}, []string{`nodes/#7/basicAuthnPassword="new"`}},
		"removed secret":         {[]string{"basicAuthnPassword: null", `basicAuthnPassword: ""`}, []string{`nodes/#7/basicAuthnPassword=""`}},
		"invalid attribute":      {[]string{"        outcomes: [done]\n", ""}, []string{`nodes/#6/outcomes=`}},
	} {
		t.Run(name, func(t *testing.T) {
			j := newImportedJourney(t)
			text := replaceFirst(t, render(t, "", j), tt.edits...)
			result := apply(t, text, j)
			if got := listChanges(t, j, result); !slices.Equal(got, tt.want) {
				t.Errorf("changes %q, want %q", got, tt.want)
			}
			if !reflect.DeepEqual(j, newImportedJourney(t)) {
				t.Error("Apply has modified its argument")
			}
			if shown := render(t, "# Retained\n"+text, result); strings.Contains(shown, "typed-") || strings.Contains(shown, ": new") || !strings.Contains(shown, "# Retained") {
				t.Errorf("the view has a secret or lacks the comment:\n%s", shown)
			}
		})
	}
}

func TestApplyAddsAndRemovesNodes(t *testing.T) {
	j := newImportedJourney(t)
	result := apply(t, `journeys: {Gate: {nodes: {
  First: {type: ScriptedDecisionNode, script: "a();", outcomes: [x], then: Check},
  Check: {type: RetryLimitDecisionNode, then: {else: Sign in}},
  Sign in: {type: PageNode, nodes: [UsernameCollectorNode, UsernameCollectorNode], then: success},
  Other: {type: ScriptedDecisionNode, script: "b();", outcomes: [x], then: Check}}}}`, j)
	if report := tree.ValidateImport(&tree.Set{}, tree.Export{Journeys: []tree.Journey{result}}, builtinTypes)[0].Report; len(report) != 1 || report[0].Kind != tree.KindUnreachable {
		t.Errorf("problems:\n%s", report)
	}
	for id, v := range result.Tree.Nodes {
		_, existed := j.Tree.Nodes[id]
		if existed != (id == pageID) || id == tree.DerivedID("Gate", v.DisplayName) || v.Extra["y"] == nil || (id == result.Tree.Entry) != (v.DisplayName == "First") {
			t.Errorf("node %s: %+v", id, v)
		}
	}
	if _, exists := result.Nodes[nameID]; !exists || len(result.Nodes) != 6 || !slices.Equal(slices.Sorted(maps.Keys(result.Scripts)), result.ScriptIDs()) || len(result.Scripts) != 2 {
		t.Errorf("nodes %v, scripts %v", result.Nodes, result.Scripts)
	}
	if _, err := Apply("journeys: {Gate: {nodes: {A: UsernameCollectorNode}}}", j, builtinTypes, strings.NewReader("")); err == nil {
		t.Error("a node was added without randomness")
	}
}

func TestApplyReportsLines(t *testing.T) {
	j := newImportedJourney(t)
	text := render(t, "", j)
	for _, tt := range []struct {
		edits []string
		want  string
	}{
		{[]string{text, ""}, `1: the text must contain the journey "Gate"`},
		{[]string{"Gate:", "Door:"}, `2: this is the draft of the journey "Gate"`},
		{[]string{"  Gate:", "  Door: {}\n  Gate:"}, `2: a draft has only one journey: remove "Door"`},
		{[]string{"journeys:", "\nemailTemplates: {}\njourneys:"}, "2: email templates are not part of a draft: remove this section, and edit them in the Branding tab"},
		{[]string{"ValidatedPasswordNode", "PageNode"}, "6: a page cannot contain another page"},
		{[]string{"then: Check", "then: Chek"}, `7: there is no node "Chek"; did you mean Check?`},
		{[]string{"then: Check", "then: *next"}, "7: unknown anchor 'next'"},
		{[]string{"        then: Check", "\tthen: Check"}, "7: a tab or another character is not allowed here"},
		{[]string{"DataStoreDecisionNode", "DataStoreDecisionNode\n        colour: red"}, `10: DataStoreDecisionNode has no attribute "colour"`},
		{[]string{"one();", "file://risk.js"}, "13: a draft cannot refer to a file"},
		{[]string{"one();", "1;", "one();", "2;"}, `shares the script "Shared" with the node at line 13`},
	} {
		_, err := Apply(replaceFirst(t, text, tt.edits...), j, builtinTypes, newRandom(0))
		if found := ListErrors(err); len(found) != 1 || !strings.Contains(fmt.Sprint(found[0].Line, ": ", found[0].Text), tt.want) {
			t.Errorf("got %v, want %s", found, tt.want)
		}
	}
}

func TestApplyAcceptsPastedText(t *testing.T) {
	j := read(t, gateYAML).Journeys[0]
	text := render(t, "", j)
	withTabs := strings.ReplaceAll(text, "  ", "\t")
	for _, pasted := range []string{"\ufeff" + text, strings.ReplaceAll(text, "\n", "\r\n"), withTabs} {
		if !reflect.DeepEqual(apply(t, pasted, j), j) {
			t.Errorf("the journey has changed by %q", pasted)
		}
	}
}

func TestIncompleteDraft(t *testing.T) {
	const text = `journeys:
  Gate:
    nodes:
      Page: {type: PageNode, then: Inner}
      Inner:
        type: InnerTreeEvaluatorNode
        then: {true: Script}
      Script:
        type: ScriptedDecisionNode
        script: ""
        outcomes: [a, b]
        then: {a: Retry}
      Retry:
        type: RetryLimitDecisionNode
        retryLimit: many
`
	empty := tree.Journey{Tree: &tree.Tree{Name: "Gate", Enabled: true}}
	j := apply(t, text, empty)
	locate := func(j tree.Journey) string {
		d, err := Render(text, j, builtinTypes)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := d.Export(); err == nil {
			t.Error("an incomplete journey was exported")
		}
		return fmt.Sprint(d.Locate(tree.Validate((&tree.Set{}).WithExport(tree.Export{Journeys: []tree.Journey{j}}), "Gate", builtinTypes)))
	}
	for _, want := range []string{
		"{2 warning no path", "{4 warning the page has no nodes", "{5 error tree: a value is required", "{10 warning the script is empty",
		`{12 warning outcome "b" is not connected`, "{15 error retryLimit: ",
	} {
		if got := locate(j); !strings.Contains(got, want) {
			t.Errorf("no %s in %s", want, got)
		}
	}
	if got := locate(empty); !strings.Contains(got, "{2 error the journey has no nodes") {
		t.Error(got)
	}
	j.Tree.Entry = ""
	if got := locate(j); !strings.Contains(got, "{2 error the journey does not start at its first node") {
		t.Error(got)
	}
}

func TestRenderRefusesUnsupportedType(t *testing.T) {
	j := newImportedJourney(t)
	j.Tree.Nodes[callID] = tree.Vertex{Type: "Saml2Node", DisplayName: "SAML"}
	j.Nodes[callID] = tree.Config{Attributes: map[string]json.RawMessage{}}
	if _, err := Render("", j, builtinTypes); err == nil || err.Error() != `node "SAML": the node type "Saml2Node" is not supported` {
		t.Error(err)
	}
}

// FuzzApply checks that every mistake has a line, and that the result of any other text can be shown again.
func FuzzApply(f *testing.F) {
	j := newImportedJourney(f)
	f.Add(render(f, "", j))
	f.Add(gateYAML[:strings.Index(gateYAML, "emailTemplates:")])
	f.Add(annotatedYAML)
	f.Fuzz(func(t *testing.T, text string) {
		render(t, text, j)
		result, err := Apply(text, j, builtinTypes, newRandom(0))
		if err == nil {
			render(t, text, result)
		} else if len(ListErrors(err)) == 0 {
			t.Errorf("no line: %v", err)
		}
	})
}
