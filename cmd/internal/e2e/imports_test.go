package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

const module = "sojourn"

// goPackage holds the fields of "go list -json" that the tests use.
type goPackage struct {
	ImportPath   string
	Dir          string
	GoFiles      []string
	Imports      []string
	TestImports  []string
	XTestImports []string
}

// listPackages returns every package of the module, with ImportPath relative to the module.
func listPackages(t *testing.T) []goPackage {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Dir,GoFiles,Imports,TestImports,XTestImports", module+"/...")
	var errOut bytes.Buffer
	cmd.Stderr = &errOut
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, errOut.String())
	}
	var all []goPackage
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p goPackage
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		p.ImportPath = strings.TrimPrefix(p.ImportPath, module+"/")
		all = append(all, p)
	}
	if len(all) < 10 {
		t.Fatalf("go list found only %d packages", len(all))
	}
	return all
}

func TestImports(t *testing.T) {
	for _, p := range listPackages(t) {
		for _, violation := range slices.Concat(checkLayers(p), checkRules(p)) {
			t.Error(violation)
		}
	}
}

// checkLayers reports each import from a higher layer, in the package's code or in its tests.
func checkLayers(p goPackage) []string {
	layerOf := func(pkg string) int {
		directory, _, _ := strings.Cut(pkg, "/")
		return slices.Index(layerOrder(), directory)
	}
	order := strings.Join(layerOrder(), " -> ")
	if layerOf(p.ImportPath) < 0 {
		return []string{fmt.Sprintf("%s is in none of the layers %s", p.ImportPath, order)}
	}
	var violations []string
	for _, imported := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
		if local, isLocal := strings.CutPrefix(imported, module+"/"); isLocal && layerOf(local) < layerOf(p.ImportPath) {
			violations = append(violations, fmt.Sprintf("%s or its tests import %s from a higher layer; imports must follow %s", p.ImportPath, local, order))
		}
	}
	return violations
}

// checkRules reports each import in the package's non-test code that breaks a rule of rules_test.go.
func checkRules(p goPackage) []string {
	var violations []string
	for _, full := range p.Imports {
		imported, isLocal := strings.CutPrefix(full, module+"/")
		isImpure := slices.Contains(impureImports(), imported) || isLocal && !matchesAny(purePackages(), imported)
		if isImpure && matchesAny(purePackages(), p.ImportPath) && imported != "internal/hmacpool" { // no caller can observe its pool
			violations = append(violations, p.ImportPath+" is pure and may not import "+imported)
		}
		for library, owners := range libraryOwners() {
			if (imported == library || strings.HasPrefix(imported, library+"/")) && !matchesAny(owners, p.ImportPath) {
				violations = append(violations, p.ImportPath+" may not import "+imported)
			}
		}
		for _, b := range boundaries() {
			if matchesAny(b.packages, p.ImportPath) && matchesAny(b.forbidden, imported) {
				violations = append(violations, p.ImportPath+" may not import "+imported+": "+b.principle)
			}
		}
	}
	return violations
}

func matchesAny(patterns []string, pkg string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		ok, _ := path.Match(pattern, pkg)
		return ok
	})
}

func TestImportsLayerViolations(t *testing.T) {
	journey := []string{"sojourn/actors/journey"}
	for name, tc := range map[string]struct {
		pkg  goPackage
		want int
	}{
		"upward in code":             {goPackage{ImportPath: "cts/session", Imports: journey}, 1},
		"upward in a test":           {goPackage{ImportPath: "internal/realm", TestImports: journey}, 1},
		"upward in an external test": {goPackage{ImportPath: "cluster", XTestImports: journey}, 1},
		"unknown directory":          {goPackage{ImportPath: "util"}, 1},
		"same layer":                 {goPackage{ImportPath: "actors", Imports: journey}, 0},
		"downward":                   {goPackage{ImportPath: "http/api", Imports: journey}, 0},
		"standard library":           {goPackage{ImportPath: "internal/mail", Imports: []string{"net/http"}}, 0},
	} {
		if got := checkLayers(tc.pkg); len(got) != tc.want {
			t.Errorf("%s: got %q, want %d violations", name, got, tc.want)
		}
	}
}

func TestImportsRuleViolations(t *testing.T) {
	for name, tc := range map[string]struct {
		pkg, imports, want string
	}{
		"impure package in a pure one":    {"actors/tree", "sojourn/actors/catalog", "actors/tree is pure and may not import actors/catalog"},
		"impure import in a pure package": {"actors/journey", "sync", "actors/journey is pure and may not import sync"},
		"restricted library":              {"http/api", "github.com/dgraph-io/badger/v4/pb", "http/api may not import github.com/dgraph-io/badger/v4/pb"},
		"across a boundary":               {"http/service/config", "net/http", "http/service/config may not import net/http: services know nothing of HTTP"},
	} {
		t.Run(name, func(t *testing.T) {
			got := checkRules(goPackage{ImportPath: tc.pkg, Imports: []string{tc.imports}})
			if len(got) != 1 || got[0] != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
	if got := checkRules(goPackage{ImportPath: "actors/node", Imports: []string{"fmt", "sojourn/actors/tree"}}); got != nil {
		t.Errorf("rejected allowed imports: %q", got)
	}
}
