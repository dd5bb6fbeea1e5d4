package install

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// TestBuildTwice checks that rebuilding a release produces identical artifacts.
func TestBuildTwice(t *testing.T) {
	again := t.TempDir()
	must(t, build(newVersion, again))
	all, err := os.ReadDir(again)
	must(t, err)
	if len(all) != 5 {
		t.Errorf("the build wrote %d files, want 5", len(all))
	}
	for _, form := range all {
		first, err := os.ReadFile(filepath.Join(os.Getenv(buildDirVariable), "dist", form.Name()))
		must(t, err)
		second, err := os.ReadFile(filepath.Join(again, form.Name()))
		must(t, err)
		if !bytes.Equal(first, second) {
			t.Errorf("%s differs between two builds", form.Name())
		}
	}
}
