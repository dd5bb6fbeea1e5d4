package nodes

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// challengeKey returns the state key under which the node with the given ID saves its outstanding
// challenge.
func challengeKey(id tree.NodeID) string { return string(id) + ".challenge" }

// newChallenge generates a challenge of size random bytes for the client to sign, and saves it in
// shared state.
func newChallenge(c *node.Context, size int, encoding *base64.Encoding) (string, error) {
	random, err := randomBytes(c, size, "a challenge")
	challenge := encoding.EncodeToString(random)
	c.State.PutShared(challengeKey(c.ID), challenge)
	return challenge, err
}

// parseChallengeResponse parses the JWT that a client submitted, without verifying it, and returns
// the challenge that the node had issued. It removes the challenge from the state, so each
// challenge allows one response, even an invalid one.
func parseChallengeResponse(c *node.Context, jws string) (t signedToken, challenge string, ok bool) {
	challenge = c.State.GetString(challengeKey(c.ID))
	c.State.Remove(challengeKey(c.ID))
	t, ok = parseSignedToken(jws)
	return t, challenge, ok
}

// signedToken is a JWT (RFC 7519) signed by an IoT device or a mobile app.
type signedToken struct {
	jws       *jose.JSONWebSignature
	claims    signedClaims
	rawClaims map[string]any
}

type signedClaims struct {
	Subject  string   `json:"sub"`
	Issuer   string   `json:"iss"`
	Audience audience `json:"aud"`
	IssuedAt float64  `json:"iat"`
	Expires  float64  `json:"exp"`
	Nonce    string   `json:"nonce"`
	// Challenge is the claim in which mobile apps return the server's challenge. IoT devices use
	// Nonce instead.
	Challenge    string `json:"challenge"`
	Confirmation struct {
		ID  string           `json:"kid"`
		Key *jose.JSONWebKey `json:"jwk"`
	} `json:"cnf"`
}

// audience is the JWT "aud" claim, which is either a string or an array of strings.
type audience []string

// UnmarshalJSON decodes a JWT "aud" claim, which is either a string or an array of strings.
func (a *audience) UnmarshalJSON(raw []byte) error {
	var single string
	if json.Unmarshal(raw, &single) == nil {
		*a = audience{single}
		return nil
	}
	return json.Unmarshal(raw, (*[]string)(a))
}

// maxSignedTokenBytes limits the size of a JWT submitted by a device.
const maxSignedTokenBytes = 16 << 10

// parseSignedToken parses a compact JWT without verifying its signature. ok is false if the token
// is too large, is malformed or has no subject.
func parseSignedToken(jws string) (t signedToken, ok bool) {
	if len(jws) > maxSignedTokenBytes {
		return t, false
	}
	var err error
	t.jws, err = jose.ParseSignedCompact(jws, []jose.SignatureAlgorithm{
		jose.ES256, jose.ES384, jose.ES512, jose.EdDSA, jose.PS256, jose.PS384, jose.PS512, jose.RS256, jose.RS384, jose.RS512,
	})
	if err != nil {
		return t, false
	}
	payload := t.jws.UnsafePayloadWithoutVerification()
	return t, json.Unmarshal(payload, &t.claims) == nil && json.Unmarshal(payload, &t.rawClaims) == nil && t.claims.Subject != ""
}

// thingClockSkew is the tolerated difference between an IoT device's clock and the server's.
const thingClockSkew = time.Minute

// isValidFor reports whether the token is within its validity period and has an audience that
// acceptsAudience approves. It does not verify the signature.
func (t signedToken) isValidFor(now time.Time, acceptsAudience func(audience string) bool) bool {
	return t.isWithinValidity(now, thingClockSkew) && slices.ContainsFunc(t.claims.Audience, acceptsAudience)
}

// isWithinValidity reports whether now is between the token's "iat" and "exp" claims, allowing for
// clock skew.
func (t signedToken) isWithinValidity(now time.Time, skew time.Duration) bool {
	toTime := func(seconds float64) time.Time { return time.Unix(int64(min(max(seconds, 0), 1<<40)), 0) }
	return now.Before(toTime(t.claims.Expires).Add(skew)) && now.After(toTime(t.claims.IssuedAt).Add(-skew))
}

// isSignedBy reports whether key is a valid public key that verifies the token's signature.
func (t signedToken) isSignedBy(key jose.JSONWebKey) bool {
	if !key.IsPublic() || !key.Valid() {
		return false
	}
	_, err := t.jws.Verify(key)
	return err == nil
}
