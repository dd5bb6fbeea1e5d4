package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

const module = "sojourn"

// layerOrder lists the top-level directories from the highest layer to the lowest. A package and
// its tests may import only from their own layer and from lower layers.
func layerOrder() []string {
	return []string{"cmd", "http", "actors", "cts", "cluster", "internal"}
}

// importRules restricts the imports of non-test code further than layerOrder does. Package names
// are relative to the module, and may be patterns for path.Match.
type importRules struct {
	// imports maps each package to the packages of this module that it may import. Every package
	// needs an entry.
	imports map[string][]string
	// pure lists the packages that use no goroutine, clock, random source, network, disk or logger.
	pure []string
	// libraries maps a third-party library to the only packages that may import it.
	libraries map[string][]string
}

// allRules merges the rules of all top-level directories.
func allRules() importRules {
	all := importRules{imports: map[string][]string{}, libraries: map[string][]string{}}
	for _, r := range []importRules{cmdRules(), httpRules(), actorsRules(), ctsRules(), clusterRules(), internalRules()} {
		maps.Copy(all.imports, r.imports)
		all.pure = append(all.pure, r.pure...)
		for library, importers := range r.libraries {
			all.libraries[library] = append(all.libraries[library], importers...)
		}
	}
	return all
}

// alwaysAllowed lists the packages that any package may import without an entry in its rules.
func alwaysAllowed() []string {
	return []string{"internal/cache", "internal/redact", "internal/unavailable"}
}

// pureCore lists the pure packages that define journeys, users and realms.
func pureCore() []string {
	return []string{
		"actors/account", "actors/callback", "actors/journey", "actors/node", "actors/transaction", "actors/tree",
		"internal/mail", "internal/realm", "internal/realm/settings", "internal/users/identity", "internal/users/password",
	}
}

// impureImports lists the standard packages that a pure package may not import. log/slog is allowed
// because secret types implement slog.LogValuer; TestPureCode rejects its other uses.
func impureImports() []string {
	return []string{
		"os", "os/exec", "os/signal", "io/ioutil", "net", "net/http", "net/rpc", "net/smtp", "syscall", "log",
		"crypto/rand", "math/rand", "math/rand/v2", "sync", "sync/atomic", "database/sql", "unsafe", "plugin",
	}
}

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

// checkRules reports each import in the package's non-test code that allRules does not allow.
func checkRules(p goPackage) []string {
	rules := allRules()
	allowed, found := findAllowedImports(rules.imports, p.ImportPath)
	if !found {
		return []string{p.ImportPath + " has no import rules; add it to the rules_*_test.go file of its directory"}
	}
	var violations []string
	for _, imported := range p.Imports {
		local, isLocal := strings.CutPrefix(imported, module+"/")
		switch {
		case isLocal && !matchesAny(allowed, local) && !slices.Contains(alwaysAllowed(), local):
			violations = append(violations, p.ImportPath+" may not import "+local)
		case matchesAny(rules.pure, p.ImportPath) && slices.Contains(impureImports(), imported):
			violations = append(violations, p.ImportPath+" is pure and may not import "+imported)
		}
		for library, importers := range rules.libraries {
			if (imported == library || strings.HasPrefix(imported, library+"/")) && !matchesAny(importers, p.ImportPath) {
				violations = append(violations, p.ImportPath+" may not import "+imported)
			}
		}
	}
	return violations
}

// findAllowedImports returns the table's entry for pkg. An exact name takes precedence over a pattern.
func findAllowedImports(table map[string][]string, pkg string) ([]string, bool) {
	if allowed, ok := table[pkg]; ok {
		return allowed, true
	}
	for pattern, allowed := range table {
		if ok, _ := path.Match(pattern, pkg); ok {
			return allowed, true
		}
	}
	return nil, false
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
		"unlisted import in the same layer":  {"actors/tree", "sojourn/actors/journey", "actors/tree may not import actors/journey"},
		"unlisted import from a lower layer": {"actors", "sojourn/cts", "actors may not import cts"},
		"impure import in a pure package":    {"actors/journey", "sync", "actors/journey is pure and may not import sync"},
		"restricted library":                 {"http/api", "github.com/dgraph-io/badger/v4/pb", "http/api may not import github.com/dgraph-io/badger/v4/pb"},
		"package without rules":              {"actors/helpers/more", "fmt", "actors/helpers/more has no import rules; add it to the rules_*_test.go file of its directory"},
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
