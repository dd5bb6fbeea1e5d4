// Package scriptcheck checks scripts statically, to find problems before the scripts run.
package scriptcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"sojourn/actors/catalog"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/actors/tree"
)

// Checker finds syntax errors and references to missing libraries, Java classes and bindings in
// scripts.
type Checker struct {
	// Engine is the JavaScript engine that parses the scripts. It also runs generated test scripts
	// that detect which Java classes and global objects exist.
	Engine interface {
		Run(ctx context.Context, p *script.Program, input *script.Input, h script.Host) (script.Result, error)
		CheckSyntax(ctx context.Context, p *script.Program) error
	}
}

// NewInProcess returns a Checker that uses a JavaScript engine in the current process.
func NewInProcess() Checker { return Checker{Engine: machine.DefaultLimits()} }

// Check returns the problems that would prevent a script from running as it does in PingAM: syntax
// errors and references to missing libraries, Java classes or global objects (bindings). The
// parameter others holds the scripts that s may load as libraries; those that it loads are checked
// too. Check does not detect run-time errors.
func (c Checker) Check(ctx context.Context, s tree.Script, others []tree.Script) ([]*script.Error, error) {
	run := checkRun{Checker: c, libraries: map[string]tree.Script{}, librarySources: map[string]string{}, seen: map[string]bool{}}
	for _, other := range others {
		if script.MayRequireLibraries(s.Text) && catalog.IsLibrary(catalog.ScriptDefinition(other)) {
			run.libraries[other.Name], run.librarySources[other.Name] = other, other.Text
		}
	}
	err := run.checkScript(ctx, s)
	return run.problems, err
}

// CheckDraft returns the syntax errors and the references to missing libraries, classes or global
// objects in a script that has not been stored yet. If the script specifies neither its kind
// (context) nor its evaluator version, it is checked as both version 1.0 and 2.0, and the result
// with fewer problems is returned.
func (c Checker) CheckDraft(ctx context.Context, s tree.Script, others []tree.Script) ([]*script.Error, error) {
	legacyProblems, err := c.Check(ctx, s, others)
	if len(legacyProblems) == 0 || err != nil || s.Attributes["context"] != nil || s.Attributes["evaluatorVersion"] != nil {
		return legacyProblems, err
	}
	s.Attributes = map[string]json.RawMessage{"evaluatorVersion": json.RawMessage(`"2.0"`)}
	nextGenProblems, err := c.Check(ctx, s, others)
	if len(nextGenProblems) < len(legacyProblems) {
		return nextGenProblems, err
	}
	return legacyProblems, err
}

// checkRun collects the problems of one script and of the libraries that it loads.
type checkRun struct {
	Checker

	libraries      map[string]tree.Script
	librarySources map[string]string // source code of each library, by name
	seen           map[string]bool
	problems       []*script.Error
}

// checkScript adds the problems of s to run.problems, and recursively checks each library that s
// requires.
func (run *checkRun) checkScript(ctx context.Context, s tree.Script) error {
	def := catalog.ScriptDefinition(s)
	p, err := script.NewProgram(def, run.librarySources)
	if err != nil {
		run.problems = append(run.problems, &script.Error{Script: s.Name, Text: err.Error()})
		return nil
	}
	isLibrary := catalog.IsLibrary(def)
	if problem := checkSourceText(p.Text); problem != nil {
		problem.Script = s.Name
		run.problems = append(run.problems, problem)
		return nil
	}
	if problem := run.checkSyntax(ctx, p, isLibrary); problem != nil {
		run.problems = append(run.problems, problem)
		return nil
	}
	if src := stripComments(p.Text, false); strings.ContainsRune(src, utf8.RuneError) {
		run.problems = append(run.problems, &script.Error{
			Script: p.Name, Line: lineAt(src, strings.IndexRune(src, utf8.RuneError)), Text: "the script contains \ufffd, which replaced a character that was not UTF-8: save the original as UTF-8",
		})
	}
	problems, err := run.findMissingNames(ctx, p, isLibrary)
	if err != nil {
		return err
	}
	run.problems = append(run.problems, problems...)
	if !p.Next { // legacy scripts cannot load libraries
		return nil
	}
	for _, ref := range findRequiredLibraries(p.Text) {
		other, found := run.libraries[ref.name]
		switch {
		case !found:
			run.problems = append(run.problems, &script.Error{
				Script: p.Name, Line: ref.line, Text: fmt.Sprintf("library %q not found: add a script with that name and the context LIBRARY", ref.name),
			})
		case !run.seen[ref.name]:
			run.seen[ref.name] = true
			if err := run.checkScript(ctx, other); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkSourceText returns an error if src cannot be JavaScript because it is empty or has the wrong
// encoding.
func checkSourceText(src string) *script.Error {
	switch offset := strings.IndexByte(src, 0); {
	case strings.TrimSpace(src) == "":
		return &script.Error{Text: "the script is empty"}
	case offset >= 0:
		return &script.Error{Line: lineAt(src, offset), Text: "the script contains a zero byte and may be UTF-16: save it as UTF-8"}
	case base64Pattern.MatchString(strings.TrimSpace(src)):
		return &script.Error{Line: 1, Text: "the script is base64 of data that is not UTF-8: save it as UTF-8, then encode it"}
	}
	return nil
}

// checkSyntax returns the script's syntax error, or nil. It never runs the script, because a script
// could block the caller.
func (c Checker) checkSyntax(ctx context.Context, p *script.Program, isLibrary bool) *script.Error {
	prefix, suffix := "", ""
	if isLibrary { // a library is evaluated as the body of a function
		prefix, suffix = "(function (module, exports) {", "\n})"
	}
	problem, failed := errors.AsType[*script.Error](c.Engine.CheckSyntax(ctx, &script.Program{Name: p.Name, Text: prefix + p.Text + suffix, Next: p.Next}))
	if failed && problem.Line == 1 {
		problem.Column -= len(prefix)
	}
	return problem
}

// findMissingNames returns a problem for each Java class or global object (binding) that the script
// uses but the engine does not provide. It detects them by running a generated script that
// evaluates each name. An unknown class is recognized because it evaluates to a Java package.
func (c Checker) findMissingNames(ctx context.Context, p *script.Program, isLibrary bool) ([]*script.Error, error) {
	names := findReferences(p.Text, isLibrary)
	if len(names) == 0 {
		return nil, nil
	}
	var missing []string
	if err := c.runProbe(ctx, p, buildProbeScript(names), &missing); err != nil || len(missing) == 0 {
		return nil, err
	}
	other := *p
	other.Next = !p.Next
	var missingInOtherVersion []string
	if err := c.runProbe(ctx, &other, buildProbeScript(names), &missingInOtherVersion); err != nil {
		return nil, err
	}
	problems := make([]*script.Error, len(missing))
	for i, name := range missing {
		problems[i] = &script.Error{Script: p.Name, Line: names[name].line, Text: "there is no " + name}
		if strings.HasPrefix(name, bindingPrefix) && !slices.Contains(missingInOtherVersion, name) {
			problems[i].Text += map[bool]string{true: " in version 2.0 scripts, only in version 1.0", false: " in version 1.0 scripts, only in version 2.0"}[p.Next] + ": check the script's evaluatorVersion"
		}
	}
	slices.SortStableFunc(problems, func(a, b *script.Error) int { return cmp.Compare(a.Line, b.Line) })
	return problems, nil
}

// buildProbeScript returns JavaScript that tests whether the engine provides each of the given Java
// classes and global objects. The script lists the missing ones in its array variable "answer".
func buildProbeScript(names map[string]reference) string {
	var src strings.Builder
	src.WriteString("var answer = [];\n")
	for _, key := range slices.Sorted(maps.Keys(names)) {
		fmt.Fprintf(&src, "try { if (%s) answer.push(%q); } catch (e) { answer.push(%q); }\n", names[key].missingExpr, key, key)
	}
	return src.String()
}

// runProbe runs src, a generated script that inspects the JavaScript engine, and decodes its
// variable "answer" into result. It uses the same evaluator version as p, the script being checked.
func (c Checker) runProbe(ctx context.Context, p *script.Program, src string, result any) error {
	input := &script.Input{Realm: "/", Session: map[string]string{}}
	if p.Context == script.ClaimsContext {
		input.Claims = &script.ClaimsInput{BaseClaims: map[string]any{}}
	}
	if p.Context == script.AccessTokenContext {
		input.Claims = &script.ClaimsInput{BaseClaims: map[string]any{}, AccessToken: map[string]any{"scope": ""}}
	}
	r, err := c.Engine.Run(ctx, &script.Program{Name: p.Name, Next: p.Next, Text: src + "\nvar outcome = JSON.stringify(answer); void 0;"}, input, nil)
	if err != nil {
		return fmt.Errorf("inspect script %q: %w", p.Name, err)
	}
	return json.Unmarshal([]byte(r.Outcome), result)
}
