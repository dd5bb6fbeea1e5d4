package nodes

import (
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// dataStoreDecision is the node that verifies the username and password against the realm's user
// store and, on a match, identifies the user. A user who already has a session need not enter a
// username. With agentsOnly, only agent accounts are accepted.
//
// If the realm has account lockout enabled, the check first reserves a password attempt. A locked
// account gives the outcome false without a password check, and the Failure node then reports the
// lock.
type dataStoreDecision struct{ agentsOnly bool }

// dataStoreDecisionType returns the Data Store Decision node type, which verifies the collected
// username and password against the realm's user store.
func dataStoreDecisionType() node.Type {
	return node.Type{
		Name:  "DataStoreDecisionNode",
		Title: "Data Store Decision",
		Help:  describeDataStoreDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPassword)
			c.Outcomes(node.True, node.False)
			c.On(node.True, fact.AdoptsSessionUser, fact.EnteredUser, fact.Proves(fact.Password), fact.Identifies)
			return dataStoreDecision{}, nil
		},
	}
}

// emailLoginHelp documents when a password check accepts an email address.
const emailLoginHelp = "The user can enter an email address instead of the username, unless an earlier node or script has already used the entered text. "

func describeDataStoreDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Verifies the collected username and password against the realm's user store. " + emailLoginHelp +
			"A locked account gives the outcome `false`. " +
			"To handle locked accounts and expired passwords separately, use Identity Store Decision.",
	}
}

// agentDataStoreDecisionType returns a variant of the Data Store Decision node that accepts only
// agent accounts, such as gateways. The node marks the resulting session as an agent session.
func agentDataStoreDecisionType() node.Type {
	t := dataStoreDecisionType()
	t.Name, t.Title = "AgentDataStoreDecisionNode", "Agent Data Store Decision"
	t.Help = describeAgentDataStoreDecision()
	t.New = func(c *node.Config) (node.Node, error) {
		c.Inputs(node.KeyUsername, node.KeyPassword)
		c.Outcomes(node.True, node.False)
		c.On(node.True, fact.EnteredUser, fact.Proves(fact.Password), fact.Identifies)
		return dataStoreDecision{agentsOnly: true}, nil
	}
	return t
}

func describeAgentDataStoreDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Verifies the collected username and password of an agent, such as a gateway. " +
			"An agent is a user account with the attribute `agentType`. " +
			"Create one with `sojourn users add gateway --attribute agentType=IdentityGatewayAgent --password-stdin`. " +
			"Once logged in, it can look up a user's session by presenting the session token.",
	}
}

// Process verifies the collected username and password against the realm's user store. On a match,
// it records the user as authenticated and takes the outcome "true"; otherwise it takes "false". If
// n.agentsOnly is set, the account must also belong to an agent, such as a gateway.
func (n dataStoreDecision) Process(c *node.Context) (node.Action, error) {
	if !c.State.Has(node.KeyPassword) {
		return nil, node.ErrMissingInput
	}
	password := c.State.GetString(node.KeyPassword)
	if password == "" {
		return node.Goto(node.False), nil
	}
	if !n.agentsOnly {
		c.DefaultToSessionUser()
	}
	result := node.Do(c, node.Authenticate{User: c.State.GetString(node.KeyUsername), Password: identity.Secret(password), Lockout: c.Settings.Lockout, AllowEmail: true})
	// Take the outcome False unless the password is correct. MatchButLocked means a correct
	// password for an account that may not log in, in a realm with account lockout turned off. As
	// in PingAM, such a login passes here and is rejected at the end of the journey, so the reason is
	// revealed only after a correct password.
	if result.Verdict != identity.Match && result.Verdict != identity.MatchButLocked {
		return node.Goto(node.False), nil
	}
	if n.agentsOnly {
		agentType := firstAttributeValue(result.Identity, identity.AttributeAgent)
		if agentType == "" {
			c.Reason = "the user is not an agent: agents must have the attribute " + identity.AttributeAgent
			return node.Goto(node.False), nil
		}
		c.Ending.SetProperty(session.PropertyAgent, agentType)
	}
	useAccountName(c, result.Identity.Name)
	setIdentifiedUser(c, result.Identity, result.UniversalID)
	c.Verified(result.Identity.Name, account.Password)
	return node.Goto(node.True), nil
}
