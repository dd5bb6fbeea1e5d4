package nodes

import (
	"slices"

	"sojourn/actors/node"
)

// attributePresentDecision asks whether the user has an attribute, hidden or
// not. A password counts as present when the store shows its hash.
type attributePresentDecision struct{ name, attribute string }

func attributePresentDecisionType() node.Type {
	return node.Type{
		Name:  "AttributePresentDecisionNode",
		Title: "Attribute Present Decision",
		Help:  describeAttributePresentDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return attributePresentDecision{
				name:      c.String("presentAttribute", "Present Attribute", node.Default(node.KeyPassword)),
				attribute: identityAttribute(c, "userName"),
			}, nil
		},
	}
}

func describeAttributePresentDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Checks whether the user's stored profile has a value for an attribute. " +
			"If the user's account is not found, the login stops with an error.",
		Attributes: map[string]string{
			"presentAttribute":  "The attribute to look for. `password` checks whether the user has a password.",
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

func (n attributePresentDecision) Process(c *node.Context) (node.Action, error) {
	who, err := findIdentified(c, n.attribute)
	if err != nil {
		return nil, err
	}
	if n.name == node.KeyPassword {
		return node.BoolOutcome(who.HasPassword()), nil
	}
	return node.BoolOutcome(len(valuesOf(who, n.name)) > 0), nil
}

// attributeValueDecision compares an attribute of the user with a value, as
// texts and with case: one of its values must be the same. Without a value to
// compare with, as AM takes it, none is.
type attributeValueDecision struct {
	name, value, attribute string
	present                bool
}

func attributeValueDecisionType() node.Type {
	return node.Type{
		Name:  "AttributeValueDecisionNode",
		Title: "Attribute Value Decision",
		Help:  describeAttributeValueDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return attributeValueDecision{
				present:   c.String("comparisonOperation", "Comparison Operation", node.Default("EQUALS"), node.OneOf("PRESENT", "EQUALS")) == "PRESENT",
				name:      c.String("comparisonAttribute", "Comparison Attribute", node.Required),
				value:     c.String("comparisonValue", "Comparison Value"),
				attribute: identityAttribute(c, "userName"),
			}, nil
		},
	}
}

func describeAttributeValueDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Compares an attribute of the user's stored profile with a fixed value. " +
			"If the user's account is not found, the login stops with an error.",
		Attributes: map[string]string{
			"comparisonOperation": "`EQUALS` checks that one of the attribute's values equals `comparisonValue`. " +
				"`PRESENT` checks that the attribute has any value.",
			"comparisonAttribute": "The profile attribute to compare.",
			"comparisonValue":     "The value that `EQUALS` compares with, case-sensitively. An empty value never matches.",
			"identityAttribute":   identifiedAttributeHelp,
		},
		Example: []string{"comparisonAttribute: country", "comparisonValue: DE"},
	}
}

func (n attributeValueDecision) Process(c *node.Context) (node.Action, error) {
	who, err := findIdentified(c, n.attribute)
	if err != nil {
		return nil, err
	}
	values := valuesOf(who, n.name)
	if n.present {
		return node.BoolOutcome(len(values) > 0), nil
	}
	return node.BoolOutcome(n.value != "" && slices.Contains(values, n.value)), nil
}
