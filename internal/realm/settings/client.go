package settings

import (
	"slices"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// clientDocument is what AM calls the applications that get tokens.
const clientDocument = "OAuth2Client"

const (
	coreClient     = "coreOAuth2ClientConfig"
	advancedClient = "advancedOAuth2ClientConfig"
	openIDClient   = "coreOpenIDClientConfig"
	signingClient  = "signEncOAuth2ClientConfig"
	umaClient      = "coreUmaClientConfig"
	overrides      = "overrideOAuth2ClientConfig"
	secretOfClient = "userpassword"
)

// clientDraft is a client in the making.
type clientDraft struct {
	realm.Client
	secrets     string // as they are stored
	shortName   map[string]string
	maxAge      time.Duration
	asksAge     bool
	keys        keyLocation
	keySet      string
	keysURL     string
	certificate string
	overrides   realm.Overrides
	overridden  bool
}

type keyLocation byte

const (
	keysByURL keyLocation = iota
	keysInSet
	keysInCertificate
)

func newClientDraft(id string) *clientDraft {
	p := realm.DefaultProvider()
	c := realm.DefaultClient(id)
	c.StableID = derivedClientID(id)
	return &clientDraft{
		Client: c, maxAge: 10 * time.Minute,
		overrides: realm.Overrides{GivesRefresh: p.GivesRefresh, RenewsRefresh: p.RenewsRefresh},
	}
}

// clientAttributes are those of a client, bound to d.
func clientAttributes(d *clientDraft) []attribute {
	secret := value(coreClient, secretOfClient, "string", &d.secrets, amjson.Text, func(string) any { return nil }).
		does("The client secret. Sojourn stores only a hash and never returns it. If you omit the secret or send `null`, it stays unchanged.")
	secret.secret = true
	return slices.Concat([]attribute{
		secret,
		choices(coreClient, "clientType", &d.Public, choice[bool]{"Confidential", false}, choice[bool]{"Public", true}).
			does("A confidential client authenticates with a secret or a key. A public client cannot keep a secret and must use PKCE."),
		choices(coreClient, "status", &d.Disabled, choice[bool]{"Active", false}, choice[bool]{"Inactive", true}).
			does("An inactive client is treated as if it did not exist."),
		texts(coreClient, "redirectionUris", &d.Redirects, realm.CheckRedirect).
			does("The allowed redirect URIs. A request must match one of them exactly."),
		flag(coreClient, "loopbackInterfaceRedirection", &d.AnyLoopbackPort).
			does("Allows any port in redirect URIs on `127.0.0.1` or `[::1]`, for native applications."),
		localeTexts(coreClient, "clientName", &d.Name).
			does("The client's display name, which users see."),
		firstParts(coreClient, "scopes", &d.Scopes).
			does("The scopes that the client may request."),
		firstParts(coreClient, "defaultScopes", &d.DefaultScopes).
			does("The scopes that the client gets when it requests none."),
		count(coreClient, "authorizationCodeLifetime", &d.CodeLife, time.Second, 0).does("The authorization code lifetime for this client. 0 uses the OpenID provider setting."),
		count(coreClient, "accessTokenLifetime", &d.AccessLife, time.Second, 0).does("The access token lifetime for this client. 0 uses the OpenID provider setting."),
		lasting(coreClient, "refreshTokenLifetime", &d.RefreshLife, 0).does("The refresh token lifetime for this client. 0 uses the OpenID provider setting."),
		none(coreClient, "agentgroup", nil, "Sojourn has no client groups."),
		none(coreClient, "secretLabelIdentifier", nil, "A client secret is stored with its client, not in a secret store."),
	}, advancedOfClient(d), openIDOfClient(d), keysOfClient(d), overridesOfClient(d), ownClientAttributes(d))
}

func advancedOfClient(d *clientDraft) []attribute {
	return slices.Concat([]attribute{
		localeTexts(advancedClient, "name", &d.shortName).does("A display name that overrides `clientName`."),
		localeTexts(advancedClient, "descriptions", &d.About).does("The description of the client, which users see."),
		texts(advancedClient, "grantTypes", &d.Grants, nil).
			does("The grant types that the client may use: `authorization_code`, `refresh_token` and `client_credentials`. Other values are ignored."),
		flag(advancedClient, "isConsentImplied", &d.ImpliedConsent).
			does("Skips the consent page for this client. Requires `clientsCanSkipConsent` in the OpenID provider settings."),
		texts(advancedClient, "javascriptOrigins", &d.Origins, nil).
			does("The origins, such as `https://app.example.com`, whose pages may request tokens for this client (CORS)."),
		texts(advancedClient, "customProperties", &d.Properties, nil).
			does("Values that a claims script reads from `clientProperties`. Each entry is `name=value`, `list[0]=value` or `map[key]=value`."),
		count(advancedClient, "refreshTokenGracePeriod", &d.RefreshGrace, time.Second, 0).does("The refresh token grace period for this client. 0 uses the OpenID provider setting."),
		orEmpty(advancedClient, "treeName", "journey name, or `"+realm.Unset+"` for the realm's default", &d.Journey).
			does("The journey that users of this client must complete, in addition to any journey that `acr_values` selects."),
		none(advancedClient, "tokenEndpointAuthMethod", "client_secret_basic", "A client may use any authentication method for which it has credentials."),
		none(advancedClient, "responseTypes", strings.Split("code,token,id_token,code token,token id_token,code id_token,code token id_token,device_code,device_code id_token", ","), "Only the `code` response type is supported."),
		none(advancedClient, "subjectType", "public", "Pairwise subject identifiers are not supported. A user has the same `sub` for all clients."),
		none(advancedClient, "sectorIdentifierUri", "", "Pairwise subject identifiers are not supported. A user has the same `sub` for all clients."),
		none(advancedClient, "mixUpMitigation", false, "Mix-up mitigation is always on: authorization responses include the issuer (`iss`)."),
	}, unused(advancedClient, "This client metadata is informational. Sojourn does not use it.", map[string]any{
		"clientUri": []string{}, "logoUri": []string{}, "policyUri": []string{}, "tosURI": []string{}, "contacts": []string{},
		"softwareIdentity": "", "softwareVersion": "",
	}), unused(advancedClient, "Request URIs, pushed authorization requests (PAR), token exchange and dynamic client registration are not supported.", map[string]any{
		"requestUris": []string{}, "require_pushed_authorization_requests": false, "tokenExchangeAuthLevel": 0, "updateAccessToken": "",
	}))
}

func openIDOfClient(d *clientDraft) []attribute {
	return []attribute{
		count(openIDClient, "jwtTokenLifetime", &d.IDTokenLife, time.Second, 0).does("The ID token lifetime for this client. 0 uses the OpenID provider setting."),
		texts(openIDClient, "postLogoutRedirectUri", &d.LogoutRedirects, realm.CheckLogoutRedirect).
			does("The allowed post-logout redirect URIs. A request must match one of them exactly."),
		texts(openIDClient, "defaultAcrValues", &d.DefaultACR, nil).does("The `acr_values` to use when a request of this client specifies none."),
		flag(openIDClient, "defaultMaxAgeEnabled", &d.asksAge).does("Applies `defaultMaxAge` to requests that have no `max_age` parameter."),
		count(openIDClient, "defaultMaxAge", &d.maxAge, time.Second, 1).does("The maximum time since the user's last login. After that time, the user must log in again. Requires `defaultMaxAgeEnabled`."),
		none(openIDClient, "claims", []string{}, "A client gets the claims of its scopes."),
		none(openIDClient, "clientSessionUri", nil, "OpenID Connect session management (the check session iframe) is not supported."),
		none(openIDClient, "backchannel_logout_uri", nil, "Back-channel logout is not supported."),
		none(openIDClient, "backchannel_logout_session_required", false, "Back-channel logout is not supported."),
		none(umaClient, "claimsRedirectionUris", []string{}, "UMA is not supported."),
	}
}

func keysOfClient(d *clientDraft) []attribute {
	return slices.Concat([]attribute{
		signing(signingClient, "idTokenSignedResponseAlg", &d.Signing).
			does("The signing algorithm for the client's ID tokens: `RS256`, `PS256` or `ES256`. Any other value selects `RS256`."),
		choices(signingClient, "publicKeyLocation", &d.keys, choice[keyLocation]{"jwks_uri", keysByURL}, choice[keyLocation]{"jwks", keysInSet}, choice[keyLocation]{"x509", keysInCertificate}).
			does("The source of the client's public keys for `private_key_jwt` authentication: `jwksUri`, `jwkSet` or `clientJwtPublicKey`, respectively."),
		orNull(text(signingClient, "jwksUri", &d.keysURL, "URL", realm.CheckURL), &d.keysURL).does("The URL at which the client publishes its public keys (JWKS)."),
		keySet(signingClient, "jwkSet", &d.keySet).does("The client's public keys."),
		orNull(text(signingClient, "clientJwtPublicKey", &d.certificate, "PEM certificate", checkCertificate), &d.certificate).does("A certificate that contains the client's public key."),
		none(signingClient, "tokenEndpointAuthSigningAlgorithm", "RS256", "Client assertions signed with RS256, PS256 or ES256 are always accepted."),
		none(signingClient, "jwksCacheTimeout", 3600000, "Sojourn fetches the client's keys again when it needs a key that is not cached."),
		none(signingClient, "jwkStoreCacheMissCacheTime", 60000, "Sojourn fetches the client's keys again when it needs a key that is not cached."),
	}, unused(signingClient, "Signed or encrypted responses and encrypted ID tokens are not supported.", map[string]any{
		"userinfoResponseFormat": "JSON", "userinfoSignedResponseAlg": nil, "userinfoEncryptedResponseAlg": nil, "userinfoEncryptedResponseEncryptionAlgorithm": "A128CBC-HS256",
		"tokenIntrospectionResponseFormat": "JSON", "tokenIntrospectionSignedResponseAlg": "RS256",
		"tokenIntrospectionEncryptedResponseAlg": "RSA-OAEP-256", "tokenIntrospectionEncryptedResponseEncryptionAlgorithm": "A128CBC-HS256",
		"authorizationResponseSigningAlgorithm": "RS256", "authorizationResponseEncryptionAlgorithm": nil, "authorizationResponseEncryptionMethod": nil,
		"idTokenEncryptionEnabled": false, "idTokenEncryptionAlgorithm": "RSA-OAEP-256", "idTokenEncryptionMethod": "A128CBC-HS256", "idTokenPublicEncryptionKey": nil,
	}), unused(signingClient, "Request objects (JAR) are not supported.", map[string]any{
		"requestParameterSignedAlg": nil, "requestParameterEncryptedAlg": nil, "requestParameterEncryptedEncryptionAlgorithm": "A128CBC-HS256",
	}), unused(signingClient, "Mutual TLS (mTLS) client authentication and certificate-bound tokens are not supported.", map[string]any{
		"mTLSSubjectDN": nil, "mTLSTrustedCert": nil, "mTLSCertificateBoundAccessTokens": false,
	}))
}

func overridesOfClient(d *clientDraft) []attribute {
	o := &d.overrides
	classes, scripts := map[string]any{}, map[string]any{}
	for kind, class := range map[string]any{
		"validateScope":                 "org.forgerock.oauth2.core.plugins.registry.DefaultScopeValidator",
		"evaluateScope":                 "org.forgerock.oauth2.core.plugins.registry.DefaultScopeEvaluator",
		"authorizeEndpointDataProvider": "org.forgerock.oauth2.core.plugins.registry.DefaultEndpointDataProvider",
	} {
		classes[kind+"Class"], classes[kind+"PluginType"], scripts[kind+"Script"] = class, "PROVIDER", realm.Unset
	}
	classes["accessTokenModificationPluginType"], scripts["accessTokenModificationScript"] = "PROVIDER", realm.Unset
	scripts["accessTokenMayActScript"], scripts["oidcMayActScript"] = realm.Unset, realm.Unset
	return slices.Concat([]attribute{
		flag(overrides, "providerOverridesEnabled", &d.overridden).does("Makes the settings in `overrideOAuth2ClientConfig` override the OpenID provider settings for this client."),
		flag(overrides, "issueRefreshToken", &o.GivesRefresh).does("Issues refresh tokens to this client. Requires `providerOverridesEnabled`."),
		flag(overrides, "issueRefreshTokenOnRefreshedToken", &o.RenewsRefresh).does("Enables refresh token rotation for this client. Requires `providerOverridesEnabled`."),
		flag(overrides, "clientsCanSkipConsent", &o.SkipsConsent).does("Lets this client skip the consent page if it has `isConsentImplied`. Requires `providerOverridesEnabled`."),
		scriptID(overrides, "oidcClaimsScript", &o.ClaimsScript).does("The script that produces the claims for this client. If unset, the OpenID provider's script is used. Requires `providerOverridesEnabled`."),
	}, unused(overrides, "Sojourn does not run Java classes.", classes), unused(overrides, "Of AM's OAuth 2.0 scripts, only the OIDC claims script is supported.", scripts),
		unused(overrides, "These overrides have no effect. See the OpenID provider settings of the same names.", map[string]any{
			"oidcClaimsPluginType": "PROVIDER", "statelessTokensEnabled": false, "usePolicyEngineForScope": false, "scopesPolicySet": "oauth2Scopes",
			"tokenEncryptionEnabled": false, "enableRemoteConsent": false, "remoteConsentServiceId": nil, "overrideableOIDCClaims": []string{},
			"useForceAuthnForMaxAge": false, "useForceAuthnForPromptLogin": false, "customLoginUrlTemplate": nil,
		}))
}
