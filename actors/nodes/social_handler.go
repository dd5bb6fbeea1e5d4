package nodes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// outcomeInterrupted is the outcome of the V2 Social Provider Handler node if authentication at the
// identity provider fails. The legacy node ends the login instead.
const outcomeInterrupted tree.Outcome = "SOCIAL_AUTH_INTERRUPTED"

// keyProviderData is the state key for the profiles that identity providers have returned, by
// provider name.
const keyProviderData = "socialOAuthData"

// providerHandler is the node that authenticates the user at the chosen identity provider and finds
// the linked account. Two scripts map the provider's claims to user attributes: first the
// provider's, then the node's.
type providerHandler struct {
	scriptRunner

	usernameAttribute, subjectClaim string // the mapped attribute that becomes the username, and the claim that identifies the user
	nativeClient, storeTokens, isV2 bool
}

// providerHandlerType returns a Social Provider Handler node type. isV2 selects the current
// version, which has an outcome for a failed login at the identity provider.
func providerHandlerType(name, title string, isV2 bool) node.Type {
	return node.Type{
		Name:     name,
		Title:    title,
		Help:     describeProviderHandler(isV2),
		Refusals: node.Refusals{outcomeInterrupted: {Reason: node.NoProvider}, noAccount: {Reason: node.NotLinked, Text: "no account is linked to the user's identity at the identity provider"}},
		New: func(c *node.Config) (node.Node, error) {
			id := c.String("script", "Transformation Script")
			n := providerHandler{
				usernameAttribute: c.String("usernameAttribute", "Username Attribute", node.Default(attributeUserName), node.Required),
				nativeClient:      c.String("clientType", "Client Type", node.Default("BROWSER"), node.OneOf("BROWSER", "NATIVE")) == "NATIVE",
				storeTokens:       c.Bool("storeTokens", "Store Tokens"),
				isV2:              isV2,
			}
			c.Inputs(keySelectedProvider, oauthSeedKey(c.ID), keyProviderData, node.KeyAttributes)
			if c.Outcomes(accountExists, noAccount); isV2 {
				c.Bool("detectConnectionTimeOut", "Detect Connection Time Out")
				n.subjectClaim = c.String("subjectAttribute", "Subject Attribute")
				c.Outcomes(outcomeInterrupted)
			}
			n.declareFacts(c)
			var err error
			if n.scriptRunner, err = newScriptRunner(c, id); id == "" || id == realm.Unset {
				defaultScript, _ := script.Builtin(script.DefaultAccountScriptID)
				n.script.Program, err = script.NewProgram(defaultScript, nil)
				n.scriptID, n.script.Fault = script.DefaultAccountScriptID, ""
			}
			return n, err
		},
	}
}

// describeProviderHandler returns the reference documentation of the Social Provider Handler node:
// the current version if isV2 is true, and otherwise the legacy one.
func describeProviderHandler(isV2 bool) node.Help {
	help := describeLegacyProviderHandler()
	if isV2 {
		help.Purpose = "Logs the user in at the identity provider chosen in a Select Identity Provider node (social login), and finds the linked Sojourn account."
		help.Attributes["detectConnectionTimeOut"] = node.NoEffect
		help.Attributes["subjectAttribute"] = "The claim that identifies the user in account links. If empty, the identity provider's `authenticationIdKey` is used."
		help.Outcomes[string(outcomeInterrupted)] = "The login at the identity provider failed or was cancelled."
	}
	return help
}

func describeLegacyProviderHandler() node.Help {
	return node.Help{
		Category: node.CategoryProviders,
		Purpose: "Logs the user in at the identity provider chosen in a Select Identity Provider node (social login), and finds the linked Sojourn account. " +
			"If authentication there fails or is cancelled, the journey stops. " +
			"To handle such a failure within the journey, use Social Provider Handler Node.",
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

// Process authenticates the user at the identity provider chosen earlier, maps the provider's
// claims to user attributes, and looks up the linked account. The outcome is ACCOUNT_EXISTS or
// NO_ACCOUNT. If authentication at the provider fails, the current node version takes
// SOCIAL_AUTH_INTERRUPTED and the legacy version ends the login.
func (n providerHandler) Process(c *node.Context) (node.Action, error) {
	name := c.State.GetString(keySelectedProvider)
	if name == "" {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, keySelectedProvider)
	}
	provider := c.Settings.IdentityProviders.FindEnabled(name)
	if provider == nil {
		return nil, fmt.Errorf("the identity provider %.130q does not exist in the realm, or is disabled", name)
	}
	prompt, federated, err := authenticateAtProvider(c, provider, n.nativeClient)
	refusal, refused := errors.AsType[node.Refusal](err)
	switch {
	case refusal.Reason == node.NotAllowed:
		if _, linked, err := n.findAccount(c, provider, federated); err == nil {
			storeProviderGroups(c, provider, linked, nil) // the user may still have other ways to log in
		}
		return nil, refusal
	case refused && n.isV2:
		c.Reason = refusal.Text
		return node.Goto(outcomeInterrupted), nil
	case prompt != nil || err != nil:
		return prompt, err
	}
	return n.acceptIdentity(c, provider, federated)
}

// acceptIdentity continues the login of a user whom the identity provider has authenticated. It
// maps the claims, finds the linked account, and synchronizes the groups and the profile.
func (n providerHandler) acceptIdentity(c *node.Context, provider *realm.IdentityProvider, federated node.FederatedIdentity) (node.Action, error) {
	verifiedEmail, _ := federated.Profile["email"].(string) // read before a script can replace it
	attributes, err := n.mapProfile(c, provider, &federated)
	if err != nil {
		return nil, err
	}
	link, linked, err := n.findAccount(c, provider, federated)
	if err != nil {
		return nil, err
	}
	groups, err := grantGroups(c, provider, link, slices.Concat(federated.Groups, takeMappedGroups(attributes)))
	if err != nil {
		return nil, err
	}
	n.saveProviderData(c, provider, federated)
	action, err := n.finishSocialLogin(c, linked, link, attributes)
	if err != nil {
		return nil, err
	}
	storeProviderGroups(c, provider, linked, groups)
	update := node.ProviderUpdate{Provider: provider.Name, Link: link}
	if !linked.OK {
		update.SetGroups, update.Groups = provider.Sync.Groups || len(groups) > 0, groups
	}
	deferProviderUpdate(c, provider, update, attributes, verifiedEmail)
	return action, nil
}

// findAccount returns the link for an external identity, and the account that has this link, if any.
func (n providerHandler) findAccount(c *node.Context, provider *realm.IdentityProvider, federated node.FederatedIdentity) (link string, linked node.UserResult, err error) {
	link = provider.LinkID(cmp.Or(firstString(federated.Raw[n.subjectClaim]), federated.Subject))
	if other := c.Settings.IdentityProviders.FindByLink(link); other != provider {
		return "", linked, fmt.Errorf("account links of identity provider %q conflict with those of %q: rename one of them", provider.Name, other.Name)
	}
	linked, err = findLinkedAccount(c, link)
	return link, linked, err
}

// mapProfile converts the identity provider's claims to user attributes. It runs the provider's
// normalization script, if there is one, and then the node's script.
func (n providerHandler) mapProfile(c *node.Context, provider *realm.IdentityProvider, federated *node.FederatedIdentity) (map[string]any, error) {
	if provider.TransformScript != "" {
		var err error
		providerScript := scriptRunner{script: node.Do(c, node.FindScript{ID: provider.TransformScript}), scriptID: provider.TransformScript}
		if federated.Profile, err = providerScript.runProfileScript(c, provider, federated); err != nil {
			return nil, fmt.Errorf("identity provider %q: %w", provider.Name, err)
		}
	}
	return n.runProfileScript(c, provider, federated)
}

// runProfileScript runs a script that transforms the user profile returned by an identity provider,
// and returns the object that the script evaluates to. The script's changes to the login state are
// kept, except for attributes that can give a role.
func (n scriptRunner) runProfileScript(c *node.Context, provider *realm.IdentityProvider, federated *node.FederatedIdentity) (object map[string]any, err error) {
	run, err := n.runScript(c, func(w *script.Input) {
		w.Profile = &script.Profile{Provider: provider.Name, Raw: federated.Raw, Normalized: federated.Profile}
	})
	switch {
	case err != nil:
		return nil, err
	case run.Err != nil:
		return nil, run.Err
	case json.Unmarshal(run.Result.Config, &object) != nil:
		return nil, n.newScriptError("the script must end with an object")
	}
	c.State.Shared = keepRoleAttributes(c.State.Shared, run.Result.Shared)
	c.State.Transient = keepRoleAttributes(c.State.Transient, run.Result.Transient)
	c.State.Secure = keepRoleAttributes(c.State.Secure, run.Result.Secure)
	return object, nil
}

// saveProviderData puts the identity provider's raw and normalized profile into transient state,
// for later nodes and scripts. With storeTokens, it also saves the provider's tokens.
func (n providerHandler) saveProviderData(c *node.Context, provider *realm.IdentityProvider, federated node.FederatedIdentity) {
	byProvider := map[string]any{}
	before, _ := c.State.Get(keyProviderData).(map[string]any)
	maps.Copy(byProvider, before)
	byProvider[provider.Name] = map[string]any{"rawProfile": federated.Raw, "normalizedProfile": federated.Profile}
	c.State.PutTransient(keyProviderData, byProvider)
	for _, name := range slices.Sorted(maps.Keys(federated.Tokens)) {
		if n.storeTokens {
			c.State.PutTransient(name, federated.Tokens[name])
		}
	}
}

// finishSocialLogin saves the attributes from an identity provider in the login state, for a later
// node to store. It returns the outcome ACCOUNT_EXISTS if a linked account was found, and otherwise
// NO_ACCOUNT. The attributes cannot rename an existing user or add account links, and empty values
// do not remove anything.
func (n providerHandler) finishSocialLogin(c *node.Context, linked node.UserResult, link string, attributes map[string]any) (node.Action, error) {
	name := cmp.Or(firstString(c.State.Attribute(n.usernameAttribute)), firstString(attributes[n.usernameAttribute]))
	isExistingUser := linked.OK || c.Ending.User != ""
	for _, attribute := range slices.Sorted(maps.Keys(attributes)) {
		value := attributes[attribute]
		if attribute != n.usernameAttribute && !identity.IsLinkAttribute(attribute) && (!isExistingUser || !isUsernameAttribute(attribute)) && len(toStrings(value)) > 0 {
			c.State.PutTransientAttribute(attribute, value)
		}
	}
	if linked.OK {
		if storedName := firstAttributeValue(linked.Identity, n.usernameAttribute); storedName != "" {
			c.State.PutSharedAttribute(n.usernameAttribute, storedName)
		}
		return acceptLinkedAccount(c, linked, link)
	}
	if !isExistingUser && name != "" {
		c.State.PutSharedAttribute(n.usernameAttribute, name)
		c.State.PutShared(node.KeyUsername, name)
	}
	c.State.PutTransient(keyPendingLink, link)
	c.State.PutTransientAttribute(identity.AttributeLinks, []any{link})
	return node.Goto(noAccount), nil
}

// declareFacts declares that the profile from the identity provider may hold the name and addresses of any account.
func (n providerHandler) declareFacts(c *node.Config) {
	declareProviderLogin(c)
	c.On(accountExists, fact.Sets(n.usernameAttribute))
	for _, outcome := range []tree.Outcome{accountExists, noAccount} {
		c.On(outcome, fact.Maybe, fact.AnyUser, fact.Sets(identity.AttributeEmail))
		c.On(outcome, fact.Maybe, fact.AnyUser, fact.Sets("telephoneNumber"))
	}
	if n.usernameAttribute != attributeUserName {
		c.On(noAccount, fact.UnlessIdentified, fact.AnyUser, fact.Sets(attributeUserName))
	}
	c.On(noAccount, fact.UnlessIdentified, fact.UnlessEmpty, fact.AnyUser, fact.Sets(node.KeyUsername), fact.Sets(n.usernameAttribute))
}
