// Package judge says what keeps scripts from running, before they do.
package judge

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

// Judge looks into scripts before they run.
type Judge struct {
	// Machines parse them, and know what there is for them.
	Machines interface {
		Run(ctx context.Context, p *script.Program, w *script.World, h script.Host) (script.Result, error)
		Check(ctx context.Context, p *script.Program) error
	}
}

// Here is a Judge whose machines are of this process.
func Here() Judge { return Judge{Machines: machine.DefaultLimits()} }

// Script says what keeps a script from running here as it does in AM: its text does not parse, or
// names libraries, classes and bindings that are not there. beside are others that it may load, whose
// own faults count too. What goes wrong only in a run is not looked for.
func (by Judge) Script(ctx context.Context, s tree.Script, beside []tree.Script) ([]*script.Error, error) {
	j := inquiry{Judge: by, libraries: map[string]tree.Script{}, texts: map[string]string{}, seen: map[string]bool{}}
	for _, other := range beside {
		if script.Requires(s.Text) && catalog.IsLibrary(catalog.StoredScript(other)) {
			j.libraries[other.Name], j.texts[other.Name] = other, other.Text
		}
	}
	err := j.script(ctx, s)
	return j.faults, err
}

// Draft is Script for a text that is not stored yet. Where nothing says of which generation it is, it may be of
// either.
func (by Judge) Draft(ctx context.Context, s tree.Script, beside []tree.Script) ([]*script.Error, error) {
	older, err := by.Script(ctx, s, beside)
	if len(older) == 0 || err != nil || s.Attributes["context"] != nil || s.Attributes["evaluatorVersion"] != nil {
		return older, err
	}
	s.Attributes = map[string]json.RawMessage{"evaluatorVersion": json.RawMessage(`"2.0"`)}
	newer, err := by.Script(ctx, s, beside)
	if len(newer) < len(older) {
		return newer, err
	}
	return older, err
}

// inquiry looks at a script, and at the libraries that it loads.
type inquiry struct {
	Judge

	libraries map[string]tree.Script
	texts     map[string]string // of the libraries
	seen      map[string]bool
	faults    []*script.Error
}

func (j *inquiry) script(ctx context.Context, s tree.Script) error {
	stored := catalog.StoredScript(s)
	p, err := script.NewProgram(stored, j.texts)
	if err != nil {
		j.faults = append(j.faults, &script.Error{Script: s.Name, Text: err.Error()})
		return nil
	}
	library := catalog.IsLibrary(stored)
	if fault := unread(p.Text); fault != nil {
		fault.Script = s.Name
		j.faults = append(j.faults, fault)
		return nil
	}
	if fault := j.parse(ctx, p, library); fault != nil {
		j.faults = append(j.faults, fault)
		return nil
	}
	if text := without(p.Text, false); strings.ContainsRune(text, utf8.RuneError) {
		j.faults = append(j.faults, &script.Error{
			Script: p.Name, Line: lineOf(text, strings.IndexRune(text, utf8.RuneError)), Text: "the script contains \ufffd, which replaced a character that was not UTF-8: save the original as UTF-8",
		})
	}
	faults, err := j.missing(ctx, p, library)
	if err != nil {
		return err
	}
	j.faults = append(j.faults, faults...)
	if !p.Next { // it has no require
		return nil
	}
	for _, asked := range required(p.Text) {
		other, there := j.libraries[asked.name]
		switch {
		case !there:
			j.faults = append(j.faults, &script.Error{
				Script: p.Name, Line: asked.line, Text: fmt.Sprintf("library %q not found: add a script with that name and the context LIBRARY", asked.name),
			})
		case !j.seen[asked.name]:
			j.seen[asked.name] = true
			if err := j.script(ctx, other); err != nil {
				return err
			}
		}
	}
	return nil
}

// unread says why a text is no JavaScript at all.
func unread(text string) *script.Error {
	switch at := strings.IndexByte(text, 0); {
	case strings.TrimSpace(text) == "":
		return &script.Error{Text: "the script is empty"}
	case at >= 0:
		return &script.Error{Line: lineOf(text, at), Text: "the script contains a zero byte and may be UTF-16: save it as UTF-8"}
	case encoded.MatchString(strings.TrimSpace(text)):
		return &script.Error{Line: 1, Text: "the script is base64 of data that is not UTF-8: save it as UTF-8, then encode it"}
	}
	return nil
}

// parse says where a script does not parse. Nothing of it is run: that could hold up whoever asks.
func (by Judge) parse(ctx context.Context, p *script.Program, library bool) *script.Error {
	before, after := "", ""
	if library { // it is the body of a function
		before, after = "(function (module, exports) {", "\n})"
	}
	fault, wrong := errors.AsType[*script.Error](by.Machines.Check(ctx, &script.Program{Name: p.Name, Text: before + p.Text + after, Next: p.Next}))
	if wrong && fault.Line == 1 {
		fault.Column -= len(before)
	}
	return fault
}

// missing asks a script machine for the names that a script has: those of a class are a package there
// when there is no such class.
func (by Judge) missing(ctx context.Context, p *script.Program, library bool) ([]*script.Error, error) {
	names := namesOf(p.Text, library)
	if len(names) == 0 {
		return nil, nil
	}
	var gone []string
	if err := by.ask(ctx, p, probe(names), &gone); err != nil || len(gone) == 0 {
		return nil, err
	}
	other := *p
	other.Next = !p.Next
	var nowhere []string
	if err := by.ask(ctx, &other, probe(names), &nowhere); err != nil {
		return nil, err
	}
	faults := make([]*script.Error, len(gone))
	for i, what := range gone {
		faults[i] = &script.Error{Script: p.Name, Line: names[what].line, Text: "there is no " + what}
		if strings.HasPrefix(what, binding) && !slices.Contains(nowhere, what) {
			faults[i].Text += map[bool]string{true: " in version 2.0 scripts, only in version 1.0", false: " in version 1.0 scripts, only in version 2.0"}[p.Next] + ": check the script's evaluatorVersion"
		}
	}
	slices.SortStableFunc(faults, func(a, b *script.Error) int { return cmp.Compare(a.Line, b.Line) })
	return faults, nil
}

// probe is a script that answers with those names that are missing.
func probe(names map[string]name) string {
	var text strings.Builder
	text.WriteString("var answer = [];\n")
	for _, what := range slices.Sorted(maps.Keys(names)) {
		fmt.Fprintf(&text, "try { if (%s) answer.push(%q); } catch (e) { answer.push(%q); }\n", names[what].missing, what, what)
	}
	return text.String()
}

// ask has a script of the same generation leave an answer.
func (by Judge) ask(ctx context.Context, p *script.Program, text string, answer any) error {
	world := &script.World{Realm: "/", Session: map[string]string{}}
	if p.Context == script.ClaimsContext {
		world.Claims = &script.Claims{Told: map[string]any{}}
	}
	r, err := by.Machines.Run(ctx, &script.Program{Name: p.Name, Next: p.Next, Text: text + "\nvar outcome = JSON.stringify(answer); void 0;"}, world, nil)
	if err != nil {
		return fmt.Errorf("inspect script %q: %w", p.Name, err)
	}
	return json.Unmarshal([]byte(r.Outcome), answer)
}
