package oauth2

import (
	"errors"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Supported values of the grant_type parameter.
const (
	grantTypeCode              = "authorization_code"
	grantTypeRefresh           = "refresh_token"
	grantTypeClientCredentials = "client_credentials"
)

// tokenResponse is a successful response of the token endpoint (RFC 6749 section 5.1).
type tokenResponse struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token,omitempty"`
	Scope   string `json:"scope"`
	IDToken string `json:"id_token,omitempty"`
	Type    string `json:"token_type"`
	Expires int64  `json:"expires_in"`
}

// tokenRequest holds the state of one request to the token endpoint, after the client has been
// authenticated.
type tokenRequest struct {
	*Server
	r        *api.Request
	client   *realm.Client
	provider realm.Provider

	grantType string
	useJWT    bool     // the access token is a JWT
	resources []string // the validated values of the resource parameter
}

// token serves the token endpoint (RFC 6749 section 3.2). It authenticates the client and
// dispatches on grant_type.
func (s *Server) token(r *api.Request) error {
	params, c, err := s.parseClientRequest(r, "grant_type")
	if err != nil {
		return err
	}
	grantType := params.get("grant_type", maxParamBytes)
	tr := tokenRequest{Server: s, r: r, client: c, provider: r.Settings.Provider.ForClient(c), grantType: grantType}
	tr.useJWT = tr.provider.AccessTokens.JWT
	resp, err := tr.serveGrant(grantType, params)
	if err != nil {
		tr.logRefusedGrant(grantType, err)
		return err
	}
	s.config.Activity.RecordSuccess(activityKey(r, c), grantType != grantTypeRefresh, r.Now)
	return writeJSON(r, resp)
}

// serveGrant checks that the client may use grantType, and calls the handler for it.
func (tr tokenRequest) serveGrant(grantType string, params *paramReader) (tokenResponse, error) {
	if err := checkEnforceable(&tr.provider, tr.client); err != nil {
		return tokenResponse{}, err
	}
	var err error
	if tr.resources, err = parseResources(params.Query, tr.client); err != nil {
		return tokenResponse{}, err
	}
	handlers := map[string]func(*paramReader) (tokenResponse, error){
		grantTypeCode: tr.redeemCode, grantTypeRefresh: tr.redeemRefreshToken, grantTypeClientCredentials: tr.issueClientToken,
		realm.GrantTypeDeviceCode: tr.redeemDeviceCode, realm.GrantTypePassword: tr.redeemPassword,
	}
	handler := handlers[grantType]
	switch {
	case handler == nil:
		return tokenResponse{}, newOAuthError("unsupported_grant_type", "Grant type is not supported: "+api.Shorten(grantType))
	case !slices.Contains(tr.client.GrantTypes, grantType):
		return tokenResponse{}, newOAuthError("unauthorized_client", "The client may not use the grant type "+grantType+": add it to the client's grantTypes")
	}
	return handler(params)
}

// redeemCode exchanges an authorization code for tokens. The code is marked as used only after the
// response has been built, so it stays valid if an earlier step fails.
func (tr tokenRequest) redeemCode(params *paramReader) (tokenResponse, error) {
	rawToken, redirect, verifier := params.get("code", maxTokenBytes), params.get("redirect_uri", maxParamBytes), params.get("code_verifier", maxParamBytes)
	if params.err != nil {
		return tokenResponse{}, params.err
	}
	if rawToken == "" {
		return tokenResponse{}, invalidRequest("Missing parameters: code")
	}
	code, err := tr.openToken(grant.Code, rawToken)
	if err != nil {
		return tokenResponse{}, err
	}
	if code.RedirectURI != redirect && (code.RedirectURI != "" || !tr.client.AllowsRedirectURI(redirect)) {
		return tokenResponse{}, grant.InvalidTokenError("redirect_uri differs from the one in the authorization request")
	}
	resp, err := tr.issueForCode(&code, rawToken, verifier)
	if err != nil {
		return tokenResponse{}, err
	}
	return resp, tr.config.Grants.RedeemCode(tr.r.Context(), code, tr.maxTokenLifetime())
}

// issueForCode builds the first token response of a grant, from an authorization code or a device's
// approval. It completes the grant in code, which the caller must then redeem.
func (tr tokenRequest) issueForCode(code *grant.Token, rawToken, verifier string) (tokenResponse, error) {
	if !verifyPKCE(verifier, code.CodeChallenge) {
		return tokenResponse{}, grant.InvalidTokenError("code_verifier does not match the code_challenge of the authorization request (PKCE)")
	}
	code.Offline = allowsOffline(&tr.provider, tr.client, code.Scopes)
	u, err := tr.authorizeUser(&code.Grant)
	if err != nil {
		return tokenResponse{}, err
	}
	return tr.issueTokens(code.Grant, code.Grant, u, rawToken, allowsRefresh(&tr.provider, tr.client), 1)
}

// redeemRefreshToken exchanges a refresh token for new tokens. It applies refresh token rotation if
// the provider settings require it or the client is public.
func (tr tokenRequest) redeemRefreshToken(params *paramReader) (tokenResponse, error) {
	rawToken, scope := params.get("refresh_token", maxTokenBytes), params.get("scope", maxParamBytes)
	if params.err != nil {
		return tokenResponse{}, params.err
	}
	if rawToken == "" {
		return tokenResponse{}, invalidRequest("Missing parameters: refresh_token")
	}
	t, err := tr.openToken(grant.Refresh, rawToken)
	if err != nil {
		return tokenResponse{}, err
	}
	if err := checkRefreshAllowed(&tr.provider, tr.client, t.Grant); err != nil {
		return tokenResponse{}, err
	}
	u, err := tr.authorizeUser(&t.Grant)
	if err != nil {
		return tokenResponse{}, err
	}
	narrowed := t.Grant
	if requested := strings.Fields(scope); len(requested) > 0 {
		narrowed.Scopes = slices.Compact(slices.Sorted(slices.Values(requested)))
		if slices.ContainsFunc(requested, func(name string) bool { return !slices.Contains(t.Scopes, name) }) {
			return tokenResponse{}, newOAuthError("invalid_scope", "The requested scopes exceed those of the refresh token")
		}
	}
	rotate := tr.provider.RotateRefreshTokens || tr.client.Public // without rotation, a public client's stolen refresh token would stay usable
	resp, err := tr.issueTokens(t.Grant, narrowed, u, "", rotate, t.Seq+1)
	if err != nil || !rotate {
		return resp, err
	}
	return resp, tr.config.Grants.RotateRefreshToken(tr.r.Context(), t, tr.maxTokenLifetime(), tr.provider.RefreshGracePeriod)
}

// issueClientToken implements the client credentials grant: it issues an access token that
// represents the client and no user.
func (tr tokenRequest) issueClientToken(params *paramReader) (tokenResponse, error) {
	if tr.client.Public {
		return tokenResponse{}, newOAuthError("unauthorized_client", "A public client cannot use the grant type client_credentials: use a confidential client")
	}
	requested := params.get("scope", maxParamBytes)
	if scopes := strings.Fields(requested); params.err == nil && slices.Contains(scopes, wire.ScopeAdmin) {
		return tr.issueAdminToken(scopes)
	}
	scopes, err := resolveScopes(requested, tr.client, &tr.provider)
	if params.err != nil {
		err = params.err
	}
	if err != nil {
		return tokenResponse{}, err
	}
	g, err := tr.newClientGrant(slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool { return scope == scopeOpenID }))
	if err != nil {
		return tokenResponse{}, err
	}
	return tr.issueTokens(g, g, user{}, "", false, 0)
}

func (tr tokenRequest) newClientGrant(scopes []string) (grant.Grant, error) {
	return tr.config.Grants.NewGrant(tr.r.Context(), grant.Grant{Realm: tr.r.Realm, Client: tr.client.ID, Scopes: scopes, Binding: newBinding(tr.client, user{}, account.Methods{})})
}

// openToken validates an authorization code or refresh token and checks that it was issued to this
// client. It removes scopes that the client is no longer registered for, and fails if that removes
// all of them.
func (tr tokenRequest) openToken(kind grant.Kind, rawToken string) (grant.Token, error) {
	t, _, err := tr.validateToken(tr.r, kind, rawToken)
	if err != nil {
		return t, err
	}
	if t.Client != tr.client.ID {
		return t, errOtherClient
	}
	allowedScopes := slices.DeleteFunc(slices.Clone(t.Scopes), func(scope string) bool { return !slices.Contains(tr.client.Scopes, scope) })
	if len(allowedScopes) == 0 && len(t.Scopes) > 0 {
		return t, grant.InvalidTokenError("the client has none of the token's scopes anymore")
	}
	t.Scopes = allowedScopes
	return t, nil
}

const errOtherClient grant.InvalidTokenError = "the token was issued to another client"

// maxTokenLifetime returns the longest lifetime of any token that this request can issue.
func (tr tokenRequest) maxTokenLifetime() time.Duration {
	if allowsRefresh(&tr.provider, tr.client) {
		return max(tr.provider.RefreshTokenLifetime, tr.provider.AccessTokenLifetime)
	}
	return tr.provider.AccessTokenLifetime
}

// issueTokens builds the token response without using up a code or token. The access token covers g,
// which is fullGrant with possibly fewer scopes, and an ID token is added if g has the openid
// scope. If withRefresh is set, a refresh token is added that covers fullGrant and has the sequence
// number rotation.
func (tr tokenRequest) issueTokens(fullGrant, g grant.Grant, u user, code string, withRefresh bool, rotation uint64) (tokenResponse, error) {
	resources, err := accessResources(g, tr.resources, tr.client)
	if err != nil {
		return tokenResponse{}, err
	}
	if g.SetResources(resources); code != "" && fullGrant.Audience == "" { // resources that were first requested with the code also apply to refreshes
		fullGrant.SetResources(resources)
	}
	userClaims, err := tr.tokenUserClaims(&g, u)
	if err != nil {
		return tokenResponse{}, err
	}
	fullGrant.Subject = g.Subject
	access, err := tr.issueAccessToken(g, u, userClaims)
	if err != nil {
		return tokenResponse{}, err
	}
	resp := tokenResponse{
		Access: access,
		Scope:  strings.Join(g.Scopes, " "), Type: "Bearer", Expires: int64(tr.provider.AccessTokenLifetime/time.Second) - 1, // PingAM also reports one second less than the lifetime
	}
	if withRefresh {
		resp.Refresh = tr.config.Grants.Seal(grant.Token{Grant: fullGrant, Kind: grant.Refresh, Seq: rotation}, tr.refreshTokenLifetime(fullGrant))
	}
	if !slices.Contains(g.Scopes, scopeOpenID) {
		return resp, nil
	}
	token := idToken{Grant: g, Issuer: tr.issuer(tr.r), Now: tr.r.Now, Access: resp.Access, Code: code, User: userClaims, Mappings: tr.client.ClaimMappings}
	claims, err := token.marshalClaims(tr.provider)
	if err != nil {
		return resp, err
	}
	if err := tr.trackAppSession(g, claims); err != nil {
		return tokenResponse{}, err
	}
	resp.IDToken, err = tr.config.Signer.Sign(tr.r.Context(), tr.r.Realm, IDTokenType, idTokenAlgorithm(tr.client), claims)
	return resp, err
}

// authorizeUser returns the grant's user if the access decision allows the grant. It also sets
// g.Binding, which ties the grant to this exact client and account and is missing in grants from
// release 0.3.0.
func (tr tokenRequest) authorizeUser(g *grant.Grant) (user, error) {
	u, err := tr.grantUser(tr.r, grantRequest(tr.r, tr.client, g))
	switch {
	case errors.Is(err, errUserLacksMFA):
		return u, errGrantLacksMFA
	case errors.Is(err, errUserNotInGroup):
		tr.recordDenial(tr.r, tr.client, g.Username)
		return u, errGrantNotAllowed
	case err != nil:
		return u, err
	}
	if err := tr.recordClientUse(u); err != nil {
		return u, err
	}
	offline, subject, audience := g.Offline, g.Subject, g.Audience
	g.Binding = newBinding(tr.client, u, account.ParseMethods(g.Methods).WithoutRemoved(u.Identity, g.GrantedAt))
	g.Offline, g.Subject, g.Audience = offline, subject, audience
	return u, nil
}

var errGrantLacksMFA = newOAuthError(errInvalidGrant.code, "The grant is from a login without the required second factor: the user must log in again")
