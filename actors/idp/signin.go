package idp

import (
	"cmp"
	"context"
	"crypto/subtle"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"

	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/redact"
)

// maxClockSkew is how far an identity provider's clock may be behind ours.
const maxClockSkew = time.Minute

// Authorize returns the URL of the authorization request to which the browser must be redirected.
func (c *Client) Authorize(ctx context.Context, a node.Authorize) (authURL string, err error) {
	p := a.Provider
	var options []oauth2.AuthCodeOption
	set := func(name, value string) {
		if value != "" {
			options = append(options, oauth2.SetAuthURLParam(name, value))
		}
	}
	set("scope", strings.Join(p.RequestedScopes(), p.ScopeDelimiter))
	set("acr_values", strings.Join(p.ACRValues, " "))
	set("nonce", a.Nonce)
	if p.IsGoogle() && len(p.Allowed.Domains) == 1 {
		set(claimHostedDomain, p.Allowed.Domains[0]) // only a hint, which preselects the user's work account
	}
	if p.FormPost {
		set("response_mode", "form_post")
	}
	if a.Verifier != "" {
		options = append(options, oauth2.S256ChallengeOption(a.Verifier))
	}
	err = c.withMetadata(ctx, p, func(_ context.Context, m *metadata) error {
		query := strings.TrimPrefix(c.oauth2Config(p, m).AuthCodeURL(a.State, options...), m.AuthURL)
		authURL = m.AuthURL + strings.ReplaceAll(query, "+", "%20") // Safari's sheet for Sign in with Apple does not read "+" as a space
		return nil
	})
	return authURL, err
}

// oauth2Config returns the OAuth client configuration for an identity provider: the client
// credentials, the redirect URI and the endpoints in m.
func (c *Client) oauth2Config(p *realm.IdentityProvider, m *metadata) *oauth2.Config {
	style := oauth2.AuthStyleInParams // auto-detection would send the single-use code twice
	onlyInForm := slices.Contains(m.clientAuthMethods, "client_secret_post") && !slices.Contains(m.clientAuthMethods, "client_secret_basic")
	if p.BasicAuth && p.Secret != "" && (!p.DiscoverClientAuth || !onlyInForm) {
		style = oauth2.AuthStyleInHeader
	}
	return &oauth2.Config{
		ClientID: p.ClientID, ClientSecret: string(p.Secret), RedirectURL: cmp.Or(p.RedirectURI, c.config.DefaultRedirectURI()),
		Endpoint: oauth2.Endpoint{AuthURL: m.AuthURL, TokenURL: m.TokenURL, AuthStyle: style},
	}
}

// Redeem verifies the authorization code or token in req with the identity provider, and returns
// the user's identity. The caller must have resolved any placeholders in the provider's client
// secret.
func (c *Client) Redeem(ctx context.Context, req node.RedeemCredential) (v node.FederatedIdentity, err error) {
	p := req.Provider
	err = c.withMetadata(ctx, p, func(ctx context.Context, m *metadata) error {
		if req.Issuer != "" && m.IssuerURL != "" && !m.matchesIssuer(p, req.Issuer) {
			return fmt.Errorf("the authorization response has the wrong issuer %.200q", req.Issuer)
		}
		if v.Tokens, err = c.obtainTokens(ctx, m, req); err != nil {
			return err
		}
		claims := map[string]any{}
		if p.UsesOpenID() && req.Kind != node.AccessToken {
			if claims, err = c.verifyIDToken(ctx, m, req, v.Tokens[node.IDToken]); err != nil {
				return fmt.Errorf("invalid ID token: %w", err)
			}
		}
		if access := v.Tokens[node.AccessToken]; access != "" && m.UserInfoURL != "" {
			if err := c.mergeUserInfo(ctx, m, p, access, claims); err != nil {
				return fmt.Errorf("request user info: %w", err)
			}
		}
		tokens := v.Tokens
		if err := c.addMemberships(ctx, m, p, tokens, claims); err != nil {
			return err
		}
		v, err = IdentityFromClaims(req, claims)
		v.Tokens = tokens
		return err
	})
	if err != nil {
		return node.FederatedIdentity{}, err
	}
	return v, nil
}

// matchesIssuer reports whether issuer is the provider's issuer. For a provider with several
// issuers, the configured issuer is a regular expression.
func (m *metadata) matchesIssuer(p *realm.IdentityProvider, issuer string) bool {
	if !p.IssuerIsRegexp {
		return issuer == m.IssuerURL
	}
	matched, err := regexp.MatchString("^(?:"+p.Issuer+")$", issuer)
	return matched && err == nil
}

// obtainTokens returns the provider's tokens, keyed by type. It exchanges an authorization code, or
// accepts a submitted ID token or Facebook access token.
func (c *Client) obtainTokens(ctx context.Context, m *metadata, req node.RedeemCredential) (map[string]string, error) {
	switch {
	case req.Kind == node.AuthorizationCode:
		return c.exchangeCode(ctx, m, req)
	case req.Kind == node.IDToken && req.Provider.UsesOpenID():
		return map[string]string{req.Kind: req.Credential}, nil
	case req.Kind == node.AccessToken && req.Provider.Type == realm.TypeFacebook:
		return map[string]string{req.Kind: req.Credential}, c.introspectFacebookToken(ctx, req.Provider, req.Credential)
	}
	// Reject any other token that an app submits for social login. Nothing verifies that it was
	// issued for this OAuth client, so another application could use its users' tokens to log in as
	// them.
	return nil, fmt.Errorf("the app submitted a token of type %.40q, which cannot be verified for this identity provider", req.Kind)
}

// exchangeCode exchanges an authorization code for tokens at the provider's token endpoint, with
// the PKCE verifier if there is one.
func (c *Client) exchangeCode(ctx context.Context, m *metadata, req node.RedeemCredential) (_ map[string]string, err error) {
	client := c.oauth2Config(req.Provider, m)
	if req.Provider.TeamID != "" {
		if client.ClientSecret, err = signAppleClientSecret(req.Provider, m.IssuerURL, c.config.Now()); err != nil {
			return nil, err
		}
	}
	var options []oauth2.AuthCodeOption
	if req.Verifier != "" {
		options = append(options, oauth2.VerifierOption(req.Verifier))
	}
	issued, err := client.Exchange(ctx, req.Credential, options...)
	if retrieveErr, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		secrets := []string{client.ClientSecret, req.Credential, req.Verifier, basicCredentials(client)}
		reason := describeErrorBody(string(retrieveErr.Body), secrets...)
		if reason == "" && retrieveErr.ErrorDescription != "" { // GitHub responds with a form
			reason = ": " + redact.Message(retrieveErr.ErrorDescription, secrets...)
		}
		return nil, fmt.Errorf("the token endpoint rejected the authorization code: status %d, error %.80q%s",
			retrieveErr.Response.StatusCode, redact.Message(retrieveErr.ErrorCode, secrets...), reason)
	}
	if err != nil {
		return nil, fmt.Errorf("request tokens: %w", stripURLFromError(err))
	}
	id, _ := issued.Extra(node.IDToken).(string)
	tokens := map[string]string{node.AccessToken: issued.AccessToken, "refresh_token": issued.RefreshToken, node.IDToken: id}
	maps.DeleteFunc(tokens, func(_, token string) bool { return token == "" })
	return tokens, nil
}

// basicCredentials returns the client's credentials as they appear in an Authorization header.
func basicCredentials(client *oauth2.Config) string {
	return base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(client.ClientID) + ":" + url.QueryEscape(client.ClientSecret)))
}

// signAppleClientSecret creates a short-lived client secret JWT for Sign in with Apple, signed with
// the team's private key. A static secret is impractical, because Apple accepts one for at most six
// months.
func signAppleClientSecret(p *realm.IdentityProvider, issuer string, now time.Time) (string, error) {
	block, _ := pem.Decode([]byte(p.Secret))
	if block == nil {
		return "", errors.New("with teamId and keyId, the client secret must be the contents of Apple's .p8 file")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return "", fmt.Errorf("read the private key: %w", err)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: jose.JSONWebKey{Key: key, KeyID: p.KeyID}}, nil)
	if err != nil {
		return "", fmt.Errorf("sign the client secret: %w", err)
	}
	return jwt.Signed(signer).Claims(jwt.Claims{
		Issuer: p.TeamID, Subject: p.ClientID, Audience: jwt.Audience{issuer},
		IssuedAt: jwt.NewNumericDate(now.Add(-maxClockSkew)), Expiry: jwt.NewNumericDate(now.Add(5 * time.Minute)),
	}).Serialize()
}

// introspectFacebookToken checks with Facebook that an access token is valid and was issued to this
// client.
func (c *Client) introspectFacebookToken(ctx context.Context, p *realm.IdentityProvider, token string) error {
	var resp struct {
		Data struct {
			App   string `json:"app_id"`
			Valid bool   `json:"is_valid"`
		} `json:"data"`
	}
	if err := c.getJSON(ctx, p.IntrospectionURL+"?input_token="+url.QueryEscape(token), p.ClientID+"|"+string(p.Secret), &resp); err != nil {
		return fmt.Errorf("introspect the token: %w", err)
	}
	if !resp.Data.Valid || resp.Data.App != p.ClientID {
		return errors.New("the token is invalid, or was issued to another client")
	}
	return nil
}

// verifyIDToken checks an ID token's signature, issuer, audience, expiry and nonce, and returns its
// claims.
func (c *Client) verifyIDToken(ctx context.Context, m *metadata, req node.RedeemCredential, raw string) (map[string]any, error) {
	if raw == "" {
		return nil, errors.New("the token is missing")
	}
	p := req.Provider
	token, err := oidc.NewVerifier(m.IssuerURL, m.keys, &oidc.Config{
		ClientID: p.ClientID, SkipIssuerCheck: p.IssuerIsRegexp, Now: func() time.Time { return c.config.Now().Add(-maxClockSkew) },
		SupportedSigningAlgs: []string{oidc.RS256, oidc.RS384, oidc.RS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.EdDSA},
	}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}
	var claims map[string]any
	if err := token.Claims(&claims); err != nil {
		return nil, err
	}
	// An ID token that an app submits always needs its nonce, which alone prevents a replay.
	fromTokenEndpoint, lacksNonce := req.Kind == node.AuthorizationCode, req.Nonce != "" && token.Nonce == ""
	switch {
	case p.IssuerIsRegexp && !m.matchesIssuer(p, token.Issuer):
		return nil, fmt.Errorf("unexpected issuer %.200q", token.Issuer)
	case lacksNonce && !fromTokenEndpoint:
		return nil, errors.New("the token has no nonce")
	case lacksNonce && !p.AllowMissingNonce:
		return nil, errors.New(`the token has no nonce: if this identity provider never returns it, run "sojourn providers set --allow-missing-nonce"`)
	case req.Nonce != "" && !lacksNonce && subtle.ConstantTimeCompare([]byte(token.Nonce), []byte(req.Nonce)) != 1:
		return nil, errors.New("the nonce does not match this login")
	case len(token.Audience) > 1 && claimString(claims, "azp") != p.ClientID:
		return nil, errors.New("the token was issued to another client")
	}
	return claims, nil
}

// mergeUserInfo adds the claims from the provider's UserInfo endpoint to claims. It fails if their
// subject differs from the ID token's. For GitHub, it also fetches the user's primary email
// address.
func (c *Client) mergeUserInfo(ctx context.Context, m *metadata, p *realm.IdentityProvider, accessToken string, claims map[string]any) error {
	var userInfo map[string]any
	if err := c.getJSON(ctx, m.UserInfoURL, accessToken, &userInfo); err != nil {
		return err
	}
	if idTokenSubject := claimString(claims, "sub"); idTokenSubject != "" && claimString(userInfo, "sub") != idTokenSubject {
		return errors.New("the subject differs from the ID token's")
	}
	if _, hasEmail := userInfo[claimEmail]; hasEmail && claimString(userInfo, claimEmail) != claimString(claims, claimEmail) {
		delete(claims, claimEmailVerified) // the ID token's email_verified applied to a different address
	}
	maps.Copy(claims, userInfo)
	if !p.IsGitHub() {
		return nil
	}
	// A GitHub profile contains only the user's public email address, if any, so fetch the full
	// list.
	var addresses []struct {
		Email             string
		Primary, Verified bool
	}
	if c.getJSON(ctx, m.UserInfoURL+"/emails", accessToken, &addresses) != nil { // optional: listing emails needs an additional scope
		return ctx.Err()
	}
	for _, a := range addresses {
		if a.Primary {
			claims[claimEmail], claims[claimEmailVerified] = a.Email, a.Verified
		}
	}
	return nil
}

// claimValue returns the value at path in claims, or nil.
func claimValue(claims map[string]any, path ...string) any {
	var value any = claims
	for _, name := range path {
		object, _ := value.(map[string]any)
		value = object[name]
	}
	return value
}

// claimString returns the string or number at path in claims, as a string. It returns "" if the
// claim is missing or has another type.
func claimString(claims map[string]any, path ...string) string {
	switch value := claimValue(claims, path...).(type) {
	case string:
		return value
	case json.Number:
		return value.String()
	case float64:
		return fmt.Sprintf("%.0f", value)
	}
	return ""
}
