package nodes

import (
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/node"
	"sojourn/cts/session"
)

// setErrorDetailsType returns the node type that sets the message and details of the response to a
// login that ends with an error.
func setErrorDetailsType() node.Type {
	return newDetailsType("Error", describeSetErrorDetails(), func(e *node.Ending) (*string, *map[string]string) { return &e.ErrorMessage, &e.ErrorDetails })
}

func describeSetErrorDetails() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Sets the message and additional details that the client receives if the login ends with an error.",
		Attributes: map[string]string{
			"errorMessage": "The error message, by locale.",
			"errorDetails": "Keys and values to add to the details of the error response.",
		},
		Example: []string{"errorMessage: {en: Sign-in is unavailable. Try again later.}"},
	}
}

// setFailureDetailsType returns the node type that sets the message and details of the response to
// a failed login.
func setFailureDetailsType() node.Type {
	return newDetailsType("Failure", describeSetFailureDetails(), func(e *node.Ending) (*string, *map[string]string) { return &e.FailureMessage, &e.FailureDetails })
}

func describeSetFailureDetails() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Sets the message and additional details that the client receives if the login ends in failure.",
		Attributes: map[string]string{
			"failureMessage": "The failure message, by locale.",
			"failureDetails": "Keys and values to add to the details of the failure response.",
		},
		Example: []string{"failureMessage: {en: Only staff can sign in here.}", "then: failure"},
	}
}

// newDetailsType builds the Set Error Details or Set Failure Details node type; kind is "Error" or
// "Failure". selectFields returns the fields of the login result in which the node stores its
// message and details.
func newDetailsType(kind string, help node.Help, selectFields func(*node.Ending) (message *string, details *map[string]string)) node.Type {
	return node.Type{
		Name:  "Set" + kind + "DetailsNode",
		Title: "Set " + kind + " Details",
		Help:  help,
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			message := c.StringMap(strings.ToLower(kind)+"Message", kind+" Message")
			details := c.StringMap(strings.ToLower(kind)+"Details", kind+" Details")
			return node.Func(func(c *node.Context) {
				toMessage, toDetails := selectFields(c.Ending)
				*toMessage = c.Localize(message, *toMessage)
				*toDetails = node.MergeMaps(*toDetails, details)
			}), nil
		},
	}
}

// setSuccessDetailsType returns the node type that adds fields to the response to a successful
// login. A field holds either a fixed value or a session property.
func setSuccessDetailsType() node.Type {
	return node.Type{
		Name:  "SetSuccessDetailsNode",
		Title: "Set Success Details",
		Help:  describeSetSuccessDetails(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			details, properties := c.StringMap("successDetails", "Success Details"), c.StringMap("sessionProperties", "Session Properties")
			for _, key := range []string{"tokenId", "successUrl", "realm"} {
				const errFormat = "%s: %s is a reserved response field"
				if _, ok := details[key]; ok {
					return nil, fmt.Errorf(errFormat, "successDetails", key)
				}
				if _, ok := properties[key]; ok {
					return nil, fmt.Errorf(errFormat, "sessionProperties", key)
				}
			}
			return node.Func(func(c *node.Context) {
				c.Ending.SuccessDetails = node.MergeMaps(c.Ending.SuccessDetails, details)
				c.Ending.SuccessProperties = node.MergeMaps(c.Ending.SuccessProperties, properties)
			}), nil
		},
	}
}

func describeSetSuccessDetails() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Adds fields to the JSON response of a successful login. You cannot add response fields named `tokenId`, `successUrl` or `realm`.",
		Attributes: map[string]string{
			"successDetails":    "The fields to add, with fixed values.",
			"sessionProperties": "The fields to add from the session. Each key is a field name, and each value is the name of a session property.",
		},
		Example: []string{"successDetails: {portal: staff}"},
	}
}

// setSuccessURLType returns the node type that sets the redirect URL for a successful login.
func setSuccessURLType() node.Type {
	return newRedirectURLType("SetSuccessUrlNode", "Success URL", "successUrl", node.KeySuccessURL, describeSetSuccessURL())
}

func describeSetSuccessURL() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Sets the URL that the user is redirected to after a successful login.",
		Attributes: map[string]string{
			"successUrl": "The URL to redirect to.",
		},
		Example: []string{"successUrl: https://app.example.com/"},
	}
}

// setFailureURLType returns the node type that sets the redirect URL for a failed login.
func setFailureURLType() node.Type {
	return newRedirectURLType("SetFailureUrlNode", "Failure URL", "failureUrl", node.KeyFailureURL, describeSetFailureURL())
}

func describeSetFailureURL() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Sets the URL that the user is redirected to after a failed login.",
		Attributes: map[string]string{
			"failureUrl": "The URL to redirect to.",
		},
		Example: []string{"failureUrl: https://app.example.com/help", "then: failure"},
	}
}

// newRedirectURLType builds a node type that copies the URL from its configuration attribute into
// shared state under stateKey.
func newRedirectURLType(name, title, attribute, stateKey string, help node.Help) node.Type {
	return node.Type{
		Name:  name,
		Title: title,
		Help:  help,
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			url := c.String(attribute, title, node.Required)
			return node.Func(func(c *node.Context) { c.State.PutShared(stateKey, url) }), nil
		},
	}
}

// setLogoutDetailsType returns the node type that adds fields to the response to a logout. The
// fields are stored in the session until then.
func setLogoutDetailsType() node.Type {
	return node.Type{
		Name:  "SetLogoutDetailsNode",
		Title: "Set Logout Details",
		Help: node.Help{
			Category: node.CategoryResults,
			Purpose: "Adds fields to the JSON response of `sessions?_action=logout` for the session from this login. " +
				"A field named `goto` also sets where the logout page redirects to, if the realm allows that URL and the request names no other. " +
				"OpenID Connect logout does not use the fields.",
			Attributes: map[string]string{"logoutDetails": "The fields to add, with fixed values. You cannot add a field named `result`."},
			Example:    []string{"logoutDetails: {goto: https://www.example.com/}"},
		},
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			properties := map[string]string{}
			for name, value := range c.StringMap("logoutDetails", "Logout Details") {
				if name == "result" {
					return nil, errors.New("logoutDetails: result is a reserved response field")
				}
				properties[session.PropertyLogoutPrefix+name] = value
			}
			return node.Func(func(c *node.Context) { c.Ending.Properties = node.MergeMaps(c.Ending.Properties, properties) }), nil
		},
	}
}
