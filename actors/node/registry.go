package node

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/tree"
)

// Registry knows node types by name. It is immutable once made.
type Registry struct {
	types   map[string]*Type
	stepUps func(map[tree.NodeID]tree.Config) StepUps
}

// NewRegistry returns a registry of the given types. Two of one name, or one
// without a way to make nodes, is a programming error and panics.
func NewRegistry(types ...Type) *Registry {
	r := &Registry{types: make(map[string]*Type, len(types))}
	for i := range types {
		t := &types[i]
		if _, twice := r.types[t.Name]; twice || t.Name == "" {
			panic(fmt.Sprintf("node type %q registered twice or unnamed", t.Name))
		}
		if t.New == nil {
			panic(fmt.Sprintf("node type %q has no constructor", t.Name))
		}
		r.types[t.Name] = t
	}
	return r
}

// Type finds a type by the name that a tree uses; "product-X" is X.
func (r *Registry) Type(name string) (*Type, bool) {
	if name = tree.Base(name); tree.IsDesigned(name) {
		name = tree.DesignedType
	}
	t, ok := r.types[name]
	return t, ok
}

// Types returns all types, sorted by name.
func (r *Registry) Types() []*Type {
	names := slices.Sorted(maps.Keys(r.types))
	out := make([]*Type, len(names))
	for i, name := range names {
		out[i] = r.types[name]
	}
	return out
}

// Schema says how a type is configured, in the order in which an editor shows
// the attributes; false when there is no such type.
func (r *Registry) Schema(name string) ([]Property, bool) {
	t, ok := r.Type(name)
	if !ok {
		return nil, false
	}
	return slices.DeleteFunc(t.Properties(), Property.Given), true
}

// Template is a configuration to start from: every attribute that has a
// default. It is false when there is no such type.
func (r *Registry) Template(name string) (map[string]any, bool) {
	t, ok := r.Type(name)
	if !ok {
		return nil, false
	}
	template := map[string]any{}
	for _, p := range t.Properties() {
		if p.Shown != nil && !p.Given() {
			template[p.Name] = p.Shown
		}
	}
	return template, true
}

// Given reports whether the server itself sets the attribute: AM has none that begins so.
func (p Property) Given() bool { return strings.HasPrefix(p.Name, "_") }

var _ tree.Types = (*Registry)(nil)

// Describe tells package tree about a configured node: what is wrong with its
// attributes, those that its type does not have, and its outcomes when nothing
// is wrong.
func (r *Registry) Describe(c tree.Config) (tree.Description, bool) {
	t, ok := r.Type(c.Type)
	if !ok {
		return tree.Description{}, false
	}
	d := tree.Description{Title: t.Title, Named: t.Named}
	c, d.Needs = Resolve(c, noValue)
	config, _, err := t.read(withoutPlaceholders(c, d.Needs))
	faults := config.faults
	if t.Open {
		d.Title = cmp.Or(c.Title, t.Title)
	} else {
		d.Unknown = unread(c, config.read)
	}
	if len(d.Needs) > 0 { // what they stand for is not known here, and so not judged
		judged := slices.DeleteFunc(slices.Clone(faults), func(fault string) bool {
			name, _, _ := strings.Cut(fault, ": ")
			return holds(c.Attributes[name])
		})
		if len(judged) < len(faults) {
			d.Faults = judged
			return d, true
		}
	}
	if len(faults) == 0 && len(d.Needs) == 0 && err != nil {
		faults = append(faults, err.Error())
	}
	if len(faults) > 0 {
		d.Faults = faults
		return d, true
	}
	d.Outcomes = slices.Clone(t.outcomes(config))
	return d, true
}

// unread names the attributes of a node that its type does not have, sorted.
func unread(c tree.Config, read []Property) []string {
	var unknown []string
	for name := range c.Attributes {
		if !slices.ContainsFunc(read, func(p Property) bool { return p.Name == name }) {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	return unknown
}
