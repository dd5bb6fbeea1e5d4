package e2e

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestPureCode checks pure packages for side effects that their imports do not reveal: goroutines,
// channels, reading the clock, logging and console I/O.
func TestPureCode(t *testing.T) {
	read := 0
	for _, p := range listPackages(t) {
		if !matchesAny(purePackages(), p.ImportPath) {
			continue
		}
		for _, file := range p.GoFiles {
			violations, err := findSideEffects(filepath.Join(p.Dir, file), nil)
			if err != nil {
				t.Fatal(err)
			}
			for _, violation := range violations {
				t.Error(p.ImportPath + "/" + violation)
			}
			read++
		}
	}
	if read == 0 {
		t.Error("no file was read")
	}
}

// findSideEffects reports the code in a file that a pure package may not contain. If src is not nil,
// it is parsed instead of the file.
func findSideEffects(file string, src any) ([]string, error) {
	set := token.NewFileSet()
	parsed, err := parser.ParseFile(set, file, src, parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	var violations []string
	add := func(n ast.Node, what string) {
		at := set.Position(n.Pos())
		violations = append(violations, fmt.Sprintf("%s:%d: %s", filepath.Base(at.Filename), at.Line, what))
	}
	ast.Inspect(parsed, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			add(n, "starts a goroutine")
		case *ast.ChanType:
			add(n, "has a channel")
		case *ast.SelectorExpr:
			if pkg, ok := n.X.(*ast.Ident); ok && hasSideEffect(pkg.Name, n.Sel.Name) {
				add(n, "uses "+pkg.Name+"."+n.Sel.Name)
			}
		}
		return true
	})
	return violations, nil
}

func hasSideEffect(pkg, name string) bool {
	switch pkg {
	case "time":
		return slices.Contains([]string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick", "LoadLocation", "Local"}, name)
	case "slog":
		return !slices.Contains([]string{"Value", "LogValuer", "Attr"}, name) && !strings.HasSuffix(name, "Value")
	case "fmt":
		return strings.HasPrefix(name, "Print") || strings.HasPrefix(name, "Scan")
	}
	return false
}

func TestPureCodeViolations(t *testing.T) {
	for line, want := range map[string]string{
		"go f()":                  "starts a goroutine",
		"_ = time.Now()":          "uses time.Now",
		"_ = make(chan int)":      "has a channel",
		`slog.Info("x")`:          "uses slog.Info",
		`fmt.Println("x")`:        "uses fmt.Println",
		`_ = slog.StringValue`:    "",
		"_ = time.Minute":         "",
		`_ = fmt.Sprintf("x %d")`: "",
	} {
		got, err := findSideEffects("x.go", "package x\nfunc g() { "+line+" }\n")
		if err != nil {
			t.Fatal(err)
		}
		if want == "" && got != nil || want != "" && (len(got) != 1 || got[0] != "x.go:2: "+want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
