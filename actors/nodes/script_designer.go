package nodes

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// designed is a node of a type that somebody has made with AM's Node Designer: a script with
// settings. Its definition came with the journey.
type designed struct {
	decision

	// survives says that a fault of the script is an outcome.
	survives bool
}

const scriptError tree.Outcome = "Script Error"

// design is what defines such a type.
type design struct {
	DisplayName      string
	Script           json.RawMessage
	Outcomes, Inputs []string
	ErrorOutcome     bool
	Properties       map[string]struct{ DefaultValue any }
}

func designOf(c *node.Config) (design, error) {
	raw := c.Raw(tree.TypeDefinitionAttribute, "Definition")
	if len(raw) == 0 {
		return design{}, errors.New("the node type's definition is missing: add a file with nodeTypes to the journey's directory")
	}
	var d design
	if err := json.Unmarshal(raw, &d); err != nil {
		return d, fmt.Errorf("cannot read the node type's definition: %w", err)
	}
	return d, nil
}

func designedType() node.Type {
	return node.Type{
		Name:                  tree.DesignerTypePrefix,
		Title:                 "types of the Node Designer",
		Help:                  describeDesigned(),
		AllowsExtraAttributes: true,
		Suspends:              true,
		CustomOutcomes:        true,
		New: func(c *node.Config) (node.Node, error) {
			d, err := designOf(c)
			c.Inputs(named(d.Inputs)...)
			c.Outcomes(outcomesOf(d.Outcomes)...)
			if d.ErrorOutcome {
				c.Outcomes(scriptError)
			}
			if err != nil {
				return nil, err
			}
			text, err := textOf(d.Script)
			if err != nil {
				return nil, err
			}
			p, err := script.NewProgram(script.Stored{Name: d.DisplayName, Text: text, Evaluator: "2.0"}, nil)
			if err != nil {
				return nil, err
			}
			settings := map[string]any{}
			for name, property := range d.Properties {
				settings[name] = property.DefaultValue
			}
			for name, raw := range c.ExtraAttributes() {
				var value any
				if err := json.Unmarshal(raw, &value); err != nil {
					return nil, fmt.Errorf("%s: %w", name, err)
				}
				settings[name] = value
			}
			r := running{script: script.Resolved{Program: p}, inputs: named(d.Inputs), settings: settings}
			return &designed{decision{r, d.Outcomes, nil}, d.ErrorOutcome}, nil
		},
	}
}

func describeDesigned() node.Help {
	return node.Help{
		Category: node.CategoryScripts,
		Purpose: "Runs a custom node type that was created with PingAM's Node Designer. The type's name starts with `designer-`. " +
			"A custom node type's definition contains its script, attributes and outcomes. " +
			"Import the definition together with the journey, under `nodeTypes` in the same file. " +
			"If a custom node type enables `errorOutcome`, a failing script gives the outcome `Script Error`.",
	}
}

// textOf is a script that stands in a definition as a text, or as its lines.
func textOf(raw json.RawMessage) (string, error) {
	var text string
	var lines []string
	if json.Unmarshal(raw, &text) == nil {
		return text, nil
	}
	if json.Unmarshal(raw, &lines) != nil {
		return "", errors.New("the node type's definition has no script")
	}
	return strings.Join(lines, "\n"), nil
}

// Process is described at node.Node.
func (n *designed) Process(c *node.Context) (node.Action, error) {
	ran, err := n.run(c, func(*script.World) {})
	switch {
	case err != nil:
		return nil, err
	case ran.Fault != nil && n.survives:
		c.State.PutShared(node.KeyErrorMessage, ran.Fault.Error())
		return node.Goto(scriptError), nil
	case ran.Fault != nil:
		return nil, ran.Fault
	}
	return n.follow(c, ran.Result)
}
