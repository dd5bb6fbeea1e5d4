package testenv

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// corpusVariable names the folder of the published journeys. Who sets it insists on them.
const corpusVariable = "CORPUS"

// Journeys are files of journeys from a folder of the corpus, "frodo" or "original": those that
// others have published, where they lie beside the clone, else the project's own, which are of
// frodo's form.
func Journeys(t testing.TB, folder string) (files []string, published bool) {
	t.Helper()
	root := moduleRoot(t)
	from, insisted := os.LookupEnv(corpusVariable)
	if !insisted {
		from = filepath.Join(root, "..", "shared", "corpus")
	}
	from = filepath.Join(from, folder)
	err := filepath.WalkDir(from, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".json" {
			files = append(files, path)
		}
		return err
	})
	switch {
	case len(files) > 0 && err == nil:
		return files, true
	case insisted:
		t.Fatalf("%s: no journeys in %s: %v", corpusVariable, from, err)
	}
	t.Logf("no published journeys in %s: using only this repository's journeys", from)
	return []string{
		filepath.Join(root, "cmd", "internal", "e2e", "testdata", "stay.json"),
		filepath.Join(root, "cmd", "internal", "e2e", "testdata", "steps.json"),
	}, false
}

// moduleRoot is the folder of go.mod, above the one that a test runs in.
func moduleRoot(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			t.Fatal("no go.mod found in any parent directory")
		}
		dir = filepath.Dir(dir)
	}
}
