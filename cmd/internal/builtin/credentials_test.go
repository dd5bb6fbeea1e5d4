package builtin

import (
	"maps"
	"slices"
	"testing"

	"sojourn/actors/analysis"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

func loadSet(t *testing.T, load func() (tree.Export, error)) *tree.Set {
	t.Helper()
	export, err := load()
	if err != nil {
		t.Fatal(err)
	}
	return (&tree.Set{}).WithExport(export)
}

func TestBuiltInJourneysVerifyCredentials(t *testing.T) {
	types := nodes.Builtin()
	for _, set := range []*tree.Set{loadSet(t, LoadAllJourneys), loadSet(t, LoadDevJourneys)} {
		for name := range set.Trees {
			for _, f := range analysis.Analyze(set, set, name, types) {
				t.Errorf("%s: %s: %s", name, f.Summary(), f.FormatPath(name))
			}
		}
	}
}

// withoutNode returns a copy of set in which the connections to a node lead to its successor.
func withoutNode(set *tree.Set, journey string, removed, successor tree.NodeID) *tree.Set {
	edited := *set.Trees[journey]
	edited.Nodes = map[tree.NodeID]tree.Vertex{}
	for id, v := range set.Trees[journey].Nodes {
		v.Connections = maps.Clone(v.Connections)
		for outcome, next := range v.Connections {
			if next == removed {
				v.Connections[outcome] = successor
			}
		}
		edited.Nodes[id] = v
	}
	delete(edited.Nodes, removed)
	return set.WithExport(tree.Export{Journeys: []tree.Journey{{Tree: &edited}}})
}

// Each password check is removed in turn. Every journey that can reach the check must be flagged.
func TestRemovingAPasswordCheckIsFlagged(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	set, types, flagged := loadSet(t, LoadAllJourneys), nodes.Builtin(), map[string]bool{}
	for owner, definition := range set.Trees {
		for id, v := range definition.Nodes {
			if v.Type != "IdentityStoreDecisionNode" {
				continue
			}
			edited := withoutNode(set, owner, id, v.Connections["TRUE"])
			for name, journey := range set.Trees {
				called, _ := set.Dependencies(name)
				// ConfirmIdentity calls NameAndPassword only if the user is unknown, which few callers allow.
				optional := owner == "NameAndPassword" && slices.Contains(called.Trees, "ConfirmIdentity")
				if journey.InnerOnly || !slices.Contains(called.Trees, owner) || optional {
					continue
				}
				findings := analysis.Analyze(edited, set, name, types)
				if flagged[name] = true; len(findings) == 0 {
					t.Errorf("%s is not flagged without the password check of %s", name, owner)
					continue
				}
				t.Logf("%s without the check of %s: %s", name, owner, findings[0].Summary())
			}
		}
	}
	for name, journey := range set.Trees {
		if hasNoCheck := name == "ResetPassword" || name == "EmailSignIn" || name == "ProviderRegistration"; !journey.InnerOnly && flagged[name] == hasNoCheck {
			t.Errorf("%s: tested without its password check: %t", name, flagged[name])
		}
	}
}
