package nodes_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

// loadCorpus returns the corpus files by name, and whether this is the corpus of published journeys.
func loadCorpus(t *testing.T) (all map[string]tree.Export, published bool) {
	t.Helper()
	files, published := testenv.JourneyFiles(t, "frodo")
	all = make(map[string]tree.Export, len(files))
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if all[filepath.Base(file)], err = tree.DecodeExport(raw); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
	}
	return all, published
}

// Every node in the corpus of real journeys that has a supported type is valid. All of its attributes are known,
// except for those listed here.
func TestCorpus(t *testing.T) {
	files, published := loadCorpus(t)
	unknown := map[string]bool{"DebugNode.transientState": true}
	types := nodes.Builtin()
	configured, others := map[string]int{}, 0
	for file, export := range files {
		for _, journey := range export.Journeys {
			for _, c := range journey.Nodes {
				d, ok := types.Describe(c)
				if !ok || hasUndefinedType(c) {
					others++
					continue
				}
				configured[tree.BaseType(c.Type)]++
				if len(d.Errors) > 0 {
					t.Errorf("%s: %s %s: %v", file, c.Type, c.ID, d.Errors)
				}
				for _, name := range d.UnknownAttributes {
					if !unknown[c.Type+"."+name] {
						t.Errorf("%s: %s has the unknown attribute %s", file, c.Type, name)
					}
				}
			}
		}
	}
	total := 0
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		total += configured[name]
		fmt.Fprintf(t.Output(), "%4d %s\n", configured[name], name)
	}
	fmt.Fprintf(t.Output(), "%4d nodes of %d types here, %d of others\n", total, len(configured), others)
	if total == 0 || published && total < 400 {
		t.Errorf("only %d nodes were read", total)
	}
}
