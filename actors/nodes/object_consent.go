package nodes

import (
	"maps"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// consentCollector is the node that asks for consent to share the user's data with each party
// configured in the realm. A later Create Object or Patch Object node stores the consents.
type consentCollector struct {
	required bool
	message  map[string]string
}

// consentCollectorType returns the Consent Collector node type, which asks the user for consent to
// share data with the third parties configured in the realm.
func consentCollectorType() node.Type {
	return node.Type{
		Name:  "ConsentNode",
		Title: "Consent Collector",
		Help:  describeConsentCollector(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			return consentCollector{
				required: c.Bool("allRequired", "All Required"),
				message:  c.StringMap("message", "Privacy & Consent Message"),
			}, nil
		},
	}
}

func describeConsentCollector() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Asks the user for consent to share data with each party in the realm setting `consents.texts`. " +
			"If that is empty, the user is not asked. " +
			"A later Create Object or Patch Object node stores the user's consents in the attribute `consentedMappings`.",
		Attributes: map[string]string{
			"allRequired": "Prompts again until the user consents to all parties.",
			"message":     "The message shown with each consent request, by locale.",
		},
	}
}

// Process asks for consent to share the user's data with each third party configured in the realm,
// and saves the consents for a later node to store. If all consents are required, it prompts until
// the user gives them all.
func (n consentCollector) Process(c *node.Context) (node.Action, error) {
	var agreed []any
	for i := range c.Asked {
		yes, err := c.Answer(i).Bool(0)
		if err != nil {
			return nil, err
		}
		if yes {
			agreed = append(agreed, map[string]any{"mapping": c.Asked[i].Out("name"), "consentDate": c.Now.UTC().Format("2006-01-02T15:04:05.000Z")})
		}
	}
	if ids := slices.Sorted(maps.Keys(c.Settings.Consents)); len(ids) > 0 && (len(c.Asked) == 0 || n.required && len(agreed) < len(c.Asked)) {
		message := c.Localize(n.message, "May we share your data with them?")
		prompt := node.Ask{}
		for _, id := range ids {
			prompt.Callbacks = append(prompt.Callbacks, callback.NewConsent(id, c.Localize(c.Settings.Consents[id], id), message, n.required))
		}
		return prompt, nil
	}
	if len(agreed) > 0 {
		c.State.PutSharedAttribute("consentedMappings", agreed)
	}
	return node.Goto(node.Next), nil
}
