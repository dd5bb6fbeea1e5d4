package tree_test

import (
	"encoding/json"
	"testing"

	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

// Derived IDs must never change, because existing installations have stored them.
func TestDerivedID(t *testing.T) {
	if got := tree.DerivedID("Login", "Sign in"); got != "c3027a31-0135-5552-bb06-1f3adecd68b7" {
		t.Errorf("the ID is %s", got)
	}
	if tree.DerivedID("a", "bc") == tree.DerivedID("ab", "c") {
		t.Error("two different nodes have the same ID")
	}
}

func TestBuiltInAndManagesAccount(t *testing.T) {
	const imported = "6f1d2c1e-0c57-4b0a-9a51-1b1f0e7c2d33"
	for _, tc := range []struct {
		name             string
		entry            tree.NodeID
		ui               string
		builtIn, manages bool
	}{
		{"Login", tree.DerivedID("Login", "First"), "", true, false},
		{"Login", imported, "", false, false},
		{"Login", tree.DerivedID("Copied", "First"), "", false, false},
		{"Custom", tree.DerivedID("Custom", "First"), `{"categories":"[]"}`, false, false},
		{"UpdatePassword", tree.DerivedID("UpdatePassword", "First"), "", true, true},
		{"UpdatePassword", imported, "", false, false},
		{"Custom", imported, `{"accountLink":"Manage"}`, false, true},
		{"Custom", imported, `{"accountLink":"Manage","loginLink":"Sign in"}`, false, false},
	} {
		j := tree.Tree{
			Name: tc.name, Entry: tc.entry, Nodes: map[tree.NodeID]tree.Vertex{tc.entry: {DisplayName: "First"}},
			Extra: map[string]json.RawMessage{"uiConfig": json.RawMessage(tc.ui)},
		}
		if j.BuiltIn() != tc.builtIn || j.ManagesAccount() != tc.manages {
			t.Errorf("%+v: built-in %t, manages an account %t", tc, j.BuiltIn(), j.ManagesAccount())
		}
	}
}

// Journeys from AM keep AM's behavior, also those that have the name of a built-in journey.
func TestNoCorpusJourneyIsBuiltIn(t *testing.T) {
	files, _ := testenv.JourneyFiles(t, "frodo")
	for _, file := range files {
		export, err := tree.DecodeExport(read(t, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range export.Journeys {
			if j.Tree.BuiltIn() || j.Tree.ManagesAccount() {
				t.Errorf("%s in %s: built-in %t, manages an account %t", j.Tree.Name, file, j.Tree.BuiltIn(), j.Tree.ManagesAccount())
			}
		}
	}
}
