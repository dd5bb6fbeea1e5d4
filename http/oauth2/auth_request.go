package oauth2

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// Supported values of the authorization endpoint's parameters.
const (
	responseTypeCode     = "code"
	responseModeQuery    = "query"
	responseModeFormPost = "form_post"
	pkceMethodS256       = "S256"
	decisionAllow        = "allow"
)

// Names of authorization parameters that are also used outside parseAuthRequest.
const (
	paramCSRF        = "csrf"
	paramDecision    = "decision"
	paramIDTokenHint = "id_token_hint"
	// paramLoginMarker names a Sojourn-specific parameter that travels through the login page and
	// back. Its encrypted value lets the server detect whether the user has logged in again in
	// between.
	paramLoginMarker = "login_mark"
)

// authRequest holds the raw, unvalidated parameters of an authorization request (RFC 6749 section
// 4.1.1).
type authRequest struct {
	clientID, redirectURI, responseType, responseMode, scope, state, nonce string
	codeChallenge, codeChallengeMethod                                     string
	prompt, maxAge, acrValues, service, idTokenHint, loginMarker           string
	uiLocales, legacyLocale, loginHint                                     string
	requestObject, requestURI                                              string
	csrf, decision                                                         string
}

// parseAuthRequest reads the parameters of an authorization request. Its errors must not be sent to
// the redirect URI, because the client has not been identified yet.
func parseAuthRequest(q api.Query) (req authRequest, err error) {
	params := paramReader{Query: q}
	for _, p := range []struct {
		name string
		most int
		to   *string
	}{
		{"client_id", maxParamBytes, &req.clientID},
		{"redirect_uri", maxParamBytes, &req.redirectURI},
		{"response_type", maxParamBytes, &req.responseType},
		{"response_mode", maxParamBytes, &req.responseMode},
		{"scope", maxParamBytes, &req.scope},
		{"state", maxStateBytes, &req.state},
		{"nonce", maxNonceBytes, &req.nonce},
		{"code_challenge", maxParamBytes, &req.codeChallenge},
		{"code_challenge_method", maxParamBytes, &req.codeChallengeMethod},
		{"prompt", maxParamBytes, &req.prompt},
		{"max_age", maxParamBytes, &req.maxAge},
		{"acr_values", maxParamBytes, &req.acrValues},
		{"service", maxParamBytes, &req.service},
		{paramIDTokenHint, maxIDTokenBytes, &req.idTokenHint},
		{paramLoginMarker, maxTokenBytes, &req.loginMarker},
		{"ui_locales", maxParamBytes, &req.uiLocales},
		{"locale", maxParamBytes, &req.legacyLocale},
		{"login_hint", maxParamBytes, &req.loginHint},
		{"request", len(q), &req.requestObject},
		{"request_uri", len(q), &req.requestURI},
		{paramCSRF, maxTokenBytes, &req.csrf},
		{paramDecision, maxParamBytes, &req.decision},
	} {
		*p.to = params.get(p.name, p.most)
	}
	return req, params.err
}

// fingerprint returns a hash of state, nonce and the PKCE challenge. It identifies the request,
// because clients generate at least one of these values for each request.
func (req authRequest) fingerprint() string {
	return halfHash(strings.Join([]string{req.state, req.nonce, req.codeChallenge}, "\x00"))
}

// resolveRedirectURI returns the request's redirect URI and reports whether it is registered for
// the client. The request may omit the URI if the client has exactly one and the openid scope is
// not requested.
func (req authRequest) resolveRedirectURI(client *realm.Client) (string, bool) {
	if req.redirectURI == "" && len(client.RedirectURIs) == 1 && !slices.Contains(strings.Fields(req.scope), scopeOpenID) {
		return client.RedirectURIs[0], true
	}
	return req.redirectURI, client.AllowsRedirectURI(req.redirectURI)
}

// validatedRequest is an authorization request that has been checked against the client's
// registration, with defaults applied.
type validatedRequest struct {
	scopes []string
	// resources lists the APIs for which the client requests access tokens (RFC 8707).
	resources []string
	// These flags come from the prompt parameter. promptNone forbids showing any page, promptLogin
	// forces reauthentication, and promptConsent forces the consent page.
	promptNone, promptLogin, promptConsent bool
	// maxAge is the maximum time since the user last authenticated. A negative value means no
	// limit.
	maxAge time.Duration
	// acr is the value for the ID token's acr claim: the requested authentication context class
	// that selected the login journey. It is "0" if none of the requested values maps to a journey,
	// and empty if no value was requested and no default applies.
	acr string
	// journey names the journey that acr selects, which the user must complete in addition to the
	// client's. If neither is set and the user must log in, suggestedJourney is the journey to run.
	journey, suggestedJourney string
}

// acrUnmapped is the acr claim returned when none of the requested acr_values maps to a journey.
const acrUnmapped = "0"

// validateAuthRequest checks an authorization request against the client and provider settings, and
// resolves its scopes, prompt, max_age and acr_values. Its errors are sent to the client's redirect
// URI.
func validateAuthRequest(req authRequest, client *realm.Client, provider *realm.Provider) (vr validatedRequest, err error) {
	if err := refuseRequestObject(req); err != nil {
		return vr, err
	}
	switch {
	case req.responseType == "":
		return vr, invalidRequest("Missing parameters: response_type")
	case req.responseType != responseTypeCode:
		return vr, newOAuthError("unsupported_response_type", "The response type is not supported: use response_type=code")
	case req.responseMode != "" && req.responseMode != responseModeQuery && req.responseMode != responseModeFormPost:
		return vr, invalidRequest("The response mode is not supported: see response_modes_supported in the discovery document")
	case !slices.Contains(client.GrantTypes, grantTypeCode):
		return vr, newOAuthError("unauthorized_client", "The client may not use the grant type authorization_code: add it to the client's grantTypes")
	}
	if err := validatePKCEChallenge(req, client.Public || client.Dynamic || provider.PKCE == realm.PKCEAllClients); err != nil {
		return vr, err
	}
	return resolveRequirements(req, client, provider)
}

// refuseRequestObject returns an error if the request has a request object (RFC 9101).
func refuseRequestObject(req authRequest) error {
	switch {
	case req.requestObject != "":
		return newOAuthError("request_not_supported", "The parameter request is not supported")
	case req.requestURI != "":
		return newOAuthError("request_uri_not_supported", "The parameter request_uri is not supported")
	}
	return nil
}

// resolveRequirements determines the scopes of a request and the login that it requires.
func resolveRequirements(req authRequest, client *realm.Client, provider *realm.Provider) (vr validatedRequest, err error) {
	if vr.scopes, err = resolveScopes(req.scope, client, provider); err != nil {
		return vr, err
	}
	if err := vr.parsePrompt(req.prompt); err != nil {
		return vr, err
	}
	vr.maxAge = -1
	if client.MaxAge > 0 {
		vr.maxAge = client.MaxAge
	}
	if req.maxAge != "" {
		seconds, err := strconv.ParseUint(req.maxAge, 10, 32)
		if err != nil {
			return vr, invalidRequest("The parameter max_age must be a number of seconds")
		}
		vr.maxAge = time.Duration(seconds) * time.Second //nolint:gosec // seconds was parsed as a 32-bit number, so this cannot overflow
	}
	vr.promptLogin = vr.promptLogin || vr.maxAge == 0
	vr.suggestedJourney = req.service
	values := strings.Fields(req.acrValues)
	switch {
	case len(values) > 0:
		vr.acr = acrUnmapped
	case len(client.DefaultACR) > 0:
		values = client.DefaultACR
	default:
		values = provider.DefaultACR
	}
	for _, value := range values {
		if journey := provider.ACRJourneys[value]; journey != "" {
			vr.acr, vr.journey = value, journey
			break
		}
	}
	return vr, nil
}

// resolveScopes returns the distinct scopes in the space-separated list requested, or the default
// scopes if the list is empty. It returns invalid_scope for a requested scope that the client is
// not registered for.
func resolveScopes(requested string, client *realm.Client, provider *realm.Provider) ([]string, error) {
	var scopes []string
	for scope := range strings.FieldsSeq(requested) {
		if !slices.Contains(client.Scopes, scope) {
			return nil, newOAuthError("invalid_scope", "Unknown/invalid scope(s): "+api.Shorten(scope))
		}
		if !slices.Contains(scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	if len(scopes) > 0 {
		return scopes, nil
	}
	defaults := client.DefaultScopes
	if len(defaults) == 0 {
		defaults = provider.DefaultScopes
	}
	return slices.DeleteFunc(slices.Clone(defaults), func(scope string) bool { return !slices.Contains(client.Scopes, scope) }), nil
}

// parsePrompt sets the prompt flags from the OpenID Connect prompt parameter. It ignores unknown
// values, because clients may send values that are specific to other providers.
func (vr *validatedRequest) parsePrompt(prompt string) error {
	for value := range strings.FieldsSeq(prompt) {
		switch value {
		case "none":
			vr.promptNone = true
		case "login", "select_account": // selecting another account requires a new login
			vr.promptLogin = true
		case "consent":
			vr.promptConsent = true
		}
	}
	if vr.promptNone && (vr.promptLogin || vr.promptConsent) {
		return invalidRequest("The parameter prompt cannot combine none with another value")
	}
	return nil
}
