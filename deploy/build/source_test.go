package main

import (
	"os"
	"regexp"
	"testing"
)

// Without --version, packages get the version of the source, which the table of releases lists.
func TestVersionFromSource(t *testing.T) {
	r := release{repoDir: "../.."}
	if err := r.resolveVersion(t.Context()); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../docs/compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`(?m)^\| `+regexp.QuoteMeta(r.version)+` `).Match(page) || r.modTime.IsZero() {
		t.Errorf("version %q of %v has no row in docs/compatibility.md", r.version, r.modTime)
	}
}

func TestVersionRefused(t *testing.T) {
	r := release{repoDir: "../.."}
	for version, good := range map[string]bool{"1.2.0": true, "1.2.0~rc1": true, "v1.2.0": false, "1.2": false, "1.2.0-1": false, "../1.2.0": false} {
		r.version = version
		if err := r.resolveVersion(t.Context()); (err == nil) != good {
			t.Errorf("%s: %v", version, err)
		}
	}
}
