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

// jwtKeyArg decodes argument i as a JWT key, which may be a JWK, a DER-encoded public key or an
// HMAC secret.
func jwtKeyArg(args arguments, i int) any {
	if key := arg[map[string]any](args, i); key != nil {
		return arg[jose.JSONWebKey](args, i)
	}
	raw := args.bytes(i)
	if public, err := x509.ParsePKIXPublicKey(raw); err == nil {
		return public
	}
	// go-jose rejects short HMAC keys. Padding the key with zeros does not change the MAC, because
	// HMAC pads it in the same way.
	if n := len(raw); 0 < n && n < sha512.Size {
		raw = append(slices.Clone(raw), make([]byte, sha512.Size-n)...)
	}
	return raw
}

// signJWT signs payload with key and returns the compact JWT as a string. The given headers are
// added to the JWT's header.
func signJWT(algorithm jose.SignatureAlgorithm, key any, payload string, headers map[string]any) (any, error) {
	options := (&jose.SignerOptions{}).WithType("JWT")
	for name, value := range headers {
		options.WithHeader(jose.HeaderKey(name), value)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: key}, options)
	if err != nil {
		return nil, illegalArgument("the key cannot be used with " + string(algorithm))
	}
	signed, err := signer.Sign([]byte(payload))
	if err != nil {
		return nil, illegalArgument("the key cannot be used with " + string(algorithm))
	}
	return signed.CompactSerialize()
}

// verifyJWT returns the payload of a JWT if its signature is valid for key, and nil otherwise.
func verifyJWT(compact string, key any) []byte {
	algorithms := []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.ES256, jose.ES384, jose.ES512}
	if _, secret := key.([]byte); secret {
		algorithms = []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}
	}
	jwt, err := jose.ParseSignedCompact(compact, algorithms)
	if err != nil {
		return nil
	}
	payload, err := jwt.Verify(key)
	if err != nil {
		return nil
	}
	return payload
}

// encryptJWT creates a compact JWE with "dir" and A128CBC-HS256, the only combination that scripts
// use. It builds the JWE by hand to take the IV from the script's seeded reader, random. With an IV
// from go-jose, a script that is run again would send a different token.
func encryptJWT(key []byte, payload string, headers map[string]any, random io.Reader) (any, error) {
	aead, err := josecipher.NewCBCHMAC(key, aes.NewCipher)
	if err != nil || len(key) != 32 {
		return nil, illegalArgument("the key must have 32 bytes")
	}
	iv := make([]byte, aead.NonceSize())
	if _, err := io.ReadFull(random, iv); err != nil {
		return nil, err
	}
	fields := map[string]any{"alg": jose.DIRECT, "enc": jose.A128CBC_HS256}
	maps.Copy(fields, headers)
	raw, err := json.Marshal(fields)
	if err != nil {
		return nil, illegalArgument("a JWT header is not valid JSON")
	}
	encode := base64.RawURLEncoding.EncodeToString
	header := encode(raw)
	sealed := aead.Seal(nil, iv, []byte(payload), []byte(header))
	body, tag := sealed[:len(sealed)-16], sealed[len(sealed)-16:]
	return header + ".." + encode(iv) + "." + encode(body) + "." + encode(tag), nil
}

// decryptJWT decrypts a compact JWE that uses "dir" and A128CBC-HS256. It returns the payload as a
// string, or nil if decryption fails.
func decryptJWT(compact string, key []byte) any {
	sealed, err := jose.ParseEncryptedCompact(compact, []jose.KeyAlgorithm{jose.DIRECT}, []jose.ContentEncryption{jose.A128CBC_HS256})
	if err != nil {
		return nil
	}
	plaintext, err := sealed.Decrypt(key)
	if err != nil {
		return nil
	}
	return string(plaintext)
}
