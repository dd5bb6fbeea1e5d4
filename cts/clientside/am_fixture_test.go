package clientside_test

import (
	"bytes"
	"compress/flate"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/cts/clientside"
	"sojourn/internal/realm"
)

var now = time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC) //nolint:gochecknoglobals // never changed

// fakeAM is a fake AM with its own keys. It creates tokens as AM does, independently of the code that reads them.
type fakeAM struct {
	t             *testing.T
	config        clientside.AMConfig
	signingKey    any
	encryptionKey any
	encryption    jose.KeyAlgorithm
}

// prefix is the prefix of AM's client-side session tokens: SI 01, type JWT.
const prefix = "*AAJTSQACMDEABHR5cGUAA0pXVAACUzEAAA..*"

func encodeBase64(secret []byte) []byte {
	return []byte(base64.StdEncoding.EncodeToString(secret) + "\n")
}

func random(t *testing.T, size int) []byte {
	t.Helper()
	out := make([]byte, size)
	if _, err := rand.Read(out); err != nil {
		t.Fatal(err)
	}
	return out
}

// newFakeAM creates a fake AM and the reader configuration that accepts its tokens.
func newFakeAM(t *testing.T, signing realm.Signing, encryption realm.Encryption) *fakeAM {
	t.Helper()
	a := &fakeAM{t: t, config: clientside.AMConfig{
		Until: now.Add(365 * 24 * time.Hour), Signing: signing, Encryption: encryption, Suffix: "ou=here",
	}}
	var private crypto.Signer
	var err error
	switch signing {
	case realm.HS256, realm.HS384, realm.HS512:
		secret := random(t, 64)
		a.signingKey, a.config.SigningKeys = secret, [][]byte{encodeBase64(secret)}
	case realm.RS256:
		private, err = rsa.GenerateKey(rand.Reader, 2048)
	case realm.ES256:
		private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	case realm.ES384:
		private, err = ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	case realm.ES512:
		private, err = ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	case realm.SigningNone:
	}
	if err != nil {
		t.Fatal(err)
	}
	if private != nil {
		der, err := x509.MarshalPKIXPublicKey(private.Public())
		if err != nil {
			t.Fatal(err)
		}
		a.signingKey, a.config.SigningKeys = private, [][]byte{pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})}
	}
	switch encryption {
	case realm.Direct, realm.AESKeyWrap:
		secret := random(t, 32)
		a.encryption = jose.DIRECT
		if encryption == realm.AESKeyWrap {
			secret, a.encryption = secret[:16], jose.A128KW
		}
		a.encryptionKey, a.config.EncryptionKeys = secret, [][]byte{encodeBase64(secret)}
	case realm.RSAEncryption:
		key, err := rsa.GenerateKey(rand.Reader, 2048)
		if err != nil {
			t.Fatal(err)
		}
		a.encryptionKey, a.encryption = &key.PublicKey, jose.RSA_OAEP_256
		a.config.EncryptionKeys = [][]byte{pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})}
	case realm.EncryptionNone:
	}
	return a
}

// token returns a JWT with the given claims, compressed if packed is set.
func (a *fakeAM) token(claims map[string]any, packed bool) string {
	a.t.Helper()
	payload, err := json.Marshal(claims)
	if err != nil {
		a.t.Fatal(err)
	}
	if a.encryptionKey != nil {
		options := (&jose.EncrypterOptions{}).WithType("JWT")
		if packed {
			options.Compression = jose.DEFLATE
		}
		e, err := jose.NewEncrypter(jose.A128CBC_HS256, jose.Recipient{Algorithm: a.encryption, Key: a.encryptionKey}, options)
		if err != nil {
			a.t.Fatal(err)
		}
		sealed, err := e.Encrypt(payload)
		if err != nil {
			a.t.Fatal(err)
		}
		text, err := sealed.CompactSerialize()
		if err != nil {
			a.t.Fatal(err)
		}
		payload = []byte(text)
	}
	if a.signingKey == nil {
		return string(payload)
	}
	options := (&jose.SignerOptions{}).WithType("JWT")
	switch {
	case a.encryptionKey != nil:
		options = options.WithContentType("JWT")
	case packed:
		options = options.WithHeader("zip", "DEF")
		payload = deflated(payload)
	default:
		options = options.WithHeader("zip", "NONE")
	}
	s, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(a.config.Signing), Key: a.signingKey}, options)
	if err != nil {
		a.t.Fatal(err)
	}
	signed, err := s.Sign(payload)
	if err != nil {
		a.t.Fatal(err)
	}
	text, err := signed.CompactSerialize()
	if err != nil {
		a.t.Fatal(err)
	}
	return text
}

func deflated(plain []byte) []byte {
	var out bytes.Buffer
	w, _ := flate.NewWriter(&out, 9)
	_, _ = w.Write(plain)
	_ = w.Close()
	return out.Bytes()
}

func (a *fakeAM) reader() *clientside.AMReader {
	a.t.Helper()
	r, err := clientside.NewAMReader(a.config)
	if err != nil {
		a.t.Fatal(err)
	}
	return r
}

// demoClaims returns the claims of an AM session token.
func demoClaims() map[string]any {
	return map[string]any{
		"jti": "0d0ac8c0-6b9f-4f6b-8d3c-4bd1ce9f7d3a", "sub": "id=demo,ou=user,o=eu,o=alpha,ou=services,dc=am,dc=example,dc=com",
		"iss": "o=eu,o=alpha,ou=services,dc=am,dc=example,dc=com", "exp": now.Add(time.Hour).Unix(),
		"maxtime": 120, "maxidle": 30, "maxcaching": 3, "stype": 0, "state": 1, "secret": "x",
		"props": map[string]any{"AuthLevel": "5", "Service": "Login", "UserId": "demo", "AMCtxId": "7a-12"},
	}
}
