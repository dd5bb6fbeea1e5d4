package nodes

import (
	"fmt"

	"sojourn/actors/node"
	"sojourn/internal/filter"
)

// queryFilterDecision is the node that checks whether the user's stored profile matches a query
// filter.
type queryFilterDecision struct {
	filter            filter.Filter
	identityAttribute string
}

// queryFilterDecisionType returns the Query Filter Decision node type, which checks whether the
// user's stored profile matches a query filter, such as "/mail pr" (has an email address).
func queryFilterDecisionType() node.Type {
	return node.Type{
		Name:  "QueryFilterDecisionNode",
		Title: "Query Filter Decision",
		Help:  describeQueryFilterDecision(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			query := c.String("queryFilter", "Query Filter", node.Required)
			n := queryFilterDecision{identityAttribute: readIdentityAttribute(c, "userName")}
			var err error
			if n.filter, err = filter.Parse(query); err != nil {
				return nil, fmt.Errorf("queryFilter: %w", err)
			}
			return n, nil
		},
	}
}

func describeQueryFilterDecision() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Checks whether the user's stored profile matches a query filter. " +
			"If the account is not found, the login stops with an error.",
		Attributes: map[string]string{
			"queryFilter":       "A filter in the syntax of the REST API's `_queryFilter`, such as `/country eq \"DE\" and /mail pr`.",
			"identityAttribute": identifiedAttributeHelp,
		},
		Example: []string{"queryFilter: /mail pr"},
	}
}

// Process takes the outcome "true" if the user's stored profile matches the configured query
// filter, and "false" otherwise. An unknown user ends the login with an error.
func (n queryFilterDecision) Process(c *node.Context) (node.Action, error) {
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	return node.BoolOutcome(n.filter.Matches(filteredUser{Identity: user})), nil
}

// requiredAttributesDecision is the node that checks whether the login has collected all attributes
// that a new account requires.
type requiredAttributesDecision struct{}

// requiredAttributesDecisionType returns the Required Attributes Present node type, which checks
// whether the login has collected all attributes that a new account requires.
func requiredAttributesDecisionType() node.Type {
	return node.Type{
		Name:  "RequiredAttributesDecisionNode",
		Title: "Required Attributes Present",
		Help:  describeRequiredAttributesDecision(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyAttributes)
			c.Outcomes(node.True, node.False)
			declareIdentityResource(c)
			return requiredAttributesDecision{}, nil
		},
	}
}

func describeRequiredAttributesDecision() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose:  "Checks whether the journey has collected all attributes that the Create Object node requires: `userName`, `givenName`, `sn` and `mail`.",
		Attributes: map[string]string{
			"identityResource": identityResourceHelp,
		},
	}
}

func (requiredAttributesDecision) Process(c *node.Context) (node.Action, error) {
	return node.BoolOutcome(hasRequiredAttributes(c.State.Attribute)), nil
}
