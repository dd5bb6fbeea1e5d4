package nodes

import (
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
)

type usernameCollector struct{}

// usernameCollectorType returns the Username Collector node type, which prompts for a username and
// saves it for later nodes.
func usernameCollectorType() node.Type {
	return node.Type{
		Name:  "UsernameCollectorNode",
		Title: "Username Collector",
		Help:  describeUsernameCollector(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.StringList("autocompleteValues", "Autocomplete Values")
			c.Always(fact.AnyUser, fact.Sets(node.KeyUsername), fact.Replaces(attributeUserName))
			return usernameCollector{}, nil
		},
	}
}

func describeUsernameCollector() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose:  "Prompts for a username and stores it in shared state as `username`.",
		Attributes: map[string]string{
			"autocompleteValues": node.NoEffect,
		},
	}
}

// Process prompts until the user enters a username, saves it in shared state and continues.
func (usernameCollector) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		name, err := c.Answers[0].Text(0)
		if err != nil {
			return nil, err
		}
		if name != "" {
			enterUsername(c, name)
			return node.Goto(node.Next), nil
		}
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewName("User Name", "")}}, nil
}

// enterUsername stores a username that the client has sent.
func enterUsername(c *node.Context, name string) {
	c.State.PutShared(node.KeyUsername, name)
	c.NameEntered = true
	if c.State.Attribute(attributeUserName) != nil { // overwrite an earlier userName attribute, or lookups would find the previous user
		c.State.PutSharedAttribute(attributeUserName, name)
	}
}

// validatedUsername is the Platform Username node, which prompts for a username and collects it as
// a profile attribute. If validate is set, it accepts only an unused name that meets the username
// policies.
type validatedUsername struct {
	attribute         string
	validate, prefill bool
	policies          policySet
}

// validatedUsernameType returns the Platform Username node type, which prompts for a username and
// can check that it is valid and unused.
func validatedUsernameType() node.Type {
	return node.Type{
		Name:  "ValidatedUsernameNode",
		Title: "Platform Username",
		Help:  describeValidatedUsername(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			n := validatedUsername{
				validate:  c.Bool("validateInput", "Validate Username"),
				attribute: c.String("usernameAttribute", "Username Attribute", node.Default("userName")),
			}
			c.StringList("autocompleteValues", "Autocomplete Values")
			if n.prefill = c.Bool("prepopulate", "Prepopulate"); n.prefill {
				c.Inputs(node.KeyUsername)
			}
			n.policies = usernamePolicies(n.attribute)
			if n.validate {
				c.Always(fact.AnyUser, fact.Sets(node.KeyUsername), fact.Sets(n.attribute))
			} else {
				c.Always(fact.UnlessEmpty, fact.AnyUser, fact.Sets(node.KeyUsername), fact.Sets(n.attribute))
			}
			return n, nil
		},
	}
}

// describeValidatedUsername returns the reference documentation of the Platform Username node type.
func describeValidatedUsername() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose:  "Prompts for a username, either for a login or for a new account that a Create Object node creates.",
		Attributes: map[string]string{
			"validateInput": "Prompts again until the username is not in use, has 1 to 255 characters and contains no `/`. " +
				"Enable it for registration only.",
			"usernameAttribute":  "The object attribute under which the username is collected.",
			"autocompleteValues": node.NoEffect,
			"prepopulate":        "Prefills the field with `username` from shared state.",
		},
	}
}

// Process prompts for a username, saves it in shared state and continues. If validation is enabled,
// it prompts again when the name violates a policy or is in use, or when the client requests only
// validation.
func (n validatedUsername) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		name := ""
		if n.prefill {
			name = c.State.GetString(node.KeyUsername)
		}
		return n.buildPrompt(name, nil), nil
	}
	name, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	if !n.validate {
		return n.acceptUsername(c, name), nil
	}
	validateOnly, err := c.Answer(0).Bool(1)
	if err != nil {
		return nil, err
	}
	if violations := n.policies.Violations(name); len(violations) > 0 {
		return n.buildPrompt(name, violations), nil
	}
	switch existing := node.Do(c, node.Lookup{User: name}); {
	case existing.OK:
		return n.buildPrompt(name, []string{usernameTakenViolation()}), nil
	case validateOnly:
		return n.buildPrompt(name, nil), nil
	}
	return n.acceptUsername(c, name), nil
}

// buildPrompt returns the username prompt, prefilled with name. If validation is enabled, the
// prompt includes the username policies and the violations of the previous attempt.
func (n validatedUsername) buildPrompt(name string, violations []string) node.Ask {
	if n.validate {
		return node.Ask{Callbacks: []callback.Callback{
			callback.NewCreateUsername("Username", name, n.policies.Description, violations),
		}}
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewName("User Name", name)}}
}

// acceptUsername stores name in the login state and continues to the next node. An empty name,
// which is possible only without validation, leaves the state unchanged.
func (n validatedUsername) acceptUsername(c *node.Context, name string) node.Action {
	if name != "" {
		c.State.PutSharedAttribute(n.attribute, name)
		c.State.PutShared(node.KeyUsername, name)
		c.NameEntered = true
	}
	return node.Goto(node.Next)
}
