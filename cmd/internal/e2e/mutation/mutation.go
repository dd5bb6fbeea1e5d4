// Package mutation builds test binaries for mutation tests, which remove one safety mechanism at a
// time and expect a test to fail.
//
// A change in a low package recompiles everything above it, which takes minutes. So all mutants
// are compiled into one binary: each edited function also contains the mutated copies of its body,
// and an environment variable selects the mutant that runs. The files on disk are not changed.
package mutation

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// envVar names the mutant that a test binary runs as.
const envVar = "MUTANT"

// Edit replaces a text that occurs once in a file, inside the body of a function.
type Edit struct{ File, Text, Replacement string }

// Mutants maps the name of each mutant to its edits.
type Mutants map[string][]Edit

// Overlay is the path of a file for the go command's -overlay flag.
type Overlay string

// WriteOverlay writes copies of the edited files, whose paths are relative to root. It fails the
// test if an edit does not apply.
func WriteOverlay(t *testing.T, root string, mutants Mutants) Overlay {
	t.Helper()
	dir, replacements := t.TempDir(), map[string]string{}
	for file, inFile := range mutants.groupByFile() {
		path, err := filepath.Abs(filepath.Join(root, file))
		must(t, err)
		source, err := os.ReadFile(path)
		must(t, err)
		mutated, err := insertMutants(string(source), inFile)
		if err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		replacements[path] = filepath.Join(dir, fmt.Sprint(len(replacements), ".go"))
		must(t, os.WriteFile(replacements[path], []byte(mutated), 0o600)) //nolint:gosec // the path is in the test's temporary directory
	}
	if t.Failed() {
		t.FailNow()
	}
	encoded, err := json.Marshal(map[string]map[string]string{"Replace": replacements})
	must(t, err)
	overlay := filepath.Join(dir, "overlay.json")
	must(t, os.WriteFile(overlay, encoded, 0o600))
	return Overlay(overlay)
}

func (m Mutants) groupByFile() map[string]Mutants {
	files := map[string]Mutants{}
	for name, edits := range m {
		for _, e := range edits {
			if files[e.File] == nil {
				files[e.File] = Mutants{}
			}
			files[e.File][name] = append(files[e.File][name], e)
		}
	}
	return files
}

// Binary is the path of a test binary that contains mutants.
type Binary string

// Build compiles the tests of the package in the working directory, with the overlay applied.
func (o Overlay) Build(t *testing.T) Binary {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "mutants.test")
	cmd := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", string(o), "-o", binary, ".") //nolint:gosec // both paths are the test's own
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build the mutants: %v\n%s", err, output)
	}
	return Binary(binary)
}

// Run runs the binary as the named mutant. It returns the output, and an error if a test failed.
func (b Binary) Run(t *testing.T, mutant string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(t.Context(), string(b), args...) //nolint:gosec // the test has built this binary
	cmd.Env = append(os.Environ(), envVar+"="+mutant, "SLOW=1") // a skipped test catches no mutant
	return cmd.CombinedOutput()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
