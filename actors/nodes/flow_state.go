package nodes

import "sojourn/actors/node"

// setStateType returns the node type that stores configured strings in shared state.
func setStateType() node.Type {
	return node.Type{
		Name:  "SetStateNode",
		Title: "Set State",
		Help:  describeSetState(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			attributes := c.StringMap("attributes", "Attributes")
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
