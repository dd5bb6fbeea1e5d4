package oauth2

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// assertionType is the client_assertion_type of a JWT client assertion (RFC 7523).
const assertionType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"

const (
	maxAssertionBytes = 8 << 10
	// maxAssertionLifetime limits how far in the future a client assertion may expire, because its
	// ID is stored until then to prevent replay.
	maxAssertionLifetime = 24 * time.Hour
)

// verifyClientAssertion authenticates a client by the signed JWT in form (private_key_jwt, RFC
// 7523) and returns the client. The JWT must be addressed to one of audiences and can be used only
// once.
func (s *Server) verifyClientAssertion(ctx context.Context, realmName realm.Name, form api.Query, audiences []string, now time.Time) (*realm.Client, error) {
	rawJWT, clientID := form.Get("client_assertion"), form.Get("client_id")
	if len(rawJWT) > maxAssertionBytes || form.Get("client_assertion_type") != assertionType {
		return nil, errInvalidClient
	}
	signed, err := jwt.ParseSigned(rawJWT, signingAlgorithms())
	var claims jwt.Claims
	if err != nil || signed.UnsafeClaimsWithoutVerification(&claims) != nil || claims.Subject == "" || clientID != "" && clientID != claims.Subject {
		return nil, errInvalidClient
	}
	c, err := s.config.Clients.Client(ctx, realmName, claims.Subject)
	switch {
	case errors.Is(err, realm.ErrNoClient):
		return nil, errInvalidClient
	case err != nil:
		return nil, err
	}
	header := signed.Headers[0]
	keys, err := s.clientJWKS.clientKeys(ctx, c, header.KeyID, now)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(keys, func(key jose.JSONWebKey) bool { return keyMatchesHeader(key, header) && signed.Claims(key.Key) == nil }) || !validAssertionClaims(claims, c.ID, audiences, now) {
		return nil, errInvalidClient
	}
	// Replay protection identifies an assertion by its jti claim, or by its payload if it has no
	// jti.
	jti := cmp.Or(claims.ID, strings.Split(rawJWT, ".")[1])
	err = s.config.Grants.ConsumeJTI(ctx, realmName, c.ID, jti, claims.Expiry.Time().Add(2*jwt.DefaultLeeway))
	if errors.Is(err, grant.ErrAlreadyUsed) {
		return nil, errInvalidClient
	}
	return c, err
}

// validAssertionClaims reports whether a client assertion names the client as issuer and subject,
// is addressed to one of audiences, is valid at now and expires within maxAssertionLifetime.
func validAssertionClaims(claims jwt.Claims, clientID string, audiences []string, now time.Time) bool {
	return claims.Expiry != nil && claims.Expiry.Time().Before(now.Add(maxAssertionLifetime)) &&
		claims.Validate(jwt.Expected{Issuer: clientID, Subject: clientID, AnyAudience: audiences, Time: now}) == nil
}

// keyMatchesHeader reports whether the ID, algorithm and use of key allow it to verify a JWT with
// the given header.
func keyMatchesHeader(key jose.JSONWebKey, header jose.Header) bool {
	return (key.KeyID == header.KeyID || key.KeyID == "" || header.KeyID == "") && (key.Algorithm == "" || key.Algorithm == header.Algorithm) && key.Use != "enc"
}

// assertionAudiences returns the accepted aud values of a client assertion: the issuer and the
// token endpoint, in every URL form of the realm. base is the root realm's issuer, such as
// "https://sso.example.com/am/oauth2", and realmPath is the realm as it appears in the request's
// path.
func assertionAudiences(base string, realmName realm.Name, realmPath string) []string {
	long, short := "/realms/root", ""
	for _, part := range realmName.Segments() {
		long += "/realms/" + url.PathEscape(part)
		short += "/" + url.PathEscape(part)
	}
	var audiences []string
	for _, path := range []string{realmPath, long, short, strings.TrimPrefix(long, "/realms/root")} {
		audiences = append(audiences, base+path, base+path+"/access_token")
	}
	return audiences
}
