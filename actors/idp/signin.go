package idp

import (
	"cmp"
	"context"
	"crypto/subtle"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"

	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// skew is by how much a provider's clock may be behind.
const skew = time.Minute

// Authorize returns where a browser is sent to.
func (all *Providers) Authorize(ctx context.Context, a node.Authorize) (to string, err error) {
	p := a.Provider
	var with []oauth2.AuthCodeOption
	set := func(name, value string) {
		if value != "" {
			with = append(with, oauth2.SetAuthURLParam(name, value))
		}
	}
	set("scope", strings.Join(p.Scopes, p.ScopeDelimiter))
	set("acr_values", strings.Join(p.ACRValues, " "))
	set("nonce", a.Nonce)
	if p.FormPost {
		set("response_mode", "form_post")
	}
	if a.Verifier != "" {
		with = append(with, oauth2.S256ChallengeOption(a.Verifier))
	}
	err = all.with(ctx, p, func(_ context.Context, m *metadata) error {
		to = all.clientOf(p, m).AuthCodeURL(a.State, with...)
		return nil
	})
	return to, err
}

func (all *Providers) clientOf(p *realm.IdentityProvider, m *metadata) *oauth2.Config {
	style := oauth2.AuthStyleInParams // left to the library, it would try a code in both ways
	if p.BasicAuth && p.Secret != "" {
		style = oauth2.AuthStyleInHeader
	}
	return &oauth2.Config{
		ClientID: p.ClientID, ClientSecret: string(p.Secret), RedirectURL: cmp.Or(p.RedirectURI, all.config.ReturnTo),
		Endpoint: oauth2.Endpoint{AuthURL: m.AuthURL, TokenURL: m.TokenURL, AuthStyle: style},
	}
}

// Redeem returns who has brought a proof back. The provider's secret has no placeholder.
func (all *Providers) Redeem(ctx context.Context, r node.Redeem) (v node.FederatedIdentity, err error) {
	p := r.Provider
	err = all.with(ctx, p, func(ctx context.Context, m *metadata) error {
		if r.Issuer != "" && m.IssuerURL != "" && !m.issues(p, r.Issuer) {
			return fmt.Errorf("the authorization response has the wrong issuer %.200q", r.Issuer)
		}
		if v.Tokens, err = all.tokens(ctx, m, r); err != nil {
			return err
		}
		claims := map[string]any{}
		if p.UsesOpenID() && r.Kind != node.AccessToken {
			if claims, err = all.verify(ctx, m, r, v.Tokens[node.IDToken]); err != nil {
				return fmt.Errorf("invalid ID token: %w", err)
			}
		}
		if access := v.Tokens[node.AccessToken]; access != "" && m.UserInfoURL != "" {
			if err := all.userInfo(ctx, m, p, access, claims); err != nil {
				return fmt.Errorf("request user info: %w", err)
			}
		}
		tokens := v.Tokens
		v, err = Vouch(r, claims)
		v.Tokens = tokens
		return err
	})
	if err != nil {
		return node.FederatedIdentity{}, err
	}
	return v, nil
}

// issues reports whether an issuer is the provider.
func (m *metadata) issues(p *realm.IdentityProvider, issuer string) bool {
	if !p.IssuerIsRegexp {
		return issuer == m.IssuerURL
	}
	is, err := regexp.MatchString("^(?:"+p.Issuer+")$", issuer)
	return is && err == nil
}

// tokens are those that a proof is, or is good for.
func (all *Providers) tokens(ctx context.Context, m *metadata, r node.Redeem) (map[string]string, error) {
	switch {
	case r.Kind == node.AuthorizationCode:
		return all.exchange(ctx, m, r)
	case r.Kind == node.IDToken && r.Provider.UsesOpenID():
		return map[string]string{r.Kind: r.Proof}, nil
	case r.Kind == node.AccessToken && r.Provider.Type == realm.TypeFacebook:
		return map[string]string{r.Kind: r.Proof}, all.introspect(ctx, r.Provider, r.Proof)
	}
	// An access token lets in at any application that somebody has given it to, unless its provider tells whose it is.
	return nil, fmt.Errorf("the app submitted a token of type %.40q, which cannot be verified for this identity provider", r.Kind)
}

func (all *Providers) exchange(ctx context.Context, m *metadata, r node.Redeem) (_ map[string]string, err error) {
	client := all.clientOf(r.Provider, m)
	if r.Provider.TeamID != "" {
		if client.ClientSecret, err = appleSecret(r.Provider, m.IssuerURL, all.config.Now()); err != nil {
			return nil, err
		}
	}
	var with []oauth2.AuthCodeOption
	if r.Verifier != "" {
		with = append(with, oauth2.VerifierOption(r.Verifier))
	}
	got, err := client.Exchange(ctx, r.Proof, with...)
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // all else of its answer may quote what it was sent
		return nil, fmt.Errorf("the token endpoint rejected the authorization code: status %d, error %.80q", refused.Response.StatusCode, refused.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("request tokens: %w", plain(err))
	}
	id, _ := got.Extra(node.IDToken).(string)
	tokens := map[string]string{node.AccessToken: got.AccessToken, "refresh_token": got.RefreshToken, node.IDToken: id}
	maps.DeleteFunc(tokens, func(_, token string) bool { return token == "" })
	return tokens, nil
}

// appleSecret is a secret for one request, signed by a key of the operator's team. Those that Apple takes end within
// half a year.
func appleSecret(p *realm.IdentityProvider, issuer string, now time.Time) (string, error) {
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
		IssuedAt: jwt.NewNumericDate(now.Add(-skew)), Expiry: jwt.NewNumericDate(now.Add(5 * time.Minute)),
	}).Serialize()
}

// introspect asks Facebook whether it has given an access token to this client.
func (all *Providers) introspect(ctx context.Context, p *realm.IdentityProvider, token string) error {
	var told struct {
		Data struct {
			App   string `json:"app_id"`
			Valid bool   `json:"is_valid"`
		} `json:"data"`
	}
	if err := all.get(ctx, p.IntrospectionURL+"?input_token="+url.QueryEscape(token), p.ClientID+"|"+string(p.Secret), &told); err != nil {
		return fmt.Errorf("introspect the token: %w", err)
	}
	if !told.Data.Valid || told.Data.App != p.ClientID {
		return errors.New("the token is invalid, or was issued to another client")
	}
	return nil
}

// verify returns what an ID token says, if it is for this login.
func (all *Providers) verify(ctx context.Context, m *metadata, r node.Redeem, raw string) (map[string]any, error) {
	if raw == "" {
		return nil, errors.New("the token is missing")
	}
	p := r.Provider
	token, err := oidc.NewVerifier(m.IssuerURL, m.keys, &oidc.Config{
		ClientID: p.ClientID, SkipIssuerCheck: p.IssuerIsRegexp, Now: func() time.Time { return all.config.Now().Add(-skew) },
		SupportedSigningAlgs: []string{oidc.RS256, oidc.RS384, oidc.RS512, oidc.ES256, oidc.ES384, oidc.ES512, oidc.PS256, oidc.PS384, oidc.PS512, oidc.EdDSA},
	}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}
	var claims map[string]any
	if err := token.Claims(&claims); err != nil {
		return nil, err
	}
	switch {
	case p.IssuerIsRegexp && !m.issues(p, token.Issuer):
		return nil, fmt.Errorf("unexpected issuer %.200q", token.Issuer)
	case r.Nonce != "" && subtle.ConstantTimeCompare([]byte(token.Nonce), []byte(r.Nonce)) != 1:
		return nil, errors.New("the nonce does not match this login")
	case len(token.Audience) > 1 && text(claims, "azp") != p.ClientID:
		return nil, errors.New("the token was issued to another client")
	}
	return claims, nil
}

// userInfo adds to claims what the provider tells who has an access token.
func (all *Providers) userInfo(ctx context.Context, m *metadata, p *realm.IdentityProvider, token string, claims map[string]any) error {
	var told map[string]any
	if err := all.get(ctx, m.UserInfoURL, token, &told); err != nil {
		return err
	}
	if signed := text(claims, "sub"); signed != "" && text(told, "sub") != signed {
		return errors.New("the subject differs from the ID token's")
	}
	if _, another := told[claimEmail]; another && text(told, claimEmail) != text(claims, claimEmail) {
		delete(claims, claimVerified) // which was said of the other address
	}
	maps.Copy(claims, told)
	if p.Type != realm.TypeGitHub && !strings.HasPrefix(m.UserInfoURL, "https://api.github.com/") {
		return nil
	}
	// A profile at GitHub has the address that its owner shows to the world, if any.
	var addresses []struct {
		Email             string
		Primary, Verified bool
	}
	if all.get(ctx, m.UserInfoURL+"/emails", token, &addresses) != nil { // it takes a scope of its own
		return ctx.Err()
	}
	for _, a := range addresses {
		if a.Primary {
			claims[claimEmail], claims[claimVerified] = a.Email, a.Verified
		}
	}
	return nil
}

// text is a claim that is a text or a number, also one within others; empty for all else.
func text(claims map[string]any, path ...string) string {
	var at any = claims
	for _, name := range path {
		object, _ := at.(map[string]any)
		at = object[name]
	}
	switch at := at.(type) {
	case string:
		return at
	case json.Number:
		return at.String()
	case float64:
		return fmt.Sprintf("%.0f", at)
	}
	return ""
}
