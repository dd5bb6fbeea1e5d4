package clientside

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/internal/realm"
)

// AMConfig specifies which client-side session tokens from a PingAM deployment are accepted during
// a migration.
type AMConfig struct {
	// Until is the end of the migration period, after which Sojourn no longer accepts client-side
	// session tokens that PingAM issued.
	Until time.Time
	// Signing is the algorithm with which PingAM signed its session tokens (its
	// statelessSigningType setting). SigningKeys holds the verification keys, of which any one may
	// match, and must be empty for NONE. An HMAC key is a secret of at least 16 bytes, in base64 or
	// plain text as in PingAM. Any other key is a PEM public key or certificate.
	Signing     realm.Signing
	SigningKeys [][]byte
	// Encryption is PingAM's statelessEncryptionType setting, and EncryptionKeys holds the
	// decryption keys: base64 secrets for DIRECT and AES_KEYWRAP, or PEM private keys for RSA.
	Encryption     realm.Encryption
	EncryptionKeys [][]byte
	// Realms maps PingAM realm names to Sojourn realm names. A realm that is not in the map keeps
	// its name.
	Realms map[realm.Name]realm.Name
	// Suffix is the DN suffix with which this deployment builds universal IDs (PingAM's DN-style
	// user identifiers). A session migrated from PingAM gets an ID with this suffix, as after a
	// Sojourn login, instead of the ID in PingAM's token.
	Suffix string
}

// MaxAMKeys limits the number of signing keys and of encryption keys, because each token is tried
// against every key.
const MaxAMKeys = 4

var (
	errUntilRequired     = errors.New("a date is required until which AM's tokens are accepted")
	errAMUnprotected     = errors.New("anyone can forge unsigned tokens that are unencrypted or encrypted with RSA")
	errNoKey             = errors.New("at least one key is required")
	errTooManyKeys       = fmt.Errorf("at most %d keys are allowed", MaxAMKeys)
	errUnusedKeys        = errors.New("keys are configured, but the algorithm is NONE")
	errSecretTooShort    = errors.New("the secret must have at least 16 bytes, in base64 or as plain text")
	errDirectKeySize     = errors.New("the secret must have 32 bytes, in base64, as A128CBC-HS256 requires")
	errKeyWrapKeySize    = errors.New("the secret must have 16, 24 or 32 bytes, in base64")
	errNotPEM            = errors.New("not a PEM-encoded key")
	errPublicKeyMismatch = errors.New("the key does not match the signing algorithm")
	errRSAKeyRequired    = errors.New("an RSA private key of at least 2048 bits is required")
)

// AMReader verifies and decrypts client-side session tokens that PingAM issued. It is safe for
// concurrent use.
type AMReader struct {
	until                            time.Time
	realms                           map[realm.Name]realm.Name
	suffix                           string
	signing                          []jose.SignatureAlgorithm // accepted signature algorithm; empty if tokens are unsigned
	encryption                       []jose.KeyAlgorithm       // accepted JWE key algorithms; empty if tokens are unencrypted
	verificationKeys, decryptionKeys []any
}

// NewAMReader validates config and parses its keys. If a setting is invalid, it returns an
// *AMSettingError.
func NewAMReader(config AMConfig) (*AMReader, error) {
	if config.Until.IsZero() {
		return nil, &AMSettingError{"until", errUntilRequired}
	}
	r := &AMReader{until: config.Until, realms: config.Realms, suffix: config.Suffix}
	if config.Signing != realm.SigningNone {
		r.signing = []jose.SignatureAlgorithm{jose.SignatureAlgorithm(config.Signing)}
	}
	if err := parseKeys(config.SigningKeys, len(r.signing) > 0, &r.verificationKeys, func(encoded []byte) ([]any, error) { return parseVerificationKey(config.Signing, encoded) }); err != nil {
		return nil, &AMSettingError{"signingKeys", err}
	}
	switch config.Encryption {
	case realm.EncryptionNone:
	case realm.Direct:
		r.encryption = []jose.KeyAlgorithm{jose.DIRECT}
	case realm.AESKeyWrap:
		r.encryption = []jose.KeyAlgorithm{jose.A128KW, jose.A192KW, jose.A256KW}
	case realm.RSAEncryption:
		r.encryption = []jose.KeyAlgorithm{jose.RSA_OAEP_256}
	default:
		return nil, &AMSettingError{"encryption", fmt.Errorf("%q is not one of NONE, DIRECT, AES_KEYWRAP, RSA", config.Encryption)}
	}
	if err := parseKeys(config.EncryptionKeys, len(r.encryption) > 0, &r.decryptionKeys, func(encoded []byte) ([]any, error) { return parseDecryptionKey(config.Encryption, encoded) }); err != nil {
		return nil, &AMSettingError{"encryptionKeys", err}
	}
	if config.Signing == realm.SigningNone && (config.Encryption == realm.EncryptionNone || config.Encryption == realm.RSAEncryption) {
		return nil, &AMSettingError{"signing", errAMUnprotected}
	}
	return r, nil
}

// AMSettingError reports which setting of an AMConfig is invalid, and why.
type AMSettingError struct {
	Setting string
	Err     error
}

func (e *AMSettingError) Error() string { return e.Setting + ": " + e.Err.Error() }
func (e *AMSettingError) Unwrap() error { return e.Err }

// parseKeys parses each configured key with parse and appends the results to *keys. If required is
// true, there must be 1 to MaxAMKeys keys. Otherwise there must be none.
func parseKeys(encodedKeys [][]byte, required bool, keys *[]any, parse func([]byte) ([]any, error)) error {
	switch {
	case !required && len(encodedKeys) > 0:
		return errUnusedKeys
	case required && len(encodedKeys) == 0:
		return errNoKey
	case len(encodedKeys) > MaxAMKeys:
		return errTooManyKeys
	}
	for i, encoded := range encodedKeys {
		parse, err := parse(encoded)
		if err != nil {
			return fmt.Errorf("key %d: %w", i+1, err)
		}
		*keys = append(*keys, parse...)
	}
	return nil
}

// minSecretBytes is PingAM's minimum length for an HMAC secret, 128 bits.
const minSecretBytes = 16

// parseVerificationKey parses a configured key for a signing algorithm. An HMAC secret can yield
// two keys, because older PingAM versions use the setting's value as is, and newer versions decode
// it as base64.
func parseVerificationKey(algorithm realm.Signing, encoded []byte) ([]any, error) {
	switch algorithm {
	case realm.HS256, realm.HS384, realm.HS512:
		var keys []any
		if key, err := decodeAMSecret(encoded); err == nil && len(key) >= minSecretBytes {
			keys = append(keys, padHMACKey(key))
		}
		if key := bytes.TrimSpace(encoded); len(key) >= minSecretBytes {
			keys = append(keys, padHMACKey(key))
		}
		if len(keys) == 0 {
			return nil, errSecretTooShort
		}
		return keys, nil
	case realm.RS256, realm.ES256, realm.ES384, realm.ES512:
		return parsePublicKey(algorithm, encoded)
	case realm.SigningNone:
	}
	return nil, fmt.Errorf("%q is not one of NONE, HS256, HS384, HS512, RS256, ES256, ES384, ES512", algorithm)
}

// padHMACKey pads secret with zeros to 64 bytes, because go-jose rejects HMAC keys that are shorter
// than the hash output. The MAC does not change, since HMAC itself pads keys with zeros.
func padHMACKey(secret []byte) []byte {
	return append(bytes.Clone(secret), make([]byte, max(0, sha512.Size-len(secret)))...)
}

// parsePublicKey parses a PEM public key or certificate and checks that the key suits the signing
// algorithm. It returns the key in a one-element slice.
func parsePublicKey(algorithm realm.Signing, encoded []byte) ([]any, error) {
	block, _ := pem.Decode(encoded)
	if block == nil {
		return nil, errNotPEM
	}
	var key any
	if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
		key = certificate.PublicKey
	} else if key, err = x509.ParsePKIXPublicKey(block.Bytes); err != nil {
		return nil, errNotPEM
	}
	curves := map[realm.Signing]elliptic.Curve{realm.ES256: elliptic.P256(), realm.ES384: elliptic.P384(), realm.ES512: elliptic.P521()}
	switch k := key.(type) {
	case *rsa.PublicKey:
		if algorithm == realm.RS256 && k.N.BitLen() >= 2048 {
			return []any{k}, nil
		}
	case *ecdsa.PublicKey:
		if curves[algorithm] != nil && curves[algorithm] == k.Curve {
			return []any{k}, nil
		}
	}
	return nil, errPublicKeyMismatch
}

// parseDecryptionKey parses a configured key for an encryption algorithm: a PEM private key for
// RSA, or otherwise a base64 secret. It returns the key in a one-element slice.
func parseDecryptionKey(algorithm realm.Encryption, encoded []byte) ([]any, error) {
	if algorithm == realm.RSAEncryption {
		block, _ := pem.Decode(encoded)
		if block == nil {
			return nil, errNotPEM
		}
		key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
		if err != nil {
			key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		}
		if private, ok := key.(*rsa.PrivateKey); err == nil && ok && private.N.BitLen() >= 2048 {
			return []any{private}, nil
		}
		return nil, errRSAKeyRequired
	}
	key, err := decodeAMSecret(encoded)
	switch {
	case algorithm == realm.Direct && (err != nil || len(key) != 32):
		return nil, errDirectKeySize
	case err != nil || len(key) != 16 && len(key) != 24 && len(key) != 32:
		return nil, errKeyWrapKeySize
	}
	return []any{key}, nil
}

// decodeAMSecret decodes a secret in standard or URL-safe base64, with or without padding.
func decodeAMSecret(encoded []byte) ([]byte, error) {
	plain := strings.NewReplacer("-", "+", "_", "/").Replace(strings.TrimRight(string(bytes.TrimSpace(encoded)), "="))
	return base64.RawStdEncoding.DecodeString(plain)
}
