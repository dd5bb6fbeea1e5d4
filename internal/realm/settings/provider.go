package settings

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// providerAttributes defines the OpenID provider settings, which make up the "oauth-oidc" document
// (AM's OAuth2 Provider service). Their decoded values are stored in b.
func providerAttributes(b *builder) []attribute {
	p := &b.provider
	return slices.Concat(
		providerCoreAttributes(p), providerAdvancedAttributes(p), providerOpenIDAttributes(p), providerPluginAttributes(b),
		providerAccessTokenAttributes(b),
		[]attribute{
			boolAttr("consent", "clientsCanSkipConsent", &p.AllowSkipConsent).
				withDescription("Skips the consent page for clients that have `isConsentImplied`."),
			enumAttr(groupSojourn, attributeSubject, &p.StableSubject, choice[bool]{"username", false}, choice[bool]{"id", true}).
				withDescription("The value of the `sub` claim: the user name, or the user's ID, which is never reused. With `id`, ID " +
					"tokens always include `subname`. `sojourn clients add` selects `id` when it enables OpenID Connect for " +
					"a realm. If you change this setting, applications see every user as a new user."),
			boolAttr(groupSojourn, attributeOfflineAccess, &p.OfflineAccess).
				withDescription("Lets refresh tokens with the scope `offline_access` outlive a logout. It applies to grants that are issued " +
					"afterward. `sojourn clients add` turns it on when it enables OpenID Connect for a realm."),
			durationAttr(groupSojourn, attributeRefreshMaxLifetime, &p.RefreshTokenMaxLifetime, time.Second, 0).inForm(formTokens, "Absolute refresh token lifetime").
				withDescription("The absolute refresh token lifetime, from the login to the application. 0 means no limit. Offline " +
					"grants are exempt. `sojourn clients add` sets 30 days when it enables OpenID Connect for a realm."),
		},
		ignoredAttrs("consent", "Remote consent services are not supported.", map[string]any{
			"enableRemoteConsent": false, "remoteConsentServiceId": nil,
			"supportedRcsRequestSigningAlgorithms": amSigningAlgorithms(), "supportedRcsResponseSigningAlgorithms": amSigningAlgorithms(),
			"supportedRcsRequestEncryptionAlgorithms": amKeyManagementAlgorithms(), "supportedRcsResponseEncryptionAlgorithms": amKeyManagementAlgorithms(),
			"supportedRcsRequestEncryptionMethods": amContentEncryptionMethods(), "supportedRcsResponseEncryptionMethods": amContentEncryptionMethods(),
		}),
		providerDeviceFlowAttributes(&p.DeviceFlow),
		ignoredAttrs("cibaConfig", "CIBA is not supported.", map[string]any{
			"cibaAuthReqIdLifetime": 600, "cibaMinimumPollingInterval": 2, "supportedCibaSigningAlgorithms": []string{"ES256", "PS256"},
		}),
		dynamicRegistrationAttributes(&p.DynamicClients), dynamicClientAttributes(&p.DynamicClients),
	)
}

// The OpenID provider settings that exist only in Sojourn.
const (
	attributeSubject            = "subject"
	attributeOfflineAccess      = "offlineAccess"
	attributeRefreshMaxLifetime = "refreshTokenMaxLifetime"
)

// KeepExtensions preserves Sojourn's own settings when the OpenID provider settings are
// overwritten. It returns the new document, body, with those settings copied from the stored
// document if body lacks them. AM's exports lack the settings, and importing one must not change
// every user's sub claim, how long refresh tokens live, or who may use dynamic clients.
func KeepExtensions(body, stored json.RawMessage) (json.RawMessage, error) {
	extensionsOf := func(raw json.RawMessage) map[string]json.RawMessage {
		top, _ := amjson.Object(raw) // an invalid document has no extensions
		extensions, _ := amjson.Object(top[groupSojourn])
		return extensions
	}
	written, previous, kept := extensionsOf(body), extensionsOf(stored), map[string]json.RawMessage{}
	for _, a := range providerAttributes(&builder{}) {
		if a.group == groupSojourn && amjson.IsAbsent(written[a.name]) {
			kept[a.name] = previous[a.name]
		}
	}
	return withAttributes(body, groupSojourn, kept)
}

// providerCoreAttributes defines the OpenID provider settings for token lifetimes and refresh
// tokens. Their decoded values are stored in p.
func providerCoreAttributes(p *realm.Provider) []attribute {
	const core = "coreOAuth2Config"
	return slices.Concat([]attribute{
		durationAttr(core, "codeLifetime", &p.CodeLifetime, time.Second, 1).inForm(formTokens, "Authorization code lifetime").
			withDescription("The authorization code lifetime: how long a code can be exchanged for tokens."),
		durationAttr(core, "accessTokenLifetime", &p.AccessTokenLifetime, time.Second, 1).inForm(formTokens, "Access token lifetime").
			withDescription("The access token lifetime: how long an application can call APIs before it needs a new token."),
		lifetimeAttr(core, "refreshTokenLifetime", &p.RefreshTokenLifetime, 1).inForm(formTokens, "Refresh token lifetime").
			withDescription("The refresh token lifetime, which restarts with each refresh. The effective maximum is one year, also with -1 (no expiry)."),
		boolAttr(core, "issueRefreshToken", &p.IssueRefreshTokens).inForm(formTokens, "Issue refresh tokens").
			withDescription("Issues refresh tokens to clients that have the `refresh_token` grant type."),
		boolAttr(core, "issueRefreshTokenOnRefreshedToken", &p.RotateRefreshTokens).inForm(formTokens, "Rotate refresh tokens").
			withDescription("Enables refresh token rotation: each refresh issues a new refresh token and " +
				"invalidates the old one. Refresh tokens of public clients are always rotated."),
	}, ignoredAttrs(core, "Macaroons and token exchange are not supported.", map[string]any{
		"macaroonTokensEnabled": false, "accessTokenMayActScript": realm.Unset, "oidcMayActScript": realm.Unset,
	}), ignoredAttrs(core, "Sojourn does not grant scopes by policies.", map[string]any{"usePolicyEngineForScope": false, "scopesPolicySet": "oauth2Scopes"}))
}

// providerAdvancedAttributes defines the OpenID provider settings in the advancedOAuth2Config
// group, such as scopes and PKCE. Their decoded values are stored in p.
func providerAdvancedAttributes(p *realm.Provider) []attribute {
	const advanced = "advancedOAuth2Config"
	return slices.Concat([]attribute{
		scopeDescriptionsAttr(advanced, "supportedScopes", &p.Scopes).
			withDescription("The scopes that the discovery document lists, with their descriptions for the consent page. An empty description, as in " +
				"`openid|`, hides the scope on that page. Each client has a separate list of the scopes that it may request."),
		stringListAttr(advanced, "defaultScopes", &p.DefaultScopes, nil).
			withDescription("The scopes to use when neither the request nor the client's `defaultScopes` specifies any."),
		durationAttr(advanced, "refreshTokenGracePeriod", &p.RefreshGracePeriod, time.Second, 0).
			withDescription("How long a client can retry with a used refresh token and get the same new token, in case the " +
				"response was lost. Later reuse revokes all tokens of the grant. AM's default is 0."),
		boolAttr(advanced, "includeSubnameInTokenClaims", &p.IncludeSubname).
			withDescription("Adds the user name to tokens as the `subname` claim."),
		enumAttr(
			advanced, "codeVerifierEnforced", &p.PKCE,
			choice[realm.PKCEPolicy]{"false", realm.PKCEPublicClients}, choice[realm.PKCEPolicy]{"true", realm.PKCEAllClients},
			choice[realm.PKCEPolicy]{"public", realm.PKCEPublicClients}, choice[realm.PKCEPolicy]{"passwordless", realm.PKCEPublicClients},
		).withDescription("Which clients must use PKCE. `true` requires it of all clients. The other values require it of public clients only."),
		optionalNameAttr(advanced, "passwordGrantAuthService", "journey name, or `"+realm.Unset+"` for the realm's default", &p.PasswordGrantJourney).
			withDescription("The journey of the password grant, unless the client or the request selects another."),
		ignoredAttr(advanced, "moduleMessageEnabledInPasswordGrant", false, "The response to a password grant never includes the journey's failure message."),
	}, ignoredAttrs(advanced, "Token exchange, pushed authorization requests (PAR) and request objects are not supported.", map[string]any{
		"allowedAudienceValues": []string{},
		"parRequestUriLifetime": 90, "requestObjectProcessing": "OIDC",
		"nbfClaimRequiredInRequestObject": false, "expClaimRequiredInRequestObject": false,
		"maxAgeOfRequestObjectNbfClaim": 0, "maxDifferenceBetweenRequestObjectNbfAndExp": 0,
	}), ignoredAttrs(advanced, "Compressed or encrypted JWT access tokens, macaroons and persistent claims are not supported.", map[string]any{
		"tokenCompressionEnabled": false, "tokenEncryptionEnabled": false, "macaroonTokenFormat": "V2", "persistentClaims": []string{},
	}), ignoredAttrs(advanced, "Mutual TLS (mTLS) client authentication and certificate-bound tokens are not supported.", map[string]any{
		"tlsCertificateBoundAccessTokensEnabled": true, "tlsCertificateRevocationCheckingEnabled": false, "tlsClientCertificateHeaderFormat": "URLENCODED_PEM",
	}), ignoredAttrs(advanced, "Sojourn does not run Java classes.", map[string]any{
		"responseTypeClasses": []string{}, "tokenValidatorClasses": []string{}, "tokenExchangeClasses": []string{},
	}), []attribute{
		boolAttr(advanced, "requirePushedAuthorizationRequests", &p.RequirePAR).
			withDescription("Pushed authorization requests (PAR) are not supported. With `true`, Sojourn refuses all clients that have the grant type `authorization_code`."),
		ignoredAttr(advanced, "grantTypes", amGrantTypes(), "Only the `grantTypes` list of each client applies."),
		ignoredAttr(advanced, "supportedSubjectTypes", []string{"public", "pairwise"}, "Pairwise subject identifiers are not supported. A user has the same `sub` for all clients."),
		ignoredAttr(advanced, "authenticationAttributes", []string{"uid"}, "The journey of the password grant decides how it finds the user."),
		ignoredAttr(advanced, "displayNameAttribute", "cn", "The display name is always the full name from the user's profile."),
		ignoredAttr(advanced, "customLoginUrlTemplate", nil, "OpenID Connect logins always use the built-in login pages."),
		ignoredSecretAttr(advanced, "hashSalt", "Pairwise subject identifiers are not supported, so no salt is needed."),
		ignoredSecretAttr(advanced, "tokenSigningHmacSharedSecret", "Sojourn uses the cluster's keys. See `sojourn keys`."),
	})
}

// providerOpenIDAttributes defines the OpenID provider settings for ID tokens, claims and
// acr_values. Their decoded values are stored in p.
func providerOpenIDAttributes(p *realm.Provider) []attribute {
	const core, advanced = "coreOIDCConfig", "advancedOIDCConfig"
	encrypted := map[string]any{}
	for _, kind := range []string{"UserInfo", "RequestParameter", "TokenIntrospectionResponse", "AuthorizationResponse"} {
		encrypted["supported"+kind+"EncryptionAlgorithms"], encrypted["supported"+kind+"EncryptionEnc"] = amKeyManagementAlgorithms(), amContentEncryptionMethods()
		encrypted["supported"+kind+"SigningAlgorithms"] = amSigningAlgorithms()
	}
	return slices.Concat([]attribute{
		durationAttr(core, "jwtTokenLifetime", &p.IDTokenLifetime, time.Second, 1).inForm(formTokens, "ID token lifetime").
			withDescription("The ID token lifetime: how long an application accepts the token as proof of a login."),
		nameListAttr(core, "supportedClaims", &p.Claims).
			withDescription("The claims that the discovery document lists, in addition to `amr`."),
		ignoredAttr(core, "supportedIDTokenSigningAlgorithms", amSigningAlgorithms(), "RS256, PS256 and ES256 are always available. Each client selects one of them."),
		ignoredAttr(core, "supportedIDTokenEncryptionAlgorithms", amKeyManagementAlgorithms(), "Encrypted ID tokens are not supported."),
		ignoredAttr(core, "supportedIDTokenEncryptionMethods", amContentEncryptionMethods(), "Encrypted ID tokens are not supported."),
		ignoredAttr(core, "overrideableOIDCClaims", []string{}, "Sojourn computes each claim once, so there is nothing to override."),
		ignoredAttr(core, "oidcDiscoveryEndpointEnabled", false, "This setting applies to WebFinger, which is not supported. The discovery document needs no separate switch."),

		journeyMapAttr(advanced, "loaMapping", &p.ACRJourneys).
			withDescription("Maps each value of `acr_values` to the journey that it selects, for example `{\"mfa\":\"SecondFactor\"}`."),
		stringListAttr(advanced, "defaultACR", &p.DefaultACR, nil).
			withDescription("The `acr_values` to use when neither the request nor the client specifies any."),
		boolAttr(advanced, "alwaysAddClaimsToToken", &p.ClaimsInIDToken).
			withDescription("Adds the claims of the granted scopes to ID tokens. If `false`, only the userinfo endpoint returns these claims."),
		ignoredAttr(advanced, "amrMappings", map[string]any{}, "The `amr` claim always lists the authentication methods that the session recorded."),
		ignoredAttr(advanced, "claimsParameterSupported", false, "The `claims` request parameter is ignored."),
		ignoredAttr(advanced, "useForceAuthnForPromptLogin", false, "`prompt=login` always forces a new login."),
		ignoredAttr(advanced, "useForceAuthnForMaxAge", false, "A session older than `max_age` always forces a new login."),
		ignoredAttr(advanced, "storeOpsTokens", true, "Logout does not need stored tokens."),
		ignoredAttr(advanced, "idTokenInfoClientAuthenticationEnabled", true, "The `idtokeninfo` endpoint always requires client authentication."),
		ignoredAttr(advanced, "includeAllKtyAlgCombinationsInJwksUri", false, "The JWKS lists each key once."),
		ignoredAttr(advanced, "supportedTokenEndpointAuthenticationSigningAlgorithms", amSigningAlgorithms(), "Client assertions signed with RS256, PS256 or ES256 are always accepted."),
		ignoredAttr(advanced, "authorisedOpenIdConnectSSOClients", []string{}, "An ID token cannot be used as a session token."),
		ignoredAttr(advanced, "authorisedIdmDelegationClients", []string{}, "Sojourn does not integrate with PingIDM."),
		ignoredAttr(advanced, "jkwsURI", nil, "The JWKS is always served at `connect/jwk_uri`."),
	}, ignoredAttrs(advanced, "Signed or encrypted requests and responses are not supported.", encrypted))
}

// providerPluginAttributes defines the OpenID provider settings for AM's plugins, which are scripts
// or Java classes, except for access token modification. Only two have an effect and are stored in
// b: the OIDC claims script, and its plugin type, whose value JAVA disables the script.
func providerPluginAttributes(b *builder) []attribute {
	const group = "pluginsConfig"
	classes, scripts := map[string]any{}, map[string]any{}
	for kind, class := range map[string]string{
		"validateScope": "DefaultScopeValidator", "evaluateScope": "DefaultScopeEvaluator", "authorizeEndpointDataProvider": "DefaultEndpointDataProvider",
	} {
		classes[kind+"Class"] = "org.forgerock.oauth2.core.plugins.registry." + class
		classes[kind+"PluginType"], scripts[kind+"Script"] = "JAVA", realm.Unset
	}
	for _, name := range []string{"accessTokenEnricherClass", "accessTokenModifierClass", "oidcClaimsClass", "userCodeGeneratorClass"} {
		classes[name] = nil
	}
	return slices.Concat([]attribute{
		scriptIDAttr(group, "oidcClaimsScript", &b.provider.ClaimsScript).
			withDescription("The ID of the realm's script that produces a user's claims. If the realm has no such script, Sojourn returns AM's default claims."),
		enumAttr(group, "oidcClaimsPluginType", &b.claimsFromJavaClass, choice[bool]{"SCRIPTED", false}, choice[bool]{"JAVA", true}, choice[bool]{"PROVIDER", false}).
			withDescription("With `JAVA`, Sojourn skips the claims script and returns AM's default claims."),
	}, ignoredAttrs(group, "Sojourn does not run Java classes.", classes), ignoredAttrs(group, "Of AM's OAuth 2.0 scripts, only the OIDC claims script and the access token modification script are supported.", scripts))
}

// ignoredAttrs defines several AM settings that have no effect in Sojourn for the same reason.
// defaults maps their names to AM's default values.
func ignoredAttrs(group, reason string, defaults map[string]any) []attribute {
	attrs := make([]attribute, 0, len(defaults))
	for _, name := range slices.Sorted(maps.Keys(defaults)) {
		attrs = append(attrs, ignoredAttr(group, name, defaults[name], reason))
	}
	return attrs
}

// amSigningAlgorithms returns the JWS algorithms that AM lists by default.
func amSigningAlgorithms() []string {
	return strings.Fields("PS384 ES384 RS384 HS256 HS512 ES256 RS256 HS384 ES512 PS256 PS512 RS512")
}

func amKeyManagementAlgorithms() []string {
	return strings.Fields("ECDH-ES+A256KW ECDH-ES+A192KW RSA-OAEP ECDH-ES+A128KW RSA-OAEP-256 A128KW A256KW ECDH-ES dir A192KW")
}

func amContentEncryptionMethods() []string {
	return strings.Fields("A256GCM A192GCM A128GCM A128CBC-HS256 A192CBC-HS384 A256CBC-HS512")
}

// amGrantTypes returns all OAuth grant types that AM knows, including those that Sojourn does not
// implement.
func amGrantTypes() []string {
	const urnPrefix = "urn:ietf:params:oauth:grant-type:"
	return []string{
		"implicit", urnPrefix + "saml2-bearer", "refresh_token", "password", "client_credentials", urnPrefix + "device_code",
		"authorization_code", "urn:openid:params:grant-type:ciba", urnPrefix + "uma-ticket", urnPrefix + "token-exchange", urnPrefix + "jwt-bearer",
	}
}
