package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

const module = "sojourn"

// rules are those of one top folder.
type rules struct {
	// imports says which of our packages each package may import. A package that is missing fails
	// the test: its place is a decision. A pattern in the style of path.Match stands for several.
	imports map[string][]string
	// pure packages have no goroutine, clock, random source, network, disk or logger.
	pure []string
	// shells may import a library, which can be exchanged there and nowhere else.
	shells map[string][]string
}

// layers are the rules of all folders.
func layers() rules {
	all := rules{imports: map[string][]string{}, shells: map[string][]string{}}
	for _, r := range []rules{actorsRules(), clusterRules(), ctsRules(), httpRules(), cmdRules(), internalRules()} {
		maps.Copy(all.imports, r.imports)
		all.pure = append(all.pure, r.pure...)
		for library, shells := range r.shells {
			all.shells[library] = append(all.shells[library], shells...)
		}
	}
	return all
}

// pureCore is what a journey is computed with.
func pureCore() []string {
	return []string{"actors/account", "actors/callback", "internal/mail", "actors/transaction", "actors/tree", "actors/node", "internal/users/identity", "internal/users/password", "actors/journey", "internal/realm", "internal/realm/settings"}
}

// impure are the standard library's doors to the outside. log/slog is not among
// them: secret types implement its LogValuer; TestPureCode catches its use.
func impure() []string {
	return []string{
		"os", "os/exec", "os/signal", "io/ioutil", "net", "net/http", "net/rpc", "net/smtp", "syscall", "log",
		"crypto/rand", "math/rand", "math/rand/v2", "sync", "sync/atomic", "database/sql", "unsafe", "plugin",
	}
}

// listed is what we read of "go list -json".
type listed struct {
	ImportPath string
	Dir        string
	GoFiles    []string
	Imports    []string
}

// packages lists every package of the module.
func packages(t *testing.T) []listed {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Dir,GoFiles,Imports", module+"/...")
	var errOut bytes.Buffer
	cmd.Stderr = &errOut
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, errOut.String())
	}
	var all []listed
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p listed
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		p.ImportPath = strings.TrimPrefix(p.ImportPath, module+"/")
		all = append(all, p)
	}
	if len(all) < 10 {
		t.Fatalf("go list found %d packages only", len(all))
	}
	return all
}

func TestImports(t *testing.T) {
	for _, fault := range forbidden(packages(t)) {
		t.Error(fault)
	}
}

// forbidden names each import that the tables do not allow.
func forbidden(all []listed) []string {
	var faults []string
	hold := layers()
	for _, p := range all {
		allowed, placed := row(hold.imports, p.ImportPath)
		if !placed {
			faults = append(faults, p.ImportPath+" has no row in the rules of its folder")
			continue
		}
		for _, imported := range p.Imports {
			ours, isOurs := strings.CutPrefix(imported, module+"/")
			switch {
			case isOurs && !matches(allowed, ours) && ours != "internal/redact" && ours != "internal/unavailable": // any package may import these two
				faults = append(faults, p.ImportPath+" may not import "+ours)
			case matches(hold.pure, p.ImportPath) && slices.Contains(impure(), imported):
				faults = append(faults, p.ImportPath+" is pure and may not import "+imported)
			}
			for library, shells := range hold.shells {
				if (imported == library || strings.HasPrefix(imported, library+"/")) && !matches(shells, p.ImportPath) {
					faults = append(faults, p.ImportPath+" may not import "+imported)
				}
			}
		}
	}
	return faults
}

// row finds a package's row: its own, or that of the pattern it matches.
func row(table map[string][]string, pkg string) ([]string, bool) {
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

func matches(patterns []string, pkg string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		ok, _ := path.Match(pattern, pkg)
		return ok
	})
}

func TestImportsRefuses(t *testing.T) {
	for name, tc := range map[string]struct {
		pkg, imports, want string
	}{
		"a pure package reaching up":  {"actors/tree", "sojourn/actors/journey", "actors/tree may not import actors/journey"},
		"shell to shell":              {"actors", "sojourn/cts", "actors may not import cts"},
		"a clock's friend":            {"actors/journey", "sync", "actors/journey is pure and may not import sync"},
		"a library outside its shell": {"http/api", "github.com/dgraph-io/badger/v4/pb", "http/api may not import github.com/dgraph-io/badger/v4/pb"},
		"a package without a place":   {"actors/helpers/more", "fmt", "actors/helpers/more has no row in the rules of its folder"},
	} {
		t.Run(name, func(t *testing.T) {
			got := forbidden([]listed{{ImportPath: tc.pkg, Imports: []string{tc.imports}}})
			if len(got) != 1 || got[0] != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
	if got := forbidden([]listed{{ImportPath: "actors/node", Imports: []string{"fmt", "sojourn/actors/tree"}}}); got != nil {
		t.Errorf("refused what is allowed: %q", got)
	}
}
