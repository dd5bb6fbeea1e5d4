package settings

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/actors/realm"
	"sojourn/internal/amjson"
)

// provider are the attributes of the document "oauth-oidc", AM's OAuth2 Provider service.
func provider(d *draft) []attribute {
	p := &d.provider
	return slices.Concat(
		tokens(p), issuing(p), openID(p), plugins(d),
		[]attribute{
			flag("consent", "clientsCanSkipConsent", &p.SkipsConsent).
				does("users are not asked about clients with isConsentImplied"),
			choices(ownConfig, attributeSubject, &p.StableSubject, choice[bool]{"username", false}, choice[bool]{"id", true}).
				does("what the claim `sub` holds. `id`: the user's ID, which is never reused; ID tokens then always have `subname`. " +
					"`sojourn clients add` sets `id` for a new provider. After a change, applications see every user as a new one"),
		},
		unused("consent", "there is no remote consent service", map[string]any{
			"enableRemoteConsent": false, "remoteConsentServiceId": nil,
			"supportedRcsRequestSigningAlgorithms": signings(), "supportedRcsResponseSigningAlgorithms": signings(),
			"supportedRcsRequestEncryptionAlgorithms": keyWraps(), "supportedRcsResponseEncryptionAlgorithms": keyWraps(),
			"supportedRcsRequestEncryptionMethods": ciphers(), "supportedRcsResponseEncryptionMethods": ciphers(),
		}),
		unused("deviceCodeConfig", "devices without a browser are not served", map[string]any{
			"deviceCodeLifetime": 300, "devicePollInterval": 5, "deviceUserCodeLength": 8,
			"deviceUserCodeCharacterSet": "234567ACDEFGHJKLMNPQRSTWXYZabcdefhijkmnopqrstwxyz",
		}),
		unused("cibaConfig", "CIBA is not served", map[string]any{
			"cibaAuthReqIdLifetime": 600, "cibaMinimumPollingInterval": 2, "supportedCibaSigningAlgorithms": []string{"ES256", "PS256"},
		}),
		unused("clientDynamicRegistrationConfig", "clients do not register themselves: `sojourn clients add`", map[string]any{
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
			does("how long a code can be exchanged for tokens"),
		count(core, "accessTokenLifetime", &p.AccessLife, time.Second, 1).
			does("how long an access token is good"),
		lasting(core, "refreshTokenLifetime", &p.RefreshLife, 1).
			does("how long a refresh token is good, which each refresh begins anew; a year at most"),
		flag(core, "issueRefreshToken", &p.GivesRefresh).
			does("clients with the grant type refresh_token get refresh tokens"),
		flag(core, "issueRefreshTokenOnRefreshedToken", &p.RenewsRefresh).
			does("each refresh gives a new one, and the old one is good no more"),
	}, unused(core, "access tokens say nothing to who has them: ask introspect", map[string]any{
		"statelessTokensEnabled": false, "macaroonTokensEnabled": false, "accessTokenMayActScript": realm.Unset, "oidcMayActScript": realm.Unset,
	}), unused(core, "there are no policies", map[string]any{"usePolicyEngineForScope": false, "scopesPolicySet": "oauth2Scopes"}))
}

func issuing(p *realm.Provider) []attribute {
	const advanced = "advancedOAuth2Config"
	return slices.Concat([]attribute{
		scopes(advanced, "supportedScopes", &p.Scopes).
			does("the scopes that discovery tells of, with what people read of them when they are asked; `openid|` is not shown to them. What a client may ask for is in the client"),
		texts(advanced, "defaultScopes", &p.DefaultScopes, nil).
			does("the scopes of a request that names none, if its client has no default scopes"),
		count(advanced, "refreshTokenGracePeriod", &p.RefreshGrace, time.Second, 0).
			does("for how long a used refresh token gives its successor again, to who has not got the answer. After that its second use ends all that came of it. Default here 10, in AM 0"),
		flag(advanced, "includeSubnameInTokenClaims", &p.Subname).
			does("tokens have the user's name in `subname`"),
		choices(
			advanced, "codeVerifierEnforced", &p.PKCE,
			choice[realm.PKCE]{"false", realm.PublicPKCE}, choice[realm.PKCE]{"true", realm.AllPKCE},
			choice[realm.PKCE]{"public", realm.PublicPKCE}, choice[realm.PKCE]{"passwordless", realm.PublicPKCE},
		).does("of whom PKCE is wanted: `true` of all clients, the others of public ones"),
	}, unused(advanced, "that grant type or kind of request is not served", map[string]any{
		"moduleMessageEnabledInPasswordGrant": false, "passwordGrantAuthService": realm.Unset, "allowedAudienceValues": []string{},
		"parRequestUriLifetime": 90, "requirePushedAuthorizationRequests": false, "requestObjectProcessing": "OIDC",
		"nbfClaimRequiredInRequestObject": false, "expClaimRequiredInRequestObject": false,
		"maxAgeOfRequestObjectNbfClaim": 0, "maxDifferenceBetweenRequestObjectNbfAndExp": 0,
	}), unused(advanced, "access tokens say nothing to who has them", map[string]any{
		"tokenSigningAlgorithm": "HS256", "tokenCompressionEnabled": false, "tokenEncryptionEnabled": false, "macaroonTokenFormat": "V2", "persistentClaims": []string{},
	}), unused(advanced, "clients do not prove themselves by certificates", map[string]any{
		"tlsCertificateBoundAccessTokensEnabled": true, "tlsCertificateRevocationCheckingEnabled": false, "tlsClientCertificateHeaderFormat": "URLENCODED_PEM",
	}), unused(advanced, "Java classes are not run", map[string]any{
		"responseTypeClasses": []string{}, "tokenValidatorClasses": []string{}, "tokenExchangeClasses": []string{},
	}), []attribute{
		none(advanced, "grantTypes", grantTypes(), "a client's own list counts"),
		none(advanced, "supportedSubjectTypes", []string{"public", "pairwise"}, "a user is the same to all clients"),
		none(advanced, "authenticationAttributes", []string{"uid"}, "concerns the password grant, which is not served"),
		none(advanced, "displayNameAttribute", "cn", "people are called by their profile's full name"),
		none(advanced, "customLoginUrlTemplate", nil, "general.externalLoginPageUrl of `authentication` is the login page of all"),
		hidden(advanced, "hashSalt", "subjects are the same for all clients"),
		hidden(advanced, "tokenSigningHmacSharedSecret", "keys are those of the cluster: `sojourn keys`"),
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
			does("how long an ID token is good"),
		firstParts(core, "supportedClaims", &p.Claims).
			does("the claims that discovery lists, in addition to `amr`"),
		none(core, "supportedIDTokenSigningAlgorithms", signings(), "RS256, PS256 and ES256 are there, and a client has one of them"),
		none(core, "supportedIDTokenEncryptionAlgorithms", keyWraps(), "ID tokens are not encrypted"),
		none(core, "supportedIDTokenEncryptionMethods", ciphers(), "ID tokens are not encrypted"),
		none(core, "overrideableOIDCClaims", []string{}, "each claim is made once"),
		none(core, "oidcDiscoveryEndpointEnabled", false, "concerns WebFinger; the discovery document is always there"),

		journeys(advanced, "loaMapping", &p.Journeys).
			does("the journey that a value of acr_values asks for: `{\"mfa\":\"SecondFactor\"}`"),
		texts(advanced, "defaultACR", &p.DefaultACR, nil).
			does("the acr_values of a request that has none, if its client has none either"),
		flag(advanced, "alwaysAddClaimsToToken", &p.ClaimsInIDToken).
			does("ID tokens have the claims of the scopes as well; else userinfo alone"),
		none(advanced, "amrMappings", map[string]any{}, "`amr` lists the authentication methods that the session has recorded"),
		none(advanced, "claimsParameterSupported", false, "the parameter claims is passed over"),
		none(advanced, "useForceAuthnForPromptLogin", false, "always so: prompt=login is a new login"),
		none(advanced, "useForceAuthnForMaxAge", false, "always so: a session that is too old is a new login"),
		none(advanced, "storeOpsTokens", true, "nothing needs to be stored for a logout"),
		none(advanced, "idTokenInfoClientAuthenticationEnabled", true, "always so"),
		none(advanced, "includeAllKtyAlgCombinationsInJwksUri", false, "each key is told once"),
		none(advanced, "supportedTokenEndpointAuthenticationSigningAlgorithms", signings(), "RS256, PS256 and ES256 are taken"),
		none(advanced, "authorisedOpenIdConnectSSOClients", []string{}, "an ID token is no session"),
		none(advanced, "authorisedIdmDelegationClients", []string{}, "there is no IDM beside this server"),
		none(advanced, "jkwsURI", nil, "the keys are at `connect/jwk_uri`"),
	}, unused(advanced, "answers and requests are neither signed nor encrypted", encrypted))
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
			does("the id of the script that makes the claims about a user, in the realm; where there is none, the claims are AM's"),
		choices(group, "oidcClaimsPluginType", &d.claimsByClass, choice[bool]{"SCRIPTED", false}, choice[bool]{"JAVA", true}, choice[bool]{"PROVIDER", false}).
			does("`JAVA` passes the script over, and the claims are AM's"),
	}, unused(group, "Java classes are not run", classes), unused(group, "of the scripts of a provider that for claims is run", scripts))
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
