package draft_test

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

// listProblemKinds returns the sorted kinds of the problems in a journey whose inner journeys are missing.
func listProblemKinds(j tree.Journey) (kinds []tree.Kind) {
	for _, p := range tree.Validate((&tree.Set{}).WithExport(tree.Export{Journeys: []tree.Journey{j}}), j.Tree.Name, types) {
		kinds = append(kinds, p.Kind)
	}
	slices.Sort(kinds)
	return kinds
}

func TestPasswordLoginIsValid(t *testing.T) {
	j, err := draft.NewPasswordLogin("Staff", types, random)
	check(t, err)
	if kinds := listProblemKinds(j); len(kinds) > 0 || len(j.Nodes) != 4 {
		t.Errorf("%d nodes, problems %v", len(j.Nodes), kinds)
	}
}

func TestCopiesOfCorpusJourneysShareNothing(t *testing.T) {
	files, _ := testenv.JourneyFiles(t, "frodo")
	for _, file := range files {
		raw, err := os.ReadFile(file)
		check(t, err)
		all, err := tree.DecodeExport(raw)
		check(t, err)
		for _, imported := range all.Journeys {
			source := draft.New(imported.Tree.Name, imported, "1").Journey()
			before := export(t, source)
			j, _, err := draft.Copy(source, source.Tree.Name, types, random)
			check(t, err)
			got, want := listProblemKinds(j), slices.DeleteFunc(listProblemKinds(source), func(k tree.Kind) bool { return k == tree.KindNodeID })
			if !slices.Equal(got, want) || len(j.Nodes) != len(source.Nodes) || len(j.Scripts) != len(source.Scripts) || export(t, source) != before {
				t.Errorf("%s: the copy of %s differs, or its source has changed: problems %v, want %v", file, j.Tree.Name, got, want)
			}
			for id := range source.Nodes {
				if _, isShared := j.Nodes[id]; isShared {
					t.Errorf("%s: the copy of %s shares the node %s", file, j.Tree.Name, id)
				}
			}
			for id := range source.Scripts {
				if slices.Contains(j.ScriptIDs(), id) {
					t.Errorf("%s: the copy of %s shares the script %s", file, j.Tree.Name, id)
				}
			}
		}
	}
}

func TestCopyHasNoLinksOrSecrets(t *testing.T) {
	e := newEditor(newLoginDraft(t))
	e.Tree.Extra["uiConfig"] = json.RawMessage(`{"categories":"[\"Staff\"]","loginLink":"{\"en\":\"Sign in\"}"}`)
	ldap, err := e.AddNode("LdapDecisionNode")
	check(t, err)
	check(t, e.Configure(ldap, map[string]json.RawMessage{"adminPassword": json.RawMessage(`"bind-secret"`)}))

	j, omitted, err := draft.Copy(e.Journey, "Second", types, random)
	check(t, err)
	text := export(t, j)
	if strings.Contains(text, "bind-secret") || strings.Contains(text, "loginLink") || !strings.Contains(text, "Staff") {
		t.Errorf("copy: %s", text)
	}
	if want := []string{"adminPassword (LdapDecisionNode)"}; !slices.Equal(omitted, want) {
		t.Errorf("omitted secrets: %q, want %q", omitted, want)
	}
	if name := slices.Collect(maps.Values(j.Scripts))[0].Name; !strings.HasSuffix(name, " (Second)") {
		t.Errorf("the script's name is %q", name)
	}
}
