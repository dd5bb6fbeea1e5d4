package nodes

import (
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// incrementLoginCount is the node that adds one to the user's login count. A retried step is
// counted only once.
//
// The node never fails the login. The count stays unchanged if the user is unknown or the store
// rejects the update. If the store's response is lost, the login may or may not have been counted.
type incrementLoginCount struct{ identityAttribute string }

// incrementLoginCountType returns the Increment Login Count node type, which adds one to the login
// count stored in the user's account.
func incrementLoginCountType() node.Type {
	return node.Type{
		Name:  "IncrementLoginCountNode",
		Title: "Increment Login Count",
		Help:  describeIncrementLoginCount(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			return incrementLoginCount{readIdentityAttribute(c, "userName")}, nil
		},
	}
}

func describeIncrementLoginCount() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Adds one to the user's stored login count, which the Login Count Decision node reads. " +
			"The login continues even if the user is not found or the count cannot be stored.",
		Attributes: map[string]string{
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

// Process adds one to the user's stored login count. The login continues even if the user is
// unknown or the count cannot be stored.
func (n incrementLoginCount) Process(c *node.Context) (node.Action, error) {
	lookup, ok := buildIdentifiedUserLookup(c, n.identityAttribute)
	if lookup.Attribute != "" {
		found := node.Do(c, lookup)
		lookup.User, ok = found.Identity.Name, found.OK
	}
	if ok {
		node.Do(c, node.Update{User: lookup.User, Change: identity.CountLogin{}, Optional: true})
	}
	return node.Goto(node.Next), nil
}

// loginCountDecision is the node that checks whether the user's login count equals amount or, if
// every is set, is a multiple of amount.
type loginCountDecision struct {
	every             bool
	amount            int
	identityAttribute string
}

// loginCountDecisionType returns the Login Count Decision node type, which branches on how many
// times the user has logged in.
func loginCountDecisionType() node.Type {
	return node.Type{
		Name:  "LoginCountDecisionNode",
		Title: "Login Count Decision",
		Help:  describeLoginCountDecision(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return loginCountDecision{
				every:             c.String("interval", "Interval", node.Default("AT"), node.OneOf("AT", "EVERY")) == "EVERY",
				amount:            c.Int("amount", "Amount", node.Default(25), node.AtLeast(1)),
				identityAttribute: readIdentityAttribute(c, "userName"),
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

// Process takes the outcome "true" if the user's login count equals n.amount, and "false"
// otherwise. If n.every is set, any positive multiple of n.amount matches.
func (n loginCountDecision) Process(c *node.Context) (node.Action, error) {
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	count := user.LoginCount
	if n.every {
		return node.BoolOutcome(count > 0 && count%n.amount == 0), nil
	}
	return node.BoolOutcome(count == n.amount), nil
}
