package node

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/tree"
)

// Made is a node as its type has made it of a configuration.
type Made struct {
	Node Node
	// Inputs and Outcomes are what New has said: see Config.Reads and Config.Leaves.
	Inputs   []string
	Outcomes []tree.Outcome
	// Pure is Type.Pure, for this node.
	Pure bool
}

// Make makes a node. Exports are read as they are: null is the default, numbers and booleans
// may be strings, a single string may stand for a list, and attributes that the type does not
// know are passed over (Registry.Describe names them). What cannot be read is reported in
// one error that names every fault.
func (t *Type) Make(raw tree.Config) (Made, error) {
	raw, missing := Resolve(raw, noValue)
	c, n, err := t.read(raw)
	for _, name := range missing {
		c.faults = append(c.faults, fmt.Sprintf("the placeholder &{%.80s} has no value", name))
	}
	if len(c.faults) > 0 {
		return Made{}, fmt.Errorf("%s %s: %s", t.Name, raw.ID, strings.Join(c.faults, "; "))
	}
	return Made{Node: n, Inputs: c.inputs, Outcomes: t.outcomes(c), Pure: t.Pure && !c.impure}, err
}

func (t *Type) read(raw tree.Config) (*Config, Node, error) {
	c := &Config{ID: raw.ID, raw: raw.Attributes}
	n, err := t.New(c)
	return c, n, err
}

func (t *Type) outcomes(c *Config) []tree.Outcome {
	if c.outcomes == nil && t.Name != PageType {
		return []tree.Outcome{Next}
	}
	return c.outcomes
}

// Properties are the attributes that a configuration may have, in the order in which an
// editor shows them.
func (t *Type) Properties() []Property {
	c, _, _ := t.read(tree.Config{}) // what is missing does not matter
	return c.read
}

// Preset is what a node of the type reads of the state, and how it may be left whatever its
// flags say, if nothing else is configured. There are no outcomes where each configuration
// names its own.
func (t *Type) Preset(id tree.NodeID) (inputs []string, outcomes []tree.Outcome) {
	for _, flags := range []*bool{nil, new(false), new(true)} {
		c := &Config{ID: id, flags: flags}
		_, _ = t.New(c) // as in Properties
		if flags == nil {
			inputs = c.inputs
		}
		for _, outcome := range t.outcomes(c) {
			if !slices.Contains(outcomes, outcome) {
				outcomes = append(outcomes, outcome)
			}
		}
	}
	return inputs, outcomes
}
