package nodes

import (
	"errors"
	"fmt"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// Outcomes of the Flow Control node.
const (
	flowA tree.Outcome = "A"
	flowB tree.Outcome = "B"
)

// flowControl is the node that randomly sends a percentage of logins to outcome A and the rest to
// outcome B.
type flowControl struct{ percentageA int }

// flowControlType returns the Flow Control node type, which splits logins at random between two
// outcomes, for A/B tests and gradual rollouts.
func flowControlType() node.Type {
	return node.Type{
		Name:  "FlowControlNode",
		Title: "Flow Control",
		Help:  describeFlowControl(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(flowA, flowB)
			n := flowControl{c.Int("percentageA", "Percentage A", node.Default(50))}
			c.String("outcomeADisplayName", "Outcome A Display Name", node.Default("A"))
			c.String("outcomeBDisplayName", "Outcome B Display Name", node.Default("B"))
			if n.percentageA < 0 || n.percentageA > 100 {
				return nil, errors.New("percentageA: must be between 0 and 100")
			}
			return n, nil
		},
	}
}

func describeFlowControl() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose:  "Splits logins at random between two paths, for A/B tests and gradual rollouts.",
		Attributes: map[string]string{
			"percentageA":         "The percentage of logins that get the outcome `A`, from 0 to 100.",
			"outcomeADisplayName": node.NoEffect,
			"outcomeBDisplayName": node.NoEffect,
		},
		Outcomes: map[string]string{
			"A": "Chosen for `percentageA` percent of logins.",
			"B": "Chosen for all other logins.",
		},
		Example: []string{"percentageA: 10", "then: {A: New page, B: Old page}"},
	}
}

// Process randomly takes the outcome A for the configured percentage of logins, and B for the rest.
func (n flowControl) Process(c *node.Context) (node.Action, error) {
	digits, err := node.RandomDigits(c.Rand, 2)
	if err != nil {
		return nil, fmt.Errorf("choose a random outcome: %w", err)
	}
	if int(digits[0]-'0')*10+int(digits[1]-'0') < n.percentageA {
		return node.Goto(flowA), nil
	}
	return node.Goto(flowB), nil
}
