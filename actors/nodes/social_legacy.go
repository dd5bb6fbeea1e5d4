package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// keyUserInfo has the attributes of somebody whom one of the older nodes has found no account for, and those among
// them by which it has searched.
const keyUserInfo = "userInfo"

// olderProvider is a node from before realms had identity providers: it is told of one itself, and maps what that says
// by tables.
type olderProvider struct {
	provider         *realm.IdentityProvider
	account, profile mapping
	intoSession, iss bool
}

// olderProviderType is such a type, whose attributes are those of a template by default.
func olderProviderType(name, title, typ, provider, scopes string) node.Type {
	preset := realm.ProviderTemplate(typ)
	if typ == realm.TypeGoogle { // by OAuth 2.0 alone
		preset.AuthorizationURL, preset.TokenURL = "https://accounts.google.com/o/oauth2/v2/auth", "https://oauth2.googleapis.com/token"
		preset.UserInfoURL = "https://www.googleapis.com/oauth2/v3/userinfo"
	}
	or := func(value string) node.Rule {
		if value == "" {
			return node.Required
		}
		return node.Default(value)
	}
	return node.Type{
		Name:     name,
		Title:    title,
		Help:     describeOlderProvider(typ),
		Refusals: node.Refusals{noAccount: {Reason: node.NotLinked, Text: "no account is linked to the user's identity at the identity provider"}},
		New: func(c *node.Config) (node.Node, error) {
			p := realm.ProviderTemplate(typ)
			p.ClientID, p.Secret = c.String("clientId", "Client ID", node.Required), realm.ProviderSecret(c.String("clientSecret", "Client Secret", node.Secret("tokenEndpoint")))
			p.AuthorizationURL = c.String("authorizeEndpoint", "Authentication Endpoint URL", or(preset.AuthorizationURL))
			p.TokenURL = c.String("tokenEndpoint", "Access Token Endpoint URL", or(preset.TokenURL))
			p.UserInfoURL = c.String("userInfoEndpoint", "User Profile Service URL", or(preset.UserInfoURL))
			p.Scopes = []string{c.String("scopeString", "OAuth Scope", or(scopes))}
			p.RedirectURI = c.String("redirectURI", "Redirect URL")
			p.Name = c.String("provider", "Social Provider", or(provider))
			p.SubjectField = c.String("authenticationIdKey", "Auth ID Key", node.Default(preset.SubjectField))
			p.BasicAuth = c.Bool("basicAuth", "Use Basic Auth", node.Default(true))
			if typ == realm.TypeOAuth2 {
				c.String("scopeDelimiter", "Scope Delimiter")
				p.TrustEmail = c.Bool("trustEmail", "Trust Email Addresses Without email_verified")
			}
			n := olderProvider{provider: &p}
			err := errors.Join(
				ownClass("cfgAccountProviderClass", c.String("cfgAccountProviderClass", "Account Provider"), defaultAccounts),
				n.account.read("cfgAccountMapperClass", []string{c.String("cfgAccountMapperClass", "Account Mapper")},
					c.StringMap("cfgAccountMapperConfiguration", "Account Mapper Configuration")),
				n.profile.read("cfgAttributeMappingClasses", c.StringList("cfgAttributeMappingClasses", "Attribute Mapper"),
					c.StringMap("cfgAttributeMappingConfiguration", "Attribute Mapper Configuration")))
			n.intoSession = c.Bool("saveUserAttributesToSession", "Save attributes in the session", node.Default(true))
			n.iss = c.Bool("cfgMixUpMitigation", "OAuth 2.0 Mix-Up Mitigation enabled")
			p.Issuer = c.String("issuer", "Token Issuer")
			if !n.iss {
				p.Issuer = ""
			}
			c.Inputs(keyVisit(c.ID))
			c.Outcomes(accountExists, noAccount)
			return n, err
		},
	}
}

func describeOlderProvider(typ string) node.Help {
	provider := map[string]string{realm.TypeFacebook: "Facebook", realm.TypeGoogle: "Google", realm.TypeOAuth2: "an OAuth 2.0 identity provider"}[typ]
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
				"If empty, the server's default redirect URI for identity providers is used.",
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
	if typ == realm.TypeOAuth2 {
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

// AM's own classes, whose work these nodes do.
const (
	defaultAccounts = "DefaultAccountProvider"
	jsonMapper      = "JsonAttributeMapper"
)

func ownClass(attribute, class, own string) error {
	if class != "" && !strings.HasSuffix("."+class, "."+own) {
		return fmt.Errorf("%s: the Java class %.200q is not supported: use a Social Provider Handler with a script", attribute, class)
	}
	return nil
}

// mapping makes attributes of what a provider says.
type mapping struct {
	attributes map[string]string // by claim
	prefixes   map[string]string // of values, by attribute or "*"
}

// read takes AM's mappers, "class|attribute,attribute|prefix", and their table.
func (m *mapping) read(attribute string, mappers []string, table map[string]string) error {
	m.attributes, m.prefixes = table, map[string]string{}
	for _, mapper := range mappers {
		parts := strings.SplitN(mapper, "|", 3)
		if err := ownClass(attribute, parts[0], jsonMapper); err != nil {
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

func (m mapping) of(raw map[string]any) map[string]any {
	made := map[string]any{}
	for _, claim := range slices.Sorted(maps.Keys(m.attributes)) {
		var at any = raw
		for name := range strings.SplitSeq(claim, ".") {
			object, _ := at.(map[string]any)
			at = object[name]
		}
		attribute := m.attributes[claim]
		for _, value := range texts(at) {
			had, _ := made[attribute].([]any)
			made[attribute] = append(had, cmp.Or(m.prefixes[attribute], m.prefixes["*"])+value)
		}
	}
	return made
}

func (n olderProvider) Process(c *node.Context) (node.Action, error) {
	if sent := c.Request.Parameters; n.iss && c.Answers != nil && len(sent["code"]) > 0 && len(sent["iss"]) == 0 {
		return nil, notVouched(n.provider, "the authorization response has no iss parameter, which cfgMixUpMitigation requires")
	}
	ask, vouched, err := visit(c, n.provider, false)
	if ask != nil || err != nil {
		return ask, err
	}
	vouched.Raw = maps.Clone(vouched.Raw)
	vouched.Raw[n.provider.SubjectField] = vouched.Subject // with all its digits
	names, attributes := n.account.of(vouched.Raw), n.profile.of(vouched.Raw)
	if len(n.account.attributes) == 0 {
		names[identity.AttributeLinks] = []any{n.provider.LinkID(vouched.Subject)}
	}
	for name, value := range attributes {
		if n.intoSession && !session.IsProtectedProperty(name) {
			c.Ending.SetProperty(name, firstText(value))
		}
	}
	for _, attribute := range slices.Sorted(maps.Keys(names)) {
		found, err := accountBy(c, attribute, firstText(names[attribute]))
		if err != nil {
			return nil, err
		}
		if found.OK {
			return signedInElsewhere(c, found)
		}
	}
	c.State.PutShared(keyUserInfo, map[string]any{"attributes": attributes, "userNames": names})
	if address := firstText(attributes["mail"]); address != "" {
		c.State.PutShared(node.KeyEmail, address)
	}
	return node.Goto(noAccount), nil
}

func accountBy(c *node.Context, attribute, value string) (node.UserResult, error) {
	switch {
	case identity.IsLinkAttribute(attribute):
		return linkedTo(c, value)
	case isName(attribute):
		return node.Do(c, node.Lookup{User: value}), nil
	}
	return node.Do(c, node.Lookup{Attribute: attribute, Value: value}), nil
}

// provision makes an account for somebody whom a provider has vouched for, with whatever that has told.
type provision struct{}

func provisionType() node.Type {
	return node.Type{
		Name:  "ProvisionDynamicAccountNode",
		Title: "Provision Dynamic Account",
		Help:  describeProvision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(append(objectInputs(), keyUserInfo)...)
			return provision{}, ownClass("accountProviderClass", c.String("accountProviderClass", "Account Provider"), defaultAccounts)
		},
	}
}

func describeProvision() node.Help {
	return node.Help{
		Category: node.CategoryProviders,
		Purpose: "Creates an account from the profile that an identity provider has returned, and links it to that identity provider. " +
			"Place the node after the outcome `NO_ACCOUNT`. " +
			"If the identity provider returns no username, the new account is named after the email address. " +
			"Without an email address either, the account is named after the identifier that links it to the identity provider. " +
			"The login fails if another account already has the new account's username.",
		Attributes: map[string]string{
			"accountProviderClass": accountProviderHelp,
		},
	}
}

func (provision) Process(c *node.Context) (node.Action, error) {
	o := collectedObject(c.State, nil)
	told, _ := c.State.Get(keyUserInfo).(map[string]any)
	if told == nil && !c.State.Has(keyLink) {
		return nil, fmt.Errorf("%w: %s", node.ErrMissingInput, keyUserInfo)
	}
	for _, part := range []string{"attributes", "userNames"} {
		attributes, _ := told[part].(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(attributes)) {
			if collect(o.Attributes, name, attributes[name], nil); isName(name) {
				o.Name = firstText(attributes[name])
			}
		}
	}
	// AM draws a name that nobody could type.
	who := identity.Identity{Attributes: o.Attributes}
	o.Name = cmp.Or(o.Name, firstOf(who, "mail"), firstText(listOf(who.Links())))
	o.Password = cmp.Or(o.Password, identity.Secret(c.State.GetString(node.KeyPassword)))
	var made node.UserResult
	if withLink(c, &o, node.Lookup{}) {
		made = createAccount(c, o)
	}
	switch {
	case errors.Is(made.Refused, identity.ErrNameTaken):
		return nil, node.Refusal{Reason: node.NotLinked, Text: "cannot create the account: the username is in use"}
	case !made.OK:
		return nil, fmt.Errorf("cannot create the account: %w", cmp.Or(made.Refused, errors.New(cmp.Or(c.Reason, "the user store rejected the change"))))
	}
	identify(c, made.Identity, made.UniversalID)
	c.State.PutShared(node.KeyUsername, made.Identity.Name)
	c.State.Remove(keyLink)
	return node.Goto(node.Next), nil
}
