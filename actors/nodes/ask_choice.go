package nodes

import (
	"errors"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// choiceCollector is the node that asks the user to choose one of its outcomes. If there is only
// one choice, the node selects it without prompting.
type choiceCollector struct {
	prompt       string
	choices      []string
	defaultIndex int
}

// choiceCollectorType returns the Choice Collector node type, which asks the user to choose one of
// several options. Each option is an outcome.
func choiceCollectorType() node.Type {
	return node.Type{
		Name:           "ChoiceCollectorNode",
		Title:          "Choice Collector",
		Help:           describeChoiceCollector(),
		Inert:          true,
		Pure:           true,
		CustomOutcomes: true,
		New: func(c *node.Config) (node.Node, error) {
			n := choiceCollector{choices: c.StringList("choices", "Choices")}
			n.defaultIndex = max(slices.Index(n.choices, c.String("defaultChoice", "Default Choice")), 0)
			n.prompt = c.String("prompt", "Prompt")
			c.Outcomes(toOutcomes(n.choices)...)
			return n, nil
		},
	}
}

func describeChoiceCollector() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose: "Asks the user to choose one of several options. Each option is an outcome. " +
			"If there is only one option, the node selects it without prompting.",
		Attributes: map[string]string{
			"choices":       "The options to show, which are also the names of the outcomes. Without options, the login ends with an error.",
			"defaultChoice": "The preselected option. If empty, the first option is preselected.",
			"prompt":        "The question shown with the options.",
		},
		Example: []string{
			"prompt: How do you want to sign in?",
			"choices: [Password, Passkey]",
			"then: {Password: Ask password, Passkey: Ask passkey}",
		},
	}
}

// Process prompts the user to choose an option, and takes the outcome of the same name. A single
// option is selected without prompting.
func (n choiceCollector) Process(c *node.Context) (node.Action, error) {
	switch len(n.choices) {
	case 0: // like PingAM, accept a node without choices in the configuration, but fail the login
		return nil, errors.New("the attribute choices is empty")
	case 1:
		return node.Goto(tree.Outcome(n.choices[0])), nil
	}
	if len(c.Answers) == 0 {
		return node.Ask{Callbacks: []callback.Callback{callback.NewChoice(n.prompt, n.choices, n.defaultIndex)}}, nil
	}
	i, err := c.Answer(0).Index(0, len(n.choices))
	if err != nil {
		return nil, err
	}
	return node.Goto(tree.Outcome(n.choices[i])), nil
}

// messageNode is the node that shows a message with a yes and a no button.
type messageNode struct {
	text, yes, no map[string]string
	stateKey      string
}

// messageType returns the Message node type, which shows a message with a yes and a no button.
func messageType() node.Type {
	return node.Type{
		Name:  "MessageNode",
		Title: "Message Node",
		Help:  describeMessage(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return messageNode{
				text:     c.StringMap("message", "Message"),
				yes:      c.StringMap("messageYes", "Positive Answer"),
				no:       c.StringMap("messageNo", "Negative Answer"),
				stateKey: c.String("stateField", "Shared State Property Name"),
			}, nil
		},
	}
}

func describeMessage() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose:  "Shows a message with a positive and a negative button, and continues with the user's choice.",
		Attributes: map[string]string{
			"message":    "The message, by locale.",
			"messageYes": "The label of the positive button, by locale. If empty, the label is \"Yes\".",
			"messageNo":  "The label of the negative button, by locale. If empty, the label is \"No\".",
			"stateField": "A shared state key that receives the choice: 0 for the positive button, 1 for the negative one.",
		},
		Outcomes: map[string]string{
			"true":  "The user chose the positive button.",
			"false": "The user chose the negative button.",
		},
		Example: []string{`message: {en: "Do you want to continue?"}`},
	}
}

// Process shows a message with two buttons, and takes the outcome "true" for the positive button
// and "false" for the negative one.
func (n messageNode) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		options := []string{c.Localize(n.yes, "Yes"), c.Localize(n.no, "No")}
		return node.Ask{Callbacks: []callback.Callback{
			callback.NewTextOutput(callback.Information, c.Localize(n.text, "Default message")),
			callback.NewConfirmation(callback.Information, options, 1, 0),
		}}, nil
	}
	pressed, err := c.Answer(1).Index(0, 2)
	if err != nil {
		return nil, err
	}
	if n.stateKey != "" {
		c.State.PutShared(n.stateKey, pressed)
	}
	return node.BoolOutcome(pressed == 0), nil
}
