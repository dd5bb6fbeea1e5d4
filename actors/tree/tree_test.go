package tree_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"sojourn/actors/tree"
)

// Node IDs for the tests.
const (
	n1 tree.NodeID = "00000000-0000-4000-8000-000000000001"
	n2 tree.NodeID = "00000000-0000-4000-8000-000000000002"
	n3 tree.NodeID = "00000000-0000-4000-8000-000000000003"
	n4 tree.NodeID = "00000000-0000-4000-8000-000000000004"
)

// fakeTypes maps type names to their outcomes. It reports an attribute named "fault" as an error, and one named
// "stranger" as unknown.
type fakeTypes map[string][]tree.Outcome

func (f fakeTypes) Describe(c tree.Config) (tree.Description, bool) {
	outcomes, ok := f[tree.BaseType(c.Type)]
	if !ok {
		return tree.Description{}, false
	}
	d := tree.Description{Title: strings.TrimSuffix(tree.BaseType(c.Type), "Node"), Outcomes: outcomes}
	if c.Attributes["fault"] != nil {
		d.Errors, d.Outcomes = []string{"fault: it stands there"}, nil
	}
	if c.Attributes["stranger"] != nil {
		d.UnknownAttributes = []string{"stranger"}
	}
	return d, true
}

func sampleTypes() fakeTypes {
	return fakeTypes{
		tree.PageType:           nil,
		tree.InnerTreeType:      {"true", "false"},
		"UsernameCollectorNode": {"outcome"},
		"PasswordCollectorNode": {"outcome"},
		"DataStoreDecisionNode": {"true", "false"},
		"ChoiceCollectorNode":   {"one", "two"},
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// checkSameJSON compares two JSON texts, ignoring formatting and key order.
func checkSameJSON(t *testing.T, what string, got, want []byte) {
	t.Helper()
	var a, b any
	if err := json.Unmarshal(got, &a); err != nil {
		t.Fatalf("%s: %v in %s", what, err, got)
	}
	if err := json.Unmarshal(want, &b); err != nil {
		t.Fatalf("%s: %v in %s", what, err, want)
	}
	if x, y := fmt.Sprintf("%#v", a), fmt.Sprintf("%#v", b); x != y {
		t.Errorf("%s:\n got %s\nwant %s", what, got, want)
	}
}

func attributes(t *testing.T, text string) map[string]json.RawMessage {
	t.Helper()
	var m map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		t.Fatal(err)
	}
	return m
}
