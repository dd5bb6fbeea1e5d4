package nodes

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// designerNode is a node of a custom type created with PingAM's Node Designer, which consists of a
// script and its settings. The type's definition is imported with the journey.
type designerNode struct {
	scriptedDecision

	// hasErrorOutcome makes a script error take the outcome "Script Error" instead of ending the
	// login.
	hasErrorOutcome bool
}

const outcomeScriptError tree.Outcome = "Script Error"

// designerDefinition is the JSON definition of a Node Designer type.
type designerDefinition struct {
	DisplayName      string
	Script           json.RawMessage
	Outcomes, Inputs []string
	ErrorOutcome     bool
	Properties       map[string]struct{ DefaultValue any }
}

// readDesignerDefinition parses the definition of a custom node type from PingAM's Node Designer
// (script, inputs, outcomes and defaults), which is embedded in the node's configuration.
func readDesignerDefinition(c *node.Config) (designerDefinition, error) {
	raw := c.Raw(tree.TypeDefinitionAttribute, "Definition")
	if len(raw) == 0 {
		return designerDefinition{}, errors.New("the node type's definition is missing: add a file with nodeTypes to the journey's directory")
	}
	var d designerDefinition
	if err := json.Unmarshal(raw, &d); err != nil {
		return d, fmt.Errorf("cannot read the node type's definition: %w", err)
	}
	return d, nil
}

// designerNodeType returns the node type that runs all custom nodes created with PingAM's Node
// Designer.
func designerNodeType() node.Type {
	return node.Type{
		Name:                  tree.DesignerTypePrefix,
		Title:                 "types of the Node Designer",
		Help:                  describeDesignerNode(),
		AllowsExtraAttributes: true,
		Suspends:              true,
		CustomOutcomes:        true,
		New: func(c *node.Config) (node.Node, error) {
			d, err := readDesignerDefinition(c)
			c.Inputs(explicitKeys(d.Inputs)...)
			c.Outcomes(toOutcomes(d.Outcomes)...)
			c.Always(fact.RunsScript)
			if d.ErrorOutcome {
				c.Outcomes(outcomeScriptError)
			}
			if err != nil {
				return nil, err
			}
			source, err := parseScriptSource(d.Script)
			if err != nil {
				return nil, err
			}
			p, err := script.NewProgram(script.Definition{Name: d.DisplayName, Text: source, Evaluator: "2.0"}, nil)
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
			r := scriptRunner{script: script.Resolved{Program: p}, inputKeys: explicitKeys(d.Inputs), settings: settings}
			return &designerNode{scriptedDecision{r, d.Outcomes, nil}, d.ErrorOutcome}, nil
		},
	}
}

func describeDesignerNode() node.Help {
	return node.Help{
		Category: node.CategoryScripts,
		Purpose: "Runs a custom node type that was created with PingAM's Node Designer. The type's name starts with `designer-`. " +
			"Its definition contains the script, attributes and outcomes. " +
			"Import the definition together with the journey, under `nodeTypes` in the same file. " +
			"If it enables `errorOutcome`, a failing script gives the outcome `Script Error`.",
	}
}

// parseScriptSource returns the script of a Node Designer definition, which is either a JSON string
// or an array of lines.
func parseScriptSource(raw json.RawMessage) (string, error) {
	var source string
	var lines []string
	if json.Unmarshal(raw, &source) == nil {
		return source, nil
	}
	if json.Unmarshal(raw, &lines) != nil {
		return "", errors.New("the node type's definition has no script")
	}
	return strings.Join(lines, "\n"), nil
}

// Process runs the custom node's script and applies its result. A script error ends the login,
// unless the type has an error outcome.
func (n *designerNode) Process(c *node.Context) (node.Action, error) {
	run, err := n.runScript(c, func(*script.Input) {})
	switch {
	case err != nil:
		return nil, err
	case run.Err != nil && n.hasErrorOutcome:
		c.State.PutShared(node.KeyErrorMessage, run.Err.Error())
		return node.Goto(outcomeScriptError), nil
	case run.Err != nil:
		return nil, run.Err
	}
	return n.applyResult(c, run.Result)
}
