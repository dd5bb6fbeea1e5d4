package draft_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/draft"
	"sojourn/actors/tree"
)

// describeGraph returns each node's name with the targets of its connections, sorted by outcome.
func describeGraph(j tree.Journey) string {
	ends := map[tree.NodeID]string{tree.Success: "success", tree.Failure: "failure"}
	var lines []string
	for _, vertex := range j.Tree.Nodes {
		var targets []string
		for _, outcome := range slices.Sorted(maps.Keys(vertex.Connections)) {
			target := vertex.Connections[outcome]
			targets = append(targets, cmp.Or(ends[target], j.Tree.Nodes[target].DisplayName, "missing"))
		}
		lines = append(lines, vertex.DisplayName+">"+strings.Join(targets, ","))
	}
	slices.Sort(lines)
	return strings.Join(lines, " ")
}

func insert(typeName, after string, outcome tree.Outcome) func(draft.Editor) error {
	return func(e draft.Editor) error {
		id, err := e.AddNode(typeName)
		return errors.Join(err, e.Rename(id, "New"), e.Insert(id, draft.Outlet{Node: nodeID(after), Outcome: outcome}))
	}
}

func setOutcomes(list string) func(draft.Editor) error {
	return func(e draft.Editor) error {
		return e.Configure(nodeID("Risk"), map[string]json.RawMessage{"outcomes": json.RawMessage(list)})
	}
}

func TestConnectionsAfterAnEdit(t *testing.T) {
	const ask, risk = "Ask>Check ", " Risk>failure,success"
	for name, c := range map[string]struct {
		change func(draft.Editor) error
		want   string
	}{
		"insert before a node":   {insert("MessageNode", "Check", "true"), ask + "Check>failure,New New>Risk" + risk},
		"insert before Failure":  {insert("RetryLimitDecisionNode", "Check", "false"), ask + "Check>New,Risk New>failure,failure" + risk},
		"insert an empty page":   {insert(tree.PageType, "Check", "true"), ask + "Check>failure,New New>Risk" + risk},
		"remove a decision":      {func(e draft.Editor) error { return e.Remove(nodeID("Check")) }, "Ask>" + risk},
		"rename outcomes":        {setOutcomes(`["a","b"]`), ask + "Check>failure,Risk Risk>success,failure"},
		"swap outcomes":          {setOutcomes(`["high","low"]`), ask + "Check>failure,Risk" + risk},
		"remove the first":       {setOutcomes(`["high"]`), ask + "Check>failure,Risk Risk>failure"},
		"invalid configuration":  {setOutcomes(`{}`), ask + "Check>failure,Risk" + risk},
		"disconnect":             {func(e draft.Editor) error { return e.Connect(draft.Outlet{Node: nodeID("Check"), Outcome: "true"}, "") }, ask + "Check>failure" + risk},
		"add a decision to page": {func(e draft.Editor) error { _, err := e.AddToPage(nodeID("Ask"), "MessageNode"); return err }, ask + "Check>failure,Risk" + risk},
	} {
		d := newLoginDraft(t)
		if commit(t, d, c.change); describeGraph(d.Journey()) != c.want {
			t.Errorf("%s: %s", name, describeGraph(d.Journey()))
		}
	}
}

func TestRemoveDeletesUnusedParts(t *testing.T) {
	d := newLoginDraft(t)
	commit(t, d, func(e draft.Editor) error { return errors.Join(e.Remove(nodeID("Ask")), e.Remove(nodeID("Risk"))) })
	if j := d.Journey(); j.Tree.Entry != nodeID("Check") || len(j.Nodes) != 1 || len(j.Scripts) != 0 {
		t.Errorf("entry %s, %d nodes, %d scripts", j.Tree.Entry, len(j.Nodes), len(j.Scripts))
	}
}

// The outcomes of a page of version 2 contain the ID of its last node.
func TestPageOfVersion2StaysConnected(t *testing.T) {
	e, page := newEditor(newLoginDraft(t)), nodeID("Ask")
	children, err := tree.Children(e.Nodes[page])
	check(t, err)
	e.Tree.Nodes[page] = tree.Vertex{Type: tree.PageType, Version: "2.0", Connections: map[tree.Outcome]tree.NodeID{
		tree.PageOutcome("2.0", children[1].ID, "outcome"): nodeID("Check"),
	}}
	check(t, e.MoveOnPage(children[1].ID, -1))
	want := map[tree.Outcome]tree.NodeID{tree.PageOutcome("2.0", children[0].ID, "outcome"): nodeID("Check")}
	if got := e.Tree.Nodes[page].Connections; !maps.Equal(got, want) {
		t.Errorf("connections: %v", got)
	}
}

func TestDecisionStaysLastOnAPage(t *testing.T) {
	e := newEditor(newLoginDraft(t))
	decision, err := e.AddToPage(nodeID("Ask"), "MessageNode")
	check(t, err)
	_, err = e.AddToPage(nodeID("Ask"), "PasswordCollectorNode")
	check(t, err)
	if children, _ := tree.Children(e.Nodes[nodeID("Ask")]); len(children) != 4 || children[3].ID != decision {
		t.Errorf("nodes of the page: %v", children)
	}
}

func TestInvalidOperationsAreRefused(t *testing.T) {
	e := newEditor(newLoginDraft(t))
	dropID := func(_ tree.NodeID, err error) error { return err }
	for name, err := range map[string]error{
		"unknown type":    dropID(e.AddNode("AcmeNode")),
		"designer type":   dropID(e.AddNode("designer-x")),
		"page on a page":  dropID(e.AddToPage(nodeID("Ask"), tree.PageType)),
		"not a page":      dropID(e.AddToPage(nodeID("Check"), "MessageNode")),
		"unknown outcome": e.Connect(draft.Outlet{Node: nodeID("Check"), Outcome: "maybe"}, tree.Success),
		"unknown target":  e.Connect(draft.Outlet{}, "gone"),
		"rename":          e.Rename("gone", "x"),
		"configure":       e.Configure("gone", nil),
		"remove":          e.Remove("gone"),
	} {
		if err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
