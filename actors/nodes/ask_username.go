package nodes

import (
	"sojourn/actors/callback"
	"sojourn/actors/node"
)

type usernameCollector struct{}

func usernameCollectorType() node.Type {
	return node.Type{
		Name:  "UsernameCollectorNode",
		Title: "Username Collector",
		Help:  describeUsernameCollector(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.StringList("autocompleteValues", "Autocomplete Values")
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

func (usernameCollector) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		name, err := c.Answers[0].Text(0)
		if err != nil {
			return nil, err
		}
		if name != "" {
			c.State.PutShared(node.KeyUsername, name)
			if c.State.Attribute(attributeName) != nil { // of who was named before, and who else would be found by it
				c.State.PutSharedAttribute(attributeName, name)
			}
			return node.Goto(node.Next), nil
		}
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewName("User Name", "")}}, nil
}

// validatedUsername asks for a user name as a managed object's attribute. With
// validation it takes only a name that meets the policies and that nobody has.
type validatedUsername struct {
	attribute         string
	validate, prefill bool
	policies          policySet
}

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
			return n, nil
		},
	}
}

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

func (n validatedUsername) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		name := ""
		if n.prefill {
			name = c.State.GetString(node.KeyUsername)
		}
		return n.ask(name, nil), nil
	}
	name, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	if !n.validate {
		return n.accept(c, name), nil
	}
	validateOnly, err := c.Answer(0).Bool(1)
	if err != nil {
		return nil, err
	}
	if failed := n.policies.Failed(name); len(failed) > 0 {
		return n.ask(name, failed), nil
	}
	switch taken := node.Do(c, node.Lookup{User: name}); {
	case taken.OK:
		return n.ask(name, []string{nameTaken()}), nil
	case validateOnly:
		return n.ask(name, nil), nil
	}
	return n.accept(c, name), nil
}

func (n validatedUsername) ask(name string, failed []string) node.Ask {
	if n.validate {
		return node.Ask{Callbacks: []callback.Callback{
			callback.NewCreateUsername("Username", name, n.policies.Description, failed),
		}}
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewName("User Name", name)}}
}

// accept goes on with a name. Without validation an empty one changes nothing.
func (n validatedUsername) accept(c *node.Context, name string) node.Action {
	if name != "" {
		c.State.PutSharedAttribute(n.attribute, name)
		c.State.PutShared(node.KeyUsername, name)
	}
	return node.Goto(node.Next)
}
