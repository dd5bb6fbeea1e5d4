package nodes

import (
	"errors"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// keySelectedProvider is the state key for the name of the identity provider that the user chose.
const keySelectedProvider = "selectedIdp"

// Outcomes of the Select Identity Provider node.
const (
	outcomeSocialLogin tree.Outcome = "socialAuthentication"
	outcomeLocalLogin  tree.Outcome = realm.LocalLogin
)

// providerChoice is the node that lets the user choose an identity provider or a local login. If
// there is only one option, it does not prompt.
type providerChoice struct {
	offerLocal, linkedOnly bool
	identityAttribute      string
	allowedProviders       []string
}

// providerChoiceType returns the Select Identity Provider node type, which lets the user choose an
// external identity provider or a local login.
func providerChoiceType() node.Type {
	return node.Type{
		Name:            "SelectIdPNode",
		Title:           "Select Identity Provider",
		Help:            describeProviderChoice(),
		Inert:           true,
		Pure:            true,
		SkipPageOutcome: outcomeSocialLogin,
		New: func(c *node.Config) (node.Node, error) {
			n := providerChoice{
				offerLocal: c.Bool("includeLocalAuthentication", "Include local authentication", node.Default(true)),
				linkedOnly: c.Bool("offerOnlyExisting", "Offer only existing providers"),
			}
			c.String("passwordAttribute", "Password attribute", node.Default("password"))
			n.identityAttribute = readIdentityAttribute(c, "mail")
			n.allowedProviders = c.StringList("filteredProviders", "Filter Enabled Providers")
			if c.Outcomes(outcomeSocialLogin); n.offerLocal {
				c.Outcomes(outcomeLocalLogin)
			}
			if n.linkedOnly {
				c.MarkImpure()
			}
			return n, nil
		},
	}
}

// describeProviderChoice returns the reference documentation of the Select Identity Provider node
// type.
func describeProviderChoice() node.Help {
	return node.Help{
		Category: node.CategoryProviders,
		Purpose: "Lets the user choose one of the realm's identity providers, or a local login. " +
			"If there is only one option, the node selects it without prompting. " +
			"If it is the last node of a page, users can choose an identity provider without filling in the page's other fields.",
		Attributes: map[string]string{
			"includeLocalAuthentication": "Offers a local login as well, and adds the outcome `localAuthentication`.",
			"offerOnlyExisting":          "Offers only the identity providers that the user's account is linked to.",
			"passwordAttribute":          node.NoEffect,
			"identityAttribute":          "The attribute used to find the user if `offerOnlyExisting` is true.",
			"filteredProviders":          "The names of the identity providers to offer. If empty, all enabled ones are offered.",
		},
		Outcomes: map[string]string{
			"socialAuthentication": "The user chose an identity provider. Connect this outcome to a Social Provider Handler Node.",
			"localAuthentication":  "The user chose a local login, or there is no identity provider to offer. Requires `includeLocalAuthentication`.",
		},
		Example: []string{"then: {socialAuthentication: Provider, localAuthentication: Ask password}"},
	}
}

// Process lets the user choose an identity provider or a local login, and takes the outcome
// "socialAuthentication" or "localAuthentication". It saves the chosen provider's name in shared
// state. A single option is selected without prompting.
func (n providerChoice) Process(c *node.Context) (node.Action, error) {
	chosen := ""
	if len(c.Answers) > 0 {
		var err error
		if chosen, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
		if n.offerLocal && (chosen == "" || chosen == realm.LocalLogin) { // SDKs submit an empty choice if the user pressed no provider button
			return node.Goto(outcomeLocalLogin), nil
		}
	}
	offered, offerLocal := n.offeredProviders(c)
	switch {
	case offered.FindEnabled(chosen) != nil:
	case len(offered) == 1 && !offerLocal:
		chosen = offered[0].Name
	case len(offered) > 0:
		return node.Ask{Callbacks: []callback.Callback{newProviderChoiceCallback(offered, offerLocal)}}, nil
	case n.offerLocal:
		return node.Goto(outcomeLocalLogin), nil
	default:
		return nil, errors.New(`there is no identity provider to offer: check the realm's with "sojourn providers list"`)
	}
	c.State.PutShared(keySelectedProvider, chosen)
	return node.Goto(outcomeSocialLogin), nil
}

// offeredProviders returns the identity providers that the user may choose, and whether to offer a
// local login as well.
func (n providerChoice) offeredProviders(c *node.Context) (offered realm.IdentityProviders, offerLocal bool) {
	all := c.Settings.IdentityProviders
	offered = slices.DeleteFunc(slices.Clone(all), func(p *realm.IdentityProvider) bool {
		return p.Disabled || len(n.allowedProviders) > 0 && !slices.Contains(n.allowedProviders, p.Name)
	})
	if !n.linkedOnly || len(offered) == 0 {
		return offered, n.offerLocal
	}
	user, _ := findIdentifiedUser(c, n.identityAttribute) // an unknown user is treated like a user with no linked providers
	offered = slices.DeleteFunc(offered, func(p *realm.IdentityProvider) bool {
		return !slices.ContainsFunc(user.Links(), func(link string) bool { return all.FindByLink(link) == p })
	})
	return offered, n.offerLocal && user.HasPassword()
}

// newProviderChoiceCallback returns the callback that shows a button for each offered identity
// provider. If offerLocal is true, it adds the option of a local login.
func newProviderChoiceCallback(offered realm.IdentityProviders, offerLocal bool) callback.Callback {
	var choices []any
	for _, p := range offered {
		uiConfig := map[string]any{"buttonDisplayName": p.DisplayName()}
		for name, value := range p.UIConfig {
			uiConfig[name] = value
		}
		choices = append(choices, map[string]any{"provider": p.Name, "uiConfig": uiConfig})
	}
	if offerLocal {
		choices = append(choices, map[string]any{"provider": realm.LocalLogin})
	}
	return callback.NewProviderChoice(choices)
}
