package codec_test

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

const self = "sojourn/internal/codec"

// Serialize accepts any value, and panics on an unsupported type. This test type-checks all calls to Serialize in
// the module, and verifies that the type of every argument is supported.
func TestSerializeCallersPassSupportedTypes(t *testing.T) {
	testenv.SkipUnlessSlow(t, "compiles the whole module")
	type listed struct {
		ImportPath, Dir, Export string
		GoFiles, Imports        []string
	}
	list := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Imports", "sojourn/...")
	list.Stderr = t.Output()
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	var own []listed
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listed
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		if p.ImportPath == self || slices.Contains(p.Imports, self) {
			own = append(own, p)
		}
	}
	files := token.NewFileSet()
	config := types.Config{Importer: importer.ForCompiler(files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })}
	check := func(p listed) ([]*ast.File, *types.Info) {
		var parsed []*ast.File
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			parsed = append(parsed, f)
		}
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Selections: map[*ast.SelectorExpr]*types.Selection{}}
		if _, err := config.Check(p.ImportPath, files, parsed, info); err != nil {
			t.Fatal(err)
		}
		return parsed, info
	}

	visit := func(p listed, see func(*types.Info, ast.Node) bool) {
		parsed, info := check(p)
		for _, f := range parsed {
			ast.Inspect(f, func(n ast.Node) bool { return see(info, n) })
		}
	}

	var known []types.Type // the types in Serialize's type switch
	at := slices.IndexFunc(own, func(p listed) bool { return p.ImportPath == self })
	visit(own[at], func(info *types.Info, n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			return n.Name.Name == "Serialize"
		case *ast.CaseClause:
			for _, of := range n.List {
				known = append(known, info.Types[of].Type)
			}
		}
		return true
	})
	calls := 0
	for _, p := range slices.Delete(own, at, at+1) {
		visit(p, func(info *types.Info, n ast.Node) bool {
			call, _ := n.(*ast.CallExpr)
			if call == nil {
				return true
			}
			method, _ := call.Fun.(*ast.SelectorExpr)
			if method == nil || info.Selections[method] == nil {
				return true
			}
			if f, ok := info.Selections[method].Obj().(*types.Func); !ok || f.FullName() != "(*"+self+".Codec).Serialize" {
				return true
			}
			calls++
			for _, v := range call.Args {
				if of := info.Types[v].Type; !slices.ContainsFunc(known, func(k types.Type) bool { return types.Identical(k, of) }) {
					t.Errorf("%s: Serialize does not support the type %s", files.Position(v.Pos()), of)
				}
			}
			return true
		})
	}
	if len(known) < 10 || calls < 50 {
		t.Errorf("found only %d types and %d calls, want at least 10 and 50", len(known), calls)
	}
}
