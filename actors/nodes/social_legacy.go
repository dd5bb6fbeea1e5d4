package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// keyUserInfo is the state key in which a legacy social login node leaves the mapped attributes of
// a user without an account, and the attributes by which it searched.
const keyUserInfo = "userInfo"

// legacySocialNode is a social login node that predates realm-level identity providers. The
// provider's settings are node attributes, and claims are mapped by tables instead of scripts.
type legacySocialNode struct {
	provider                       *realm.IdentityProvider
	accountMapping, profileMapping claimMapping
	saveToSession, requireIssuer   bool
}

// legacySocialType returns a legacy social login node type, which has the identity provider's
// settings as node attributes. Their defaults come from the provider template for providerType.
func legacySocialType(name, title, providerType, defaultProvider, defaultScopes string) node.Type {
	defaults := realm.ProviderTemplate(providerType)
	if providerType == realm.TypeGoogle { // the legacy Google node uses plain OAuth 2.0, not OpenID Connect
		defaults.AuthorizationURL, defaults.TokenURL = "https://accounts.google.com/o/oauth2/v2/auth", "https://oauth2.googleapis.com/token"
		defaults.UserInfoURL = "https://www.googleapis.com/oauth2/v3/userinfo"
	}
	defaultOrRequired := func(value string) node.Rule {
		if value == "" {
			return node.Required
		}
		return node.Default(value)
	}
	return node.Type{
		Name:     name,
		Title:    title,
		Help:     describeLegacySocial(providerType),
		Refusals: node.Refusals{noAccount: {Reason: node.NotLinked, Text: "no account is linked to the user's identity at the identity provider"}},
		New: func(c *node.Config) (node.Node, error) {
			p := realm.ProviderTemplate(providerType)
			p.ClientID, p.Secret = c.String("clientId", "Client ID", node.Required), realm.ProviderSecret(c.String("clientSecret", "Client Secret", node.Secret("tokenEndpoint")))
			p.AuthorizationURL = c.String("authorizeEndpoint", "Authentication Endpoint URL", defaultOrRequired(defaults.AuthorizationURL))
			p.TokenURL = c.String("tokenEndpoint", "Access Token Endpoint URL", defaultOrRequired(defaults.TokenURL))
			p.UserInfoURL = c.String("userInfoEndpoint", "User Profile Service URL", defaultOrRequired(defaults.UserInfoURL))
			p.Scopes = []string{c.String("scopeString", "OAuth Scope", defaultOrRequired(defaultScopes))}
			p.RedirectURI = c.String("redirectURI", "Redirect URL")
			p.Name = c.String("provider", "Social Provider", defaultOrRequired(defaultProvider))
			p.SubjectField = c.String("authenticationIdKey", "Auth ID Key", node.Default(defaults.SubjectField))
			p.BasicAuth = c.Bool("basicAuth", "Use Basic Auth", node.Default(true))
			if providerType == realm.TypeOAuth2 {
				c.String("scopeDelimiter", "Scope Delimiter")
				p.TrustEmail = c.Bool("trustEmail", "Trust Email Addresses Without email_verified")
			}
			n := legacySocialNode{provider: &p}
			err := errors.Join(
				checkJavaClass("cfgAccountProviderClass", c.String("cfgAccountProviderClass", "Account Provider"), defaultAccountProviderClass),
				n.accountMapping.parse("cfgAccountMapperClass", []string{c.String("cfgAccountMapperClass", "Account Mapper")},
					c.StringMap("cfgAccountMapperConfiguration", "Account Mapper Configuration")),
				n.profileMapping.parse("cfgAttributeMappingClasses", c.StringList("cfgAttributeMappingClasses", "Attribute Mapper"),
					c.StringMap("cfgAttributeMappingConfiguration", "Attribute Mapper Configuration")))
			n.saveToSession = c.Bool("saveUserAttributesToSession", "Save attributes in the session", node.Default(true))
			n.requireIssuer = c.Bool("cfgMixUpMitigation", "OAuth 2.0 Mix-Up Mitigation enabled")
			p.Issuer = c.String("issuer", "Token Issuer")
			if !n.requireIssuer {
				p.Issuer = ""
			}
			c.Inputs(oauthSeedKey(c.ID))
			c.Outcomes(accountExists, noAccount)
			declareProviderLogin(c)
			c.On(noAccount, fact.Maybe, fact.AnyUser, fact.Sets(node.KeyEmail))
			return n, err
		},
	}
}

func describeLegacySocial(providerType string) node.Help {
	provider := map[string]string{realm.TypeFacebook: "Facebook", realm.TypeGoogle: "Google", realm.TypeOAuth2: "an OAuth 2.0 identity provider"}[providerType]
	help := node.Help{
		Category: node.CategoryProviders,
		Purpose: "Logs the user in with " + provider + ", using settings in the node instead of the realm's identity providers. " +
			"This node type exists only so that journeys imported from PingAM keep working. For social login in new journeys, use the Social Provider Handler Node.",
		Attributes: map[string]string{
			"clientId": "The client ID that the identity provider has issued.",
			"clientSecret": "The client secret. " +
				"Exports from frodo omit it, so set it after an import, preferably as a placeholder such as `&{esv.social.secret}`.",
			"authorizeEndpoint": "The URL of the identity provider's authorization endpoint.",
			"tokenEndpoint":     "The URL of the identity provider's token endpoint.",
			"userInfoEndpoint":  "The URL that returns the user's profile.",
			"scopeString":       "The `scope` parameter, sent exactly as written.",
			"redirectURI": "The redirect URI that is registered at the identity provider. " +
				"If empty, the server's default is used.",
			"provider":                "The identity provider's name. Account links start with this name, so do not reuse it for another identity provider.",
			"authenticationIdKey":     "The claim that contains the user's unique ID at the identity provider.",
			"basicAuth":               "Sends the client credentials with HTTP Basic authentication. If false, they are sent in the request body.",
			"cfgAccountProviderClass": accountProviderHelp,
			"cfgAccountMapperClass": "Must be empty or name PingAM's `JsonAttributeMapper` class. " +
				"Append `|attribute|prefix` to add a prefix to an attribute's values. Custom Java classes are rejected.",
			"cfgAccountMapperConfiguration": "Maps claims to the profile attributes that are used to find the account. " +
				"If empty, the account is found by its link in `aliasList`.",
			"cfgAttributeMappingClasses":       "The attribute mappers, each in the same format as `cfgAccountMapperClass`.",
			"cfgAttributeMappingConfiguration": "Maps claims to the profile attributes of a new account.",
			"saveUserAttributesToSession":      "Copies the mapped attributes into session properties.",
			"cfgMixUpMitigation":               "Requires the authorization response to have an `iss` parameter that matches `issuer`.",
			"issuer":                           "The identity provider's issuer. Used only if `cfgMixUpMitigation` is true.",
		},
		Outcomes: map[string]string{
			"ACCOUNT_EXISTS": "A matching account was found.",
			"NO_ACCOUNT":     "No account was found. Create one with Provision Dynamic Account.",
		},
		Example: []string{"clientId: my-client", `clientSecret: "&{esv.social.secret}"`},
	}
	if providerType == realm.TypeOAuth2 {
		help.Attributes["scopeDelimiter"] = node.NoEffect
		help.Attributes["trustEmail"] = "Treats the identity provider's email addresses as verified even without the claim `email_verified`."
		help.Example = append(help.Example,
			"provider: example",
			"authorizeEndpoint: https://id.example.com/authorize",
			"tokenEndpoint: https://id.example.com/token",
			"userInfoEndpoint: https://id.example.com/userinfo",
			"scopeString: profile email",
		)
	}
	return help
}

// The PingAM Java classes whose behavior the legacy social login nodes implement.
const (
	defaultAccountProviderClass = "DefaultAccountProvider"
	jsonMapperClass             = "JsonAttributeMapper"
)

// checkJavaClass returns an error unless class, the value of a node attribute, is empty or names
// the supported PingAM class. The package prefix is ignored.
func checkJavaClass(attribute, class, supported string) error {
	if class != "" && !strings.HasSuffix("."+class, "."+supported) {
		return fmt.Errorf("%s: the Java class %.200q is not supported: use a Social Provider Handler with a script", attribute, class)
	}
	return nil
}

// claimMapping maps an identity provider's claims to user attributes.
type claimMapping struct {
	attributes map[string]string // user attribute name, keyed by claim name
	prefixes   map[string]string // prefix to add to each value, keyed by attribute name or "*" for all
}

// parse initializes m from PingAM's mapper settings: strings of the form
// "class|attribute,attribute|prefix", and a table from claims to attributes. attribute names the
// setting in error messages.
func (m *claimMapping) parse(attribute string, mappers []string, claimToAttribute map[string]string) error {
	m.attributes, m.prefixes = claimToAttribute, map[string]string{}
	for _, mapper := range mappers {
		parts := strings.SplitN(mapper, "|", 3)
		if err := checkJavaClass(attribute, parts[0], jsonMapperClass); err != nil {
			return err
		}
		if len(parts) == 3 {
			for name := range strings.SplitSeq(parts[1], ",") {
				m.prefixes[strings.TrimSpace(name)] = parts[2]
			}
		}
	}
	return nil
}

// apply returns the user attributes for claims, with the configured prefixes added. A claim name
// with dots selects a nested claim.
func (m claimMapping) apply(claims map[string]any) map[string]any {
	mapped := map[string]any{}
	for _, claim := range slices.Sorted(maps.Keys(m.attributes)) {
		var current any = claims
		for name := range strings.SplitSeq(claim, ".") {
			object, _ := current.(map[string]any)
			current = object[name]
		}
		attribute := m.attributes[claim]
		for _, value := range toStrings(current) {
			values, _ := mapped[attribute].([]any)
			mapped[attribute] = append(values, cmp.Or(m.prefixes[attribute], m.prefixes["*"])+value)
		}
	}
	return mapped
}

// Process authenticates the user at the identity provider configured in the node, and searches for
// an account that matches the provider's claims. It takes the outcome ACCOUNT_EXISTS, or else saves
// the profile for a later node and takes NO_ACCOUNT.
func (n legacySocialNode) Process(c *node.Context) (node.Action, error) {
	if params := c.Request.Parameters; n.requireIssuer && c.Answers != nil && len(params["code"]) > 0 && len(params["iss"]) == 0 {
		return nil, providerAuthError(n.provider, "the authorization response has no iss parameter, which cfgMixUpMitigation requires")
	}
	provider := *n.provider
	if namesake := c.Settings.IdentityProviders.FindByLink(provider.LinkID("")); namesake != nil && namesake.Name == provider.Name {
		provider.Allowed = namesake.Allowed // the two share account links, so this node must not be a way around the restriction
	}
	prompt, federated, err := authenticateAtProvider(c, &provider, false)
	if prompt != nil || err != nil {
		return prompt, err
	}
	federated.Raw = maps.Clone(federated.Raw)
	federated.Raw[n.provider.SubjectField] = federated.Subject // use the subject's string form, because a numeric ID decoded as a float can lose digits
	searchAttributes, attributes := n.accountMapping.apply(federated.Raw), n.profileMapping.apply(federated.Raw)
	takeMappedGroups(searchAttributes) // a group identifies no account, and a new account would store it
	if len(n.accountMapping.attributes) == 0 {
		searchAttributes[identity.AttributeLinks] = []any{n.provider.LinkID(federated.Subject)}
	}
	for name, value := range attributes {
		if n.saveToSession && !session.IsProtectedProperty(name) {
			c.Ending.SetProperty(name, firstString(value))
		}
	}
	for _, attribute := range slices.Sorted(maps.Keys(searchAttributes)) {
		found, err := findAccountByAttribute(c, attribute, firstString(searchAttributes[attribute]))
		if err != nil {
			return nil, err
		}
		if found.OK {
			return acceptLinkedAccount(c, found, "")
		}
	}
	if err := filterLegacyGroups(c, n.provider, federated.Subject, attributes); err != nil {
		return nil, err
	}
	c.State.PutShared(keyUserInfo, map[string]any{"attributes": attributes, "userNames": searchAttributes})
	if address := firstString(attributes["mail"]); address != "" {
		c.State.PutShared(node.KeyEmail, address)
	}
	return node.Goto(noAccount), nil
}

// findAccountByAttribute looks up the account whose attribute has the given value. The attribute
// may also be the username or the list of identity provider links.
func findAccountByAttribute(c *node.Context, attribute, value string) (node.UserResult, error) {
	switch {
	case identity.IsLinkAttribute(attribute):
		return findLinkedAccount(c, value)
	case isUsernameAttribute(attribute):
		return node.Do(c, node.Lookup{User: value}), nil
	}
	return node.Do(c, node.Lookup{Attribute: attribute, Value: value}), nil
}

// provisionAccount is the node that creates an account from the profile returned by an identity
// provider (just-in-time provisioning).
type provisionAccount struct{}

// provisionAccountType returns the Provision Dynamic Account node type, which creates an account
// from the profile that an identity provider has returned (just-in-time provisioning).
func provisionAccountType() node.Type {
	return node.Type{
		Name:  "ProvisionDynamicAccountNode",
		Title: "Provision Dynamic Account",
		Help:  describeProvisionAccount(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(append(objectStateKeys(), keyUserInfo)...)
			c.Always(fact.AnyUser, fact.Creates, fact.Identifies, fact.Sets(node.KeyUsername))
			return provisionAccount{}, checkJavaClass("accountProviderClass", c.String("accountProviderClass", "Account Provider"), defaultAccountProviderClass)
		},
	}
}

func describeProvisionAccount() node.Help {
	return node.Help{
		Category: node.CategoryProviders,
		Purpose: "Creates an account from the profile that an identity provider has returned, and links it to that identity provider. " +
			"Place the node after the outcome `NO_ACCOUNT`. " +
			"If the profile has no username, the account is named after the email address. " +
			"Without that either, it is named after the identifier that links it to the identity provider. " +
			"The login fails if another account already has that name.",
		Attributes: map[string]string{
			"accountProviderClass": accountProviderHelp,
		},
	}
}

// Process creates an account from the profile that an identity provider has returned, and continues
// the login as that user. The login fails if the account cannot be created, for example because the
// username is in use.
func (provisionAccount) Process(c *node.Context) (node.Action, error) {
	o := buildCollectedObject(c.State, nil)
	userInfo, _ := c.State.Get(keyUserInfo).(map[string]any)
	if userInfo == nil && !c.State.Has(keyPendingLink) {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, keyUserInfo)
	}
	for _, part := range []string{"attributes", "userNames"} {
		attributes, _ := userInfo[part].(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(attributes)) {
			if flattenAttribute(o.Attributes, name, attributes[name], nil); isUsernameAttribute(name) {
				o.Name = firstString(attributes[name])
			}
		}
	}
	// If the identity provider supplied no username, use the email address, or else the ID that
	// links the account to the provider. PingAM instead generates a random name, which users could
	// not type.
	user := identity.Identity{Attributes: o.Attributes}
	o.Name = cmp.Or(o.Name, firstAttributeValue(user, "mail"), firstString(toAnySlice(user.Links())))
	o.Password = cmp.Or(o.Password, identity.Secret(c.State.GetString(node.KeyPassword)))
	var created node.UserResult
	if addPendingLink(c, &o, node.Lookup{}) {
		created = createAccount(c, o)
	}
	switch {
	case errors.Is(created.Rejection, identity.ErrNameTaken):
		return nil, node.Refusal{Reason: node.NotLinked, Text: "cannot create the account: the username is in use"}
	case !created.OK:
		return nil, fmt.Errorf("cannot create the account: %w", cmp.Or(created.Rejection, errors.New(cmp.Or(c.Reason, "the user store rejected the change"))))
	}
	setIdentifiedUser(c, created.Identity, created.UniversalID)
	c.State.PutShared(node.KeyUsername, created.Identity.Name)
	c.State.Remove(keyPendingLink)
	return node.Goto(node.Next), nil
}
