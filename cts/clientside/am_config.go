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

// AMConfig says which tokens are taken.
type AMConfig struct {
	// Until is when the last of them ends.
	Until time.Time
	// Signing is AM's statelessSigningType, and SigningKeys what its signatures
	// are verified with: for HS256 and its like the secret as AM's setting has it,
	// 16 bytes or more, in base64 or as a text that is the secret; for others the public key, or a certificate, in PEM. None for
	// NONE; of several any will do.
	Signing     realm.Signing
	SigningKeys [][]byte
	// Encryption is statelessEncryptionType, and EncryptionKeys what it is undone
	// with: for DIRECT and AES_KEYWRAP the secret in base64, for RSA the private
	// key in PEM.
	Encryption     realm.Encryption
	EncryptionKeys [][]byte
	// Realms says which realm here an AM's realm is; one that is not among them
	// has its own name.
	Realms map[realm.Name]realm.Name
	// Suffix is what universal ids end with here: a user has the one that a login
	// here gives, not the one of that AM.
	Suffix string
}

// MaxAMKeys bounds the keys of each kind: a token is tried with each.
const MaxAMKeys = 4

var (
	errUntil         = errors.New("a date is required until which AM's tokens are accepted")
	errAMUnprotected = errors.New("anyone can forge unsigned tokens that are unencrypted or encrypted with RSA")
	errNoKey         = errors.New("at least one key is required")
	errKeys          = fmt.Errorf("at most %d keys are allowed", MaxAMKeys)
	errSpare         = errors.New("keys are configured, but the algorithm is NONE")
	errSecret        = errors.New("the secret must have at least 16 bytes, in base64 or as plain text")
	errDirect        = errors.New("the secret must have 32 bytes, in base64, as A128CBC-HS256 requires")
	errWrap          = errors.New("the secret must have 16, 24 or 32 bytes, in base64")
	errPEM           = errors.New("not a PEM-encoded key")
	errPublic        = errors.New("the key does not match the signing algorithm")
	errPrivate       = errors.New("an RSA private key of at least 2048 bits is required")
)

// AMReader opens AM's tokens. It is safe for concurrent use.
type AMReader struct {
	until              time.Time
	realms             map[realm.Name]realm.Name
	suffix             string
	signing            []jose.SignatureAlgorithm // one, or none
	encryption         []jose.KeyAlgorithm       // one, or none
	verifies, decrypts []any
}

// NewAMReader makes the keys ready. It tells which setting is wrong with a
// *SettingError.
func NewAMReader(c AMConfig) (*AMReader, error) {
	if c.Until.IsZero() {
		return nil, &AMSettingError{"until", errUntil}
	}
	r := &AMReader{until: c.Until, realms: c.Realms, suffix: c.Suffix}
	if c.Signing != realm.SigningNone {
		r.signing = []jose.SignatureAlgorithm{jose.SignatureAlgorithm(c.Signing)}
	}
	if err := keysOf(c.SigningKeys, len(r.signing) > 0, &r.verifies, func(text []byte) ([]any, error) { return verifying(c.Signing, text) }); err != nil {
		return nil, &AMSettingError{"signingKeys", err}
	}
	switch c.Encryption {
	case realm.EncryptionNone:
	case realm.Direct:
		r.encryption = []jose.KeyAlgorithm{jose.DIRECT}
	case realm.AESKeyWrap:
		r.encryption = []jose.KeyAlgorithm{jose.A128KW, jose.A192KW, jose.A256KW}
	case realm.RSAEncryption:
		r.encryption = []jose.KeyAlgorithm{jose.RSA_OAEP_256}
	default:
		return nil, &AMSettingError{"encryption", fmt.Errorf("%q is not one of NONE, DIRECT, AES_KEYWRAP, RSA", c.Encryption)}
	}
	if err := keysOf(c.EncryptionKeys, len(r.encryption) > 0, &r.decrypts, func(text []byte) ([]any, error) { return decrypting(c.Encryption, text) }); err != nil {
		return nil, &AMSettingError{"encryptionKeys", err}
	}
	if c.Signing == realm.SigningNone && (c.Encryption == realm.EncryptionNone || c.Encryption == realm.RSAEncryption) {
		return nil, &AMSettingError{"signing", errAMUnprotected}
	}
	return r, nil
}

// AMSettingError says which setting of an AMConfig is wrong.
type AMSettingError struct {
	Setting string
	Err     error
}

func (e *AMSettingError) Error() string { return e.Setting + ": " + e.Err.Error() }
func (e *AMSettingError) Unwrap() error { return e.Err }

func keysOf(texts [][]byte, wanted bool, keys *[]any, read func([]byte) ([]any, error)) error {
	switch {
	case !wanted && len(texts) > 0:
		return errSpare
	case wanted && len(texts) == 0:
		return errNoKey
	case len(texts) > MaxAMKeys:
		return errKeys
	}
	for i, text := range texts {
		read, err := read(text)
		if err != nil {
			return fmt.Errorf("key %d: %w", i+1, err)
		}
		*keys = append(*keys, read...)
	}
	return nil
}

// minSecret is AM's: 128 bits.
const minSecret = 16

// verifying reads a key for a signing algorithm, as all keys that it may mean: AM has
// taken the setting's text for the secret itself, and later for its base64.
func verifying(s realm.Signing, text []byte) ([]any, error) {
	switch s {
	case realm.HS256, realm.HS384, realm.HS512:
		var keys []any
		if key, err := amSecretOf(text); err == nil && len(key) >= minSecret {
			keys = append(keys, padded(key))
		}
		if key := bytes.TrimSpace(text); len(key) >= minSecret {
			keys = append(keys, padded(key))
		}
		if len(keys) == 0 {
			return nil, errSecret
		}
		return keys, nil
	case realm.RS256, realm.ES256, realm.ES384, realm.ES512:
		return public(s, text)
	case realm.SigningNone:
	}
	return nil, fmt.Errorf("%q is not one of NONE, HS256, HS384, HS512, RS256, ES256, ES384, ES512", s)
}

// padded is a secret by which HMAC gives the same: it fills keys up with zeros itself.
// The library takes none that are shorter than the hash function's digest.
func padded(secret []byte) []byte {
	return append(bytes.Clone(secret), make([]byte, max(0, sha512.Size-len(secret)))...)
}

func public(s realm.Signing, text []byte) ([]any, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errPEM
	}
	var key any
	if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
		key = certificate.PublicKey
	} else if key, err = x509.ParsePKIXPublicKey(block.Bytes); err != nil {
		return nil, errPEM
	}
	curves := map[realm.Signing]elliptic.Curve{realm.ES256: elliptic.P256(), realm.ES384: elliptic.P384(), realm.ES512: elliptic.P521()}
	switch k := key.(type) {
	case *rsa.PublicKey:
		if s == realm.RS256 && k.N.BitLen() >= 2048 {
			return []any{k}, nil
		}
	case *ecdsa.PublicKey:
		if curves[s] != nil && curves[s] == k.Curve {
			return []any{k}, nil
		}
	}
	return nil, errPublic
}

// decrypting reads a key for an encryption.
func decrypting(e realm.Encryption, text []byte) ([]any, error) {
	if e == realm.RSAEncryption {
		block, _ := pem.Decode(text)
		if block == nil {
			return nil, errPEM
		}
		key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
		if err != nil {
			key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		}
		if private, ok := key.(*rsa.PrivateKey); err == nil && ok && private.N.BitLen() >= 2048 {
			return []any{private}, nil
		}
		return nil, errPrivate
	}
	key, err := amSecretOf(text)
	switch {
	case e == realm.Direct && (err != nil || len(key) != 32):
		return nil, errDirect
	case err != nil || len(key) != 16 && len(key) != 24 && len(key) != 32:
		return nil, errWrap
	}
	return []any{key}, nil
}

// amSecretOf reads base64 with padding or without, in either alphabet.
func amSecretOf(text []byte) ([]byte, error) {
	plain := strings.NewReplacer("-", "+", "_", "/").Replace(strings.TrimRight(string(bytes.TrimSpace(text)), "="))
	return base64.RawStdEncoding.DecodeString(plain)
}
