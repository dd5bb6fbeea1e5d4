package nodes

import "sojourn/actors/node"

// cookiePresenceDecision is the node that checks whether the request has a cookie.
type cookiePresenceDecision struct{ name string }

func cookiePresenceDecisionType() node.Type {
	return node.Type{
		Name:  "CookiePresenceDecisionNode",
		Title: "Cookie Presence Decision",
		Help: node.Help{
			Category: node.CategoryFlow,
			Purpose: "Checks whether the request has a cookie with the given name and any non-empty value. " +
				"Any client can send any cookie, so do not use this node to skip authentication.",
			Attributes: map[string]string{"cookieName": "The name of the cookie, ignoring case."},
			Example:    []string{"cookieName: returning-visitor"},
		},
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return cookiePresenceDecision{c.String("cookieName", "Name of Cookie", node.Required)}, nil
		},
	}
}

func (n cookiePresenceDecision) Process(c *node.Context) (node.Action, error) {
	return node.BoolOutcome(len(c.Request.Cookies(n.name)) > 0), nil
}
