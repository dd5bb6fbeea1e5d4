package nodes

import (
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// incrementLoginCount adds one to the user's login count, once, however often
// its step is run. It never fails: no user in the state, one that does not
// exist, or a store that does not take the change leave the count as it is; so
// may a store whose answer was lost, which then has counted or not.
type incrementLoginCount struct{ attribute string }

func incrementLoginCountType() node.Type {
	return node.Type{
		Name:  "IncrementLoginCountNode",
		Title: "Increment Login Count",
		Help:  describeIncrementLoginCount(),
		New: func(c *node.Config) (node.Node, error) {
			return incrementLoginCount{identityAttribute(c, "userName")}, nil
		},
	}
}

func describeIncrementLoginCount() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Adds one to the user's stored login count, which the Login Count Decision node reads. " +
			"The login continues even if the user is not found or the new login count cannot be stored.",
		Attributes: map[string]string{
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

func (n incrementLoginCount) Process(c *node.Context) (node.Action, error) {
	user, ok := searchIdentified(c, n.attribute)
	if user.Attribute != "" {
		found := node.Do(c, user)
		user.User, ok = found.Identity.Name, found.OK
	}
	if ok {
		node.Do(c, node.Update{User: user.User, Change: identity.CountLogin{}, Optional: true})
	}
	return node.Goto(node.Next), nil
}

// loginCountDecision is true at, or at every, n-th counted login.
type loginCountDecision struct {
	every     bool
	amount    int
	attribute string
}

func loginCountDecisionType() node.Type {
	return node.Type{
		Name:  "LoginCountDecisionNode",
		Title: "Login Count Decision",
		Help:  describeLoginCountDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return loginCountDecision{
				every:     c.String("interval", "Interval", node.Default("AT"), node.OneOf("AT", "EVERY")) == "EVERY",
				amount:    c.Int("amount", "Amount", node.Default(25), node.AtLeast(1)),
				attribute: identityAttribute(c, "userName"),
			}, nil
		},
	}
}

func describeLoginCountDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Checks whether the user's login count has reached a number, for example to ask for more profile data at the third login. " +
			"Increment Login Count maintains the count.",
		Attributes: map[string]string{
			"interval":          "`AT` is true only when the count equals `amount`. `EVERY` is true at each multiple of `amount`.",
			"amount":            "The number of logins.",
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

func (n loginCountDecision) Process(c *node.Context) (node.Action, error) {
	who, err := findIdentified(c, n.attribute)
	if err != nil {
		return nil, err
	}
	count := who.LoginCount
	if n.every {
		return node.BoolOutcome(count > 0 && count%n.amount == 0), nil
	}
	return node.BoolOutcome(count == n.amount), nil
}
