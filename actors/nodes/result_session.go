package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/node"
	"sojourn/cts/session"
)

// setSessionPropertiesType returns the node type that sets properties and timeouts for the session
// that a successful login creates.
func setSessionPropertiesType() node.Type {
	return node.Type{
		Name:  "SetSessionPropertiesNode",
		Title: "Set Session Properties",
		Help:  describeSetSessionProperties(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			properties := c.StringMap("properties", "Properties")
			maxSession := c.Minutes("maxSessionTime", "Maximum Session Time", node.AtLeast(1))
			maxIdle := c.Minutes("maxIdleTime", "Maximum Idle Time", node.AtLeast(1))
			for name := range properties {
				if session.IsProtectedProperty(name) {
					return nil, fmt.Errorf("properties: %s can be set only by the server", name)
				}
			}
			return node.Func(func(c *node.Context) {
				c.Ending.Properties = node.MergeMaps(c.Ending.Properties, properties)
				c.Ending.MaxSession, c.Ending.MaxIdle = cmp.Or(maxSession, c.Ending.MaxSession), cmp.Or(maxIdle, c.Ending.MaxIdle)
			}), nil
		},
	}
}

func describeSetSessionProperties() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Adds properties to the session that a successful login creates, and can override the session timeouts.",
		Attributes: map[string]string{
			"properties":     "The session properties, by name. Properties that the server sets itself are rejected.",
			"maxSessionTime": "The session's maximum lifetime, in minutes. If omitted, the journey's or realm's value applies.",
			"maxIdleTime":    "The session's idle timeout, in minutes. If omitted, the journey's or realm's value applies.",
		},
		Example: []string{"properties: {department: sales}"},
	}
}

// removeSessionPropertiesType returns the node type that removes session properties set by earlier
// nodes.
func removeSessionPropertiesType() node.Type {
	return node.Type{
		Name:  "RemoveSessionPropertiesNode",
		Title: "Remove Session Properties",
		Help:  describeRemoveSessionProperties(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			names := map[string]string{}
			for _, name := range c.StringList("propertyNames", "Property Names", node.Required) {
				if session.IsProtectedProperty(name) {
					return nil, fmt.Errorf("propertyNames: %s can be changed only by the server", name)
				}
				names[name] = ""
			}
			return node.Func(func(c *node.Context) { c.Ending.Properties = node.MergeMaps(c.Ending.Properties, names) }), nil
		},
	}
}

func describeRemoveSessionProperties() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Removes session properties that earlier nodes have set.",
		Attributes: map[string]string{
			"propertyNames": "The names of the properties to remove. Properties that the server sets itself are rejected.",
		},
		Example: []string{"propertyNames: [department]"},
	}
}

// registerLogoutWebhookType returns the node type that registers a webhook to be called when the
// login's session ends. As in PingAM, the webhook is not looked up until then.
func registerLogoutWebhookType() node.Type {
	return node.Type{
		Name:  "RegisterLogoutWebhookNode",
		Title: "Register Logout Webhook",
		Help:  describeRegisterLogoutWebhook(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			name := c.String("webhookName", "Webhook Name", node.Required)
			if strings.Contains(name, "|") {
				return nil, errors.New("webhookName: must not contain a vertical bar")
			}
			return node.Func(func(c *node.Context) {
				c.Ending.SetProperty(session.PropertyWebhooks, session.AddWebhook(c.Ending.Properties[session.PropertyWebhooks], name))
			}), nil
		},
	}
}

func describeRegisterLogoutWebhook() node.Help {
	return node.Help{
		Category: node.CategoryResults,
		Purpose:  "Registers a webhook that is called when the session from this login ends.",
		Attributes: map[string]string{
			"webhookName": "The name of a webhook in the realm. The name cannot contain a vertical bar. " +
				"The webhook is not looked up until the session ends.",
		},
		Example: []string{"webhookName: logout"},
	}
}
