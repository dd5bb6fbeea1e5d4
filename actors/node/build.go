package node

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/tree"
)

// Instance is a node that was built from its configuration, together with its declared inputs and
// outcomes.
type Instance struct {
	Node Node
	// Inputs and Outcomes are the state keys and outcomes that the node's constructor declared with
	// Config.Inputs and Config.Outcomes.
	Inputs   []string
	Outcomes []tree.Outcome
	// Pure is true if running the node again gives the same result, so that a login's state can be
	// rebuilt instead of stored. A node is pure if its type declares it (Type.Pure) and its
	// constructor did not opt out (Config.MarkImpure).
	Pure bool
}

// Build creates a node from its configuration, and reports all invalid attributes in one error. It
// is lenient, to accept real exports: null means the default, numbers and booleans may be strings,
// and a single string may replace a list. Unknown attributes are ignored; Registry.Describe reports
// them.
func (t *Type) Build(raw tree.Config) (Instance, error) {
	raw, missing := ResolvePlaceholders(raw, lookupNothing)
	c, n, err := t.readConfig(raw)
	for _, name := range missing {
		c.problems = append(c.problems, fmt.Sprintf("the placeholder &{%.80s} has no value", name))
	}
	if len(c.problems) > 0 {
		return Instance{}, fmt.Errorf("%s %s: %s", t.Name, raw.ID, strings.Join(c.problems, "; "))
	}
	return Instance{Node: n, Inputs: c.inputs, Outcomes: t.outcomesFor(c), Pure: t.Pure && !c.impure}, err
}

// readConfig runs the type's constructor on raw. The returned Config holds the attributes, inputs,
// outcomes and errors that the constructor recorded.
func (t *Type) readConfig(raw tree.Config) (*Config, Node, error) {
	c := &Config{ID: raw.ID, raw: raw.Attributes}
	n, err := t.New(c)
	return c, n, err
}

// outcomesFor returns the outcomes that a node's constructor declared in c. A node that declared
// none gets the single default outcome Next. A Page node gets no default, because it has the
// outcomes of its last child.
func (t *Type) outcomesFor(c *Config) []tree.Outcome {
	if c.outcomes == nil && t.Name != PageType {
		return []tree.Outcome{Next}
	}
	return c.outcomes
}

// Properties returns the type's configuration attributes, in the order in which an editor displays
// them.
func (t *Type) Properties() []Property {
	c, _, _ := t.readConfig(tree.Config{}) // only the declared attributes are needed, so ignore errors about missing values
	return c.properties
}

// DefaultInputsAndOutcomes returns the state keys that a node of this type reads and the outcomes
// that it can take, for when its configuration is not known yet. The keys are those of the default
// configuration. The outcomes also include those that appear when all boolean attributes are false,
// or all true. There are no outcomes if each configuration names its own.
func (t *Type) DefaultInputsAndOutcomes(id tree.NodeID) (inputs []string, outcomes []tree.Outcome) {
	for _, boolOverride := range []*bool{nil, new(false), new(true)} {
		c := &Config{ID: id, boolOverride: boolOverride}
		_, _ = t.New(c) // only the declarations are needed, so ignore errors about missing values
		if boolOverride == nil {
			inputs = c.inputs
		}
		for _, outcome := range t.outcomesFor(c) {
			if !slices.Contains(outcomes, outcome) {
				outcomes = append(outcomes, outcome)
			}
		}
	}
	return inputs, outcomes
}

// ShortTitle returns the type's title without a final "Node", as diagrams and the editor show it.
func (t *Type) ShortTitle() string { return strings.TrimSuffix(t.Title, " Node") }
