package clientside

import (
	"bytes"
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"strings"

	"sojourn/internal/hmacpool"
	"sojourn/internal/realm"
	"sojourn/internal/redact"
)

// Algorithm is the JOSE name (RFC 7518) of a signing or key management algorithm.
type Algorithm string

// The supported algorithms. AES key wrap uses a 256-bit key, like PingAM's secrets.
const (
	HS256   Algorithm = "HS256"
	HS384   Algorithm = "HS384"
	HS512   Algorithm = "HS512"
	RS256   Algorithm = "RS256"
	ES256   Algorithm = "ES256"
	ES384   Algorithm = "ES384"
	ES512   Algorithm = "ES512"
	Direct  Algorithm = "dir"
	KeyWrap Algorithm = "A256KW"
	OAEP    Algorithm = "RSA-OAEP-256"
	PS256   Algorithm = "PS256" // used only by the GrantSigning key ring
)

// Symmetric reports whether the algorithm uses a shared secret instead of a private key.
func (a Algorithm) Symmetric() bool { return a.SecretSize() > 0 }

// SecretSize returns the key length of a symmetric algorithm in bytes, or zero for an asymmetric
// algorithm.
func (a Algorithm) SecretSize() int {
	switch a {
	case HS256, Direct, KeyWrap:
		return 32
	case HS384:
		return 48
	case HS512:
		return 64
	case RS256, ES256, ES384, ES512, OAEP, PS256:
	}
	return 0
}

// AllAlgorithms returns the algorithms that can sign or encrypt client-side tokens.
func AllAlgorithms() []Algorithm {
	return []Algorithm{HS256, HS384, HS512, RS256, ES256, ES384, ES512, Direct, KeyWrap, OAEP}
}

// signingAlgorithms maps the values of PingAM's statelessSigningType setting to JOSE algorithms.
func signingAlgorithms() map[realm.Signing]Algorithm {
	return map[realm.Signing]Algorithm{
		realm.HS256: HS256, realm.HS384: HS384, realm.HS512: HS512, realm.RS256: RS256,
		realm.ES256: ES256, realm.ES384: ES384, realm.ES512: ES512,
	}
}

// encryptionAlgorithms maps the values of PingAM's statelessEncryptionType setting to JOSE key
// management algorithms.
func encryptionAlgorithms() map[realm.Encryption]Algorithm {
	return map[realm.Encryption]Algorithm{realm.Direct: Direct, realm.AESKeyWrap: KeyWrap, realm.RSAEncryption: OAEP}
}

// RequiredAlgorithms returns the algorithms for which a realm with these settings needs keys. The
// settings must have passed ValidateSettings.
func RequiredAlgorithms(settings realm.ClientSide) []Algorithm {
	algorithms := []Algorithm{Direct} // always needed: login state and persistent cookies are always encrypted
	if a, ok := signingAlgorithms()[settings.Signing]; ok {
		algorithms = append(algorithms, a)
	}
	if a, ok := encryptionAlgorithms()[settings.Encryption]; ok && a != Direct {
		algorithms = append(algorithms, a)
	}
	return algorithms
}

// Key is a signing or encryption key for one purpose and one algorithm. Its key material prints as
// [redacted].
type Key struct {
	Purpose   Purpose
	Algorithm Algorithm
	// Generation is the key's version number. It starts at 1 for each purpose and algorithm.
	Generation uint32
	// Active is true if the key protects new tokens. Other keys only verify or decrypt existing
	// tokens. At most one key per purpose and algorithm may be active.
	Active bool
	// Secret is the key for a symmetric algorithm, and has Algorithm.SecretSize bytes. For other
	// algorithms, Private is set instead: an *ecdsa.PrivateKey on the algorithm's curve, or an
	// *rsa.PrivateKey of at least 2048 bits.
	Secret  []byte
	Private crypto.Signer
}

// ID returns the key's unique ID for the JWT kid header, such as "session.HS256.1".
func (k Key) ID() string {
	return k.Purpose.String() + "." + string(k.Algorithm) + "." + strconv.FormatUint(uint64(k.Generation), 10)
}

// Format prints the key ID and [redacted] for every verb, so that key material never reaches logs.
func (k Key) Format(f fmt.State, _ rune)   { _, _ = io.WriteString(f, k.ID()+" "+redact.Mark) }
func (k Key) LogValue() slog.Value         { return slog.StringValue(k.ID() + " " + redact.Mark) }
func (k Key) MarshalText() ([]byte, error) { return []byte(k.ID() + " " + redact.Mark), nil }

// Keys is an immutable set of the keys that currently create and verify client-side tokens. A key
// rotation replaces the whole set.
type Keys struct {
	// headers maps each base64url-encoded JWT header that a valid token can have to the key that
	// verifies or decrypts the token, and to the format of its payload.
	headers    map[string]headerInfo
	activeKeys map[keyUsage]*preparedKey
	// newest holds the highest known key version for each purpose and algorithm. A token with a
	// higher version may use a key that this member has not loaded yet.
	newest map[keyUsage]uint32
}

type keyUsage struct {
	purpose   Purpose
	algorithm Algorithm
}

// headerInfo is the key and the payload kind that a known JWT header stands for.
type headerInfo struct {
	*preparedKey
	payload payloadKind
}

// payloadKind specifies what the payload of a JWS or JWE contains: plain claims, compressed claims
// or, for a JWS, a nested JWE.
type payloadKind byte

const (
	payloadClaims payloadKind = iota
	payloadCompressed
	payloadNestedJWE
	numPayloadKinds
)

// claimsPayloadKind returns the kind of a JWT payload that holds the claims directly, either
// compressed or as plain JSON.
func claimsPayloadKind(compressed bool) payloadKind {
	if compressed {
		return payloadCompressed
	}
	return payloadClaims
}

// preparedKey is a Key with its JWT headers and ciphers precomputed.
type preparedKey struct {
	Key
	headers      [numPayloadKinds]string // encoded JWT header for each payload kind; "" if unsupported
	wrapCipher   cipher.Block            // AES cipher that wraps content keys; set only for KeyWrap
	directCipher contentCipher           // cipher that encrypts the claims; set only for Direct
	hs256Key     hmacpool.Key            // set only for HS256
}

// NewKeys builds a key set from list. It returns an error if a key does not match its algorithm, if
// two keys have the same ID, or if a purpose and algorithm have more than one active key.
func NewKeys(list []Key) (*Keys, error) {
	keys := &Keys{headers: map[string]headerInfo{}, activeKeys: map[keyUsage]*preparedKey{}, newest: map[keyUsage]uint32{}}
	for _, k := range list {
		prepared, err := prepareKey(k)
		if err != nil {
			return nil, fmt.Errorf("key %s: %w", k.ID(), err)
		}
		for kind, header := range prepared.headers {
			if header == "" {
				continue
			}
			if _, duplicate := keys.headers[header]; duplicate {
				return nil, fmt.Errorf("key %s: %w", k.ID(), errDuplicateKey)
			}
			keys.headers[header] = headerInfo{prepared, payloadKind(kind)} //nolint:gosec // kind is less than numPayloadKinds
		}
		usage := keyUsage{k.Purpose, k.Algorithm}
		keys.newest[usage] = max(keys.newest[usage], k.Generation)
		if !k.Active {
			continue
		}
		if keys.activeKeys[usage] != nil {
			return nil, fmt.Errorf("key %s: %w", k.ID(), errAlreadyActive)
		}
		keys.activeKeys[usage] = prepared
	}
	return keys, nil
}

var (
	errDuplicateKey   = errors.New("duplicate key")
	errAlreadyActive  = errors.New("another key is already active")
	errUnknownPurpose = errors.New("unknown key purpose")
	errKeyMismatch    = errors.New("the key does not match its algorithm")
)

// headerPrefix is the start of every JWT header that this package writes, up to the value of kid.
const headerPrefix = `{"typ":"JWT","kid":"`

// prepareKey validates k and precomputes its ciphers and every JWT header that can appear with it.
func prepareKey(k Key) (*preparedKey, error) {
	if k.Purpose < Session || k.Purpose > PersistentCookie {
		return nil, errUnknownPurpose
	}
	if !matchesAlgorithm(k) {
		return nil, errKeyMismatch
	}
	prepared := &preparedKey{Key: k}
	if k.Algorithm == HS256 {
		prepared.hs256Key = hmacpool.NewKey(k.Secret)
	}
	kid := headerPrefix + k.ID() + `"`
	alg := `,"alg":"` + string(k.Algorithm) + `"}`
	encodeHeader := func(extraFields string) string { return b64.EncodeToString([]byte(kid + extraFields + alg)) }
	const enc, zip = `,"enc":"A128CBC-HS256"`, `,"zip":"DEF"`
	var err error
	switch k.Algorithm {
	case Direct:
		prepared.directCipher, err = newContentCipher(k.Secret, hmacpool.NewKey)
	case KeyWrap:
		prepared.wrapCipher, err = aes.NewCipher(k.Secret)
	case OAEP:
	default:
		prepared.headers = [numPayloadKinds]string{encodeHeader(""), encodeHeader(zip), encodeHeader(`,"cty":"JWT"`)}
		return prepared, nil
	}
	prepared.headers = [numPayloadKinds]string{encodeHeader(enc), encodeHeader(enc + zip)}
	return prepared, err
}

// matchesAlgorithm reports whether the key material has the type and size that the key's algorithm
// requires.
func matchesAlgorithm(k Key) bool {
	if size := k.Algorithm.SecretSize(); size > 0 {
		return len(k.Secret) == size && k.Private == nil
	}
	if len(k.Secret) > 0 {
		return false
	}
	switch private := k.Private.(type) {
	case *rsa.PrivateKey:
		return (k.Algorithm == RS256 || k.Algorithm == OAEP) && private.N.BitLen() >= 2048
	case *ecdsa.PrivateKey:
		return private.Curve == curveFor(k.Algorithm) && private.Curve != nil
	}
	return false
}

// curveFor returns the elliptic curve of an ECDSA algorithm, or nil for any other algorithm.
func curveFor(a Algorithm) elliptic.Curve {
	switch a {
	case ES256:
		return elliptic.P256()
	case ES384:
		return elliptic.P384()
	case ES512:
		return elliptic.P521()
	default:
		return nil
	}
}

// selectActiveKeys returns the active signing and encryption keys for new tokens. A key is nil if
// settings disable signing or encryption. The error is a *MissingKeyError.
func (k *Keys) selectActiveKeys(purpose Purpose, settings realm.ClientSide) (signing, encryption *preparedKey, err error) {
	if a, enabled := signingAlgorithms()[settings.Signing]; enabled {
		if signing = k.activeKeys[keyUsage{purpose, a}]; signing == nil {
			return nil, nil, &MissingKeyError{purpose, a}
		}
	}
	if a, enabled := encryptionAlgorithms()[settings.Encryption]; enabled {
		if encryption = k.activeKeys[keyUsage{purpose, a}]; encryption == nil {
			return nil, nil, &MissingKeyError{purpose, a}
		}
	}
	return signing, encryption, nil
}

// open verifies and decrypts a token and returns its claims. If compressed is true, the caller must
// still decompress them.
func (k *Keys) open(purpose Purpose, token string) (claims []byte, compressed bool, err error) {
	outer := []byte(token)
	header, rest, _ := bytes.Cut(outer, dot)
	info, known := k.headers[string(header)]
	switch {
	case !known:
		return nil, false, k.unknownHeaderError(purpose, header)
	case info.Purpose != purpose || info.Algorithm == OAEP: // RSA encryption without a signature can be forged with the public key
		return nil, false, ErrInvalidToken
	case info.isEncryptionKey():
		claims, err = info.decryptJWE(info.payload, rest)
		return claims, info.payload == payloadCompressed, err
	}
	signedLen := bytes.LastIndexByte(outer, '.')
	if signedLen <= len(header) || !info.verifySignature(outer[:signedLen], outer[signedLen+1:]) {
		return nil, false, ErrInvalidToken
	}
	payload := outer[len(header)+1 : signedLen]
	inner := make([]byte, b64.DecodedLen(len(payload)))
	if !decodeCanonical(inner, payload) {
		return nil, false, ErrInvalidToken
	}
	if info.payload != payloadNestedJWE {
		return inner, info.payload == payloadCompressed, nil
	}
	header, rest, _ = bytes.Cut(inner, dot)
	innerInfo, known := k.headers[string(header)]
	if !known || innerInfo.Purpose != purpose || !innerInfo.isEncryptionKey() {
		return nil, false, ErrInvalidToken
	}
	claims, err = innerInfo.decryptJWE(innerInfo.payload, rest)
	return claims, innerInfo.payload == payloadCompressed, err
}

// unknownHeaderError returns the error for a JWT header that matches no key: a *NewerKeyError if
// its kid could belong to a key that this member has not received yet, and otherwise
// ErrInvalidToken.
func (k *Keys) unknownHeaderError(purpose Purpose, header []byte) error {
	header = header[:min(len(header), 512)]
	raw := make([]byte, b64.DecodedLen(len(header)))
	if !decodeCanonical(raw, header) {
		return ErrInvalidToken
	}
	_, rest, _ := strings.Cut(string(raw), `"kid":"`)
	kid, _, _ := strings.Cut(rest, `"`)
	rest, samePurpose := strings.CutPrefix(kid, purpose.String()+".")
	algorithm, number, _ := strings.Cut(rest, ".")
	generation, err := strconv.ParseUint(number, 10, 32)
	newest, hasKeys := k.newest[keyUsage{purpose, Algorithm(algorithm)}]
	if !samePurpose || err != nil || hasKeys && uint32(generation) <= newest || !hasKeys && !isAlgorithm(algorithm) {
		return ErrInvalidToken
	}
	return &NewerKeyError{purpose}
}

// isAlgorithm reports whether name is a supported JOSE signing or encryption algorithm.
func isAlgorithm(name string) bool {
	for _, a := range AllAlgorithms() {
		if string(a) == name {
			return true
		}
	}
	return false
}

//nolint:gochecknoglobals // never modified after initialization
var (
	// b64 is the base64url encoding of token parts. It is strict, so it rejects input whose unused
	// trailing bits are not zero. It still skips line breaks, so decodeCanonical checks for those.
	b64 = base64.RawURLEncoding.Strict()
	dot = []byte(".")
)

// decodeCanonical decodes base64url from src into dst. It returns false unless src is the canonical
// encoding of exactly len(dst) bytes.
func decodeCanonical(dst, src []byte) bool {
	if bytes.IndexByte(src, '\n') >= 0 || bytes.IndexByte(src, '\r') >= 0 || b64.DecodedLen(len(src)) != len(dst) {
		return false
	}
	n, err := b64.Decode(dst, src)
	return err == nil && n == len(dst)
}
