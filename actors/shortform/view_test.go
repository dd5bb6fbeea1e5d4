package shortform

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

// annotatedYAML is a file as its author has written it.
const annotatedYAML = `# The staff's journey.

journeys:
  Gate:
    nodes:
      # Ask first.
      Sign in:
        type: PageNode
        then: Check # always
        pageHeader: &header {en: 'Sign in'}
        pageDescription: *header # the same
        nodes:
          # Who?
          - UsernameCollectorNode
          - type: ValidatedPasswordNode # not the plain one
            validateInput: false

      Retry: # against guessing
        type: RetryLimitDecisionNode
        retryLimit: 5 # agreed
        then: {Retry: Sign in, else: failure}

      # Then verify.
      Check:
        type: DataStoreDecisionNode
        then:
          true: Risk # good
          else: "Retry"
      Risk:
        type: ScriptedDecisionNode
        outcomes: [low]
        script:
          name: Risk score
          script: |
            // This line ends with a space.` + " " + `
            action.goTo("low");
        then: {low: success}
    enabled: true # for now
`

func newEditor(j tree.Journey, seed byte) draft.Editor {
	return draft.Editor{Journey: draft.New(j.Tree.Name, j, "").Journey(), Types: builtinTypes, Random: newRandom(seed)}
}

func TestRenderRetainsFormatting(t *testing.T) {
	id := func(name string) tree.NodeID { return tree.DerivedID("Gate", name) }
	set := func(name string, pairs ...string) func(draft.Editor) error {
		values := map[string]json.RawMessage{}
		for pair := range slices.Chunk(pairs, 2) {
			values[pair[0]] = json.RawMessage(pair[1])
		}
		return func(e draft.Editor) error { return e.Configure(id(name), values) }
	}
	connect := func(name string, outcome tree.Outcome, to tree.NodeID) func(draft.Editor) error {
		return func(e draft.Editor) error { return e.Connect(draft.Outlet{Node: id(name), Outcome: outcome}, to) }
	}
	for name, tt := range map[string]struct {
		edit func(draft.Editor) error
		want []string
	}{
		"nothing":    {set("Retry"), nil},
		"attribute":  {set("Retry", "retryLimit", "7"), []string{"5 # agreed", "7 # agreed"}},
		"connection": {connect("Check", "true", tree.Success), []string{"true: Risk", "true: success"}},
		"else":       {connect("Retry", "Reject", tree.Success), []string{"{Retry: Sign in, else", "{Retry: Sign in, Reject: success, else"}},
		"rename": {
			func(e draft.Editor) error { return e.Rename(id("Retry"), "Again") },
			[]string{"Retry: # against", "Again: # against", `"Retry"`, `"Again"`},
		},
		"alias":            {set("Sign in", "pageDescription", `{"en":"Hello"}`), []string{"*header", "{en: 'Hello'}"}},
		"anchor and alias": {set("Sign in", "pageHeader", `{"en":"Hello"}`, "pageDescription", `{"en":"Hello"}`), []string{"'Sign in'", "'Hello'"}},
		"removal": {
			func(e draft.Editor) error { return e.Remove(id("Risk")) },
			[]string{annotatedYAML[strings.Index(annotatedYAML, "      Risk:"):strings.Index(annotatedYAML, "    enabled:")], "", "true: Risk", "true: success"},
		},
		"new child": {
			func(e draft.Editor) error { _, err := e.AddToPage(id("Sign in"), "PasswordCollectorNode"); return err },
			[]string{"validateInput: false\n", "validateInput: false\n          - PasswordCollectorNode\n"},
		},
		"new node": {
			func(e draft.Editor) error {
				added, _ := e.AddNode("UsernameCollectorNode")
				return e.Insert(added, draft.Outlet{Node: id("Sign in"), Outcome: "outcome"})
			},
			[]string{"then: Check", "then: Username Collector", "validateInput: false\n", "validateInput: false\n      Username Collector:\n        type: UsernameCollectorNode\n        then: Check\n"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEditor(read(t, annotatedYAML).Journeys[0], 0)
			if err := tt.edit(e); err != nil {
				t.Fatal(err)
			}
			if got, want := render(t, annotatedYAML, e.Journey), replaceFirst(t, annotatedYAML, tt.want...); got != want {
				t.Errorf("got:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

func TestRenderMovesCommentsWithNumberedNodes(t *testing.T) {
	j := newImportedJourney(t)
	text := replaceFirst(t, render(t, "", j), "outcomes: [done]", "outcomes: [done] # last", "true: Risk", "true: Risk 2")
	if got := render(t, text, apply(t, text, j)); !strings.Contains(got, "outcomes: [done] # last") || !strings.Contains(got, "true: Risk,") {
		t.Error(got)
	}
}

func TestRenderIgnoresUnusableText(t *testing.T) {
	j := newImportedJourney(t)
	for _, earlier := range []string{"# only a comment", "{", "[]", "journeys: {Gate: 1}"} {
		if got := render(t, earlier, j); got != render(t, "", j) {
			t.Errorf("after %q:\n%s", earlier, got)
		}
	}
}

func TestExportRetainsCommentsIfImportable(t *testing.T) {
	j := read(t, annotatedYAML).Journeys[0]
	lacksOutcome := replaceFirst(t, annotatedYAML, "Sign in, else: failure", "Sign in")
	for text, wantsComments := range map[string]bool{annotatedYAML: true, lacksOutcome: false} {
		d, err := Render(text, apply(t, text, j), builtinTypes)
		if err != nil {
			t.Fatal(err)
		}
		data, err := d.Export()
		if read(t, string(data)); err != nil || strings.Contains(string(data), "# agreed") != wantsComments {
			t.Errorf("%v:\n%s", err, data)
		}
	}
}

// checkView fails the test unless applying the view of j changes nothing, and a small edit changes only that.
func checkView(t *testing.T, earlier string, j tree.Journey) {
	text := render(t, earlier, j)
	if !reflect.DeepEqual(apply(t, text, j), j) {
		t.Errorf("the journey has changed by:\n%s", text)
	}
	changed := apply(t, replaceFirst(t, text, "\n    nodes:", "\n    treeTimeout: 4711\n    nodes:"), j)
	if got := listChanges(t, j, changed); !slices.Equal(got, []string{"tree/treeTimeout=4711"}) {
		t.Errorf("changes: %q", got)
	}
	if got := render(t, text, changed); strings.Count(got, "#") != strings.Count(text, "#") {
		t.Errorf("comments were lost:\n%s", got)
	}
	order, _ := journeyEncoder{Journey: j, types: builtinTypes}.listReachableNodes()
	if len(order) == 0 {
		return
	}
	e, last := newEditor(j, 0), order[len(order)-1] // editing it renumbers no other node
	if err := e.Rename(last, "Renamed"); err != nil {
		t.Fatal(err)
	}
	d, _ := (&tree.Set{Nodes: j.Nodes}).Describe(findConfig(j, last, j.Tree.Nodes[last].Type), builtinTypes)
	for _, outcome := range d.Outcomes {
		e.Tree.Nodes[last].Connections[outcome] = tree.Success
	}
	e.Providers, e.EmailTemplates, e.Scripts = j.Providers, j.EmailTemplates, j.Scripts
	if got := listChanges(t, e.Journey, apply(t, render(t, text, e.Journey), j)); len(got) > 0 {
		t.Errorf("the same edit differs in YAML and in the diagram: %q", got)
	}
}

func TestViewOfBuiltInJourneys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	files, _ := filepath.Glob("../../cmd/internal/builtin/journeys/*.yaml")
	if len(files) == 0 {
		t.Fatal("no files")
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text, _, _ := strings.Cut(string(data), "\nemailTemplates:")
		for _, j := range read(t, string(data)).Journeys {
			t.Run(j.Tree.Name, func(t *testing.T) { checkView(t, text, j) })
		}
	}
}

func TestViewOfCorpus(t *testing.T) {
	files, _ := testenv.JourneyFiles(t, "frodo")
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		export, err := tree.DecodeExport(data)
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range export.Journeys {
			if _, err := Render("", j, builtinTypes); err != nil && strings.Contains(err.Error(), "is not supported") {
				continue
			}
			t.Run(filepath.Base(file)+"/"+j.Tree.Name, func(t *testing.T) { checkView(t, "", j) })
		}
	}
}

func TestViewOfRandomJourneys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	rapid.Check(t, func(t *rapid.T) {
		j, other := drawJourney(t), drawJourney(t)
		text := render(t, "", j)
		if !reflect.DeepEqual(apply(t, text, j), j) {
			t.Fatalf("the journey has changed by:\n%s", text)
		}
		want, got := describeBehavior(j), describeBehavior(apply(t, text, other))
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, want %v, from:\n%s", got, want, text)
		}
		if merged := render(t, "# Retained\n"+text, other); !strings.HasPrefix(merged, "# Retained") {
			t.Fatalf("the comment was lost:\n%s\n%s", text, merged)
		}
	})
}

// editRandomly makes one edit as the diagram does, which may be refused.
func editRandomly(t *rapid.T, e draft.Editor) error {
	var typeNames []string
	for _, nodeType := range builtinTypes.Types() {
		typeNames = append(typeNames, nodeType.Name)
	}
	nodes := rapid.SampledFrom(append(slices.Sorted(maps.Keys(e.Nodes)), tree.Success, ""))
	id := nodes.Draw(t, "node")
	outlet := draft.Outlet{Node: id, Outcome: rapid.SampledFrom(append(slices.Sorted(maps.Keys(e.Tree.Nodes[id].Connections)), "")).Draw(t, "outcome")}
	switch rapid.IntRange(0, 6).Draw(t, "edit") {
	case 0:
		added, err := e.AddNode(rapid.SampledFrom(typeNames).Draw(t, "type"))
		if err != nil {
			return err
		}
		return e.Insert(added, outlet)
	case 1:
		_, err := e.AddToPage(id, rapid.SampledFrom(typeNames).Draw(t, "type"))
		return err
	case 2:
		return e.Remove(id)
	case 3:
		return e.Rename(id, rapid.SampledFrom([]string{"Risk", "Check", "Retry", "success", "1", ""}).Draw(t, "name"))
	case 4:
		return e.Connect(outlet, nodes.Draw(t, "target"))
	case 5:
		return e.MoveOnPage(id, 1)
	}
	schema, _ := builtinTypes.Schema(e.Nodes[id].Type)
	p := schema[:min(len(schema), rapid.IntRange(1, 6).Draw(t, "attribute"))]
	if len(p) == 0 || p[len(p)-1].Name == "script" || p[len(p)-1].Name == "nodes" {
		return nil
	}
	value := rapid.SampledFrom([]string{`null`, `true`, `7`, `""`, `"a \nb"`, `[]`, `["low","else"]`, `{"en":"x\ny"}`}).Draw(t, "value")
	return e.Configure(id, map[string]json.RawMessage{p[len(p)-1].Name: json.RawMessage(value)})
}

func TestViewFollowsRandomEdits(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random edits")
	rapid.Check(t, func(t *rapid.T) {
		text, j := annotatedYAML, apply(t, annotatedYAML, newImportedJourney(t))
		for step := range rapid.IntRange(1, 8).Draw(t, "steps") {
			if e := newEditor(j, byte(step)); editRandomly(t, e) == nil {
				j = newEditor(e.Journey, 0).Journey // as a draft stores it
			}
			earlier := text
			if text = render(t, earlier, j); !reflect.DeepEqual(apply(t, text, j), j) {
				t.Fatalf("the journey has changed by:\n%s", text)
			}
			if !strings.Contains(text, "# The staff's journey.") || !strings.Contains(text, "enabled: true # for now") {
				t.Fatalf("comments were lost:\n%s\n%s", earlier, text)
			}
		}
	})
}

// BenchmarkView shows that the time for each node does not grow with the journey, even if all names are the same.
func BenchmarkView(b *testing.B) {
	for _, size := range []int{150, tree.MaxNodes} {
		text := "journeys:\n  Gate:\n    nodes:\n"
		for i := range size {
			text += fmt.Sprintf("      N%d: {type: RetryLimitDecisionNode, retryLimit: 5, then: {Retry: N%d, Reject: failure}}\n", i, (i+1)%size)
		}
		j := apply(b, text, tree.Journey{Tree: &tree.Tree{Name: "Gate"}})
		for id, v := range j.Tree.Nodes {
			v.DisplayName = "Same"
			j.Tree.Nodes[id] = v
		}
		plain := render(b, "", j)
		edited := strings.Replace(plain, "retryLimit: 5", "retryLimit: 6", 1)
		run := func(name string, operation func()) {
			b.Run(fmt.Sprint(name, "/", size), func(b *testing.B) {
				for b.Loop() {
					operation()
				}
			})
		}
		run("Apply", func() { apply(b, edited, j) })
		run("Render", func() { render(b, plain, j) })
		run("Merge", func() { render(b, edited, j) })
	}
}
