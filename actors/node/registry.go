package node

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/tree"
)

// Registry is an immutable set of node types, indexed by name.
type Registry struct {
	types       map[string]*Type
	makeStepUps func(map[tree.NodeID]tree.Config) StepUps

	buildInvitation InvitationBuilder
}

// NewRegistry returns a registry of the given node types. It panics if a name is empty or
// duplicated, or if a type has no constructor.
func NewRegistry(types ...Type) *Registry {
	return new(Registry).Extend(types...)
}

// Extend returns a new registry with the node types of r and the given ones, but without step-ups
// or a journey for invitations. It panics as NewRegistry does.
func (r *Registry) Extend(types ...Type) *Registry {
	all := make(map[string]*Type, len(r.types)+len(types))
	maps.Copy(all, r.types)
	for i := range types {
		t := &types[i]
		if _, duplicate := all[t.Name]; duplicate || t.Name == "" {
			panic(fmt.Sprintf("node type %q registered twice or unnamed", t.Name))
		}
		if t.New == nil {
			panic(fmt.Sprintf("node type %q has no constructor", t.Name))
		}
		all[t.Name] = t
	}
	return &Registry{types: all}
}

// Type returns the node type with the given name, ignoring the prefix "product-". All custom types
// from PingAM's Node Designer map to one registered type, which runs their scripts.
func (r *Registry) Type(name string) (*Type, bool) {
	if name = tree.BaseType(name); tree.IsDesignerType(name) {
		name = tree.DesignerTypePrefix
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

// Schema returns the configurable attributes of the named node type, in the order in which an
// editor displays them. It returns false if the type is unknown.
func (r *Registry) Schema(name string) ([]Property, bool) {
	t, ok := r.Type(name)
	if !ok {
		return nil, false
	}
	return slices.DeleteFunc(t.Properties(), Property.IsInternal), true
}

// Template returns the initial configuration for a new node of the named type, with every attribute
// that has a default. It returns false if the type is unknown.
func (r *Registry) Template(name string) (map[string]any, bool) {
	t, ok := r.Type(name)
	if !ok {
		return nil, false
	}
	template := map[string]any{}
	for _, p := range t.Properties() {
		if p.TemplateValue != nil && !p.IsInternal() {
			template[p.Name] = p.TemplateValue
		}
	}
	return template, true
}

// IsInternal reports whether the server sets the attribute, instead of the journey's author. Such
// names start with an underscore, which PingAM's attribute names never do.
func (p Property) IsInternal() bool { return strings.HasPrefix(p.Name, "_") }

var _ tree.Types = (*Registry)(nil)

// Describe validates a node's configuration, and returns the node's title, its invalid and unknown
// attributes and, if the configuration is valid, its outcomes. It returns false if the node's type
// is unknown.
func (r *Registry) Describe(c tree.Config) (tree.Description, bool) {
	t, ok := r.Type(c.Type)
	if !ok {
		return tree.Description{}, false
	}
	d := tree.Description{Title: t.Title, CustomOutcomes: t.CustomOutcomes}
	c, d.MissingPlaceholders = ResolvePlaceholders(c, lookupNothing)
	config, _, err := t.readConfig(dropUnresolvedAttributes(c, d.MissingPlaceholders))
	problems := config.problems
	if t.AllowsExtraAttributes {
		d.Title = cmp.Or(c.Title, t.Title)
	} else {
		d.UnknownAttributes = unknownAttributes(c, config.properties)
	}
	if len(d.MissingPlaceholders) > 0 { // placeholder values are unknown here, so ignore errors in the attributes that use them
		remaining := slices.DeleteFunc(slices.Clone(problems), func(problem string) bool {
			name, _, _ := strings.Cut(problem, ": ")
			return jsonHasPlaceholder(c.Attributes[name])
		})
		if len(remaining) < len(problems) {
			d.Errors = remaining
			return d, true
		}
	}
	if len(problems) == 0 && len(d.MissingPlaceholders) == 0 && err != nil {
		problems = append(problems, err.Error())
	}
	if len(problems) > 0 {
		d.Errors = problems
		return d, true
	}
	d.Outcomes = slices.Clone(t.outcomesFor(config))
	return d, true
}

// unknownAttributes returns the sorted names of the attributes in c that the node's type does not
// declare.
func unknownAttributes(c tree.Config, declared []Property) []string {
	var unknown []string
	for name := range c.Attributes {
		if !slices.ContainsFunc(declared, func(p Property) bool { return p.Name == name }) {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	return unknown
}
