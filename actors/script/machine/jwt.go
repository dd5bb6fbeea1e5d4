package machine

import (
	"crypto/aes"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"slices"

	"github.com/go-jose/go-jose/v4"
	josecipher "github.com/go-jose/go-jose/v4/cipher"
)

// keyOf is a secret of bytes, a public key in DER, or a JWK.
func keyOf(a arguments, i int) any {
	if key := arg[map[string]any](a, i); key != nil {
		return arg[jose.JSONWebKey](a, i)
	}
	raw := a.bytes(i)
	if public, err := x509.ParsePKIXPublicKey(raw); err == nil {
		return public
	}
	// An HMAC fills up a short key with zeros anyway, and the library wants one of full length.
	if n := len(raw); 0 < n && n < sha512.Size {
		raw = append(slices.Clone(raw), make([]byte, sha512.Size-n)...)
	}
	return raw
}

func sign(algorithm jose.SignatureAlgorithm, key any, inside string, headers map[string]any) (any, error) {
	options := (&jose.SignerOptions{}).WithType("JWT")
	for name, value := range headers {
		options.WithHeader(jose.HeaderKey(name), value)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: key}, options)
	if err != nil {
		return nil, illegal("the key cannot be used with " + string(algorithm))
	}
	made, err := signer.Sign([]byte(inside))
	if err != nil {
		return nil, illegal("the key cannot be used with " + string(algorithm))
	}
	return made.CompactSerialize()
}

// verify returns what a JWT holds that was signed with a key, nil for any other.
func verify(text string, key any) []byte {
	algorithms := []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.ES256, jose.ES384, jose.ES512}
	if _, secret := key.([]byte); secret {
		algorithms = []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}
	}
	jwt, err := jose.ParseSignedCompact(text, algorithms)
	if err != nil {
		return nil
	}
	inside, err := jwt.Verify(key)
	if err != nil {
		return nil
	}
	return inside
}

// encrypt is AM's DIRECT with A128CBC_HS256, the one way that scripts use. The library would
// draw a vector of its own, and a script that is run again would send another text.
func encrypt(key []byte, text string, headers map[string]any, chance io.Reader) (any, error) {
	box, err := josecipher.NewCBCHMAC(key, aes.NewCipher)
	if err != nil || len(key) != 32 {
		return nil, illegal("the key must have 32 bytes")
	}
	vector := make([]byte, box.NonceSize())
	if _, err := io.ReadFull(chance, vector); err != nil {
		return nil, err
	}
	all := map[string]any{"alg": jose.DIRECT, "enc": jose.A128CBC_HS256}
	maps.Copy(all, headers)
	raw, err := json.Marshal(all)
	if err != nil {
		return nil, illegal("a JWT header is not valid JSON")
	}
	encode := base64.RawURLEncoding.EncodeToString
	header := encode(raw)
	sealed := box.Seal(nil, vector, []byte(text), []byte(header))
	body, tag := sealed[:len(sealed)-16], sealed[len(sealed)-16:]
	return header + ".." + encode(vector) + "." + encode(body) + "." + encode(tag), nil
}

func decrypt(text string, key []byte) any {
	sealed, err := jose.ParseEncryptedCompact(text, []jose.KeyAlgorithm{jose.DIRECT}, []jose.ContentEncryption{jose.A128CBC_HS256})
	if err != nil {
		return nil
	}
	plain, err := sealed.Decrypt(key)
	if err != nil {
		return nil
	}
	return string(plain)
}
