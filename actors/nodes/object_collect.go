package nodes

import (
	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// attributeCollector asks for attributes of a managed object, all at once. What was
// collected before stands in the fields, else what is stored: but only of a user whom a
// node has identified, as a name alone must not tell whose it is. What is not shown is left out, as
// by AM: other nodes ask for secrets, such as Platform Password.
type attributeCollector struct {
	attributes         []schemaAttribute
	policies           []policySet
	required, validate bool
}

func attributeCollectorType() node.Type {
	return node.Type{
		Name:  "AttributeCollectorNode",
		Title: "Attribute Collector",
		Help:  describeAttributeCollector(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyAttributes)
			names := c.StringList("attributesToCollect", "Attributes to Collect", node.Required)
			n := attributeCollector{
				required: c.Bool("required", "All Attributes Required"),
				validate: c.Bool("validateInputs", "Validate Inputs"),
			}
			c.String("identityAttribute", "Identity Attribute", node.Default("userName"))
			for _, name := range names {
				if !isShown(name) {
					continue
				}
				a := attributeOf(name)
				n.attributes = append(n.attributes, a)
				n.policies = append(n.policies, a.policies(n.required, n.validate))
			}
			return n, nil
		},
	}
}

func describeAttributeCollector() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Prompts for profile attributes, which a later Create Object or Patch Object node stores. " +
			"If an earlier node has identified the user, the form is prefilled from the user's profile.",
		Attributes: map[string]string{
			"attributesToCollect": "The attributes to prompt for. Write nested attributes as a path, such as `preferences/updates`. " +
				"`preferences/updates` and `preferences/marketing` are checkboxes, and all other attributes are strings. " +
				"Passwords, roles and other protected attributes are skipped.",
			"required":          "Requires a value in every text field.",
			"validateInputs":    "Checks that `mail` is a valid email address, and sends the validation rules to the client.",
			"identityAttribute": node.NoEffect,
		},
		Example: []string{"attributesToCollect: [givenName, sn, mail]", "required: true"},
	}
}

func (n attributeCollector) Process(c *node.Context) (node.Action, error) {
	if len(n.attributes) == 0 {
		return node.Goto(node.Next), nil
	}
	if len(c.Answers) > 0 {
		return n.read(c)
	}
	var found node.UserResult
	if c.Ending.User != "" {
		found = node.Do(c, node.Lookup{User: c.Ending.User})
	}
	values := make([]any, len(n.attributes))
	for i, a := range n.attributes {
		values[i] = c.State.Attribute(a.Name)
		if stored := valuesOf(found.Identity, a.Name); values[i] == nil && found.OK && len(stored) > 0 {
			values[i] = stored[0]
		}
	}
	return n.ask(values, nil), nil
}

// read takes the answers if all of them are as they must be, and asks again if not.
func (n attributeCollector) read(c *node.Context) (node.Action, error) {
	values, failed := make([]any, len(n.attributes)), make([][]string, len(n.attributes))
	again := false
	for i, a := range n.attributes {
		if a.Flag {
			flag, err := c.Answer(i).Bool(0)
			if err != nil {
				return nil, err
			}
			values[i] = flag
		} else {
			text, err := c.Answer(i).Text(0)
			if err != nil {
				return nil, err
			}
			values[i], failed[i] = text, n.policies[i].Failed(text)
		}
		validateOnly, err := c.Answer(i).Bool(1)
		if err != nil {
			return nil, err
		}
		again = again || validateOnly || len(failed[i]) > 0
	}
	if again {
		return n.ask(values, failed), nil
	}
	for i, a := range n.attributes {
		c.State.PutSharedAttribute(a.Name, values[i])
	}
	return node.Goto(node.Next), nil
}

func (n attributeCollector) ask(values []any, failed [][]string) node.Ask {
	callbacks := make([]callback.Callback, len(n.attributes))
	for i, a := range n.attributes {
		var faults []string
		if failed != nil {
			faults = failed[i]
		}
		told := n.policies[i].Description
		if a.Flag {
			callbacks[i] = callback.NewBooleanAttribute(a.Name, a.Title, firstText(values[i]) == "true", n.required, told, faults)
		} else {
			callbacks[i] = callback.NewStringAttribute(a.Name, a.Title, firstText(values[i]), n.required, told, faults)
		}
	}
	return node.Ask{Callbacks: callbacks}
}
