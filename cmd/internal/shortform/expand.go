package shortform

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/textfile"
	"sojourn/internal/amjson"
)

// maxFaults is how many mistakes of a file are named.
const maxFaults = 20

// begins finds the file's first key in a text that cannot be read.
var begins = regexp.MustCompile(`(?m)^journeys\s*:`)

// Expand returns the journeys of a text in frodo's form. It is false for a text that has none in
// the short form, such as an export or the settings of another program. The error joins a
// *textfile.YAMLError for each mistake.
func Expand(text []byte) (export []byte, is bool, err error) {
	if !bytes.Contains(text, []byte("journeys")) || isExport(text) {
		return nil, false, nil
	}
	file, err := textfile.YAML(text)
	if err != nil {
		return nil, begins.Match(text), err
	}
	if file == nil || file.Kind != yaml.MappingNode {
		return nil, false, nil
	}
	members, err := textfile.Pairs(file)
	if !slices.ContainsFunc(members, func(p textfile.Pair) bool { return p.Name() == "journeys" && p.Value.Kind == yaml.MappingNode }) {
		return nil, false, nil
	}
	w := writer{types: nodes.Builtin()}
	w.fault(err)
	out := map[string]any{}
	for _, p := range members {
		switch p.Name() {
		case "journeys":
			out["trees"] = w.journeys(p.Value)
		case "emailTemplates":
			out["emailTemplate"] = w.plain(p.Value)
		default:
			w.fault(textfile.Unknown(p, map[string]bool{"journeys": true, "emailTemplates": true}))
		}
	}
	if err := w.err(); err != nil {
		return nil, true, err
	}
	export, err = amjson.Marshal(out)
	return export, true, err
}

// isExport reports whether a text is JSON of another form, be it at fault: others say so.
func isExport(text []byte) bool {
	if !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return false
	}
	members, err := amjson.Object(text)
	return err != nil || members["journeys"] == nil
}

// writer notes what is wrong, and goes on.
type writer struct {
	types  *node.Registry
	faults []*textfile.YAMLError
}

func (w *writer) fault(err error) { w.faults = append(w.faults, textfile.Faults(err)...) }

func (w *writer) err() error {
	slices.SortStableFunc(w.faults, func(a, b *textfile.YAMLError) int { return cmp.Compare(a.Line, b.Line) })
	var all []error
	for _, f := range w.faults[:min(len(w.faults), maxFaults)] {
		all = append(all, f)
	}
	if more := len(w.faults) - maxFaults; more > 0 {
		all = append(all, fmt.Errorf("and %d more errors", more))
	}
	return errors.Join(all...)
}

func (w *writer) pairs(n *yaml.Node) []textfile.Pair {
	all, err := textfile.Pairs(n)
	w.fault(err)
	return all
}

func (w *writer) plain(n *yaml.Node) any {
	value, err := textfile.Plain(n)
	w.fault(err)
	return value
}

// raw is a value as JSON.
func (w *writer) raw(n *yaml.Node) json.RawMessage { return w.marshal(n, w.plain(n)) }

// marshal writes what stands at n, or is made of it.
func (w *writer) marshal(n *yaml.Node, value any) json.RawMessage {
	text, err := amjson.Marshal(value)
	if err != nil {
		w.fault(textfile.Fault(n, "%v", err))
	}
	return text
}

// interfaceMembers stand in a tree's uiConfig, whose values are texts of JSON.
func interfaceMembers() []string { return []string{"categories", "loginLink", "accountLink"} }

func (w *writer) journeys(n *yaml.Node) map[string]any {
	all := map[string]any{}
	for _, p := range w.pairs(n) {
		if p.Value.Kind != yaml.MappingNode {
			w.fault(textfile.Fault(p.Value, "journey %q must be a mapping, not %s", p.Name(), textfile.Shape(p.Value)))
			continue
		}
		all[p.Name()] = w.journey(p)
	}
	return all
}

// journey makes the sections of an export.
func (w *writer) journey(p textfile.Pair) map[string]any {
	before := len(w.faults)
	members := w.pairs(p.Value)
	known := map[string]bool{}
	for _, name := range append(tree.WritableAttributes(), interfaceMembers()...) {
		known[name] = true
	}
	for _, made := range []string{"entryNodeId", "staticNodes", "uiConfig"} {
		delete(known, made)
	}
	definition, ui := map[string]any{"_id": p.Name()}, map[string]string{}
	j := journey{writer: w, name: p.Name(), nodes: map[string]any{}, inner: map[string]any{}, scripts: map[string]any{}}
	for _, m := range members {
		switch name := m.Name(); {
		case !known[name]:
			w.fault(textfile.Unknown(m, known))
		case name == "nodes":
			j.read(w.pairs(m.Value))
		case slices.Contains(interfaceMembers(), name):
			ui[name] = string(w.raw(m.Value))
		default:
			definition[name] = w.raw(m.Value)
			w.attribute(m, definition[name])
		}
	}
	if len(j.places) == 0 {
		if len(w.faults) == before { // else they say more
			w.fault(textfile.Fault(p.Key, "journey %q has no nodes", p.Name()))
		}
		return nil
	}
	definition["uiConfig"], definition["entryNodeId"] = ui, j.places[0].id
	definition["nodes"], definition["staticNodes"] = j.lay()
	return map[string]any{"tree": definition, "nodes": j.nodes, "innerNodes": j.inner, "scripts": j.scripts}
}

// attribute asks package tree whether a tree may have it.
func (w *writer) attribute(p textfile.Pair, value any) {
	text, err := amjson.Marshal(map[string]any{p.Name(): value})
	if err == nil {
		_, err = tree.DecodeTree("-", text)
	}
	if err != nil {
		w.fault(textfile.Fault(p.Value, "%s", strings.TrimPrefix(err.Error(), "tree: ")))
	}
}
