package nodes

import (
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// dataStoreDecision is the node that verifies the username and password against the realm's user
// store and, on a match, identifies the user. A user who already has a session need not enter a
// username. With agentsOnly, only agents' profiles and accounts are accepted.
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
// agents, such as gateways.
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
			"An agent is an [agent profile](../guides/agents.md), or a user account with the attribute `agentType`. " +
			"If both have the name, a profile with a password hides the account. " +
			"Once logged in, an agent can evaluate policies, and look up a user's session by presenting the session token.",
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
	} else if name := c.State.GetString(node.KeyUsername); c.Settings.Agents[name].Password != "" {
		return verifyAgentProfile(c, name, identity.Secret(password)), nil
	}
	result := node.Do(c, node.Authenticate{User: c.State.GetString(node.KeyUsername), Password: identity.Secret(password), Lockout: c.Settings.Lockout, AllowEmail: true})
	// Take the outcome False unless the password is correct. MatchButLocked means a correct
	// password for an account that may not log in, in a realm with account lockout turned off. As
	// in PingAM, such a login passes here and is rejected at the end of the journey, so the reason is
	// revealed only after a correct password.
	if result.Verdict != identity.Match && result.Verdict != identity.MatchButLocked {
		return node.Goto(node.False), nil
	}
	if n.agentsOnly && result.Identity.AgentType() == "" {
		c.Reason = "the user is not an agent: agents must have the attribute " + identity.AttributeAgent
		return node.Goto(node.False), nil
	}
	useAccountName(c, result.Identity.Name)
	setIdentifiedUser(c, result.Identity, result.UniversalID)
	c.Verified(result.Identity.Name, account.Password)
	return node.Goto(node.True), nil
}

// verifyAgentProfile checks the password of an agent's profile. On a match, it changes the login's username to one that no user
// has, so that later nodes cannot act on a user of the same name.
func verifyAgentProfile(c *node.Context, name string, password identity.Secret) node.Action {
	agent := c.Settings.Agents[name]
	result := node.Do(c, node.AuthenticateAgent{Name: name, Hash: agent.Password, Password: password})
	if result.Verdict != identity.Match {
		return node.Goto(node.False)
	}
	if !agent.Active {
		c.Reason = "the agent's profile is inactive"
		return node.Goto(node.False)
	}
	username := realm.AgentUsername(name)
	useAccountName(c, username)
	setIdentifiedUser(c, identity.Identity{Name: username}, result.UniversalID)
	c.Ending.SetProperty(session.PropertyAgent, agent.Type.ID)
	c.Ending.SetProperty(session.PropertyAgentGeneration, agent.Generation)
	return node.Goto(node.True)
}
