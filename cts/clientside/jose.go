package clientside

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/hmac"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/asn1"
	"hash"
	"io"
	"math/big"

	josecipher "github.com/go-jose/go-jose/v4/cipher"

	"sojourn/internal/hmacpool"
)

// signJWS signs payload and returns it in JWS compact serialization.
func (k *preparedKey) signJWS(kind payloadKind, payload []byte) ([]byte, error) {
	header := k.headers[kind]
	out := make([]byte, 0, len(header)+1+b64.EncodedLen(len(payload))+1+b64.EncodedLen(maxSignatureBytes))
	out = append(out, header...)
	out = append(out, '.')
	out = b64.AppendEncode(out, payload)
	var sum [sha256.Size]byte
	signature := sum[:]
	if k.Algorithm == HS256 {
		sum = k.hs256Key.Sum(out)
	} else {
		var err error
		if signature, err = k.computeSignature(out); err != nil {
			return nil, err
		}
	}
	out = append(out, '.')
	return b64.AppendEncode(out, signature), nil
}

// maxSignatureBytes is the size of the longest expected signature, that of a 4096-bit RSA key.
const maxSignatureBytes = 512

// hashFunc returns the identifier and the constructor of the hash function that a signing algorithm
// uses.
func (a Algorithm) hashFunc() (crypto.Hash, func() hash.Hash) {
	switch a {
	case HS384, ES384:
		return crypto.SHA384, sha512.New384
	case HS512, ES512:
		return crypto.SHA512, sha512.New
	default:
		return crypto.SHA256, sha256.New
	}
}

// computeSignature returns the raw JWS signature of signingInput. An ECDSA signature is returned as
// R followed by S, in low-s form so that it is not malleable.
func (k *preparedKey) computeSignature(signingInput []byte) ([]byte, error) {
	hashID, newHash := k.Algorithm.hashFunc()
	if k.Algorithm.Symmetric() {
		sum := hmac.New(newHash, k.Secret)
		sum.Write(signingInput)
		return sum.Sum(nil), nil
	}
	h := newHash()
	h.Write(signingInput)
	digest := h.Sum(nil)
	// Signing needs no source of randomness: RSA PKCS #1 v1.5 is deterministic, and ECDSA with a
	// nil reader follows RFC 6979.
	signature, err := k.Private.Sign(nil, digest, hashID)
	key, isEC := k.Private.(*ecdsa.PrivateKey)
	if err != nil || !isEC {
		return signature, err
	}
	var parts struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(signature, &parts); err != nil {
		return nil, err
	}
	n := key.Params().N
	if parts.S.Cmp(halfOrder(n)) > 0 {
		parts.S.Sub(n, parts.S)
	}
	size := (n.BitLen() + 7) / 8
	out := make([]byte, 2*size)
	parts.R.FillBytes(out[:size])
	parts.S.FillBytes(out[size:])
	return out, nil
}

func halfOrder(n *big.Int) *big.Int { return new(big.Int).Rsh(n, 1) }

// verifySignature reports whether signature, in base64url, is valid for signingInput. It
// accepts only canonical signatures.
func (k *preparedKey) verifySignature(signingInput, signature []byte) bool {
	raw := make([]byte, b64.DecodedLen(len(signature)))
	if len(raw) > 2*maxSignatureBytes || !decodeCanonical(raw, signature) {
		return false
	}
	if k.Algorithm == HS256 {
		sum := k.hs256Key.Sum(signingInput)
		return subtle.ConstantTimeCompare(sum[:], raw) == 1
	}
	hashID, newHash := k.Algorithm.hashFunc()
	if k.Algorithm.Symmetric() {
		sum := hmac.New(newHash, k.Secret)
		sum.Write(signingInput)
		return hmac.Equal(sum.Sum(nil), raw)
	}
	h := newHash()
	h.Write(signingInput)
	digest := h.Sum(nil)
	switch key := k.Private.(type) {
	case *rsa.PrivateKey:
		return rsa.VerifyPKCS1v15(&key.PublicKey, hashID, digest, raw) == nil
	case *ecdsa.PrivateKey:
		n := key.Params().N
		size := (n.BitLen() + 7) / 8
		if len(raw) != 2*size {
			return false
		}
		r, s := new(big.Int).SetBytes(raw[:size]), new(big.Int).SetBytes(raw[size:])
		return s.Cmp(halfOrder(n)) <= 0 && ecdsa.Verify(&key.PublicKey, digest, r, s)
	}
	return false
}

func (k *preparedKey) isEncryptionKey() bool {
	return k.Algorithm == Direct || k.Algorithm == KeyWrap || k.Algorithm == OAEP
}

// encryptJWE encrypts claims and returns them in JWE compact serialization. compressed specifies
// whether the claims have already been compressed.
func (k *preparedKey) encryptJWE(compressed bool, claims []byte, random io.Reader) ([]byte, error) {
	header := k.headers[claimsPayloadKind(compressed)]
	var keyAndIV [contentKeySize + ivSize]byte
	if _, err := io.ReadFull(random, keyAndIV[:]); err != nil {
		return nil, err
	}
	key, iv := keyAndIV[:contentKeySize], keyAndIV[contentKeySize:]
	enc, wrapped := k.directCipher, []byte(nil)
	var err error
	switch k.Algorithm {
	case KeyWrap:
		wrapped, err = josecipher.KeyWrap(k.wrapCipher, key)
	case OAEP:
		private := k.Private.(*rsa.PrivateKey) //nolint:errcheck,forcetypeassert // matchesAlgorithm has checked the key type
		wrapped, err = rsa.EncryptOAEP(sha256.New(), random, &private.PublicKey, key, nil)
	default:
	}
	if err == nil && k.Algorithm != Direct {
		enc, err = newContentCipher(key, hmacpool.NewSingleUseKey)
	}
	if err != nil {
		return nil, err
	}
	ciphertext, tag := enc.seal(header, iv, claims)
	out := make([]byte, 0, len(header)+4+b64.EncodedLen(len(wrapped))+b64.EncodedLen(ivSize)+b64.EncodedLen(len(ciphertext))+b64.EncodedLen(tagSize))
	out = append(out, header...)
	for _, part := range [...][]byte{wrapped, iv, ciphertext, tag[:tagSize]} {
		out = append(out, '.')
		out = b64.AppendEncode(out, part)
	}
	return out, nil
}

// decryptJWE authenticates and decrypts a JWE in compact serialization, and returns its claims.
// rest is the part of the token after the header and the first dot.
func (k *preparedKey) decryptJWE(kind payloadKind, rest []byte) ([]byte, error) {
	wrapped, rest, _ := bytes.Cut(rest, dot)
	encodedIV, rest, _ := bytes.Cut(rest, dot)
	encodedCiphertext, encodedTag, _ := bytes.Cut(rest, dot)
	if len(encodedIV) != b64.EncodedLen(ivSize) || len(encodedTag) != b64.EncodedLen(tagSize) {
		return nil, ErrInvalidToken
	}
	enc, err := k.unwrapContentKey(wrapped)
	if err != nil {
		return nil, ErrInvalidToken
	}
	var tag [tagSize]byte
	if !decodeCanonical(tag[:], encodedTag) {
		return nil, ErrInvalidToken
	}
	claims, ok := enc.open(k.headers[kind], b64.DecodedLen(len(encodedCiphertext)), tag[:], func(iv, ciphertext []byte) bool {
		return decodeCanonical(iv, encodedIV) && decodeCanonical(ciphertext, encodedCiphertext)
	})
	if !ok {
		return nil, ErrInvalidToken
	}
	return claims, nil
}

// unwrapContentKey decrypts a JWE's base64url-encoded content encryption key and returns a cipher
// for it. For direct encryption, wrapped must be empty.
func (k *preparedKey) unwrapContentKey(wrapped []byte) (contentCipher, error) {
	if k.Algorithm == Direct {
		if len(wrapped) > 0 {
			return contentCipher{}, ErrInvalidToken
		}
		return k.directCipher, nil
	}
	raw := make([]byte, b64.DecodedLen(len(wrapped)))
	if !decodeCanonical(raw, wrapped) {
		return contentCipher{}, ErrInvalidToken
	}
	var key []byte
	var err error
	if k.Algorithm == KeyWrap {
		key, err = josecipher.KeyUnwrap(k.wrapCipher, raw)
	} else {
		private := k.Private.(*rsa.PrivateKey) //nolint:errcheck,forcetypeassert // matchesAlgorithm has checked the key type
		key, err = rsa.DecryptOAEP(sha256.New(), nil, private, raw, nil)
	}
	if err != nil || len(key) != contentKeySize {
		return contentCipher{}, ErrInvalidToken
	}
	return newContentCipher(key, hmacpool.NewSingleUseKey)
}
