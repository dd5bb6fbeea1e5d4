package nodes

import (
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
)

// setStateType returns the node type that stores configured strings in shared state.
func setStateType() node.Type {
	return node.Type{
		Name:  "SetStateNode",
		Title: "Set State",
		Help:  describeSetState(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			attributes := c.StringMap("attributes", "Attributes")
			declareFreeValues(c, slices.Sorted(maps.Keys(attributes)))
			return node.Func(func(c *node.Context) {
				for key, value := range attributes {
					c.State.PutShared(key, value)
				}
			}), nil
		},
	}
}

func describeSetState() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose:  "Stores fixed values in shared state.",
		Attributes: map[string]string{
			"attributes": "The string values to store, by state key.",
		},
		Example: []string{"attributes: {plan: free}"},
	}
}

// sessionDataType returns the Get Session Data node type, which copies a property of the request's
// existing session into shared state. Nothing is copied if the session or the property is missing.
// If no username has been collected, the node also makes later nodes act on the session's user.
func sessionDataType() node.Type {
	return node.Type{
		Name:  "SessionDataNode",
		Title: "Get Session Data",
		Help:  describeSessionData(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername)
			property := c.String("sessionDataKey", "Session Data Key", node.Required)
			key := c.String("sharedStateKey", "Shared State Key", node.Required)
			if property == node.PropertyUser {
				c.Always(fact.SessionUser, fact.Sets(key))
			} else { // the session may lack the property
				c.Always(fact.Maybe, fact.SessionUser, fact.Sets(key))
			}
			c.Always(fact.AdoptsSessionUser)
			return node.Func(func(c *node.Context) {
				if value, ok := c.Request.Session[property]; ok {
					c.State.PutShared(key, value)
					c.State.PutSharedAttribute(key, value)
				}
				c.DefaultToSessionUser()
			}), nil
		},
	}
}

func describeSessionData() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose: "Copies a property of the request's existing session into shared state. " +
			"If the request has no session, or the session lacks the property, nothing is copied. " +
			"If no username has been collected, later nodes use the user of the existing session.",
		Attributes: map[string]string{
			"sessionDataKey": "The session property to read. " +
				"All of PingAM's standard properties are available, such as `UserToken` for the username.",
			"sharedStateKey": "The shared state key that receives the value.",
		},
		Example: []string{"sessionDataKey: UserToken", "sharedStateKey: userName"},
	}
}

// declareFreeValues declares that a node fills the given state keys or attributes with values that may belong to
// any account.
func declareFreeValues(c *node.Config, keys []string) {
	c.Always()
	for _, key := range keys {
		c.Always(fact.AnyUser, fact.Sets(key))
	}
}
