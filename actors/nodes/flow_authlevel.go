package nodes

import "sojourn/actors/node"

// authLevelDecision is the node that checks whether the login's authentication level is at least
// minLevel. A login without a level fails the check even if minLevel is negative.
type authLevelDecision struct{ minLevel int }

// authLevelDecisionType returns the Auth Level Decision node type, which checks whether the login's
// authentication level is at least a configured value.
func authLevelDecisionType() node.Type {
	return node.Type{
		Name:  "AuthLevelDecisionNode",
		Title: "Auth Level Decision",
		Help:  describeAuthLevelDecision(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyAuthLevel)
			c.Outcomes(node.True, node.False)
			return authLevelDecision{c.Int("authLevelRequirement", "Sufficient Authentication Level")}, nil
		},
	}
}

func describeAuthLevelDecision() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose: "Checks whether the login's authentication level is at least a given value. " +
			"The outcome is `false` if no level has been set.",
		Attributes: map[string]string{
			"authLevelRequirement": "The minimum authentication level.",
		},
		Example: []string{"authLevelRequirement: 10"},
	}
}

func (n authLevelDecision) Process(c *node.Context) (node.Action, error) {
	return node.BoolOutcome(c.State.Has(node.KeyAuthLevel) && int(c.State.GetNumber(node.KeyAuthLevel)) >= n.minLevel), nil
}

type modifyAuthLevel struct{ increment int }

// modifyAuthLevelType returns the Modify Auth Level node type, which raises or lowers the login's
// authentication level by a configured amount.
func modifyAuthLevelType() node.Type {
	return node.Type{
		Name:  "ModifyAuthLevelNode",
		Title: "Modify Auth Level",
		Help:  describeModifyAuthLevel(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyAuthLevel)
			return modifyAuthLevel{c.Int("authLevelIncrement", "Value to Add")}, nil
		},
	}
}

func describeModifyAuthLevel() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose:  "Raises or lowers the login's authentication level.",
		Attributes: map[string]string{
			"authLevelIncrement": "The number to add to the level. A negative number lowers it.",
		},
		Example: []string{"authLevelIncrement: 10"},
	}
}

func (n modifyAuthLevel) Process(c *node.Context) (node.Action, error) {
	c.State.PutShared(node.KeyAuthLevel, int(c.State.GetNumber(node.KeyAuthLevel))+n.increment)
	return node.Goto(node.Next), nil
}

// LevelGain returns the amount that the node adds to the login's authentication level. It
// implements node.LevelGainer.
func (n modifyAuthLevel) LevelGain() int { return n.increment }
