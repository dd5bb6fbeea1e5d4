package nodes

import (
	"errors"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// keyProvider names the identity provider that somebody has chosen.
const keyProvider = "selectedIdp"

// Outcomes of a Select Identity Provider.
const (
	elsewhere tree.Outcome = "socialAuthentication"
	here      tree.Outcome = realm.LocalLogin
)

// providerChoice asks where somebody signs in. With one way alone it does not ask.
type providerChoice struct {
	local, linked bool
	attribute     string
	only          []string
}

func providerChoiceType() node.Type {
	return node.Type{
		Name:            "SelectIdPNode",
		Title:           "Select Identity Provider",
		Help:            describeProviderChoice(),
		Pure:            true,
		SkipPageOutcome: elsewhere,
		New: func(c *node.Config) (node.Node, error) {
			n := providerChoice{
				local:  c.Bool("includeLocalAuthentication", "Include local authentication", node.Default(true)),
				linked: c.Bool("offerOnlyExisting", "Offer only existing providers"),
			}
			c.String("passwordAttribute", "Password attribute", node.Default("password"))
			n.attribute = identityAttribute(c, "mail")
			n.only = c.StringList("filteredProviders", "Filter Enabled Providers")
			if c.Outcomes(elsewhere); n.local {
				c.Outcomes(here)
			}
			if n.linked {
				c.MarkImpure()
			}
			return n, nil
		},
	}
}

func describeProviderChoice() node.Help {
	return node.Help{
		Category: node.CategoryProviders,
		Purpose: "Lets the user choose one of the realm's identity providers, or a local login. " +
			"If the user has only one option to choose from, the node selects that option without prompting. " +
			"If Select Identity Provider is the last node of a page, users can choose an identity provider without filling in the page's other fields.",
		Attributes: map[string]string{
			"includeLocalAuthentication": "Offers a local login as well, and adds the outcome `localAuthentication`.",
			"offerOnlyExisting":          "Offers only the identity providers that the user's account is linked to.",
			"passwordAttribute":          node.NoEffect,
			"identityAttribute":          "The attribute used to find the user if `offerOnlyExisting` is true.",
			"filteredProviders":          "The names of the identity providers to offer. If empty, all enabled identity providers are offered.",
		},
		Outcomes: map[string]string{
			"socialAuthentication": "The user chose an identity provider. Connect this outcome to a Social Provider Handler Node.",
			"localAuthentication":  "The user chose a local login, or there is no identity provider to offer. Requires `includeLocalAuthentication`.",
		},
		Example: []string{"then: {socialAuthentication: Provider, localAuthentication: Ask password}"},
	}
}

func (n providerChoice) Process(c *node.Context) (node.Action, error) {
	chosen := ""
	if len(c.Answers) > 0 {
		var err error
		if chosen, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
		if n.local && (chosen == "" || chosen == realm.LocalLogin) { // SDKs leave it empty where nobody has pressed a button
			return node.Goto(here), nil
		}
	}
	offered, local := n.offered(c)
	switch {
	case offered.FindEnabled(chosen) != nil:
	case len(offered) == 1 && !local:
		chosen = offered[0].Name
	case len(offered) > 0:
		return node.Ask{Callbacks: []callback.Callback{choiceOf(offered, local)}}, nil
	case n.local:
		return node.Goto(here), nil
	default:
		return nil, errors.New(`there is no identity provider to offer: check the realm's with "sojourn providers list"`)
	}
	c.State.PutShared(keyProvider, chosen)
	return node.Goto(elsewhere), nil
}

// offered are the providers that somebody may choose, and whether a login here is among the ways.
func (n providerChoice) offered(c *node.Context) (offered realm.IdentityProviders, local bool) {
	all := c.Settings.IdentityProviders
	offered = slices.DeleteFunc(slices.Clone(all), func(p *realm.IdentityProvider) bool {
		return p.Disabled || len(n.only) > 0 && !slices.Contains(n.only, p.Name)
	})
	if !n.linked || len(offered) == 0 {
		return offered, n.local
	}
	who, _ := findIdentified(c, n.attribute) // nobody has no links
	offered = slices.DeleteFunc(offered, func(p *realm.IdentityProvider) bool {
		return !slices.ContainsFunc(who.Links(), func(link string) bool { return all.FindByLink(link) == p })
	})
	return offered, n.local && who.HasPassword()
}

func choiceOf(offered realm.IdentityProviders, local bool) callback.Callback {
	var all []any
	for _, p := range offered {
		look := map[string]any{"buttonDisplayName": p.DisplayName()}
		for name, value := range p.UIConfig {
			look[name] = value
		}
		all = append(all, map[string]any{"provider": p.Name, "uiConfig": look})
	}
	if local {
		all = append(all, map[string]any{"provider": realm.LocalLogin})
	}
	return callback.NewProviderChoice(all)
}
