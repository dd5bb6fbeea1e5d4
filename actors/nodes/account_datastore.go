package nodes

import (
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// dataStoreDecision checks username and password against the realm's repository and, when they
// match, identifies the user, or an agent alone. Who is signed in need not give a name. Where the
// realm locks out, the check waits for its permit, and a locked account is False, without a check:
// the Failure node tells that it is locked.
type dataStoreDecision struct{ agents bool }

func dataStoreDecisionType() node.Type {
	return node.Type{
		Name:  "DataStoreDecisionNode",
		Title: "Data Store Decision",
		Help:  describeDataStoreDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPassword)
			c.Outcomes(node.True, node.False)
			return dataStoreDecision{}, nil
		},
	}
}

func describeDataStoreDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Verifies the collected username and password against the realm's user store. " +
			"A locked account gives the outcome `false`. " +
			"To handle locked accounts and expired passwords separately, use Identity Store Decision.",
	}
}

// agentDataStoreDecisionType is the same for agents alone. Their sessions say that they are some.
func agentDataStoreDecisionType() node.Type {
	t := dataStoreDecisionType()
	t.Name, t.Title = "AgentDataStoreDecisionNode", "Agent Data Store Decision"
	t.Help = describeAgentDataStoreDecision()
	t.New = func(c *node.Config) (node.Node, error) {
		c.Inputs(node.KeyUsername, node.KeyPassword)
		c.Outcomes(node.True, node.False)
		return dataStoreDecision{agents: true}, nil
	}
	return t
}

func describeAgentDataStoreDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Verifies the collected username and password of an agent, such as a gateway. " +
			"An agent, such as a gateway, is a user account with the attribute `agentType`. " +
			"Create an agent with `sojourn users add gateway --attribute agentType=IdentityGatewayAgent --password-stdin`. " +
			"A logged-in agent, such as a gateway, can look up a user's session by presenting that user's session token.",
	}
}

func (n dataStoreDecision) Process(c *node.Context) (node.Action, error) {
	if !c.State.Has(node.KeyPassword) {
		return nil, node.ErrMissingInput
	}
	password := c.State.GetString(node.KeyPassword)
	if password == "" {
		return node.Goto(node.False), nil
	}
	if !n.agents {
		c.DefaultToSessionUser()
	}
	checked := node.Do(c, node.Authenticate{User: c.State.GetString(node.KeyUsername), Password: identity.Secret(password), Lockout: c.Settings.Lockout})
	// Without a lockout, an account that may not log in goes on as AM lets it:
	// the end of the tree refuses it, and says why to whoever knew the
	// password.
	if checked.Verdict != identity.Match && checked.Verdict != identity.MatchButLocked {
		return node.Goto(node.False), nil
	}
	if n.agents {
		kind := firstOf(checked.Identity, identity.AttributeAgent)
		if kind == "" {
			c.Reason = "the user is not an agent: agents must have the attribute " + identity.AttributeAgent
			return node.Goto(node.False), nil
		}
		c.Ending.SetProperty(session.PropertyAgent, kind)
	}
	identify(c, checked.Identity, checked.UniversalID)
	c.Verified(checked.Identity.Name, account.Password)
	return node.Goto(node.True), nil
}
