package realm

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/redact"
)

// IdentityProvider is somebody else at whom users sign in, by OpenID Connect or OAuth 2.0: a
// document of KindIdentityProvider, as in AM's Social Identity Provider Service.
type IdentityProvider struct {
	// Name is its id in the realm, and Type AM's name for its sort, such as googleConfig.
	Name, Type string
	Disabled   bool
	// Look is what clients show of it, AM's uiConfig.
	Look map[string]string

	ClientID string
	// Secret may be a placeholder, which is replaced whenever it is needed. With Team and Key it is a
	// private key of Apple's, by which secrets are made.
	Secret    ProviderSecret
	Team, Key string
	Basic     bool // the secret goes into a header, and not into the form

	// Issuer is what its ID tokens say, or a regular expression for that where Issuers is set.
	Issuer  string
	Issuers bool
	// Discovery tells those of the addresses that are empty. Introspection says whom Facebook has given a token.
	Discovery, Authorization, Token, UserInfo, Keys, Introspection string

	// ReturnTo is where it sends people back to, empty for this server's page.
	ReturnTo       string
	Scopes, Levels []string
	Delimiter      string // of scopes
	PKCE           bool
	Posts          bool // it sends people back by a form
	// NativeNonce says that applications on phones pass a nonce on.
	NativeNonce bool
	// TrustEmail treats an email address as verified if the provider sends no email_verified claim.
	TrustEmail bool

	// Subject is the member of a profile that says for good who somebody is. Script is the id of one that
	// makes a profile of the usual form, empty for none.
	Subject, Script string
}

// ProviderSecret prints as [redacted].
type ProviderSecret string

func (ProviderSecret) String() string       { return redact.Mark }
func (ProviderSecret) GoString() string     { return redact.Mark }
func (ProviderSecret) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Types of identity providers that have a template.
const (
	TypeApple     = "appleConfig"
	TypeFacebook  = "facebookConfig"
	TypeGitHub    = "githubConfig"
	TypeGoogle    = "googleConfig"
	TypeMicrosoft = "microsoftConfig"
	TypeOAuth2    = "oauth2Config"
	TypeOIDC      = "oidcConfig"
)

// LocalLogin stands among identity providers for a login here.
const LocalLogin = "localAuthentication"

// Title is what people call the provider.
func (p *IdentityProvider) Title() string { return cmp.Or(p.Look["buttonDisplayName"], p.Name) }

// OpenID reports whether the provider must bring an ID token.
func (p *IdentityProvider) OpenID() bool {
	return (p.Type == TypeApple || slices.Contains(p.Scopes, "openid")) && (p.Discovery != "" || p.Keys != "")
}

// IdentityProviders are those of a realm, by their names.
type IdentityProviders []*IdentityProvider

// Named is the one of a name that people may sign in at, nil for none.
func (all IdentityProviders) Named(name string) *IdentityProvider {
	for _, p := range all {
		if p.Name == name && !p.Disabled {
			return p
		}
	}
	return nil
}

// Link is what an account has whose owner is somebody at the provider, as in AM.
func (p *IdentityProvider) Link(subject string) string { return p.Name + "-" + subject }

// Of is the provider of a link, nil for none. Where the name of one begins as another's links do, it is
// the one with the longer name.
func (all IdentityProviders) Of(link string) (found *IdentityProvider) {
	for _, p := range all {
		if strings.HasPrefix(link, p.Link("")) && (found == nil || len(p.Name) > len(found.Name)) {
			found = p
		}
	}
	return found
}

// ProviderTemplate is what holds for a provider of a type unless its document says otherwise.
func ProviderTemplate(typ string) IdentityProvider {
	p := IdentityProvider{Type: typ, Delimiter: " ", PKCE: true, NativeNonce: true, Subject: "sub"}
	title := ""
	switch typ {
	case TypeGoogle:
		title, p.Issuer, p.Scopes = "Google", "https://accounts.google.com", []string{"openid", "profile", "email"}
	case TypeApple:
		title, p.Issuer, p.Scopes, p.Posts, p.PKCE = "Apple", "https://appleid.apple.com", []string{"name", "email"}, true, false
	case TypeMicrosoft: // by Graph, as AM does: its id is the same for all applications, where that of an ID token is not
		title, p.Subject, p.Scopes, p.UserInfo = "Microsoft", "id", []string{"User.Read"}, "https://graph.microsoft.com/v1.0/me"
		p.Authorization, p.Token = MicrosoftTenant("common")
	case TypeGitHub:
		title, p.Subject, p.Scopes, p.UserInfo = "GitHub", "id", []string{"read:user", "user:email"}, "https://api.github.com/user"
		p.Authorization, p.Token = "https://github.com/login/oauth/authorize", "https://github.com/login/oauth/access_token"
	case TypeFacebook:
		title, p.Subject, p.Scopes = "Facebook", "id", []string{"public_profile", "email"}
		p.Authorization, p.Token = "https://www.facebook.com/dialog/oauth", "https://graph.facebook.com/oauth/access_token"
		p.UserInfo, p.Introspection = "https://graph.facebook.com/me?fields=id,name,picture,email,first_name,last_name", "https://graph.facebook.com/debug_token"
	case TypeOIDC:
		p.Scopes, p.Basic = []string{"openid", "profile", "email"}, true
	}
	if title != "" {
		p.TrustEmail = true // these providers verify the addresses that they report
		p.Look = map[string]string{"buttonDisplayName": title}
	}
	return p
}

// MicrosoftTenant has the addresses of a tenant of Microsoft's.
func MicrosoftTenant(name string) (authorization, token string) {
	at := "https://login.microsoftonline.com/" + url.PathEscape(name) + "/oauth2/v2.0/"
	return at + "authorize", at + "token"
}

// ProviderHosts are those that the templates lead to, with their ports: nobody has to list them.
func ProviderHosts() []string {
	return []string{
		"accounts.google.com:443", "oauth2.googleapis.com:443", "openidconnect.googleapis.com:443", "www.googleapis.com:443", "appleid.apple.com:443",
		"login.microsoftonline.com:443", "graph.microsoft.com:443", "github.com:443", "api.github.com:443", "graph.facebook.com:443",
	}
}

const maxProviderName = 128

// DecodeIdentityProvider reads a document of KindIdentityProvider, with its _type. Members that it does not
// know are passed over. Every error is a *SettingError.
func DecodeIdentityProvider(name string, raw json.RawMessage) (*IdentityProvider, error) {
	members, err := amjson.Object(raw)
	if err != nil {
		return nil, &SettingError{Document: name, Detail: "expected an object"}
	}
	r := providerReader{name: name, members: members}
	var typ struct {
		ID string `json:"_id"`
	}
	r.read("_type", &typ, "an object with an _id")
	p := ProviderTemplate(typ.ID)
	p.Name = name
	for attribute, into := range map[string]*string{
		"clientId": &p.ClientID, ProviderSecretAttribute: (*string)(&p.Secret), "teamId": &p.Team, "keyId": &p.Key, "issuer": &p.Issuer,
		"scopeDelimiter": &p.Delimiter, "authenticationIdKey": &p.Subject, "transform": &p.Script,
	} {
		*into = cmp.Or(r.text(attribute), *into)
	}
	for attribute, into := range p.addresses() {
		*into = cmp.Or(r.text(attribute), *into)
	}
	enabled := true
	r.read("enabled", &enabled, "true or false")
	r.read("enableNativeNonce", &p.NativeNonce, "true or false")
	r.read("basicAuth", &p.Basic, "true or false")
	r.read("scopes", &p.Scopes, "a list of strings")
	r.read("acrValues", &p.Levels, "a list of strings")
	r.read("uiConfig", &p.Look, "an object of strings")
	p.Disabled = !enabled
	r.either("clientAuthenticationMethod", &p.Basic, "CLIENT_SECRET_BASIC", "CLIENT_SECRET_POST")
	r.either("pkceMethod", &p.PKCE, "S256", "NONE")
	r.either("responseMode", &p.Posts, "FORM_POST", "DEFAULT")
	r.either("issuerComparisonCheckType", &p.Issuers, "REGEX", "EXACT")
	r.only("jwtRequestParameterOption", "NONE")
	r.only("userInfoResponseType", "JSON")
	r.only("encryptedIdTokens", "false")
	if p.Script == Unset {
		p.Script = ""
	}
	if p.Discovery == "" && p.Keys == "" && p.Issuer != "" && !p.Issuers {
		p.Discovery = strings.TrimSuffix(p.Issuer, "/") + "/.well-known/openid-configuration"
	}
	p.TrustEmail = p.TrustEmail && !p.isMultiTenant()
	r.read("trustEmail", &p.TrustEmail, "true or false")
	r.judge(&p)
	if len(r.faults) > 0 {
		return nil, slices.MinFunc(r.faults, func(a, b *SettingError) int { return strings.Compare(a.Attribute, b.Attribute) })
	}
	return &p, nil
}

// isMultiTenant reports whether users of any organization can sign in at the provider. The
// administrator of each can give them any email address.
func (p *IdentityProvider) isMultiTenant() bool {
	return p.Issuers || slices.ContainsFunc([]string{"common", "organizations", "consumers"}, func(tenant string) bool {
		return strings.Contains(strings.ToLower(p.Authorization+p.Discovery), "login.microsoftonline.com/"+tenant+"/")
	})
}

// addresses are those of a provider, by their attributes.
func (p *IdentityProvider) addresses() map[string]*string {
	return map[string]*string{
		"wellKnownEndpoint": &p.Discovery, "authorizationEndpoint": &p.Authorization, "tokenEndpoint": &p.Token, "userInfoEndpoint": &p.UserInfo,
		"jwksUriEndpoint": &p.Keys, "introspectEndpoint": &p.Introspection, "redirectURI": &p.ReturnTo,
	}
}

type providerReader struct {
	name    string
	members map[string]json.RawMessage
	faults  []*SettingError
}

func (r *providerReader) fault(attribute, format string, args ...any) {
	r.faults = append(r.faults, &SettingError{Document: r.name, Attribute: attribute, Detail: fmt.Sprintf(format, args...)})
}

func (r *providerReader) read(attribute string, into any, needed string) {
	if raw := r.members[attribute]; !amjson.Absent(raw) && json.Unmarshal(raw, into) != nil && !strings.Contains(string(raw), "&{") {
		r.fault(attribute, "expected %s", needed)
	}
}

func (r *providerReader) text(attribute string) string {
	raw := r.members[attribute]
	if amjson.Absent(raw) {
		return ""
	}
	var placed struct {
		Text string `json:"$string"` // AM's way to say of a placeholder what it stands for
	}
	if json.Unmarshal(raw, &placed) == nil && placed.Text != "" {
		return placed.Text
	}
	text, err := amjson.Text(raw)
	if err != nil {
		r.fault(attribute, "expected a string")
	}
	return text
}

// either reads an attribute of which AM has more values than these two.
func (r *providerReader) either(attribute string, into *bool, yes, no string) {
	switch text := r.text(attribute); text {
	case "":
	case yes, no:
		*into = text == yes
	default:
		r.fault(attribute, "%.40s is not supported: use %s or %s", text, yes, no)
	}
}

func (r *providerReader) only(attribute, value string) {
	if text := r.text(attribute); text != "" && text != value {
		r.fault(attribute, "%.40s is not supported: use %s", text, value)
	}
}

func (r *providerReader) judge(p *IdentityProvider) {
	switch {
	case p.Name == "" || p.Name == LocalLogin || len(p.Name) > maxProviderName || strings.ContainsFunc(p.Name, func(c rune) bool { return c < ' ' || c == '/' || c == 0x7f }):
		r.fault("_id", "the name must have 1 to %d bytes, must not contain \"/\" and must not be %s", maxProviderName, LocalLogin)
	case !strings.HasSuffix(p.Type, "Config"):
		r.fault("_type", "expected a type such as %s or %s", TypeOIDC, TypeGoogle)
	case slices.Contains([]string{"twitterConfig", "weChatConfig", "vkConfig"}, p.Type):
		r.fault("_type", "%s uses a proprietary protocol: use %s if the identity provider offers OAuth 2.0", p.Type, TypeOAuth2)
	case p.ClientID == "":
		r.fault("clientId", "a value is required")
	case (p.Team == "") != (p.Key == ""):
		r.fault("keyId", "teamId and keyId must be set together")
	case p.Type == TypeOIDC && !p.OpenID():
		r.fault("issuer", "OpenID Connect requires the openid scope, and either issuer or wellKnownEndpoint")
	case p.OpenID() && p.Discovery == "" && p.Issuer == "":
		r.fault("issuer", "a value is required when jwksUriEndpoint is set")
	case (!p.OpenID() || p.Discovery == "") && (p.Authorization == "" || p.Token == ""), !p.OpenID() && p.UserInfo == "":
		r.fault("tokenEndpoint", "authorizationEndpoint, tokenEndpoint and userInfoEndpoint are required without OpenID Connect discovery")
	}
	if _, err := regexp.Compile(p.Issuer); p.Issuers && err != nil {
		r.fault("issuer", "%v", err)
	}
	for attribute, address := range p.addresses() {
		u, err := url.Parse(*address)
		if *address == "" || strings.Contains(*address, "&{") || attribute == "redirectURI" && err == nil && u.Scheme != "" { // applications have schemes of their own
			continue
		}
		if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" {
			r.fault(attribute, "%.200q is not an http or https URL", *address)
		}
	}
}

// ProviderSecretAttribute is the member of a provider's document that nobody is shown.
const ProviderSecretAttribute = "clientSecret"

// ShownProvider is the document of a provider without its secret. A placeholder is none.
func ShownProvider(body json.RawMessage) (json.RawMessage, error) {
	members, err := amjson.Object(body)
	if err != nil {
		return nil, err
	}
	r := providerReader{members: members}
	if secret := r.text(ProviderSecretAttribute); !strings.HasPrefix(secret, "&{") || strings.ContainsAny(secret, "|") || !strings.HasSuffix(secret, "}") {
		delete(members, ProviderSecretAttribute)
	}
	return amjson.Marshal(members)
}

// StoredProvider is the document of a provider as it takes the place of one before, nil for none. Without
// a secret it keeps that one's, as no export has it; but not for other servers to get it.
func StoredProvider(name string, body, before json.RawMessage) (json.RawMessage, error) {
	now, err := DecodeIdentityProvider(name, body)
	if err != nil {
		return nil, err
	}
	members, _ := amjson.Object(body) // it was read
	maps.DeleteFunc(members, func(name string, _ json.RawMessage) bool { return strings.HasPrefix(name, ProviderSecretAttribute+"-") })
	if was, err := DecodeIdentityProvider(name, before); err == nil && now.Secret == "" && was.Secret != "" && was.listSecretOrigins() == now.listSecretOrigins() {
		if members[ProviderSecretAttribute], err = amjson.Marshal(string(was.Secret)); err != nil {
			return nil, err
		}
	}
	return amjson.Bare(members, true)
}

// listSecretOrigins returns the origins that get the secret: that of the token endpoint, or of
// the discovery document that names it, and that of Facebook's introspection endpoint.
func (p *IdentityProvider) listSecretOrigins() [2]string {
	origins := [2]string{cmp.Or(p.Token, p.Discovery)}
	if p.Type == TypeFacebook {
		origins[1] = p.Introspection
	}
	for i, address := range origins {
		if u, err := url.Parse(address); err == nil && u.Host != "" {
			origins[i] = u.Scheme + "://" + u.Host
		}
	}
	return origins
}
