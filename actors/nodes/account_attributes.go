package nodes

import (
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/factor"
)

// attributePresentDecision is the node that checks whether the user's profile has a value for an
// attribute, including hidden attributes. The password counts as present if the user store returns
// its hash.
type attributePresentDecision struct{ attributeName, identityAttribute string }

// attributePresentDecisionType returns the Attribute Present Decision node type, which checks
// whether the user's stored profile has a value for a configured attribute.
func attributePresentDecisionType() node.Type {
	return node.Type{
		Name:  "AttributePresentDecisionNode",
		Title: "Attribute Present Decision",
		Help:  describeAttributePresentDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			n := attributePresentDecision{
				attributeName:     c.String("presentAttribute", "Present Attribute", node.Default(node.KeyPassword)),
				identityAttribute: readIdentityAttribute(c, "userName"),
			}
			n.declareFacts(c)
			return n, nil
		},
	}
}

func describeAttributePresentDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Checks whether the user's stored profile has a value for an attribute. " +
			"If the account is not found, the login stops with an error.",
		Attributes: map[string]string{
			"presentAttribute":  "The attribute to look for. `password` checks whether the user has a password.",
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

// Process takes the outcome "true" if the user's stored profile has a value for the configured
// attribute, and "false" otherwise. An unknown user ends the login with an error.
func (n attributePresentDecision) Process(c *node.Context) (node.Action, error) {
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	if n.attributeName == node.KeyPassword {
		return node.BoolOutcome(user.HasPassword()), nil
	}
	return node.BoolOutcome(len(userAttributeValues(user, n.attributeName)) > 0), nil
}

// attributeValueDecision is the node that checks whether one value of a user's attribute equals a
// configured string, case-sensitively. As in PingAM, an empty comparison value never matches.
type attributeValueDecision struct {
	attributeName, value, identityAttribute string
	checkPresence                           bool
}

// attributeValueDecisionType returns the Attribute Value Decision node type, which compares an
// attribute of the user's stored profile with a fixed value, or checks that it is present.
func attributeValueDecisionType() node.Type {
	return node.Type{
		Name:  "AttributeValueDecisionNode",
		Title: "Attribute Value Decision",
		Help:  describeAttributeValueDecision(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return attributeValueDecision{
				checkPresence:     c.String("comparisonOperation", "Comparison Operation", node.Default("EQUALS"), node.OneOf("PRESENT", "EQUALS")) == "PRESENT",
				attributeName:     c.String("comparisonAttribute", "Comparison Attribute", node.Required),
				value:             c.String("comparisonValue", "Comparison Value"),
				identityAttribute: readIdentityAttribute(c, "userName"),
			}, nil
		},
	}
}

func describeAttributeValueDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Compares an attribute of the user's stored profile with a fixed value. " +
			"If the account is not found, the login stops with an error.",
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

// Process takes the outcome "true" if the user's attribute has the configured value, and "false"
// otherwise. With the operation PRESENT, any value matches. An unknown user ends the login with an
// error.
func (n attributeValueDecision) Process(c *node.Context) (node.Action, error) {
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	values := userAttributeValues(user, n.attributeName)
	if n.checkPresence {
		return node.BoolOutcome(len(values) > 0), nil
	}
	return node.BoolOutcome(n.value != "" && slices.Contains(values, n.value)), nil
}

// declareFacts declares the outcomes as a test for an authenticator, if the attribute stores one.
func (n attributePresentDecision) declareFacts(c *node.Config) {
	c.Always()
	for kind, authenticator := range map[factor.Kind]fact.Credentials{factor.OATH: fact.TOTP, factor.Push: fact.Push, factor.WebAuthn: fact.Passkey} {
		if n.attributeName == string(kind) {
			c.On(node.True, fact.IdentifiedOrFoundBy(n.identityAttribute), fact.Has(authenticator))
			c.On(node.False, fact.IdentifiedOrFoundBy(n.identityAttribute), fact.Lacks(authenticator))
		}
	}
}
