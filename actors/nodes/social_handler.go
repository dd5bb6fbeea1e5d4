package nodes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// interrupted is the outcome of the second generation for a provider that vouches for nobody. The first ends its journey.
const interrupted tree.Outcome = "SOCIAL_AUTH_INTERRUPTED"

// keyProviderData has what each provider has said, by its name.
const keyProviderData = "socialOAuthData"

// providerHandler has somebody sign in at the provider that was chosen, and finds the account that is linked to who they
// are there. What the provider says becomes attributes by two scripts: its own, and the node's.
type providerHandler struct {
	running

	name, subject         string // attributes
	native, tokens, newer bool
}

func providerHandlerType(name, title string, newer bool) node.Type {
	return node.Type{
		Name:     name,
		Title:    title,
		Help:     describeProviderHandler(newer),
		Refusals: node.Refusals{interrupted: {Reason: node.NoProvider}, noAccount: {Reason: node.NotLinked, Text: "no account is linked to the user's identity at the identity provider"}},
		New: func(c *node.Config) (node.Node, error) {
			id := c.String("script", "Transformation Script")
			n := providerHandler{
				name:   c.String("usernameAttribute", "Username Attribute", node.Default(attributeName), node.Required),
				native: c.String("clientType", "Client Type", node.Default("BROWSER"), node.OneOf("BROWSER", "NATIVE")) == "NATIVE",
				tokens: c.Bool("storeTokens", "Store Tokens"),
				newer:  newer,
			}
			c.Inputs(keyProvider, keyVisit(c.ID), keyProviderData, node.KeyAttributes)
			if c.Outcomes(accountExists, noAccount); newer {
				c.Bool("detectConnectionTimeOut", "Detect Connection Time Out")
				n.subject = c.String("subjectAttribute", "Subject Attribute")
				c.Outcomes(interrupted)
			}
			var err error
			if n.running, err = runningOf(c, id); id == "" || id == realm.Unset {
				stock, _ := script.Stock(script.StockAccount)
				n.script.Program, err = script.NewProgram(stock, nil)
				n.id, n.script.Fault = script.StockAccount, ""
			}
			return n, err
		},
	}
}

func describeProviderHandler(newer bool) node.Help {
	help := describeLegacyProviderHandler()
	if newer {
		help.Purpose = "Logs the user in at the identity provider chosen in a Select Identity Provider node (social login), and finds the linked Sojourn account."
		help.Attributes["detectConnectionTimeOut"] = node.NoEffect
		help.Attributes["subjectAttribute"] = "The claim that identifies the user in account links. If empty, the identity provider's `authenticationIdKey` is used."
		help.Outcomes[string(interrupted)] = "The login at the identity provider failed or was cancelled."
	}
	return help
}

func describeLegacyProviderHandler() node.Help {
	return node.Help{
		Category: node.CategoryProviders,
		Purpose: "Logs the user in at the identity provider chosen in a Select Identity Provider node (social login), and finds the linked Sojourn account. " +
			"If authentication at the identity provider fails or is cancelled, the journey stops. " +
			"To handle a failure at the identity provider within the journey, use Social Provider Handler Node.",
		Attributes: map[string]string{
			"script": "The script that maps the identity provider's normalized profile to user attributes. " +
				"If empty, a built-in mapping is used. " + scriptReferenceHelp,
			"usernameAttribute": "The mapped attribute that becomes the username of a new account.",
			"clientType": "`BROWSER` redirects the browser to the identity provider. " +
				"With `NATIVE`, a mobile app logs in with the identity provider's SDK and submits the resulting token.",
			"storeTokens": "Stores the identity provider's tokens in transient state, for later scripts.",
		},
		Outcomes: map[string]string{
			"ACCOUNT_EXISTS": "An account is linked to the user's identity at the identity provider.",
			"NO_ACCOUNT": "No account is linked. " +
				"Create a linked account with Create Object or Provision Dynamic Account, or link an existing account with Patch Object.",
		},
	}
}

func (n providerHandler) Process(c *node.Context) (node.Action, error) {
	name := c.State.GetString(keyProvider)
	if name == "" {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, keyProvider)
	}
	p := c.Settings.IdentityProviders.FindEnabled(name)
	if p == nil {
		return nil, fmt.Errorf("the identity provider %.130q does not exist in the realm, or is disabled", name)
	}
	ask, vouched, err := visit(c, p, n.native)
	if refusal, is := errors.AsType[node.Refusal](err); is && n.newer {
		c.Reason = refusal.Text
		return node.Goto(interrupted), nil
	}
	if ask != nil || err != nil {
		return ask, err
	}
	attributes, err := n.attributes(c, p, &vouched)
	if err != nil {
		return nil, err
	}
	link := p.LinkID(cmp.Or(firstText(vouched.Raw[n.subject]), vouched.Subject))
	if other := c.Settings.IdentityProviders.FindByLink(link); other != p {
		return nil, fmt.Errorf("account links of identity provider %q conflict with those of %q: rename one of them", p.Name, other.Name)
	}
	found, err := linkedTo(c, link)
	if err != nil {
		return nil, err
	}
	n.remember(c, p, vouched)
	return n.leave(c, found, link, attributes)
}

// attributes are what the scripts make of a profile.
func (n providerHandler) attributes(c *node.Context, p *realm.IdentityProvider, v *node.FederatedIdentity) (map[string]any, error) {
	if p.TransformScript != "" {
		var err error
		own := running{script: node.Do(c, node.FindScript{ID: p.TransformScript}), id: p.TransformScript}
		if v.Profile, err = own.transform(c, p, v); err != nil {
			return nil, fmt.Errorf("identity provider %q: %w", p.Name, err)
		}
	}
	return n.transform(c, p, v)
}

// transform runs a script for a profile, and returns the object that it ends with.
func (n running) transform(c *node.Context, p *realm.IdentityProvider, v *node.FederatedIdentity) (made map[string]any, err error) {
	ran, err := n.run(c, func(w *script.World) {
		w.Profile = &script.Profile{Provider: p.Name, Raw: v.Raw, Normalized: v.Profile}
	})
	switch {
	case err != nil:
		return nil, err
	case ran.Fault != nil:
		return nil, ran.Fault
	case json.Unmarshal(ran.Result.Config, &made) != nil:
		return nil, n.fault("the script must end with an object")
	}
	c.State.Shared, c.State.Transient, c.State.Secure = ran.Result.Shared, ran.Result.Transient, ran.Result.Secure
	return made, nil
}

// remember leaves what the provider has said to later nodes and scripts.
func (n providerHandler) remember(c *node.Context, p *realm.IdentityProvider, v node.FederatedIdentity) {
	all := map[string]any{}
	before, _ := c.State.Get(keyProviderData).(map[string]any)
	maps.Copy(all, before)
	all[p.Name] = map[string]any{"rawProfile": v.Raw, "normalizedProfile": v.Profile}
	c.State.PutTransient(keyProviderData, all)
	for _, name := range slices.Sorted(maps.Keys(v.Tokens)) {
		if n.tokens {
			c.State.PutTransient(name, v.Tokens[name])
		}
	}
}

// leave puts the attributes where nodes for managed objects find them. Who has an account keeps its name, and a script gives
// nobody a link. What a provider does not tell removes nothing.
func (n providerHandler) leave(c *node.Context, found node.UserResult, link string, attributes map[string]any) (node.Action, error) {
	name := cmp.Or(firstText(c.State.Attribute(n.name)), firstText(attributes[n.name]))
	known := found.OK || c.Ending.User != ""
	for _, attribute := range slices.Sorted(maps.Keys(attributes)) {
		value := attributes[attribute]
		if attribute != n.name && !identity.IsLinkAttribute(attribute) && (!known || !isName(attribute)) && len(texts(value)) > 0 {
			c.State.PutTransientAttribute(attribute, value)
		}
	}
	if found.OK {
		if own := firstOf(found.Identity, n.name); own != "" {
			c.State.PutSharedAttribute(n.name, own)
		}
		return signedInElsewhere(c, found)
	}
	if !known && name != "" {
		c.State.PutSharedAttribute(n.name, name)
		c.State.PutShared(node.KeyUsername, name)
	}
	c.State.PutTransient(keyLink, link)
	c.State.PutTransientAttribute(identity.AttributeLinks, []any{link})
	return node.Goto(noAccount), nil
}
