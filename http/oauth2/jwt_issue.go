package oauth2

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/script"
	"sojourn/cts/grant"
	"sojourn/internal/realm"
)

const (
	// AccessTokenType is the typ header of a JWT access token (RFC 9068 section 2.1).
	AccessTokenType = "at+jwt"
	// maxAccessTokenBytes limits the size of a JWT access token, which grows with a user's groups.
	maxAccessTokenBytes = 32 << 10
)

// issueAccessToken returns an access token for g in the client's format. userClaims is the result
// of tokenUserClaims.
func (tr tokenRequest) issueAccessToken(g grant.Grant, u user, userClaims map[string]json.RawMessage) (string, error) {
	g.Nonce = "" // only ID tokens need it, so keep the access token small
	if g.Username != "" && g.Methods == "" {
		g.Methods = noMethods
	}
	if !tr.useJWT {
		return tr.config.Grants.Seal(grant.Token{Grant: g, Kind: grant.Access}, tr.provider.AccessTokenLifetime), nil
	}
	claims, err := tr.accessTokenClaims(g, u, userClaims)
	if err != nil {
		return "", err
	}
	// This server validates the token by its signature and this reference, so the checks are those of an opaque
	// token and nothing is stored.
	reference, issued, expires := tr.config.Grants.SealJWTReference(g, tr.provider.AccessTokenLifetime)
	claims[realm.ClaimGrant], claims["jti"], claims["iat"], claims["exp"] = reference, halfHash(reference), issued.Unix(), expires.Unix()
	payload, err := json.Marshal(claims)
	if err != nil {
		return "", fmt.Errorf("write an access token: %w", err)
	}
	token, err := tr.config.Signer.Sign(tr.r.Context(), tr.r.Realm, AccessTokenType, tr.provider.AccessTokens.Algorithm, payload)
	if len(token) > maxAccessTokenBytes {
		return "", invalidRequest("The access token would exceed 32 KiB: omit the scope groups, add fewer claims by script, or use opaque access tokens")
	}
	return token, err
}

// accessTokenClaims returns the claims of a JWT access token, except those that depend on the time of issue.
func (tr tokenRequest) accessTokenClaims(g grant.Grant, u user, userClaims map[string]json.RawMessage) (map[string]any, error) {
	claims := tr.grantClaims(g)
	if g.Username != "" {
		tr.addUserClaims(claims, g, u, userClaims)
	}
	return claims, tr.runAccessTokenScript(claims, g, u)
}

// grantClaims returns the access token claims that follow from g alone. Nonstandard claims use
// PingAM's names.
func (tr tokenRequest) grantClaims(g grant.Grant) map[string]any {
	claims := map[string]any{
		"iss": tr.issuer(tr.r), "sub": g.Client, "aud": audienceClaim(g), "client_id": g.Client,
		"tokenName": "access_token", "realm": g.Realm, "authGrantId": hex.EncodeToString(g.ID[:]), "grant_type": tr.grantType,
	}
	if tr.provider.AccessTokens.ScopeAsString {
		claims["scope"] = strings.Join(g.Scopes, " ")
	} else {
		claims["scope"] = append([]string{}, g.Scopes...)
	}
	if tr.provider.IncludeSubname {
		claims["subname"] = cmp.Or(g.Username, g.Client)
	}
	return claims
}

// addUserClaims adds the claims about g's user to an access token's claims. The argument about holds
// the claims of the ID token, so that both tokens agree.
func (tr tokenRequest) addUserClaims(claims map[string]any, g grant.Grant, u user, about map[string]json.RawMessage) {
	claims["sub"], claims["auth_time"] = about["sub"], g.AuthTime.Unix()
	if g.ACR != "" {
		claims["acr"] = g.ACR
	}
	for _, m := range tr.client.ClaimMappings {
		if value, isSet := about[m.Claim]; isSet {
			claims[m.Claim] = value
		}
	}
	if !slices.Contains(g.Scopes, "groups") {
		return
	}
	if groups, ok := about["groups"]; ok {
		claims["groups"] = groups
	} else {
		claims["groups"] = tr.client.ClaimGroups.Filter(u.Groups())
	}
}

// runAccessTokenScript applies the access token modification script, if there is one, to claims. It
// logs and ignores changes to protocol claims.
func (tr tokenRequest) runAccessTokenScript(claims map[string]any, g grant.Grant, u user) error {
	r, c, id := tr.r, tr.client, tr.provider.AccessTokens.Script
	if id == "" || tr.config.Claims == nil {
		return nil
	}
	headers, parameters, err := scriptVisibleRequest(r)
	if err != nil {
		return err
	}
	changes, _, err := tr.config.Claims(r.Context(), r.Realm, id, script.ClaimsInput{
		AccessToken: claims, User: u.Name, BaseClaims: map[string]any{}, Scopes: g.Scopes, RequestPath: r.HTTP.URL.Path, Headers: headers, Parameters: parameters,
		Client: scriptClient(c),
	}, func(ctx context.Context) (map[string]string, error) {
		if g.Username == "" {
			return nil, nil
		}
		return tr.grantSessionProperties(ctx, g)
	})
	if err != nil { // a token without the script's changes could grant too much
		return fmt.Errorf("run the access token modification script: %w", err)
	}
	for name, value := range changes {
		switch {
		case realm.IsProtocolClaim(name):
			warnOfProtocolClaim(r, id, name)
		case string(value) == "null":
			delete(claims, name)
		default:
			claims[name] = value
		}
	}
	return nil
}
