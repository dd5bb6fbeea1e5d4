package nodes

import (
	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// attributeCollector is the node that prompts for several profile attributes in one form. Fields
// are prefilled with values collected earlier, or else from the stored profile. The profile is used
// only if a node has identified the user, so that entering a username does not reveal profile data.
//
// As in PingAM, hidden and secret attributes are skipped. Other nodes, such as Platform Password,
// prompt for secrets.
type attributeCollector struct {
	attributes         []schemaAttribute
	policies           []policySet
	required, validate bool
}

// attributeCollectorType returns the Attribute Collector node type, which prompts for several
// profile attributes in one form.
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
			declareFreeValues(c, names)
			for _, name := range names {
				if !isUserEditable(name) {
					continue
				}
				a := lookupSchemaAttribute(name)
				n.attributes = append(n.attributes, a)
				n.policies = append(n.policies, a.validationPolicies(n.required, n.validate))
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

// Process prompts for the configured profile attributes until all values are valid, saves them in
// shared state and continues. The form is prefilled with values collected earlier, or else from the
// profile of an identified user.
func (n attributeCollector) Process(c *node.Context) (node.Action, error) {
	if len(n.attributes) == 0 {
		return node.Goto(node.Next), nil
	}
	if len(c.Answers) > 0 {
		return n.collectAnswers(c)
	}
	var found node.UserResult
	if c.Ending.User != "" {
		found = node.Do(c, node.Lookup{User: c.Ending.User})
	}
	values := make([]any, len(n.attributes))
	for i, a := range n.attributes {
		values[i] = c.State.Attribute(a.Name)
		if stored := userAttributeValues(found.Identity, a.Name); values[i] == nil && found.OK && len(stored) > 0 {
			values[i] = stored[0]
		}
	}
	return n.buildPrompt(values, nil), nil
}

// collectAnswers validates the submitted attribute values and saves them in shared state. It
// prompts again if a value violates a policy, or if the client requested validation only.
func (n attributeCollector) collectAnswers(c *node.Context) (node.Action, error) {
	values, violations := make([]any, len(n.attributes)), make([][]string, len(n.attributes))
	promptAgain := false
	for i, a := range n.attributes {
		if a.IsBool {
			checked, err := c.Answer(i).Bool(0)
			if err != nil {
				return nil, err
			}
			values[i] = checked
		} else {
			value, err := c.Answer(i).Text(0)
			if err != nil {
				return nil, err
			}
			values[i], violations[i] = value, n.policies[i].Violations(value)
		}
		validateOnly, err := c.Answer(i).Bool(1)
		if err != nil {
			return nil, err
		}
		promptAgain = promptAgain || validateOnly || len(violations[i]) > 0
	}
	if promptAgain {
		return n.buildPrompt(values, violations), nil
	}
	for i, a := range n.attributes {
		c.State.PutSharedAttribute(a.Name, values[i])
	}
	return node.Goto(node.Next), nil
}

// buildPrompt returns a form with one field per attribute, prefilled with values. violations lists
// the failed policies of each attribute, and may be nil.
func (n attributeCollector) buildPrompt(values []any, violations [][]string) node.Ask {
	callbacks := make([]callback.Callback, len(n.attributes))
	for i, a := range n.attributes {
		var attributeViolations []string
		if violations != nil {
			attributeViolations = violations[i]
		}
		description := n.policies[i].Description
		if a.IsBool {
			callbacks[i] = callback.NewBooleanAttribute(a.Name, a.Title, firstString(values[i]) == "true", n.required, description, attributeViolations)
		} else {
			callbacks[i] = callback.NewStringAttribute(a.Name, a.Title, firstString(values[i]), n.required, description, attributeViolations)
		}
	}
	return node.Ask{Callbacks: callbacks}
}
