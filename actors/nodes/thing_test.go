package nodes_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/callback"
)

// thingKey returns the private key of thing n. A thing is an IoT device.
func thingKey(n byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, ed25519.SeedSize))
}

func thingPublic(n byte) jose.JSONWebKey {
	return jose.JSONWebKey{Key: thingKey(n).Public(), KeyID: "k" + string('0'+n), Use: "sig"}
}

// thingKeys returns the JWK set of thing n, as it is stored in the thing's account.
func thingKeys(t *testing.T, n byte) string {
	t.Helper()
	set, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{thingPublic(n)}})
	if err != nil {
		t.Fatal(err)
	}
	return string(set)
}

// thingToken returns a JWT that is signed by thing n. The claims in changes override the defaults.
func thingToken(t *testing.T, n byte, now time.Time, challenge string, changes map[string]any) string {
	t.Helper()
	return signedToken(t, n, now, challenge, changes, nil)
}

func signedToken(t *testing.T, n byte, now time.Time, challenge string, changes map[string]any, options *jose.SignerOptions) string {
	t.Helper()
	key := thingPublic(n)
	claims := map[string]any{
		"sub": "sensor", "aud": "/alpha", "iat": now.Unix(), "exp": now.Unix() + 300, "nonce": challenge, "thingType": "device",
		"cnf": map[string]any{"kid": key.KeyID, "jwk": key},
	}
	maps.Copy(claims, changes)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: thingKey(n), KeyID: key.KeyID}}, options)
	if err != nil {
		t.Fatal(err)
	}
	signed, err := signer.Sign([]byte(compactJSON(claims)))
	if err != nil {
		t.Fatal(err)
	}
	token, err := signed.CompactSerialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// answerAsThing answers a hidden value callback with a thing's token.
func (r *transcriptRunner) answerAsThing(rest string) {
	number, changes, _ := strings.Cut(rest, " ")
	var n byte
	r.decode(number, &n)
	var claims map[string]any
	if changes != "" {
		r.decode(changes, &claims)
	}
	challenge, _ := r.callbacks[0].Out("value").(string)
	token := thingToken(r.t, n, r.now, challenge, claims)
	r.answers, r.effectResults = []callback.Answer{{Type: callback.HiddenValue, Values: []any{token}}}, nil
}

// appAnswer returns an application's answer to a device binding or signing callback, signed with key n.
func appAnswer(t *testing.T, n byte, now time.Time, asked callback.Callback, claims map[string]any) callback.Answer {
	t.Helper()
	challenge, _ := asked.Out("challenge").(string)
	all := map[string]any{"sub": asked.Out("userId"), "iss": "com.example.app", "challenge": challenge}
	maps.Copy(all, claims)
	if asked.Type == callback.DeviceSigning {
		return callback.Answer{Type: asked.Type, Values: []any{thingToken(t, n, now, "", all), ""}}
	}
	token := signedToken(t, n, now, "", all, &jose.SignerOptions{EmbedJWK: true})
	return callback.Answer{Type: asked.Type, Values: []any{token, "My\nphone", "device-1", ""}}
}

// answerAsApp answers as an application, with the key whose number the command specifies.
func (r *transcriptRunner) answerAsApp(rest string) {
	number, changes, _ := strings.Cut(rest, " ")
	var n byte
	r.decode(number, &n)
	var claims map[string]any
	if changes != "" {
		r.decode(changes, &claims)
	}
	r.answers, r.effectResults = []callback.Answer{appAnswer(r.t, n, r.now, r.callbacks[0], claims)}, nil
}
