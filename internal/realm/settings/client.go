package settings

import (
	"slices"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// clientDocument is AM's agent type for OAuth clients.
const clientDocument = "OAuth2Client"

const (
	// The attribute groups of an OAuth client's document, as AM names them.
	groupClientCore       = "coreOAuth2ClientConfig"
	groupClientAdvanced   = "advancedOAuth2ClientConfig"
	groupClientOpenID     = "coreOpenIDClientConfig"
	groupClientSigning    = "signEncOAuth2ClientConfig"
	groupClientUMA        = "coreUmaClientConfig"
	groupClientOverrides  = "overrideOAuth2ClientConfig"
	attributeClientSecret = "userpassword"
)

// clientBuilder collects an OAuth client's attributes during decoding, including those that only
// affect realm.Client in combination.
type clientBuilder struct {
	realm.Client
	secrets          string // the secret hashes in their stored format; see parseStoredSecrets
	shortName        map[string]string
	maxAge           time.Duration
	maxAgeEnabled    bool
	keyLocation      keyLocation
	keySet           string
	keysURL          string
	certificate      string
	overrides        realm.ProviderOverrides
	overridesEnabled bool
}

type keyLocation byte

const (
	keysByURL keyLocation = iota
	keysInSet
	keysInCertificate
)

// newClientBuilder returns a builder that holds the default settings of the OAuth client id.
func newClientBuilder(id string) *clientBuilder {
	p := realm.DefaultProvider()
	c := realm.DefaultClient(id)
	c.StableID = deriveStableID(id)
	return &clientBuilder{
		Client: c, maxAge: 10 * time.Minute,
		overrides: realm.ProviderOverrides{IssueRefreshTokens: p.IssueRefreshTokens, RotateRefreshTokens: p.RotateRefreshTokens},
	}
}

// clientAttributes defines all settings of an OAuth client. Their decoded values are stored in b.
func clientAttributes(b *clientBuilder) []attribute {
	secret := newAttribute(groupClientCore, attributeClientSecret, "string", &b.secrets, amjson.String, func(string) any { return nil }).
		withDescription("The client secret. Sojourn stores only a hash and never returns it. If you omit the secret or send `null`, it stays unchanged.")
	secret.secret = true
	return slices.Concat([]attribute{
		secret,
		enumAttr(groupClientCore, "clientType", &b.Public, choice[bool]{"Confidential", false}, choice[bool]{"Public", true}).
			withDescription("A confidential client authenticates with a secret or a key. A public client cannot keep a secret and must use PKCE."),
		enumAttr(groupClientCore, "status", &b.Disabled, choice[bool]{"Active", false}, choice[bool]{"Inactive", true}).
			withDescription("An inactive client is treated as if it did not exist."),
		stringListAttr(groupClientCore, "redirectionUris", &b.RedirectURIs, realm.CheckRedirectURI).
			withDescription("The allowed redirect URIs. A request must match one of them exactly. For a public client, `http://localhost` without a port matches any port."),
		boolAttr(groupClientCore, "loopbackInterfaceRedirection", &b.AnyLoopbackPort).
			withDescription("Allows any port in redirect URIs on `127.0.0.1` or `[::1]`, for native applications."),
		localizedStringAttr(groupClientCore, "clientName", &b.Name).
			withDescription("The client's display name, which users see."),
		nameListAttr(groupClientCore, "scopes", &b.Scopes).
			withDescription("The scopes that the client may request."),
		nameListAttr(groupClientCore, "defaultScopes", &b.DefaultScopes).
			withDescription("The scopes that the client gets when it requests none."),
		durationAttr(groupClientCore, "authorizationCodeLifetime", &b.CodeLifetime, time.Second, 0).withDescription("The authorization code lifetime for this client. 0 uses the OpenID provider setting."),
		durationAttr(groupClientCore, "accessTokenLifetime", &b.AccessTokenLifetime, time.Second, 0).withDescription("The access token lifetime for this client. 0 uses the OpenID provider setting."),
		lifetimeAttr(groupClientCore, "refreshTokenLifetime", &b.RefreshTokenLifetime, 0).withDescription("The refresh token lifetime for this client. 0 uses the OpenID provider setting."),
		ignoredAttr(groupClientCore, "agentgroup", nil, "Sojourn has no client groups."),
		ignoredAttr(groupClientCore, "secretLabelIdentifier", nil, "A client secret is stored with its client, not in a secret store."),
	}, clientAdvancedAttributes(b), clientOpenIDAttributes(b), clientLogoutAttributes(b), clientKeyAttributes(b), clientOverrideAttributes(b), clientSojournAttributes(b),
		clientAccessTokenAttributes(b), clientAccessAttributes(b))
}

// clientAdvancedAttributes defines the settings in an OAuth client's advancedOAuth2ClientConfig
// group. Their decoded values are stored in b.
func clientAdvancedAttributes(b *clientBuilder) []attribute {
	return slices.Concat([]attribute{
		localizedStringAttr(groupClientAdvanced, "name", &b.shortName).withDescription("A display name that overrides `clientName`."),
		localizedStringAttr(groupClientAdvanced, "descriptions", &b.Description).withDescription("The description of the client, which users see."),
		stringListAttr(groupClientAdvanced, "grantTypes", &b.GrantTypes, nil).
			withDescription("The grant types that the client may use: `authorization_code`, `refresh_token`, `client_credentials`, `password` (only with `allowPasswordGrant`) and `" + realm.GrantTypeDeviceCode + "`. Other values are ignored."),
		boolAttr(groupClientAdvanced, "isConsentImplied", &b.ImpliedConsent).
			withDescription("Skips the consent page for this client. Requires `clientsCanSkipConsent` in the OpenID provider settings."),
		stringListAttr(groupClientAdvanced, "javascriptOrigins", &b.Origins, nil).
			withDescription("The origins, such as `https://app.example.com`, whose pages may request tokens for this client (CORS)."),
		stringListAttr(groupClientAdvanced, "customProperties", &b.Properties, nil).
			withDescription("Values that a claims script reads from `clientProperties`. Each entry is `name=value`, `list[0]=value` or `map[key]=value`."),
		durationAttr(groupClientAdvanced, "refreshTokenGracePeriod", &b.RefreshGracePeriod, time.Second, 0).withDescription("The refresh token grace period for this client. 0 uses the OpenID provider setting."),
		optionalNameAttr(groupClientAdvanced, "treeName", "journey name, or `"+realm.Unset+"` for the realm's default", &b.Journey).
			withDescription("The journey that users of this client must complete, in addition to any journey that `acr_values` selects."),
		stringAttr(groupClientAdvanced, "tokenEndpointAuthMethod", &b.AuthMethod, "`client_secret_basic`, `client_secret_post`, `private_key_jwt`, `none`", func(string) error { return nil }).
			withDescription("With `private_key_jwt`, the client must authenticate with a signed JWT, and its secret is refused, unless it was created before release 0.4.0. With the other values, it may use any method for which it has credentials."),
		ignoredAttr(groupClientAdvanced, "responseTypes", strings.Split("code,token,id_token,code token,token id_token,code id_token,code token id_token,device_code,device_code id_token", ","), "Only the `code` response type is supported."),
		ignoredAttr(groupClientAdvanced, "subjectType", "public", "Pairwise subject identifiers are not supported. A user has the same `sub` for all clients."),
		ignoredAttr(groupClientAdvanced, "sectorIdentifierUri", "", "Pairwise subject identifiers are not supported. A user has the same `sub` for all clients."),
		ignoredAttr(groupClientAdvanced, "mixUpMitigation", false, "Mix-up mitigation is always on: authorization responses include the issuer (`iss`)."),
	}, ignoredAttrs(groupClientAdvanced, "This client metadata is informational. Sojourn does not use it.", map[string]any{
		"logoUri": []string{}, "policyUri": []string{}, "tosURI": []string{}, "contacts": []string{},
		"softwareIdentity": "", "softwareVersion": "",
	}), ignoredAttrs(groupClientAdvanced, "Request URIs, pushed authorization requests (PAR), token exchange and registration access tokens are not supported.", map[string]any{
		"requestUris": []string{}, "require_pushed_authorization_requests": false, "tokenExchangeAuthLevel": 0, "updateAccessToken": "",
	}))
}

// clientOpenIDAttributes defines an OAuth client's settings for OpenID Connect and User-Managed
// Access (UMA). Their decoded values are stored in b.
func clientOpenIDAttributes(b *clientBuilder) []attribute {
	return []attribute{
		durationAttr(groupClientOpenID, "jwtTokenLifetime", &b.IDTokenLifetime, time.Second, 0).withDescription("The ID token lifetime for this client. 0 uses the OpenID provider setting."),
		stringListAttr(groupClientOpenID, "postLogoutRedirectUri", &b.PostLogoutRedirectURIs, realm.CheckPostLogoutRedirectURI).
			withDescription("The allowed post-logout redirect URIs. A request must match one of them exactly."),
		stringListAttr(groupClientOpenID, "defaultAcrValues", &b.DefaultACR, nil).withDescription("The `acr_values` to use when a request of this client specifies none."),
		boolAttr(groupClientOpenID, "defaultMaxAgeEnabled", &b.maxAgeEnabled).withDescription("Applies `defaultMaxAge` to requests that have no `max_age` parameter."),
		durationAttr(groupClientOpenID, "defaultMaxAge", &b.maxAge, time.Second, 1).withDescription("The maximum time since the user's last login. After that time, the user must log in again. Requires `defaultMaxAgeEnabled`."),
		ignoredAttr(groupClientOpenID, "claims", []string{}, "A client gets the claims of its scopes."),
		ignoredAttr(groupClientOpenID, "clientSessionUri", nil, "OpenID Connect session management (the check session iframe) is not supported."),
		ignoredAttr(groupClientUMA, "claimsRedirectionUris", []string{}, "UMA is not supported."),
	}
}

// clientKeyAttributes defines an OAuth client's settings for signing, encryption and public keys.
// Their decoded values are stored in b.
func clientKeyAttributes(b *clientBuilder) []attribute {
	return slices.Concat([]attribute{
		signingAlgAttr(groupClientSigning, "idTokenSignedResponseAlg", &b.IDTokenAlg).
			withDescription("The signing algorithm for the client's ID tokens: `RS256`, `PS256` or `ES256`. Any other value selects `RS256`."),
		enumAttr(groupClientSigning, "publicKeyLocation", &b.keyLocation, choice[keyLocation]{"jwks_uri", keysByURL}, choice[keyLocation]{"jwks", keysInSet}, choice[keyLocation]{"x509", keysInCertificate}).
			withDescription("The source of the client's public keys for `private_key_jwt` authentication: `jwksUri`, `jwkSet` or `clientJwtPublicKey`, respectively."),
		encodeEmptyAsNull(stringAttr(groupClientSigning, "jwksUri", &b.keysURL, "URL", realm.CheckURL), &b.keysURL).withDescription("The URL at which the client publishes its public keys (JWKS)."),
		jwkSetAttr(groupClientSigning, "jwkSet", &b.keySet).withDescription("The client's public keys."),
		encodeEmptyAsNull(stringAttr(groupClientSigning, "clientJwtPublicKey", &b.certificate, "PEM certificate", checkCertificate), &b.certificate).withDescription("A certificate that contains the client's public key."),
		ignoredAttr(groupClientSigning, "tokenEndpointAuthSigningAlgorithm", "RS256", "Client assertions signed with RS256, PS256 or ES256 are always accepted."),
		ignoredAttr(groupClientSigning, "jwksCacheTimeout", 3600000, "Sojourn fetches the client's keys again when it needs a key that is not cached."),
		ignoredAttr(groupClientSigning, "jwkStoreCacheMissCacheTime", 60000, "Sojourn fetches the client's keys again when it needs a key that is not cached."),
	}, ignoredAttrs(groupClientSigning, "Signed or encrypted responses and encrypted ID tokens are not supported.", map[string]any{
		"userinfoResponseFormat": "JSON", "userinfoSignedResponseAlg": nil, "userinfoEncryptedResponseAlg": nil, "userinfoEncryptedResponseEncryptionAlgorithm": "A128CBC-HS256",
		"tokenIntrospectionResponseFormat": "JSON", "tokenIntrospectionSignedResponseAlg": "RS256",
		"tokenIntrospectionEncryptedResponseAlg": "RSA-OAEP-256", "tokenIntrospectionEncryptedResponseEncryptionAlgorithm": "A128CBC-HS256",
		"authorizationResponseSigningAlgorithm": "RS256", "authorizationResponseEncryptionAlgorithm": nil, "authorizationResponseEncryptionMethod": nil,
		"idTokenEncryptionEnabled": false, "idTokenEncryptionAlgorithm": "RSA-OAEP-256", "idTokenEncryptionMethod": "A128CBC-HS256", "idTokenPublicEncryptionKey": nil,
	}), ignoredAttrs(groupClientSigning, "Request objects (JAR) are not supported.", map[string]any{
		"requestParameterSignedAlg": nil, "requestParameterEncryptedAlg": nil, "requestParameterEncryptedEncryptionAlgorithm": "A128CBC-HS256",
	}), ignoredAttrs(groupClientSigning, "Mutual TLS (mTLS) client authentication and certificate-bound tokens are not supported.", map[string]any{
		"mTLSSubjectDN": nil, "mTLSTrustedCert": nil, "mTLSCertificateBoundAccessTokens": false,
	}))
}

// clientOverrideAttributes defines the settings with which an OAuth client overrides the realm's
// OpenID provider settings. Their decoded values are stored in b.
func clientOverrideAttributes(b *clientBuilder) []attribute {
	o := &b.overrides
	classes, scripts := map[string]any{}, map[string]any{}
	for kind, class := range map[string]any{
		"validateScope":                 "org.forgerock.oauth2.core.plugins.registry.DefaultScopeValidator",
		"evaluateScope":                 "org.forgerock.oauth2.core.plugins.registry.DefaultScopeEvaluator",
		"authorizeEndpointDataProvider": "org.forgerock.oauth2.core.plugins.registry.DefaultEndpointDataProvider",
	} {
		classes[kind+"Class"], classes[kind+"PluginType"], scripts[kind+"Script"] = class, "PROVIDER", realm.Unset
	}
	classes["accessTokenModificationPluginType"] = "PROVIDER"
	scripts["accessTokenMayActScript"], scripts["oidcMayActScript"] = realm.Unset, realm.Unset
	return slices.Concat([]attribute{
		boolAttr(groupClientOverrides, "providerOverridesEnabled", &b.overridesEnabled).withDescription("Makes the settings in `overrideOAuth2ClientConfig` override the OpenID provider settings for this client."),
		boolAttr(groupClientOverrides, "issueRefreshToken", &o.IssueRefreshTokens).withDescription("Issues refresh tokens to this client. Requires `providerOverridesEnabled`."),
		boolAttr(groupClientOverrides, "issueRefreshTokenOnRefreshedToken", &o.RotateRefreshTokens).withDescription("Enables refresh token rotation for this client. Requires `providerOverridesEnabled`."),
		boolAttr(groupClientOverrides, "clientsCanSkipConsent", &o.AllowSkipConsent).withDescription("Lets this client skip the consent page if it has `isConsentImplied`. Requires `providerOverridesEnabled`."),
		scriptIDAttr(groupClientOverrides, "oidcClaimsScript", &o.ClaimsScript).withDescription("The script that produces the claims for this client. If unset, the OpenID provider's script is used. Requires `providerOverridesEnabled`."),
	}, ignoredAttrs(groupClientOverrides, "Sojourn does not run Java classes.", classes), ignoredAttrs(groupClientOverrides, "Of AM's OAuth 2.0 scripts, only the OIDC claims script and the access token modification script are supported.", scripts),
		ignoredAttrs(groupClientOverrides, "These overrides have no effect. See the OpenID provider settings of the same names.", map[string]any{
			"oidcClaimsPluginType": "PROVIDER", "usePolicyEngineForScope": false, "scopesPolicySet": "oauth2Scopes",
			"tokenEncryptionEnabled": false, "enableRemoteConsent": false, "remoteConsentServiceId": nil, "overrideableOIDCClaims": []string{},
			"useForceAuthnForMaxAge": false, "useForceAuthnForPromptLogin": false, "customLoginUrlTemplate": nil,
		}))
}
