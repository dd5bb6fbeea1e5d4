package draft_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/actors/draft"
	"sojourn/actors/nodes"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

const loginYAML = `journeys:
  Login:
    nodes:
      Ask: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: DataStoreDecisionNode, then: {true: Risk, false: failure}}
      Risk: {type: ScriptedDecisionNode, script: 'action.goTo("low")', outcomes: [low, high], then: {low: success, high: failure}}
`

var types = nodes.Builtin()

// reporter is the part of testing.T and rapid.T that the helpers need.
type reporter interface {
	Helper()
	Fatalf(format string, args ...any)
}

func check(t reporter, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func nodeID(name string) tree.NodeID { return tree.DerivedID("Login", name) }

func newLoginDraft(t reporter) *draft.Draft {
	t.Helper()
	raw, _, err := shortform.Expand([]byte(loginYAML))
	check(t, err)
	export, err := tree.DecodeExport(raw)
	check(t, err)
	return draft.New("Login", export.Journeys[0], "1")
}

var random = rand.NewChaCha8([32]byte{})

func newEditor(d *draft.Draft) draft.Editor {
	return draft.Editor{Journey: d.Journey(), Types: types, Random: random}
}

// commit applies change to d as one step.
func commit(t reporter, d *draft.Draft, change func(draft.Editor) error) {
	t.Helper()
	e := newEditor(d)
	check(t, change(e))
	check(t, d.Commit("change", e.Journey))
}

func renameNode(name, newName string) func(draft.Editor) error {
	return func(e draft.Editor) error { return e.Rename(nodeID(name), newName) }
}

func export(t reporter, j tree.Journey) string {
	t.Helper()
	raw, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, types)
	check(t, err)
	return string(raw)
}

// decoder is shared, so that a change to a cached journey would show in other tests.
var decoder draft.Decoder

// reload returns d as it is after it has been stored and loaded.
func reload(t reporter, d *draft.Draft) *draft.Draft {
	t.Helper()
	encoded, err := d.Encode()
	check(t, err)
	d, err = decoder.Decode(d.Journey().Tree.Name, encoded)
	check(t, err)
	return d
}

func TestEditAndUndoRetainCorpusJourneys(t *testing.T) {
	files, _ := testenv.JourneyFiles(t, "frodo")
	for _, file := range files {
		raw, err := os.ReadFile(file)
		check(t, err)
		all, err := tree.DecodeExport(raw)
		check(t, err)
		for _, imported := range all.Journeys {
			j, _ := (&tree.Set{}).WithExport(all).Journey(imported.Tree.Name)
			for _, id := range j.ScriptIDs() {
				if s, exists := imported.Scripts[id]; exists {
					j.Scripts[id] = s
				}
			}
			d := reload(t, draft.New(j.Tree.Name, j, "1"))
			commit(t, d, func(e draft.Editor) error { return e.Remove(slices.Min(slices.Collect(maps.Keys(j.Tree.Nodes)))) })
			d = reload(t, d)
			check(t, d.Undo())
			if d.HasChanges() || export(t, reload(t, d).Journey()) != export(t, j) {
				t.Errorf("%s: the journey %s has changed", file, j.Tree.Name)
			}
		}
	}
}

// drawEdit applies a random operation, which may fail.
func drawEdit(t *rapid.T, e draft.Editor) error {
	id := rapid.SampledFrom(append(slices.Sorted(maps.Keys(e.Nodes)), tree.Success)).Draw(t, "node")
	typeName := rapid.SampledFrom([]string{tree.PageType, "RetryLimitDecisionNode", "MessageNode", "PasswordCollectorNode", "ChoiceCollectorNode"}).Draw(t, "type")
	outlet := draft.Outlet{}
	if outcomes := slices.Sorted(maps.Keys(e.Tree.Nodes[id].Connections)); len(outcomes) > 0 {
		outlet = draft.Outlet{Node: id, Outcome: rapid.SampledFrom(outcomes).Draw(t, "outcome")}
	}
	switch rapid.IntRange(0, 5).Draw(t, "operation") {
	case 0:
		added, err := e.AddNode(typeName)
		check(t, err)
		return e.Insert(added, outlet)
	case 1:
		_, err := e.AddToPage(id, typeName)
		return err
	case 2:
		return e.Remove(id)
	case 3:
		return e.Rename(id, rapid.String().Draw(t, "name"))
	case 4:
		return e.MoveOnPage(id, rapid.IntRange(-2, 2).Draw(t, "places"))
	}
	return e.Connect(outlet, rapid.SampledFrom(append(slices.Sorted(maps.Keys(e.Tree.Nodes)), "", tree.Failure)).Draw(t, "target"))
}

// Undo and redo move through exactly the journeys that were committed, and no edit leaves a reference to a
// missing node.
func TestRandomEditsCanBeUndone(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	rapid.Check(t, func(t *rapid.T) {
		d := newLoginDraft(t)
		states := []string{export(t, d.Journey())}
		for range rapid.IntRange(1, 8).Draw(t, "edits") {
			if e := newEditor(d); drawEdit(t, e) == nil {
				check(t, d.Commit("edit", e.Journey))
				d = reload(t, d)
				states = slices.Compact(append(states, export(t, d.Journey())))
			}
		}
		for _, p := range tree.Validate((&tree.Set{}).WithExport(tree.Export{Journeys: []tree.Journey{d.Journey()}}), "Login", types) {
			if p.Kind == tree.KindDangling || p.Kind == tree.KindMissingConfig {
				t.Fatalf("%v", p)
			}
		}
		for i := len(states) - 2; i >= 0; i-- {
			if check(t, d.Undo()); export(t, d.Journey()) != states[i] {
				t.Fatalf("undo did not restore state %d", i)
			}
		}
		if d.HasChanges() || d.Undo() == nil {
			t.Fatalf("changes remain after all steps were undone")
		}
		d = reload(t, d)
		for i, want := range states[1:] {
			if check(t, d.Redo()); export(t, d.Journey()) != want {
				t.Fatalf("redo did not restore state %d", i+1)
			}
		}
	})
}

func TestUndoHistoryIsBounded(t *testing.T) {
	for size, want := range map[int]int{1: draft.MaxSteps, 100 << 10: 2, 300 << 10: 1} {
		d := newLoginDraft(t)
		for i := range want + 3 {
			commit(t, d, renameNode("Check", fmt.Sprint(i, strings.Repeat("x", size))))
		}
		steps := 0
		for d.Undo() == nil {
			steps++
		}
		if steps != want {
			t.Errorf("%d steps of %d bytes were retained, want %d", steps, size, want)
		}
	}
}

func TestYAMLTextIsNoChange(t *testing.T) {
	d := newLoginDraft(t)
	check(t, d.CommitYAML("comment", d.Journey(), "# why"))
	if d = reload(t, d); d.HasChanges() || d.YAML() != "# why" {
		t.Errorf("changes: %t, text: %q", d.HasChanges(), d.YAML())
	}
	if commit(t, d, renameNode("Check", "Verify")); d.YAML() != "# why" {
		t.Error("an edit has removed the text")
	}
}

// A built-in journey requires the user's second factor, so an edit must not change whether it is one.
func TestBuiltInJourneyStaysBuiltIn(t *testing.T) {
	for _, change := range []func(draft.Editor) error{renameNode("Ask", "Welcome"), func(e draft.Editor) error { return e.Remove(nodeID("Ask")) }} {
		d := newLoginDraft(t)
		if commit(t, d, change); !reload(t, d).Journey().Tree.BuiltIn() {
			t.Error("the journey is no longer built in")
		}
	}
}

func TestRebaseRetainsBuiltIn(t *testing.T) {
	mine, theirs := newLoginDraft(t), newLoginDraft(t)
	commit(t, mine, func(e draft.Editor) error { e.Tree.MustRun = true; return nil })
	commit(t, theirs, renameNode("Ask", "Welcome"))
	_, err := mine.Rebase(theirs.Journey(), "2")
	check(t, err)
	if rebased := reload(t, mine).Journey().Tree; !rebased.BuiltIn() || !rebased.MustRun {
		t.Errorf("built in: %t, always run: %t", rebased.BuiltIn(), rebased.MustRun)
	}
}

func TestRebase(t *testing.T) {
	removeRisk := func(e draft.Editor) error { return e.Remove(nodeID("Risk")) }
	for name, c := range map[string]struct {
		theirs    func(draft.Editor) error
		want      string
		conflicts []string
	}{
		"another node": {renameNode("Check", "Verify"), "Ask>Verify Score>failure,success Verify>failure,Score", nil},
		"the same way": {renameNode("Risk", "Score"), "Ask>Check Check>failure,Score Score>failure,success", nil},
		"another way":  {renameNode("Risk", "Danger"), "Ask>Check Check>failure,Score Score>failure,success", []string{"the node Score"}},
		"removed":      {removeRisk, "Ask>Check Check>failure Score>failure,success", []string{"the node Score"}},
	} {
		mine, theirs := newLoginDraft(t), newLoginDraft(t)
		commit(t, mine, renameNode("Risk", "Score"))
		commit(t, theirs, c.theirs)
		conflicts, err := mine.Rebase(theirs.Journey(), "2")
		check(t, err)
		mine = reload(t, mine)
		if got := describeGraph(mine.Journey()); got != c.want || !slices.Equal(conflicts, c.conflicts) {
			t.Errorf("%s: %s with conflicts %q", name, got, conflicts)
		}
		if j := mine.Journey(); mine.Base != "2" || export(t, mine.Published()) != export(t, theirs.Journey()) || len(j.Scripts) != 1 || len(j.Nodes) != 5 {
			t.Errorf("%s: base %s, %d scripts, %d nodes", name, mine.Base, len(j.Scripts), len(j.Nodes))
		}
	}
}

func TestRebaseOntoDeletedJourney(t *testing.T) {
	d := newLoginDraft(t)
	want := export(t, d.Journey())
	_, err := d.Rebase(tree.Journey{}, "")
	check(t, err)
	if d = reload(t, d); export(t, d.Journey()) != want || d.Published().Tree != nil || !d.HasChanges() {
		t.Error("the draft is not that of a new journey")
	}
}

func FuzzDecode(f *testing.F) {
	d := newLoginDraft(f)
	commit(f, d, renameNode("Check", "Verify"))
	seed, err := d.Encode()
	check(f, err)
	f.Add([]byte(seed))
	f.Add([]byte(`{"format":1,"published":{"tree":{},"vertex/a":{}},"undo":[{"patch":{"tree":null,"node/a":{}}}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		d, err := draft.Decode("Login", data)
		if err != nil {
			return
		}
		_ = d.Undo() // may fail, but must not panic
		d.Journey()
		if encoded, err := d.Encode(); err != nil || !json.Valid(encoded) {
			t.Fatalf("%s: %v", encoded, err)
		}
	})
}
