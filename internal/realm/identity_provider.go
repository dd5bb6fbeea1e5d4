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

// IdentityProvider is an external OpenID Connect or OAuth 2.0 provider through which users can
// sign in. It is stored as a document of KindIdentityProvider, in the format of AM's Social
// Identity Provider Service.
type IdentityProvider struct {
	// Name is the identity provider's ID in the realm. Type is AM's provider type, such as
	// googleConfig.
	Name, Type string
	Disabled   bool
	// UIConfig holds display settings for login pages, such as the button label (AM: uiConfig).
	UIConfig map[string]string

	ClientID string
	// Secret is Sojourn's client secret at the identity provider, or a placeholder that names where
	// to read the secret on each use. For Sign in with Apple (TeamID and KeyID are set), it is
	// instead the private key with which Sojourn signs a JWT that serves as the client secret.
	Secret        ProviderSecret
	TeamID, KeyID string
	BasicAuth     bool // send the client secret with HTTP Basic authentication instead of in the form
	// DiscoverClientAuth is true if BasicAuth is only a default, which the discovery document can
	// override.
	DiscoverClientAuth bool

	// Issuer is the expected iss claim of ID tokens, or a regular expression for it if
	// IssuerIsRegexp is set.
	Issuer         string
	IssuerIsRegexp bool
	// These URLs are the identity provider's endpoints. An empty one is taken from the OpenID
	// discovery document at DiscoveryURL. IntrospectionURL is used with Facebook, to check to which
	// app an access token was issued.
	DiscoveryURL, AuthorizationURL, TokenURL, UserInfoURL, JWKSURL, IntrospectionURL string

	// RedirectURI is the URL to which the identity provider redirects users after they sign in
	// there. If it is empty, they return to this server's own page.
	RedirectURI       string
	Scopes, ACRValues []string
	ScopeDelimiter    string
	PKCE              bool
	FormPost          bool // the identity provider responds with response_mode=form_post
	// NativeNonce makes Sojourn use an OpenID Connect nonce even if a native mobile app, rather
	// than a browser, signs the user in at the identity provider. The app must then pass the nonce
	// on to the identity provider.
	NativeNonce bool
	// TrustEmail treats an email address as verified if the provider sends no email_verified claim.
	TrustEmail bool
	// IgnoreEmailVerified treats an email address as verified even if email_verified is false.
	IgnoreEmailVerified bool
	// AllowMissingNonce accepts an ID token without a nonce from the token endpoint.
	AllowMissingNonce bool

	Allowed ProviderRestriction
	Sync    ProviderSync

	// SubjectField names the field of the identity provider's user profile that permanently
	// identifies a user, such as "sub". TransformScript is the ID of the script that converts that
	// profile to a provider-independent format, or empty for none.
	SubjectField, TransformScript string
}

// ProviderSecret is the client secret for an identity provider. It prints as [redacted].
type ProviderSecret string

func (ProviderSecret) String() string       { return redact.Mark }
func (ProviderSecret) GoString() string     { return redact.Mark }
func (ProviderSecret) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Identity provider types, by their names in AM. ProviderTemplate has their defaults.
const (
	TypeApple     = "appleConfig"
	TypeFacebook  = "facebookConfig"
	TypeGitHub    = "githubConfig"
	TypeGoogle    = "googleConfig"
	TypeMicrosoft = "microsoftConfig"
	TypeOAuth2    = "oauth2Config"
	TypeOIDC      = "oidcConfig"
)

// LocalLogin is the pseudo-provider name that stands for a local login in a list of identity
// providers.
const LocalLogin = "localAuthentication"

// DisplayName returns the name that users see for the identity provider.
func (p *IdentityProvider) DisplayName() string {
	return cmp.Or(p.UIConfig["buttonDisplayName"], p.Name)
}

// UsesOpenID reports whether the identity provider uses OpenID Connect, and so must return an ID
// token.
func (p *IdentityProvider) UsesOpenID() bool {
	return (p.Type == TypeApple || slices.Contains(p.Scopes, "openid")) && (p.DiscoveryURL != "" || p.JWKSURL != "")
}

// IdentityProviders lists a realm's identity providers, sorted by name.
type IdentityProviders []*IdentityProvider

// FindEnabled returns the identity provider with the given name, or nil if it does not exist or is
// disabled.
func (providers IdentityProviders) FindEnabled(name string) *IdentityProvider {
	for _, p := range providers {
		if p.Name == name && !p.Disabled {
			return p
		}
	}
	return nil
}

// LinkID returns the value that links a local account to subject at this identity provider:
// "<provider name>-<subject>", as in AM.
func (p *IdentityProvider) LinkID(subject string) string { return p.Name + "-" + subject }

// FindByLink returns the identity provider that link belongs to, or nil. A link connects a local
// account to an external one, and has the form "<provider name>-<subject>". If several provider
// names match the start of link, the longest one wins.
func (providers IdentityProviders) FindByLink(link string) (found *IdentityProvider) {
	for _, p := range providers {
		if strings.HasPrefix(link, p.LinkID("")) && (found == nil || len(p.Name) > len(found.Name)) {
			found = p
		}
	}
	return found
}

// ProviderTemplate returns the default settings for an identity provider of type typ. The
// provider's document overrides them.
func ProviderTemplate(typ string) IdentityProvider {
	p := IdentityProvider{Type: typ, ScopeDelimiter: " ", PKCE: true, NativeNonce: true, SubjectField: "sub"}
	title := ""
	switch typ {
	case TypeGoogle:
		title, p.Issuer, p.Scopes = "Google", "https://accounts.google.com", []string{"openid", "profile", "email"}
	case TypeApple:
		title, p.Issuer, p.Scopes, p.FormPost, p.PKCE = "Apple", "https://appleid.apple.com", []string{"name", "email"}, true, false
	case TypeMicrosoft: // use the Graph API, as AM does: unlike an ID token's subject, its user ID is the same for all applications
		title, p.SubjectField, p.Scopes, p.UserInfoURL = "Microsoft", "id", []string{"User.Read"}, "https://graph.microsoft.com/v1.0/me"
		p.AuthorizationURL, p.TokenURL = MicrosoftEndpoints("common")
	case TypeGitHub:
		title, p.SubjectField, p.Scopes, p.UserInfoURL = "GitHub", "id", []string{"read:user", "user:email"}, "https://api.github.com/user"
		p.AuthorizationURL, p.TokenURL = "https://github.com/login/oauth/authorize", "https://github.com/login/oauth/access_token"
	case TypeFacebook:
		title, p.SubjectField, p.Scopes = "Facebook", "id", []string{"public_profile", "email"}
		p.AuthorizationURL, p.TokenURL = "https://www.facebook.com/dialog/oauth", "https://graph.facebook.com/oauth/access_token"
		p.UserInfoURL, p.IntrospectionURL = "https://graph.facebook.com/me?fields=id,name,picture,email,first_name,last_name", "https://graph.facebook.com/debug_token"
	case TypeOIDC:
		p.Scopes, p.BasicAuth = []string{"openid", "profile", "email"}, true
	}
	if title != "" {
		p.TrustEmail = true // these providers verify the email addresses that they report
		p.UIConfig = map[string]string{"buttonDisplayName": title}
	}
	return p
}

// MicrosoftEndpoints returns the OAuth endpoints of a Microsoft Entra ID tenant.
func MicrosoftEndpoints(tenant string) (authorizationURL, tokenURL string) {
	base := "https://login.microsoftonline.com/" + url.PathEscape(tenant) + "/oauth2/v2.0/"
	return base + "authorize", base + "token"
}

// WellKnownProviderHosts returns the host:port addresses that the built-in provider templates
// connect to. Operators do not need to add them to the outbound allowlist.
func WellKnownProviderHosts() []string {
	return []string{
		"accounts.google.com:443", "oauth2.googleapis.com:443", "openidconnect.googleapis.com:443", "www.googleapis.com:443", "appleid.apple.com:443",
		"login.microsoftonline.com:443", "graph.microsoft.com:443", "github.com:443", "api.github.com:443", "graph.facebook.com:443",
	}
}

const maxProviderNameBytes = 128

// DecodeIdentityProvider parses and validates a document of KindIdentityProvider, which must
// include _type. It ignores unknown fields. Every error is a *SettingError.
func DecodeIdentityProvider(name string, raw json.RawMessage) (*IdentityProvider, error) {
	fields, err := amjson.Object(raw)
	if err != nil {
		return nil, &SettingError{Document: name, Detail: "expected an object"}
	}
	r := providerReader{name: name, fields: fields}
	p := r.read()
	if len(r.errs) > 0 {
		return nil, slices.MinFunc(r.errs, func(a, b *SettingError) int { return strings.Compare(a.Attribute, b.Attribute) })
	}
	return p, nil
}

// ProviderAttributes returns the sorted names of the attributes that DecodeIdentityProvider reads.
func ProviderAttributes() []string {
	var r providerReader
	r.read()
	slices.Sort(r.seen)
	return slices.Compact(r.seen)
}

func (r *providerReader) read() *IdentityProvider {
	var typ struct {
		ID string `json:"_id"`
	}
	r.readJSON("_type", &typ, "an object with an _id")
	p := ProviderTemplate(typ.ID)
	p.Name = r.name
	for attribute, dst := range map[string]*string{
		"clientId": &p.ClientID, ProviderSecretAttribute: (*string)(&p.Secret), "teamId": &p.TeamID, "keyId": &p.KeyID, "issuer": &p.Issuer,
		"scopeDelimiter": &p.ScopeDelimiter, "authenticationIdKey": &p.SubjectField, "transform": &p.TransformScript,
	} {
		*dst = cmp.Or(r.readString(attribute), *dst)
	}
	for attribute, dst := range p.urlFields() {
		*dst = cmp.Or(r.readString(attribute), *dst)
	}
	enabled := true
	r.readJSON("enabled", &enabled, "true or false")
	r.readJSON("enableNativeNonce", &p.NativeNonce, "true or false")
	r.readJSON("basicAuth", &p.BasicAuth, "true or false")
	r.readJSON("scopes", &p.Scopes, "a list of strings")
	r.readJSON("acrValues", &p.ACRValues, "a list of strings")
	r.readJSON("uiConfig", &p.UIConfig, "an object of strings")
	p.Disabled = !enabled
	r.readChoice("clientAuthenticationMethod", &p.BasicAuth, "CLIENT_SECRET_BASIC", "CLIENT_SECRET_POST")
	r.readChoice("pkceMethod", &p.PKCE, "S256", "NONE")
	r.readChoice("responseMode", &p.FormPost, "FORM_POST", "DEFAULT")
	r.readChoice("issuerComparisonCheckType", &p.IssuerIsRegexp, "REGEX", "EXACT")
	r.requireValue("jwtRequestParameterOption", "NONE")
	r.requireValue("userInfoResponseType", "JSON")
	r.requireValue("encryptedIdTokens", "false")
	if p.TransformScript == Unset {
		p.TransformScript = ""
	}
	if p.DiscoveryURL == "" && p.JWKSURL == "" && p.Issuer != "" && !p.IssuerIsRegexp {
		p.DiscoveryURL = strings.TrimSuffix(p.Issuer, "/") + "/.well-known/openid-configuration"
	}
	p.TrustEmail = p.TrustEmail && !p.isMultiTenant()
	r.readJSON("trustEmail", &p.TrustEmail, "true or false")
	r.readJSON("ignoreEmailVerified", &p.IgnoreEmailVerified, "true or false")
	r.readJSON("allowMissingNonce", &p.AllowMissingNonce, "true or false")
	p.DiscoverClientAuth = amjson.IsAbsent(r.fields["basicAuth"]) && r.readString("clientAuthenticationMethod") == ""
	r.readPolicy(&p)
	r.validate(&p)
	return &p
}

// isMultiTenant reports whether users of any organization can sign in at the identity provider.
// Their email addresses cannot be trusted, because each organization's administrator can set them
// freely.
func (p *IdentityProvider) isMultiTenant() bool {
	return p.IssuerIsRegexp || slices.ContainsFunc([]string{"common", "organizations", "consumers"}, func(tenant string) bool {
		return strings.Contains(strings.ToLower(p.AuthorizationURL+p.DiscoveryURL), "login.microsoftonline.com/"+tenant+"/")
	})
}

// urlFields returns pointers to the identity provider's URL fields, keyed by JSON attribute name.
func (p *IdentityProvider) urlFields() map[string]*string {
	return map[string]*string{
		"wellKnownEndpoint": &p.DiscoveryURL, "authorizationEndpoint": &p.AuthorizationURL, "tokenEndpoint": &p.TokenURL, "userInfoEndpoint": &p.UserInfoURL,
		"jwksUriEndpoint": &p.JWKSURL, "introspectEndpoint": &p.IntrospectionURL, "redirectURI": &p.RedirectURI,
	}
}

// providerReader reads the attributes of an identity provider document and collects validation
// errors.
type providerReader struct {
	name   string
	fields map[string]json.RawMessage
	seen   []string // the attributes that were read
	errs   []*SettingError
}

func (r *providerReader) addError(attribute, format string, args ...any) {
	r.errs = append(r.errs, &SettingError{Document: r.name, Attribute: attribute, Detail: fmt.Sprintf(format, args...)})
}

// readJSON unmarshals an attribute into dst, if it is present. On failure it records an error that
// names the expected type, unless the value contains a placeholder.
func (r *providerReader) readJSON(attribute string, dst any, expected string) {
	if raw := r.fields[attribute]; strings.Contains(string(raw), "&{") {
		_ = json.Unmarshal(raw, dst) // a placeholder need not have the attribute's type
		return
	}
	r.readLiteral(attribute, dst, expected)
}

// readLiteral is like readJSON, but makes no exception for placeholders.
func (r *providerReader) readLiteral(attribute string, dst any, expected string) {
	r.seen = append(r.seen, attribute)
	if raw := r.fields[attribute]; !amjson.IsAbsent(raw) && json.Unmarshal(raw, dst) != nil {
		r.addError(attribute, "expected %s", expected)
	}
}

// readString returns a string attribute, or "" if it is absent. It records an error if the value is
// not a string.
func (r *providerReader) readString(attribute string) string {
	r.seen = append(r.seen, attribute)
	raw := r.fields[attribute]
	if amjson.IsAbsent(raw) {
		return ""
	}
	var placeholder struct {
		Text string `json:"$string"` // AM wraps a placeholder in an object that names its type
	}
	if json.Unmarshal(raw, &placeholder) == nil && placeholder.Text != "" {
		return placeholder.Text
	}
	s, err := amjson.String(raw)
	if err != nil {
		r.addError(attribute, "expected a string")
	}
	return s
}

// readChoice reads a string attribute with two supported values as a boolean: trueValue sets *dst
// to true, and falseValue sets it to false. An absent attribute leaves *dst unchanged, and any
// other value is recorded as an error.
func (r *providerReader) readChoice(attribute string, dst *bool, trueValue, falseValue string) {
	switch s := r.readString(attribute); s {
	case "":
	case trueValue, falseValue:
		*dst = s == trueValue
	default:
		r.addError(attribute, "%.40s is not supported: use %s or %s", s, trueValue, falseValue)
	}
}

// requireValue records an error if the attribute is set to anything but the one supported value.
func (r *providerReader) requireValue(attribute, supported string) {
	if s := r.readString(attribute); s != "" && s != supported {
		r.addError(attribute, "%.40s is not supported: use %s", s, supported)
	}
}

// validate records an error if the identity provider's name, type, required settings or URLs are
// invalid.
func (r *providerReader) validate(p *IdentityProvider) {
	switch {
	case p.Name == "" || p.Name == LocalLogin || len(p.Name) > maxProviderNameBytes || strings.ContainsFunc(p.Name, func(c rune) bool { return c < ' ' || c == '/' || c == 0x7f }):
		r.addError("_id", "the name must have 1 to %d bytes, must not contain \"/\" and must not be %s", maxProviderNameBytes, LocalLogin)
	case !strings.HasSuffix(p.Type, "Config"):
		r.addError("_type", "expected a type such as %s or %s", TypeOIDC, TypeGoogle)
	case slices.Contains([]string{"twitterConfig", "weChatConfig", "vkConfig"}, p.Type):
		r.addError("_type", "%s uses a proprietary protocol: use %s if the identity provider offers OAuth 2.0", p.Type, TypeOAuth2)
	case p.ClientID == "":
		r.addError("clientId", "a value is required")
	case (p.TeamID == "") != (p.KeyID == ""):
		r.addError("keyId", "teamId and keyId must be set together")
	case p.Type == TypeOIDC && !p.UsesOpenID():
		r.addError("issuer", "OpenID Connect requires the openid scope, and either issuer or wellKnownEndpoint")
	case p.UsesOpenID() && p.DiscoveryURL == "" && p.Issuer == "":
		r.addError("issuer", "a value is required when jwksUriEndpoint is set")
	case (!p.UsesOpenID() || p.DiscoveryURL == "") && (p.AuthorizationURL == "" || p.TokenURL == ""), !p.UsesOpenID() && p.UserInfoURL == "":
		r.addError("tokenEndpoint", "authorizationEndpoint, tokenEndpoint and userInfoEndpoint are required without OpenID Connect discovery")
	}
	if _, err := regexp.Compile(p.Issuer); p.IssuerIsRegexp && err != nil {
		r.addError("issuer", "%v", err)
	}
	for attribute, rawURL := range p.urlFields() {
		u, err := url.Parse(*rawURL)
		if *rawURL == "" || strings.Contains(*rawURL, "&{") || attribute == "redirectURI" && err == nil && u.Scheme != "" { // native apps use custom URI schemes
			continue
		}
		if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" {
			r.addError(attribute, "%.200q is not an http or https URL", *rawURL)
		}
	}
}

// ProviderSecretAttribute is the attribute of an identity provider document that holds the client
// secret. The API never returns the secret.
const ProviderSecretAttribute = "clientSecret"

// RedactProvider returns an identity provider document without its client secret. A configuration
// placeholder such as "&{name}" is kept, because it only names the secret, unless it contains a
// default value.
func RedactProvider(body json.RawMessage) (json.RawMessage, error) {
	fields, err := amjson.Object(body)
	if err != nil {
		return nil, err
	}
	r := providerReader{fields: fields}
	if secret := r.readString(ProviderSecretAttribute); !strings.HasPrefix(secret, "&{") || strings.ContainsAny(secret, "|") || !strings.HasSuffix(secret, "}") {
		delete(fields, ProviderSecretAttribute)
	}
	return amjson.Marshal(fields)
}

// PrepareProviderForStorage validates an identity provider document and returns the JSON to store.
// previous is the document that it replaces, or nil. Exports omit the client secret, so a body
// without one inherits the previous secret, unless the secret would then be sent to a different
// origin.
func PrepareProviderForStorage(name string, body, previous json.RawMessage) (json.RawMessage, error) {
	updated, err := DecodeIdentityProvider(name, body)
	if err != nil {
		return nil, err
	}
	fields, _ := amjson.Object(body) // DecodeIdentityProvider already parsed body
	maps.DeleteFunc(fields, func(name string, _ json.RawMessage) bool { return strings.HasPrefix(name, ProviderSecretAttribute+"-") })
	if old, err := DecodeIdentityProvider(name, previous); err == nil && updated.Secret == "" && old.Secret != "" && old.listSecretOrigins() == updated.listSecretOrigins() {
		if fields[ProviderSecretAttribute], err = amjson.Marshal(string(old.Secret)); err != nil {
			return nil, err
		}
	}
	return amjson.MarshalWithoutMetadata(fields, true)
}

// listSecretOrigins returns the origins to which the client secret is sent: that of the token
// endpoint (or of the discovery document that names it), and that of Facebook's introspection
// endpoint.
func (p *IdentityProvider) listSecretOrigins() [2]string {
	origins := [2]string{cmp.Or(p.TokenURL, p.DiscoveryURL)}
	if p.Type == TypeFacebook {
		origins[1] = p.IntrospectionURL
	}
	for i, rawURL := range origins {
		if u, err := url.Parse(rawURL); err == nil && u.Host != "" {
			origins[i] = u.Scheme + "://" + u.Host
		}
	}
	return origins
}
