package tree_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

const corpusSize = 98

// Every journey in the corpus decodes without losing data, survives an export and a second import, and is
// validated without a panic.
func TestCorpus(t *testing.T) {
	files, published := testenv.JourneyFiles(t, "frodo")
	if published && len(files) < corpusSize {
		t.Errorf("%d files in the corpus, want %d", len(files), corpusSize)
	}
	found := map[tree.Kind]int{}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			raw := read(t, file)
			export, err := tree.DecodeExport(raw)
			if err != nil {
				t.Fatal(err)
			}
			keepsAll(t, raw, export)
			comesBack(t, export)
			set := (&tree.Set{}).WithExport(export)
			for _, j := range export.Journeys {
				for _, p := range tree.Validate(set, j.Tree.Name, corpusTypes(raw)) {
					found[p.Kind]++
					t.Log(p.Severity, p.Error())
				}
			}
		})
	}
	for _, kind := range slices.Sorted(maps.Keys(found)) {
		fmt.Fprintf(t.Output(), "%4d %s\n", found[kind], kind)
	}
	// Inner trees are missing because each file contains one journey. Third-party node types are unknown.
	want := map[tree.Kind]int{
		tree.KindMissingInner: 28, tree.KindUnknownType: 86, tree.KindUnconnectedOutcome: 12, tree.KindUnknownOutcome: 2,
		tree.KindUnreachable: 9, tree.KindNoSuccess: 5, tree.KindMissingConfig: 2, tree.KindDangling: 1,
	}
	if !published {
		want = map[tree.Kind]int{} // each file is self-contained
	}
	if !maps.Equal(found, want) {
		t.Errorf("found %v, want %v", found, want)
	}
}

// keepsAll compares what was decoded with the file, value by value.
func keepsAll(t *testing.T, raw []byte, export tree.Export) {
	t.Helper()
	var file struct {
		Trees map[string]struct {
			Tree       map[string]json.RawMessage
			Nodes      map[tree.NodeID]map[string]json.RawMessage
			InnerNodes map[tree.NodeID]map[string]json.RawMessage
			Scripts    map[string]struct{ Script []string }
		}
	}
	if err := json.Unmarshal(raw, &file); err != nil {
		t.Fatal(err)
	}
	if len(file.Trees) != len(export.Journeys) {
		t.Fatalf("%d journeys, want %d", len(export.Journeys), len(file.Trees))
	}
	for _, j := range export.Journeys {
		want := file.Trees[j.Tree.Name]
		encoded, err := j.Tree.Encode()
		if err != nil {
			t.Fatal(err)
		}
		got := attributes(t, string(encoded))
		for name, value := range want.Tree {
			if !strings.HasPrefix(name, "_") {
				checkSameJSON(t, "tree "+name, got[name], value)
			}
		}
		maps.Copy(want.Nodes, want.InnerNodes)
		maps.DeleteFunc(want.Nodes, func(id tree.NodeID, _ map[string]json.RawMessage) bool {
			return slices.ContainsFunc(export.Ignored, func(text string) bool { return strings.Contains(text, string(id)) })
		})
		if len(want.Nodes) != len(j.Nodes) {
			t.Errorf("%d nodes, want %d", len(j.Nodes), len(want.Nodes))
		}
		for id, node := range want.Nodes {
			for name, value := range node {
				if !strings.HasPrefix(name, "_") {
					checkSameJSON(t, string(id)+" "+name, j.Nodes[id].Attributes[name], value)
				}
			}
		}
		for id, s := range want.Scripts {
			if j.Scripts[id].Text != strings.Join(s.Script, "\n") {
				t.Errorf("script %s changed", id)
			}
		}
	}
}

// comesBack checks the round trip through frodo's export format, and through the API's format for scripts.
func comesBack(t *testing.T, export tree.Export) {
	t.Helper()
	meta := tree.ExportMeta{Origin: "http://localhost/am", Date: time.Unix(1e9, 0), Tool: "sojourn"}
	first, err := tree.EncodeExport(export.Journeys, meta, sampleTypes())
	if err != nil {
		t.Fatal(err)
	}
	again, err := tree.DecodeExport(first)
	if err != nil {
		t.Fatal(err)
	}
	second, err := tree.EncodeExport(again.Journeys, meta, sampleTypes())
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(first, second) {
		t.Errorf("an export changes when it is imported and exported again:\n%s\n%s", first, second)
	}
	set, other := (&tree.Set{}).WithExport(export), (&tree.Set{}).WithExport(again)
	for _, j := range export.Journeys {
		if set.Version(j.Tree.Name) != other.Version(j.Tree.Name) {
			t.Errorf("journey %q has another version after the round trip", j.Tree.Name)
		}
		for id, s := range j.Scripts {
			raw, err := tree.EncodeScript(s)
			if err != nil {
				t.Fatal(err)
			}
			if back, err := tree.DecodeScript(raw); err != nil || back.Text != s.Text || back.Name != s.Name {
				t.Errorf("script %s changed in a round trip through the API's format: %v", id, err)
			}
		}
	}
}

// corpusTypes returns node types whose outcomes come from the export itself, where it lists them.
func corpusTypes(raw []byte) tree.Types {
	var file struct {
		Trees map[string]struct {
			Nodes, InnerNodes map[tree.NodeID]struct {
				Outcomes []struct{ ID tree.Outcome } `json:"_outcomes"`
			}
		}
	}
	types := exportTypes{}
	if json.Unmarshal(raw, &file) != nil {
		return types
	}
	for _, j := range file.Trees {
		maps.Copy(j.Nodes, j.InnerNodes)
		for id, n := range j.Nodes {
			for _, o := range n.Outcomes {
				types[id] = append(types[id], o.ID)
			}
		}
	}
	return types
}

// exportTypes describes every type except the third-party ones, which it recognizes by their names. It holds the
// outcomes of each node.
type exportTypes map[tree.NodeID][]tree.Outcome

func (e exportTypes) Describe(c tree.Config) (tree.Description, bool) {
	for _, thirdParty := range []string{"OS_", "OSTID", "Castle", "TypingDNA", "onfido", "VerifyAuth", "Legacy"} {
		if strings.HasPrefix(c.Type, thirdParty) {
			return tree.Description{}, false
		}
	}
	return tree.Description{Title: c.Title, Outcomes: e[c.ID]}, true
}

// The original published files contain the same journeys as their normalized (frodo) form in the corpus.
func TestOriginalFilesMatchCorpus(t *testing.T) {
	common := map[tree.Version]bool{}
	files, _ := testenv.JourneyFiles(t, "frodo")
	for _, file := range files {
		export, err := tree.DecodeExport(read(t, file))
		if err != nil {
			t.Fatal(err)
		}
		set := (&tree.Set{}).WithExport(export)
		for _, j := range export.Journeys {
			common[set.Version(j.Tree.Name)] = true
		}
	}
	decoded, equal, refused := 0, 0, 0
	files, published := testenv.JourneyFiles(t, "original")
	for _, file := range files {
		raw := read(t, file)
		export, err := tree.DecodeExport(raw)
		if err != nil {
			if bytes.Contains(raw, []byte(`"tree"`)) && bytes.Contains(raw, []byte(`"nodes"`)) && !bytes.Contains(raw, []byte(`"metadata"`)) {
				t.Errorf("%s: %v", file, err)
			}
			refused++
			continue
		}
		set := (&tree.Set{}).WithExport(export)
		for _, j := range export.Journeys {
			decoded++
			if common[set.Version(j.Tree.Name)] {
				equal++
			} else {
				t.Log("differs from the normalized form:", file, j.Tree.Name, export.Ignored)
			}
		}
	}
	fmt.Fprintf(t.Output(), "%d journeys read, %d of them as in the common form; %d files refused\n", decoded, equal, refused)
	// Three journeys differ. One is a tree without its nodes. One file includes an inner tree that its normalized
	// form lacks, so both of its journeys differ.
	if published && (decoded < 50 || equal != decoded-3) || !published && equal != decoded {
		t.Errorf("%d journeys were read and %d match the normalized form, want 50 and 47", decoded, equal)
	}
}

// alone returns the version of a journey without its inner trees.
func alone(j tree.Journey) tree.Version {
	return (&tree.Set{}).WithExport(tree.Export{Journeys: []tree.Journey{j}}).Version(j.Tree.Name)
}

// The published directories, which have one file for each object, contain the same journeys as their normalized
// (frodo) form in the corpus.
func TestOriginalDirectoriesMatchCorpus(t *testing.T) {
	common := map[string][]tree.Version{}
	files, published := testenv.JourneyFiles(t, "frodo")
	if !published {
		t.Skip("requires the corpus of published journeys")
	}
	for _, file := range files {
		export, err := tree.DecodeExport(read(t, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range export.Journeys {
			common[j.Tree.Name] = append(common[j.Tree.Name], alone(j))
		}
	}
	files, _ = testenv.JourneyFiles(t, "original")
	folders := map[string]*tree.Files{}
	for _, file := range files {
		_, below, _ := strings.Cut(filepath.ToSlash(file), "/original/")
		folder, name, _ := strings.Cut(below, "/")
		if folders[folder] == nil {
			folders[folder] = &tree.Files{Read: func(string) ([]byte, error) { return []byte("outcome = 'true';"), nil }} // scripts are not published
		}
		if err := folders[folder].Add(tree.File{Name: name, Text: read(t, file)}); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
	decoded, equal := 0, 0
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		export, err := folders[name].Export("")
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if export.Err() != nil {
			t.Errorf("%s: %v", name, export.Err())
		}
		for _, j := range export.Journeys {
			decoded++
			if slices.Contains(common[j.Tree.Name], alone(j)) {
				equal++
			} else {
				t.Log("differs from the normalized form:", name, j.Tree.Name)
			}
		}
	}
	// Four journeys differ. The normalized form writes the children of three pages from file-based configuration
	// differently, and lacks one inner tree.
	if decoded < 62 || equal < decoded-4 {
		t.Errorf("%d journeys were read and %d match the normalized form, want 62 and 58", decoded, equal)
	}
}
