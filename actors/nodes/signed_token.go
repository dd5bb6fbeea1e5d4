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

// challengeKey is where a node remembers what it has asked somebody to sign.
func challengeKey(id tree.NodeID) string { return string(id) + ".challenge" }

// newChallenge is something new to sign, of some random bytes.
func newChallenge(c *node.Context, size int, form *base64.Encoding) (string, error) {
	drawn, err := draw(c, size, "a challenge")
	text := form.EncodeToString(drawn)
	c.State.PutShared(challengeKey(c.ID), text)
	return text, err
}

// signedAnswer reads the token that answers a challenge. That is good for one answer, whatever it is.
func signedAnswer(c *node.Context, text string) (t signedToken, challenge string, ok bool) {
	challenge = c.State.GetString(challengeKey(c.ID))
	c.State.Remove(challengeKey(c.ID))
	t, ok = readSigned(text)
	return t, challenge, ok
}

// signedToken is a token (RFC 7519) that a thing or an application has signed.
type signedToken struct {
	signed *jose.JSONWebSignature
	said   signedClaims
	all    map[string]any
}

type signedClaims struct {
	Subject  string   `json:"sub"`
	Issuer   string   `json:"iss"`
	Audience audience `json:"aud"`
	Issued   float64  `json:"iat"`
	Expires  float64  `json:"exp"`
	Nonce    string   `json:"nonce"`
	// Challenge is what applications call Nonce.
	Challenge string `json:"challenge"`
	Confirms  struct {
		ID  string           `json:"kid"`
		Key *jose.JSONWebKey `json:"jwk"`
	} `json:"cnf"`
}

// audience is one text or several.
type audience []string

func (a *audience) UnmarshalJSON(raw []byte) error {
	var one string
	if json.Unmarshal(raw, &one) == nil {
		*a = audience{one}
		return nil
	}
	return json.Unmarshal(raw, (*[]string)(a))
}

// maxSignedToken bounds a token, in bytes.
const maxSignedToken = 16 << 10

// readSigned reads a token without judging its signature; false for what is none.
func readSigned(text string) (t signedToken, ok bool) {
	if len(text) > maxSignedToken {
		return t, false
	}
	var err error
	t.signed, err = jose.ParseSignedCompact(text, []jose.SignatureAlgorithm{
		jose.ES256, jose.ES384, jose.ES512, jose.EdDSA, jose.PS256, jose.PS384, jose.PS512, jose.RS256, jose.RS384, jose.RS512,
	})
	if err != nil {
		return t, false
	}
	payload := t.signed.UnsafePayloadWithoutVerification()
	return t, json.Unmarshal(payload, &t.said) == nil && json.Unmarshal(payload, &t.all) == nil && t.said.Subject != ""
}

// skew is how much a thing's clock may be wrong.
const skew = time.Minute

// holds reports whether a token is valid now and meant for one of these.
func (t signedToken) holds(now time.Time, means func(audience string) bool) bool {
	return t.isCurrent(now, skew) && slices.ContainsFunc(t.said.Audience, means)
}

func (t signedToken) isCurrent(now time.Time, skew time.Duration) bool {
	at := func(seconds float64) time.Time { return time.Unix(int64(min(max(seconds, 0), 1<<40)), 0) }
	return now.Before(at(t.said.Expires).Add(skew)) && now.After(at(t.said.Issued).Add(-skew))
}

// isBy reports whether a public key has signed it.
func (t signedToken) isBy(key jose.JSONWebKey) bool {
	if !key.IsPublic() || !key.Valid() {
		return false
	}
	_, err := t.signed.Verify(key)
	return err == nil
}
