package clientside

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
)

func TestNewKeysRefuses(t *testing.T) {
	small, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	p384, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	good := keyFor(t, Session, HS256, 1, true)
	for name, keys := range map[string][]Key{
		"no purpose":              {{Algorithm: HS256, Generation: 1, Secret: good.Secret}},
		"another purpose":         {{Purpose: 99, Algorithm: HS256, Generation: 1, Secret: good.Secret}},
		"no algorithm":            {{Purpose: Session, Generation: 1, Secret: good.Secret}},
		"a short secret":          {{Purpose: Session, Algorithm: HS256, Generation: 1, Secret: good.Secret[:31]}},
		"a secret of another":     {{Purpose: Session, Algorithm: HS512, Generation: 1, Secret: good.Secret}},
		"no secret":               {{Purpose: Session, Algorithm: Direct, Generation: 1}},
		"a secret for RS256":      {{Purpose: Session, Algorithm: RS256, Generation: 1, Secret: good.Secret}},
		"no private key":          {{Purpose: Session, Algorithm: ES256, Generation: 1}},
		"another curve":           {{Purpose: Session, Algorithm: ES256, Generation: 1, Private: p384}},
		"an EC key for RSA":       {{Purpose: Session, Algorithm: OAEP, Generation: 1, Private: p384}},
		"an RSA key for a curve":  {{Purpose: Session, Algorithm: ES256, Generation: 1, Private: rsaKeys()["one"]}},
		"a small RSA key":         {{Purpose: Session, Algorithm: RS256, Generation: 1, Private: small}},
		"a secret and a private":  {{Purpose: Session, Algorithm: HS256, Generation: 1, Secret: good.Secret, Private: p384}},
		"one key twice":           {good, {Purpose: Session, Algorithm: HS256, Generation: 1, Secret: good.Secret}},
		"two that are active":     {good, keyFor(t, Session, HS256, 2, true)},
		"PS256, which AM has not": {{Purpose: Session, Algorithm: "PS256", Generation: 1, Private: rsaKeys()["one"]}},
	} {
		if _, err := NewKeys(keys); err == nil {
			t.Errorf("%s: NewKeys accepted the keys", name)
		}
	}
}

// A removed key opens no token, and an inactive key seals none. A token from a future key generation gets a
// different error than an invalid token.
func TestGenerations(t *testing.T) {
	both := func(generation uint32, active bool) []Key {
		return []Key{keyFor(t, Session, HS256, generation, active), keyFor(t, Session, Direct, generation, active)}
	}
	how := realm.ClientSide{Signing: realm.HS256, Encryption: realm.Direct}
	before := codec(t, both(1, true))
	during := codec(t, append(both(1, true), both(2, false)...))
	after := codec(t, append(both(1, false), both(2, true)...))
	later := codec(t, both(2, true))
	one, err := before.Seal(Session, how, sample(Session))
	if err != nil {
		t.Fatal(err)
	}
	two, err := after.Seal(Session, how, sample(Session))
	if err != nil {
		t.Fatal(err)
	}
	if again, err := during.Seal(Session, how, sample(Session)); err != nil || strings.Split(again, ".")[0] != strings.Split(one, ".")[0] {
		t.Errorf("Seal failed or used an inactive key: %v", err)
	}
	var newer *NewerKeyError
	for name, tc := range map[string]struct {
		c           *Codec
		text        string
		good, newer bool
	}{
		"the first, before":        {before, one, true, false},
		"the second, before":       {before, two, false, true},
		"the first, during":        {during, one, true, false},
		"the second, during":       {during, two, true, false},
		"the first, after":         {after, one, true, false},
		"the first, when it ended": {later, one, false, false},
		"the second, alone":        {later, two, true, false},
	} {
		_, err := tc.c.Open(Session, tc.text)
		if (err == nil) != tc.good || errors.As(err, &newer) != tc.newer || !tc.good && !tc.newer && !errors.Is(err, ErrInvalidToken) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := before.Open(Journey, two); !errors.Is(err, ErrInvalidToken) {
		t.Errorf("Open with a newer key of another purpose = %v, want ErrInvalidToken", err)
	}
	var missing *MissingKeyError
	for _, how := range []realm.ClientSide{{Signing: realm.ES256, Encryption: realm.Direct}, {Signing: realm.HS256, Encryption: realm.RSAEncryption}} {
		if _, err := before.Seal(Session, how, sample(Session)); !errors.As(err, &missing) || missing.Purpose != Session || missing.Algorithm.Symmetric() {
			t.Errorf("Seal with %s and no key = %v, want a MissingKeyError", label(how), err)
		}
	}
	if _, err := before.Seal(Journey, how, sample(Journey)); !errors.As(err, &missing) || missing.Purpose != Journey {
		t.Errorf("Seal of a journey without a key = %v, want a MissingKeyError", err)
	}
}

// A token that is assembled from parts of other tokens, or whose layers are in another order, is invalid.
func TestLayersCannotBeMoved(t *testing.T) {
	c := codec(t, allKeys(t))
	k := c.keys()
	seal := func(p Purpose, s realm.Signing, e realm.Encryption) string {
		t.Helper()
		text, err := c.Seal(p, realm.ClientSide{Signing: s, Encryption: e}, sample(p))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	inner := func(text string) string {
		t.Helper()
		raw, err := b64.DecodeString(strings.Split(text, ".")[1])
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	signWith := func(p Purpose, l payloadKind, text string) string {
		t.Helper()
		out, err := k.activeKeys[keyUsage{p, HS256}].signJWS(l, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	direct, rsaSealed := seal(Session, realm.SigningNone, realm.Direct), inner(seal(Session, realm.HS256, realm.RSAEncryption))
	journey := seal(Journey, realm.SigningNone, realm.Direct)
	plain := seal(Session, realm.HS256, realm.EncryptionNone)
	for name, text := range map[string]string{
		"RSA without a signature":           rsaSealed,
		"a journey inside a session":        signWith(Session, payloadNestedJWE, journey),
		"a session inside a journey":        signWith(Journey, payloadNestedJWE, direct),
		"signed twice":                      signWith(Session, payloadNestedJWE, signWith(Session, payloadNestedJWE, direct)),
		"claims where a token should be":    signWith(Session, payloadNestedJWE, inner(plain)),
		"a token where claims should be":    signWith(Session, payloadClaims, direct),
		"claims that are not packed, as so": signWith(Session, payloadCompressed, inner(plain)),
		"claims of a journey":               signWith(Session, payloadClaims, `{"jti":"AQIDAAAAAAAAAAAAAAAAAA","sub":"","iss":"","iat":1,"exp":2,"state":"AA"`),
		"claims in another order":           signWith(Session, payloadClaims, `{"sub":"","jti":"AQIDAAAAAAAAAAAAAAAAAA","iss":"","iat":1,"exp":2}`),
		"no claims":                         signWith(Session, payloadClaims, ""),
		"text after the claims":             signWith(Session, payloadClaims, inner(plain)+" "),
	} {
		if got, err := c.Open(Session, text); !errors.Is(err, ErrInvalidToken) {
			t.Errorf("%s: Open = %+v, %v; want ErrInvalidToken", name, got, err)
		}
	}
	if _, err := c.Open(Session, signWith(Session, payloadNestedJWE, direct)); err != nil {
		t.Errorf("Open of a correctly assembled token: %v", err)
	}
}

// ECDSA signatures are malleable: negating s gives a second valid signature for the same token. Open must reject
// it.
func TestMalleatedECDSASignatureIsRejected(t *testing.T) {
	all := allKeys(t)
	c := codec(t, all)
	for _, how := range []realm.Signing{realm.ES256, realm.ES384, realm.ES512} {
		for range 4 {
			text, err := c.Seal(Session, realm.ClientSide{Signing: how, Encryption: realm.Direct}, sample(Session))
			if err != nil {
				t.Fatal(err)
			}
			at := strings.LastIndexByte(text, '.')
			raw, err := b64.DecodeString(text[at+1:])
			if err != nil {
				t.Fatal(err)
			}
			half := len(raw) / 2
			s := new(big.Int).Sub(curveFor(signingAlgorithms()[how]).Params().N, new(big.Int).SetBytes(raw[half:]))
			s.FillBytes(raw[half:])
			twin := text[:at+1] + b64.EncodeToString(raw)
			if _, err := c.Open(Session, twin); !errors.Is(err, ErrInvalidToken) {
				t.Errorf("%s: Open with the negated signature = %v, want ErrInvalidToken", how, err)
			}
			if payload, _ := joseVerify(t, all, Session, signingAlgorithms()[how], twin); len(payload) == 0 {
				t.Errorf("%s: go-jose does not accept the negated signature, so the test proves nothing", how)
			}
		}
	}
}

func TestKeysAreRedacted(t *testing.T) {
	var out bytes.Buffer
	for _, k := range allKeys(t) {
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
			fmt.Fprintf(&out, verb+" ", k)
			fmt.Fprintf(&out, verb+" ", []Key{k})
		}
		slog.New(slog.NewJSONHandler(&out, nil)).Info("x", "key", k)
		raw, err := json.Marshal(map[string]any{"key": k})
		if err != nil {
			t.Fatal(err)
		}
		out.Write(raw)
		for _, hidden := range []string{string(k.Secret), hex.EncodeToString(k.Secret), base64.StdEncoding.EncodeToString(k.Secret), strings.Trim(fmt.Sprintf("%d", k.Secret), "[]")} {
			if hidden != "" && strings.Contains(out.String(), hidden) {
				t.Fatalf("%s: the output reveals the secret %q", k.ID(), hidden)
			}
		}
		if k.Private != nil && !strings.Contains(out.String(), k.ID()+" [redacted]") {
			t.Errorf("%s prints as %s", k.ID(), out.String())
		}
		out.Reset()
	}
}

// Any content survives Seal and Open unchanged, with any settings.
func TestAnyContentRoundTrips(t *testing.T) {
	c := codec(t, allKeys(t))
	ways := allSettings()
	rapid.Check(t, func(t *rapid.T) {
		p := rapid.SampledFrom(Purposes()).Draw(t, "purpose")
		how := rapid.SampledFrom(ways).Draw(t, "how")
		if how.Encryption == realm.RSAEncryption || privateSignatures()[how.Signing] {
			how.Signing, how.Encryption = realm.HS384, realm.AESKeyWrap
		}
		in := Content{Subject: rapid.String().Draw(t, "subject"), Realm: rapid.String().Draw(t, "realm")}
		copy(in.ID[:], rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "id"))
		if p == Session {
			props := rapid.MapOfN(rapid.StringMatching(`[a-z]{1,8}`), rapid.String(), 0, 4).Draw(t, "props")
			body, err := json.Marshal(map[string]any{"props": props})
			if err != nil {
				t.Fatal(err)
			}
			in.Body = body
		} else {
			in.Body = rapid.SliceOfN(rapid.Byte(), 0, 2000).Draw(t, "body")
		}
		text, err := c.Seal(p, how, in)
		if err != nil {
			t.Fatal(err)
		}
		out, err := c.Open(p, text)
		if err != nil || out.ID != in.ID || out.Subject != in.Subject || out.Realm != in.Realm || !bytes.Equal(out.Body, in.Body) {
			t.Fatalf("%s %s: opened %+v, %v", p, label(how), out, err)
		}
	})
}
