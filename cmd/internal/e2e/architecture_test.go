package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestArchitecture checks that every link target in docs/architecture.md exists, and that each function is
// declared in the Go file that is linked on the same line.
func TestArchitecture(t *testing.T) {
	const docs = "../../../docs"
	page, err := os.ReadFile(filepath.Join(docs, "architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	link := regexp.MustCompile(`\]\(([^)#]+)(?:#[^)]*)?\)`)
	function := regexp.MustCompile("`(\\w+)`")
	functions := 0
	for line := range strings.SplitSeq(string(page), "\n") {
		for _, to := range link.FindAllStringSubmatch(line, -1) {
			target := filepath.Join(docs, to[1])
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %v", line, err)
				continue
			}
			if !strings.HasSuffix(target, ".go") {
				continue
			}
			source, err := os.ReadFile(target)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range function.FindAllStringSubmatch(line, -1) {
				functions++
				if !regexp.MustCompile(`(?m)^func (\([^)]*\) )?` + name[1] + `[\[(]`).Match(source) {
					t.Errorf("%s does not declare %s", to[1], name[1])
				}
			}
		}
	}
	if functions < 12 {
		t.Errorf("checked only %d function names, want at least 12", functions)
	}
}

// TestArchitecturePackageTables checks that the package table in each top-level DESIGN.md names every
// package of its directory, and only packages that exist. Test helpers may be omitted.
func TestArchitecturePackageTables(t *testing.T) {
	listed := map[string]bool{}
	for _, directory := range layerOrder() {
		page, err := os.ReadFile(filepath.Join("../../..", directory, "DESIGN.md"))
		must(t, err)
		_, table, _ := strings.Cut(string(page), "\n| Package |")
		table, _, _ = strings.Cut(table, "\n\n")
		for _, firstCell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(table, -1) {
			for _, name := range regexp.MustCompile("`([^`*]+)`[, ]").FindAllStringSubmatch(firstCell, -1) {
				if name[1] == directory {
					listed[directory] = true
				} else {
					listed[directory+"/"+name[1]] = true
				}
			}
		}
	}
	for _, p := range listPackages(t) {
		if !listed[p.ImportPath] && !strings.HasSuffix(p.ImportPath, "test") {
			t.Errorf("%s is missing from the package table in its DESIGN.md", p.ImportPath)
		}
		delete(listed, p.ImportPath)
	}
	for name := range listed {
		t.Errorf("a DESIGN.md lists the package %s, which does not exist", name)
	}
}
