package mutation

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strings"
)

// sourceFile is a parsed Go file.
type sourceFile struct {
	text   string
	syntax *ast.File
}

// insertMutants returns a Go file in which each edited function starts with a branch for each of
// its mutants.
func insertMutants(text string, mutants Mutants) (string, error) {
	syntax, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	f := sourceFile{text, syntax}
	insertions := map[token.Pos]string{syntax.Name.End(): `; import mutantOS "os"`}
	for _, name := range slices.Sorted(maps.Keys(mutants)) { // a fixed order lets the build cache recognize the result
		bodies, err := f.editBodies(mutants[name])
		if err != nil {
			return "", fmt.Errorf("mutant %q: %w", name, err)
		}
		for function, body := range bodies {
			insertions[function.Body.Lbrace+1] += f.formatBranch(function, name, body)
		}
	}
	for _, pos := range slices.Backward(slices.Sorted(maps.Keys(insertions))) {
		text = text[:f.offset(pos)] + insertions[pos] + text[f.offset(pos):]
	}
	return text, nil
}

// editBodies returns the new body of each function that the edits change.
func (f sourceFile) editBodies(edits []Edit) (map[*ast.FuncDecl]string, error) {
	bodies := map[*ast.FuncDecl]string{}
	for _, e := range edits {
		if n := strings.Count(f.text, e.Text); n != 1 {
			return nil, fmt.Errorf("this text occurs %d times, want once: %s", n, e.Text)
		}
		function := f.findFunction(e.Text)
		if function == nil {
			return nil, fmt.Errorf("this text is not in the body of a function: %s", e.Text)
		}
		if bodies[function] == "" {
			bodies[function] = f.textOf(function.Body)
		}
		bodies[function] = strings.Replace(bodies[function], e.Text, e.Replacement, 1)
	}
	return bodies, nil
}

// findFunction returns the function whose body contains text, or nil.
func (f sourceFile) findFunction(text string) *ast.FuncDecl {
	for _, declaration := range f.syntax.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok && function.Body != nil && strings.Contains(f.textOf(function.Body), text) {
			return function
		}
	}
	return nil
}

// formatBranch returns a statement that runs body instead of the rest of the function if the mutant
// is selected. The body becomes a function literal, so that it has its own named results.
func (f sourceFile) formatBranch(function *ast.FuncDecl, mutant, body string) string {
	call := "func() " + body + "(); return"
	if results := function.Type.Results; results != nil {
		call = "return func() " + f.textOf(results) + " " + body + "()"
	}
	return fmt.Sprintf("\nif mutantOS.Getenv(%q) == %q { %s }\n", envVar, mutant, call)
}

func (f sourceFile) textOf(n ast.Node) string { return f.text[f.offset(n.Pos()):f.offset(n.End())] }

func (f sourceFile) offset(pos token.Pos) int { return int(pos - f.syntax.FileStart) }
