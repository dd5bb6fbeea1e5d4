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

// provider are the attributes of the document "oauth-oidc", AM's OAuth2 Provider service.
func provider(d *draft) []attribute {
	p := &d.provider
	return slices.Concat(
		tokens(p), issuing(p), openID(p), plugins(d),
		[]attribute{
			flag("consent", "clientsCanSkipConsent", &p.SkipsConsent).
				does("Skips the consent page for clients that have `isConsentImplied`."),
			choices(ownConfig, attributeSubject, &p.StableSubject, choice[bool]{"username", false}, choice[bool]{"id", true}).
				does("The value of the `sub` claim: the user name, or the user's ID, which is never reused. With `id`, ID " +
					"tokens always include `subname`. `sojourn clients add` selects `id` when it enables OpenID Connect for " +
					"a realm. If you change this setting, applications see every user as a new user."),
		},
		unused("consent", "Remote consent services are not supported.", map[string]any{
			"enableRemoteConsent": false, "remoteConsentServiceId": nil,
			"supportedRcsRequestSigningAlgorithms": signings(), "supportedRcsResponseSigningAlgorithms": signings(),
			"supportedRcsRequestEncryptionAlgorithms": keyWraps(), "supportedRcsResponseEncryptionAlgorithms": keyWraps(),
			"supportedRcsRequestEncryptionMethods": ciphers(), "supportedRcsResponseEncryptionMethods": ciphers(),
		}),
		unused("deviceCodeConfig", "The device authorization grant (device flow) is not supported.", map[string]any{
			"deviceCodeLifetime": 300, "devicePollInterval": 5, "deviceUserCodeLength": 8,
			"deviceUserCodeCharacterSet": "234567ACDEFGHJKLMNPQRSTWXYZabcdefhijkmnopqrstwxyz",
		}),
		unused("cibaConfig", "CIBA is not supported.", map[string]any{
			"cibaAuthReqIdLifetime": 600, "cibaMinimumPollingInterval": 2, "supportedCibaSigningAlgorithms": []string{"ES256", "PS256"},
		}),
		unused("clientDynamicRegistrationConfig", "Dynamic client registration is not supported. Use `sojourn clients add`.", map[string]any{
			"allowDynamicRegistration": false, "dynamicClientRegistrationScope": "dynamic_client_registration",
			"dynamicClientRegistrationSoftwareStatementRequired": false, "generateRegistrationAccessTokens": true,
			"requiredSoftwareStatementAttestedAttributes": []string{"redirect_uris"},
		}),
	)
}

const attributeSubject = "subject"

// KeepSubject returns the new body of a provider, with the subject setting of the stored one unless it
// has its own. AM's exports lack that setting, and importing one must not change every user's subject.
func KeepSubject(body, stored json.RawMessage) (json.RawMessage, error) {
	subjectOf := func(raw json.RawMessage) json.RawMessage {
		top, _ := amjson.Object(raw) // an invalid document has no subject
		own, _ := amjson.Object(top[ownConfig])
		return own[attributeSubject]
	}
	if !amjson.Absent(subjectOf(body)) {
		return body, nil
	}
	return withAttributes(body, ownConfig, map[string]json.RawMessage{attributeSubject: subjectOf(stored)})
}

func tokens(p *realm.Provider) []attribute {
	const core = "coreOAuth2Config"
	return slices.Concat([]attribute{
		count(core, "codeLifetime", &p.CodeLife, time.Second, 1).
			does("The authorization code lifetime: how long a code can be exchanged for tokens."),
		count(core, "accessTokenLifetime", &p.AccessLife, time.Second, 1).
			does("The access token lifetime."),
		lasting(core, "refreshTokenLifetime", &p.RefreshLife, 1).
			does("The refresh token lifetime, which restarts with each refresh. The effective maximum is one year."),
		flag(core, "issueRefreshToken", &p.GivesRefresh).
			does("Issues refresh tokens to clients that have the `refresh_token` grant type."),
		flag(core, "issueRefreshTokenOnRefreshedToken", &p.RenewsRefresh).
			does("Enables refresh token rotation: each refresh issues a new refresh token and " +
				"invalidates the old one. Refresh tokens of public clients are always rotated."),
	}, unused(core, "Access tokens are opaque. JWT access tokens, macaroons and token exchange are not supported. Use token introspection.", map[string]any{
		"statelessTokensEnabled": false, "macaroonTokensEnabled": false, "accessTokenMayActScript": realm.Unset, "oidcMayActScript": realm.Unset,
	}), unused(core, "Sojourn has no policy engine.", map[string]any{"usePolicyEngineForScope": false, "scopesPolicySet": "oauth2Scopes"}))
}

func issuing(p *realm.Provider) []attribute {
	const advanced = "advancedOAuth2Config"
	return slices.Concat([]attribute{
		scopes(advanced, "supportedScopes", &p.Scopes).
			does("The scopes that the discovery document lists, with their descriptions for the consent page. An empty description, as in " +
				"`openid|`, hides the scope on that page. Each client has a separate list of the scopes that it may request."),
		texts(advanced, "defaultScopes", &p.DefaultScopes, nil).
			does("The scopes to use when neither the request nor the client's `defaultScopes` specifies any."),
		count(advanced, "refreshTokenGracePeriod", &p.RefreshGrace, time.Second, 0).
			does("How long a client can retry with a used refresh token and get the same new token, in case the " +
				"response was lost. Later reuse revokes all tokens of the grant. AM's default is 0."),
		flag(advanced, "includeSubnameInTokenClaims", &p.Subname).
			does("Adds the user name to tokens as the `subname` claim."),
		choices(
			advanced, "codeVerifierEnforced", &p.PKCE,
			choice[realm.PKCE]{"false", realm.PublicPKCE}, choice[realm.PKCE]{"true", realm.AllPKCE},
			choice[realm.PKCE]{"public", realm.PublicPKCE}, choice[realm.PKCE]{"passwordless", realm.PublicPKCE},
		).does("Which clients must use PKCE. `true` requires it of all clients. The other values require it of public clients only."),
	}, unused(advanced, "The password grant, token exchange, pushed authorization requests (PAR) and request objects are not supported.", map[string]any{
		"moduleMessageEnabledInPasswordGrant": false, "passwordGrantAuthService": realm.Unset, "allowedAudienceValues": []string{},
		"parRequestUriLifetime": 90, "requirePushedAuthorizationRequests": false, "requestObjectProcessing": "OIDC",
		"nbfClaimRequiredInRequestObject": false, "expClaimRequiredInRequestObject": false,
		"maxAgeOfRequestObjectNbfClaim": 0, "maxDifferenceBetweenRequestObjectNbfAndExp": 0,
	}), unused(advanced, "Access tokens are always opaque, so their format is not configurable.", map[string]any{
		"tokenSigningAlgorithm": "HS256", "tokenCompressionEnabled": false, "tokenEncryptionEnabled": false, "macaroonTokenFormat": "V2", "persistentClaims": []string{},
	}), unused(advanced, "Mutual TLS (mTLS) client authentication and certificate-bound tokens are not supported.", map[string]any{
		"tlsCertificateBoundAccessTokensEnabled": true, "tlsCertificateRevocationCheckingEnabled": false, "tlsClientCertificateHeaderFormat": "URLENCODED_PEM",
	}), unused(advanced, "Sojourn does not run Java classes.", map[string]any{
		"responseTypeClasses": []string{}, "tokenValidatorClasses": []string{}, "tokenExchangeClasses": []string{},
	}), []attribute{
		none(advanced, "grantTypes", grantTypes(), "Only the `grantTypes` list of each client applies."),
		none(advanced, "supportedSubjectTypes", []string{"public", "pairwise"}, "Pairwise subject identifiers are not supported. A user has the same `sub` for all clients."),
		none(advanced, "authenticationAttributes", []string{"uid"}, "This setting applies to the password grant, which is not supported."),
		none(advanced, "displayNameAttribute", "cn", "The display name is always the full name from the user's profile."),
		none(advanced, "customLoginUrlTemplate", nil, "OpenID Connect logins always use the built-in login pages."),
		hidden(advanced, "hashSalt", "Pairwise subject identifiers are not supported, so no salt is needed."),
		hidden(advanced, "tokenSigningHmacSharedSecret", "Sojourn uses the cluster's keys. See `sojourn keys`."),
	})
}

func openID(p *realm.Provider) []attribute {
	const core, advanced = "coreOIDCConfig", "advancedOIDCConfig"
	encrypted := map[string]any{}
	for _, of := range []string{"UserInfo", "RequestParameter", "TokenIntrospectionResponse", "AuthorizationResponse"} {
		encrypted["supported"+of+"EncryptionAlgorithms"], encrypted["supported"+of+"EncryptionEnc"] = keyWraps(), ciphers()
		encrypted["supported"+of+"SigningAlgorithms"] = signings()
	}
	return slices.Concat([]attribute{
		count(core, "jwtTokenLifetime", &p.IDTokenLife, time.Second, 1).
			does("The ID token lifetime."),
		firstParts(core, "supportedClaims", &p.Claims).
			does("The claims that the discovery document lists, in addition to `amr`."),
		none(core, "supportedIDTokenSigningAlgorithms", signings(), "RS256, PS256 and ES256 are always available. Each client selects one of them."),
		none(core, "supportedIDTokenEncryptionAlgorithms", keyWraps(), "Encrypted ID tokens are not supported."),
		none(core, "supportedIDTokenEncryptionMethods", ciphers(), "Encrypted ID tokens are not supported."),
		none(core, "overrideableOIDCClaims", []string{}, "Sojourn computes each claim once, so there is nothing to override."),
		none(core, "oidcDiscoveryEndpointEnabled", false, "This setting applies to WebFinger, which is not supported. The discovery document needs no separate switch."),

		journeys(advanced, "loaMapping", &p.Journeys).
			does("Maps each value of `acr_values` to the journey that it selects, for example `{\"mfa\":\"SecondFactor\"}`."),
		texts(advanced, "defaultACR", &p.DefaultACR, nil).
			does("The `acr_values` to use when neither the request nor the client specifies any."),
		flag(advanced, "alwaysAddClaimsToToken", &p.ClaimsInIDToken).
			does("Adds the claims of the granted scopes to ID tokens. If `false`, only the userinfo endpoint returns these claims."),
		none(advanced, "amrMappings", map[string]any{}, "The `amr` claim always lists the authentication methods that the session recorded."),
		none(advanced, "claimsParameterSupported", false, "The `claims` request parameter is ignored."),
		none(advanced, "useForceAuthnForPromptLogin", false, "`prompt=login` always forces a new login."),
		none(advanced, "useForceAuthnForMaxAge", false, "A session older than `max_age` always forces a new login."),
		none(advanced, "storeOpsTokens", true, "Logout does not need stored tokens."),
		none(advanced, "idTokenInfoClientAuthenticationEnabled", true, "The `idtokeninfo` endpoint always requires client authentication."),
		none(advanced, "includeAllKtyAlgCombinationsInJwksUri", false, "The JWKS lists each key once."),
		none(advanced, "supportedTokenEndpointAuthenticationSigningAlgorithms", signings(), "Client assertions signed with RS256, PS256 or ES256 are always accepted."),
		none(advanced, "authorisedOpenIdConnectSSOClients", []string{}, "An ID token cannot be used as a session token."),
		none(advanced, "authorisedIdmDelegationClients", []string{}, "Sojourn does not integrate with PingIDM."),
		none(advanced, "jkwsURI", nil, "The JWKS is always served at `connect/jwk_uri`."),
	}, unused(advanced, "Signed or encrypted requests and responses are not supported.", encrypted))
}

// plugins are scripts and classes. One script has a meaning, if no class stands in its place.
func plugins(d *draft) []attribute {
	const group = "pluginsConfig"
	classes, scripts := map[string]any{}, map[string]any{}
	for kind, class := range map[string]string{
		"validateScope": "DefaultScopeValidator", "evaluateScope": "DefaultScopeEvaluator", "authorizeEndpointDataProvider": "DefaultEndpointDataProvider",
	} {
		classes[kind+"Class"] = "org.forgerock.oauth2.core.plugins.registry." + class
		classes[kind+"PluginType"], scripts[kind+"Script"] = "JAVA", realm.Unset
	}
	scripts["accessTokenModificationScript"], classes["accessTokenModificationPluginType"] = realm.Unset, "SCRIPTED"
	for _, name := range []string{"accessTokenEnricherClass", "accessTokenModifierClass", "oidcClaimsClass", "userCodeGeneratorClass"} {
		classes[name] = nil
	}
	return slices.Concat([]attribute{
		scriptID(group, "oidcClaimsScript", &d.provider.ClaimsScript).
			does("The ID of the realm's script that produces a user's claims. If the realm has no such script, Sojourn returns AM's default claims."),
		choices(group, "oidcClaimsPluginType", &d.claimsByClass, choice[bool]{"SCRIPTED", false}, choice[bool]{"JAVA", true}, choice[bool]{"PROVIDER", false}).
			does("With `JAVA`, Sojourn skips the claims script and returns AM's default claims."),
	}, unused(group, "Sojourn does not run Java classes.", classes), unused(group, "Of AM's OAuth 2.0 scripts, only the OIDC claims script is supported.", scripts))
}

// unused are attributes that are kept and shown, and do nothing for the same reason.
func unused(group, why string, presets map[string]any) []attribute {
	all := make([]attribute, 0, len(presets))
	for _, name := range slices.Sorted(maps.Keys(presets)) {
		all = append(all, none(group, name, presets[name], why))
	}
	return all
}

// What AM offers for signatures and encryption.
func signings() []string {
	return strings.Fields("PS384 ES384 RS384 HS256 HS512 ES256 RS256 HS384 ES512 PS256 PS512 RS512")
}

func keyWraps() []string {
	return strings.Fields("ECDH-ES+A256KW ECDH-ES+A192KW RSA-OAEP ECDH-ES+A128KW RSA-OAEP-256 A128KW A256KW ECDH-ES dir A192KW")
}

func ciphers() []string {
	return strings.Fields("A256GCM A192GCM A128GCM A128CBC-HS256 A192CBC-HS384 A256CBC-HS512")
}

func grantTypes() []string {
	const long = "urn:ietf:params:oauth:grant-type:"
	return []string{
		"implicit", long + "saml2-bearer", "refresh_token", "password", "client_credentials", long + "device_code",
		"authorization_code", "urn:openid:params:grant-type:ciba", long + "uma-ticket", long + "token-exchange", long + "jwt-bearer",
	}
}
