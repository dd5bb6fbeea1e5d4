package nodes

import (
	"fmt"
	"strings"

	"sojourn/actors/node"
)

// setErrorDetails gives the answer after an error a message and details.
func setErrorDetails() node.Type {
	return details("Error", describeSetErrorDetails(), func(e *node.Ending) (*string, *map[string]string) { return &e.ErrorMessage, &e.ErrorDetails })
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

// setFailureDetails does the same for the answer after failure.
func setFailureDetails() node.Type {
	return details("Failure", describeSetFailureDetails(), func(e *node.Ending) (*string, *map[string]string) { return &e.FailureMessage, &e.FailureDetails })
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

func details(of string, help node.Help, in func(*node.Ending) (message *string, details *map[string]string)) node.Type {
	return node.Type{
		Name:  "Set" + of + "DetailsNode",
		Title: "Set " + of + " Details",
		Help:  help,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			message := c.StringMap(strings.ToLower(of)+"Message", of+" Message")
			details := c.StringMap(strings.ToLower(of)+"Details", of+" Details")
			return node.Func(func(c *node.Context) {
				toMessage, toDetails := in(c.Ending)
				*toMessage = c.Localize(message, *toMessage)
				*toDetails = node.MergeMaps(*toDetails, details)
			}), nil
		},
	}
}

// setSuccessDetails adds fields, and session properties by other names, to the
// answer after success.
func setSuccessDetails() node.Type {
	return node.Type{
		Name:  "SetSuccessDetailsNode",
		Title: "Set Success Details",
		Help:  describeSetSuccessDetails(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			details, properties := c.StringMap("successDetails", "Success Details"), c.StringMap("sessionProperties", "Session Properties")
			for _, key := range []string{"tokenId", "successUrl", "realm"} {
				const fault = "%s: %s is a reserved response field"
				if _, there := details[key]; there {
					return nil, fmt.Errorf(fault, "successDetails", key)
				}
				if _, there := properties[key]; there {
					return nil, fmt.Errorf(fault, "sessionProperties", key)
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

// setSuccessURL notes where to go after a journey that succeeds.
func setSuccessURL() node.Type {
	return setURL("SetSuccessUrlNode", "Success URL", "successUrl", node.KeySuccessURL, describeSetSuccessURL())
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

// setFailureURL notes where to go after one that fails.
func setFailureURL() node.Type {
	return setURL("SetFailureUrlNode", "Failure URL", "failureUrl", node.KeyFailureURL, describeSetFailureURL())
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

func setURL(name, title, property, key string, help node.Help) node.Type {
	return node.Type{
		Name:  name,
		Title: title,
		Help:  help,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			url := c.String(property, title, node.Required)
			return node.Func(func(c *node.Context) { c.State.PutShared(key, url) }), nil
		},
	}
}
