package settings

import (
	"slices"
	"strings"
	"time"

	"sojourn/actors/realm"
	"sojourn/internal/amjson"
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
	secret := value(coreClient, secretOfClient, "a text", &d.secrets, amjson.Text, func(string) any { return nil }).
		does("the client's secret, shown to nobody; left out or null, it stays as it is")
	secret.secret = true
	return slices.Concat([]attribute{
		secret,
		choices(coreClient, "clientType", &d.Public, choice[bool]{"Confidential", false}, choice[bool]{"Public", true}).
			does("whether the client can keep a secret; one that is public needs PKCE instead"),
		choices(coreClient, "status", &d.Disabled, choice[bool]{"Active", false}, choice[bool]{"Inactive", true}).
			does("an inactive client is none"),
		texts(coreClient, "redirectionUris", &d.Redirects, realm.CheckRedirect).
			does("where users may be sent back to, compared to the letter"),
		flag(coreClient, "loopbackInterfaceRedirection", &d.AnyLoopbackPort).
			does("of an address at 127.0.0.1 or [::1] the port is not compared"),
		localeTexts(coreClient, "clientName", &d.Name).
			does("what people are told of the client's name"),
		firstParts(coreClient, "scopes", &d.Scopes).
			does("all scopes that it may ask for"),
		firstParts(coreClient, "defaultScopes", &d.DefaultScopes).
			does("those that it gets when it asks for none"),
		count(coreClient, "authorizationCodeLifetime", &d.CodeLife, time.Second, 0).does("0: the provider's"),
		count(coreClient, "accessTokenLifetime", &d.AccessLife, time.Second, 0).does("0: the provider's"),
		lasting(coreClient, "refreshTokenLifetime", &d.RefreshLife, 0).does("0: the provider's"),
		none(coreClient, "agentgroup", nil, "there are no groups of clients"),
		none(coreClient, "secretLabelIdentifier", nil, "secrets are kept with their clients"),
	}, advancedOfClient(d), openIDOfClient(d), keysOfClient(d), overridesOfClient(d), ownClientAttributes(d))
}

func advancedOfClient(d *clientDraft) []attribute {
	return slices.Concat([]attribute{
		localeTexts(advancedClient, "name", &d.shortName).does("stands in the place of clientName"),
		localeTexts(advancedClient, "descriptions", &d.About).does("what people read of the client"),
		texts(advancedClient, "grantTypes", &d.Grants, nil).
			does("`authorization_code`, `refresh_token`, `client_credentials`: what it may do. Others do nothing"),
		flag(advancedClient, "isConsentImplied", &d.ImpliedConsent).
			does("its users are not asked, if the provider has clientsCanSkipConsent"),
		texts(advancedClient, "javascriptOrigins", &d.Origins, nil).
			does("the sites whose pages may ask for tokens, such as `https://app.example.com`"),
		texts(advancedClient, "customProperties", &d.Properties, nil).
			does("what scripts of claims find in clientProperties: `name=value`, `list[0]=value`, `map[key]=value`"),
		count(advancedClient, "refreshTokenGracePeriod", &d.RefreshGrace, time.Second, 0).does("0: the provider's"),
		orEmpty(advancedClient, "treeName", "the name of a journey; `"+realm.Unset+"`: the realm's", &d.Journey).
			does("the journey that its users must complete, in addition to one that `acr_values` asks for"),
		none(advancedClient, "tokenEndpointAuthMethod", "client_secret_basic", "a client may prove itself in each way that it can"),
		none(advancedClient, "responseTypes", strings.Split("code,token,id_token,code token,token id_token,code id_token,code token id_token,device_code,device_code id_token", ","), "code is the one that is served"),
		none(advancedClient, "subjectType", "public", "a user is the same to all clients"),
		none(advancedClient, "sectorIdentifierUri", "", "a user is the same to all clients"),
		none(advancedClient, "mixUpMitigation", false, "always so: answers name their issuer"),
	}, unused(advancedClient, "kept for whoever reads it", map[string]any{
		"clientUri": []string{}, "logoUri": []string{}, "policyUri": []string{}, "tosURI": []string{}, "contacts": []string{},
		"softwareIdentity": "", "softwareVersion": "",
	}), unused(advancedClient, "that kind of request is not served", map[string]any{
		"requestUris": []string{}, "require_pushed_authorization_requests": false, "tokenExchangeAuthLevel": 0, "updateAccessToken": "",
	}))
}

func openIDOfClient(d *clientDraft) []attribute {
	return []attribute{
		count(openIDClient, "jwtTokenLifetime", &d.IDTokenLife, time.Second, 0).does("how long its ID tokens are good; 0: the provider's"),
		texts(openIDClient, "postLogoutRedirectUri", &d.LogoutRedirects, realm.CheckLogoutRedirect).
			does("where users may be sent after a logout, compared to the letter"),
		texts(openIDClient, "defaultAcrValues", &d.DefaultACR, nil).does("the acr_values of its requests that have none"),
		flag(openIDClient, "defaultMaxAgeEnabled", &d.asksAge).does("its requests that have no max_age have defaultMaxAge"),
		count(openIDClient, "defaultMaxAge", &d.maxAge, time.Second, 1).does("how long ago its users may have logged in"),
		none(openIDClient, "claims", []string{}, "the claims of its scopes are what it gets"),
		none(openIDClient, "clientSessionUri", nil, "sessions are not watched by a frame"),
		none(openIDClient, "backchannel_logout_uri", nil, "clients are not told of a logout"),
		none(openIDClient, "backchannel_logout_session_required", false, "clients are not told of a logout"),
		none(umaClient, "claimsRedirectionUris", []string{}, "UMA is not served"),
	}
}

func keysOfClient(d *clientDraft) []attribute {
	return slices.Concat([]attribute{
		signing(signingClient, "idTokenSignedResponseAlg", &d.Signing).
			does("how its ID tokens are signed: `RS256`, `PS256` or `ES256`, and RS256 for any other"),
		choices(signingClient, "publicKeyLocation", &d.keys, choice[keyLocation]{"jwks_uri", keysByURL}, choice[keyLocation]{"jwks", keysInSet}, choice[keyLocation]{"x509", keysInCertificate}).
			does("where the keys are that it proves itself by (private_key_jwt): at jwksUri, in jwkSet or in clientJwtPublicKey"),
		orNull(text(signingClient, "jwksUri", &d.keysURL, "a URL", realm.CheckURL), &d.keysURL).does("where the client publishes its keys"),
		keySet(signingClient, "jwkSet", &d.keySet).does("its public keys"),
		orNull(text(signingClient, "clientJwtPublicKey", &d.certificate, "a certificate in PEM", checkCertificate), &d.certificate).does("a certificate with its public key"),
		none(signingClient, "tokenEndpointAuthSigningAlgorithm", "RS256", "RS256, PS256 and ES256 are taken"),
		none(signingClient, "jwksCacheTimeout", 3600000, "keys are asked for again when one is missing"),
		none(signingClient, "jwkStoreCacheMissCacheTime", 60000, "keys are asked for again when one is missing"),
	}, unused(signingClient, "answers are JSON, and ID tokens are not encrypted", map[string]any{
		"userinfoResponseFormat": "JSON", "userinfoSignedResponseAlg": nil, "userinfoEncryptedResponseAlg": nil, "userinfoEncryptedResponseEncryptionAlgorithm": "A128CBC-HS256",
		"tokenIntrospectionResponseFormat": "JSON", "tokenIntrospectionSignedResponseAlg": "RS256",
		"tokenIntrospectionEncryptedResponseAlg": "RSA-OAEP-256", "tokenIntrospectionEncryptedResponseEncryptionAlgorithm": "A128CBC-HS256",
		"authorizationResponseSigningAlgorithm": "RS256", "authorizationResponseEncryptionAlgorithm": nil, "authorizationResponseEncryptionMethod": nil,
		"idTokenEncryptionEnabled": false, "idTokenEncryptionAlgorithm": "RSA-OAEP-256", "idTokenEncryptionMethod": "A128CBC-HS256", "idTokenPublicEncryptionKey": nil,
	}), unused(signingClient, "request objects are not taken", map[string]any{
		"requestParameterSignedAlg": nil, "requestParameterEncryptedAlg": nil, "requestParameterEncryptedEncryptionAlgorithm": "A128CBC-HS256",
	}), unused(signingClient, "clients do not prove themselves by certificates", map[string]any{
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
		flag(overrides, "providerOverridesEnabled", &d.overridden).does("this group takes the place of the provider's settings"),
		flag(overrides, "issueRefreshToken", &o.GivesRefresh).does("as in the provider"),
		flag(overrides, "issueRefreshTokenOnRefreshedToken", &o.RenewsRefresh).does("as in the provider"),
		flag(overrides, "clientsCanSkipConsent", &o.SkipsConsent).does("as in the provider"),
		scriptID(overrides, "oidcClaimsScript", &o.ClaimsScript).does("the script that makes the claims for this client; none: the provider's"),
	}, unused(overrides, "Java classes are not run", classes), unused(overrides, "of the scripts of a provider that for claims is run", scripts),
		unused(overrides, "as in the provider", map[string]any{
			"oidcClaimsPluginType": "PROVIDER", "statelessTokensEnabled": false, "usePolicyEngineForScope": false, "scopesPolicySet": "oauth2Scopes",
			"tokenEncryptionEnabled": false, "enableRemoteConsent": false, "remoteConsentServiceId": nil, "overrideableOIDCClaims": []string{},
			"useForceAuthnForMaxAge": false, "useForceAuthnForPromptLogin": false, "customLoginUrlTemplate": nil,
		}))
}
