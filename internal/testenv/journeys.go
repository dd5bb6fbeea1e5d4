package testenv

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// corpusEnvVar is the environment variable for the directory of published journeys. If it is set,
// tests fail when that directory has no journeys.
const corpusEnvVar = "CORPUS"

// JourneyFiles returns the paths of journey definitions for tests. They come from an optional
// collection of published third-party journeys, in which subdir selects the format: "frodo"
// (exports of the frodo CLI) or "original". If CORPUS does not name one, it returns this
// repository's own test journeys, which are in frodo's format, and published is false.
func JourneyFiles(t testing.TB, subdir string) (files []string, published bool) {
	t.Helper()
	dir := os.Getenv(corpusEnvVar)
	if dir == "" {
		own := filepath.Join(moduleRoot(t), "cmd", "internal", "e2e", "testdata")
		return []string{filepath.Join(own, "stay.json"), filepath.Join(own, "steps.json")}, false
	}
	dir = filepath.Join(dir, subdir)
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error { //nolint:gosec // the developer chooses the directory
		if err == nil && filepath.Ext(path) == ".json" {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: no journeys in %s: %v", corpusEnvVar, dir, err)
	}
	return files, true
}

// moduleRoot returns the nearest directory, at or above the working directory, that contains
// go.mod.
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
