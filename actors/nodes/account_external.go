package nodes

import (
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
)

// externalAuthenticationType returns the node type by which a journey declares that a script or a service
// has authenticated the user. PingAM has no such node.
func externalAuthenticationType() node.Type {
	return node.Type{
		Name:  "ExternalAuthenticationNode",
		Title: "External Authentication",
		Help: node.Help{
			Category: node.CategoryAccounts,
			Purpose: "Declares that an earlier script or external service has authenticated the user, so that the login and its session may change credentials. " +
				"It counts as a first factor. The node verifies nothing, so connect it only to the outcome of a successful check. PingAM does not have this node.",
		},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername)
			c.Always(fact.TrustsExternal)
			return externalAuthentication{}, nil
		},
	}
}

type externalAuthentication struct{}

// Process records that the login's user has authenticated.
func (externalAuthentication) Process(c *node.Context) (node.Action, error) {
	if c.User() == "" {
		return nil, errNoUser
	}
	c.Verified(c.User(), account.External)
	return node.Goto(node.Next), nil
}
