package clientside

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"sojourn/internal/realm"
)

// Purpose is the kind of data that a client-side token holds. Each purpose has separate keys.
type Purpose byte

// The purposes of client-side tokens.
const (
	Session          Purpose = iota + 1 // an authenticated session
	Journey                             // the state of a login between two requests
	PersistentCookie                    // a remember-me cookie, for logins without a password
)

// String returns the purpose's name as it appears in key IDs (the JWT kid header).
func (p Purpose) String() string {
	switch p {
	case Session:
		return "session"
	case Journey:
		return "journey"
	case PersistentCookie:
		return "cookie"
	}
	return fmt.Sprintf("Purpose(%d)", byte(p))
}

// HasTokenPrefix reports whether s starts with the encoded JWT header prefix of tokens for this
// purpose. It does not verify the token; use Codec.Open for that.
func (p Purpose) HasTokenPrefix(s string) bool {
	if !strings.HasPrefix(s, "eyJ") { // the start of every JWT, which saves the encoding for other tokens
		return false
	}
	header := headerPrefix + p.String()
	return strings.HasPrefix(s, b64.EncodeToString([]byte(header[:len(header)/3*3])))
}

// Content holds the claims of a client-side token.
type Content struct {
	// ID identifies the token and is stored in the JWT claim jti. The token's Subject and Realm are
	// stored in the claims sub and iss.
	ID             [16]byte
	Subject, Realm string
	// Issued and Expires are stored in the claims iat and exp as whole seconds. Issued is rounded
	// down, and Expires is rounded up.
	Issued, Expires time.Time
	// Body is the caller's payload. For a session token, it must be empty or a JSON object. The
	// object's fields are merged into the JWT claims, so they must not be named jti, sub, iss, iat
	// or exp.
	Body []byte
}

// Size limits for client-side tokens.
const (
	// MaxTokenBytes is the maximum length of an encoded token.
	MaxTokenBytes = 24 << 10
	// MaxClaimsBytes is the maximum size of a token's uncompressed claims. PingAM has the same
	// limit.
	MaxClaimsBytes = 32 << 10
)

// Errors that Codec.Open and Codec.Seal return.
var (
	// ErrInvalidToken means that a token is malformed, forged, meant for another purpose, or
	// protected by a key that is no longer accepted. The error deliberately does not say which.
	ErrInvalidToken = errors.New("not a valid token of this cluster")
	// ErrTooLarge means that a new token's claims would exceed MaxClaimsBytes, or that the token
	// would exceed MaxTokenBytes.
	ErrTooLarge = errors.New("the token would be too long")
)

// NewerKeyError means that a token's key ID (kid) is newer than all keys that this member has for
// the purpose. Either the token is forged or the member has not received the new key yet, so the
// member cannot validate the token.
type NewerKeyError struct{ Purpose Purpose }

func (e *NewerKeyError) Error() string {
	return fmt.Sprintf("the %s token uses a key that this member does not know yet", e.Purpose)
}

// MissingKeyError means that there is no active key to create a token with. This happens for an
// asymmetric algorithm whose private key has not been generated yet.
type MissingKeyError struct {
	Purpose   Purpose
	Algorithm Algorithm
}

func (e *MissingKeyError) Error() string {
	return fmt.Sprintf("no key for %s tokens with %s", e.Purpose, e.Algorithm)
}

// Errors that ValidateSettings returns.
var (
	errUnprotected = errors.New("client-side tokens must be signed or encrypted: " +
		"with statelessSigningType NONE set statelessEncryptionType to DIRECT or AES_KEYWRAP")
	errRSAUnsigned       = errors.New("client-side tokens that are encrypted with RSA must be signed, because anyone with the public key could forge one: set statelessSigningType")
	errUnknownSigning    = errors.New("statelessSigningType must be one of NONE, HS256, HS384, HS512, RS256, ES256, ES384, ES512")
	errUnknownEncryption = errors.New("statelessEncryptionType must be one of NONE, DIRECT, AES_KEYWRAP, RSA")
)

// ValidateSettings checks that a realm's signing and encryption settings for client-side tokens are
// supported and prevent forgery. Its error messages are written for administrators.
func ValidateSettings(settings realm.ClientSide) error {
	_, knownSigning := signingAlgorithms()[settings.Signing]
	_, knownEncryption := encryptionAlgorithms()[settings.Encryption]
	signed, encrypted := settings.Signing != realm.SigningNone, settings.Encryption != realm.EncryptionNone
	switch {
	case signed && !knownSigning:
		return errUnknownSigning
	case encrypted && !knownEncryption:
		return errUnknownEncryption
	case !signed && !encrypted:
		return errUnprotected
	case !signed && settings.Encryption == realm.RSAEncryption:
		return errRSAUnsigned
	}
	return nil
}

// Codec creates and verifies client-side tokens. It is safe for concurrent use if its source of
// randomness is.
type Codec struct {
	keys   func() *Keys
	random io.Reader
}

// New returns a Codec that calls keys for each token, so that key rotations take effect
// immediately.
func New(keys func() *Keys, random io.Reader) *Codec { return &Codec{keys, random} }

// Seal returns a JWT with the given content, signed and encrypted as settings specify. It rejects
// settings that fail ValidateSettings. Login state and persistent cookies contain secrets that the
// client must not read, such as an expected one-time password. They are therefore always encrypted,
// using direct symmetric encryption if the settings disable encryption. The error is a
// *MissingKeyError if a private key must be generated first, and ErrTooLarge if the content is too
// large.
func (c *Codec) Seal(purpose Purpose, settings realm.ClientSide, content Content) (string, error) {
	if err := ValidateSettings(settings); err != nil {
		return "", err
	}
	if purpose != Session && settings.Encryption == realm.EncryptionNone {
		settings.Encryption = realm.Direct
	}
	signingKey, encryptionKey, err := c.keys().selectActiveKeys(purpose, settings)
	if err != nil {
		return "", err
	}
	claims, err := encodeClaims(purpose, content)
	if err != nil {
		return "", err
	}
	if settings.Compression {
		claims = compress(claims)
	}
	token := claims
	if encryptionKey != nil {
		if token, err = encryptionKey.encryptJWE(settings.Compression, claims, c.random); err != nil {
			return "", fmt.Errorf("encrypt a %s token: %w", purpose, err)
		}
	}
	if signingKey != nil {
		payload := payloadNestedJWE
		if encryptionKey == nil {
			payload = claimsPayloadKind(settings.Compression)
		}
		if token, err = signingKey.signJWS(payload, token); err != nil {
			return "", fmt.Errorf("sign a %s token: %w", purpose, err)
		}
	}
	if len(token) > MaxTokenBytes {
		return "", ErrTooLarge
	}
	return string(token), nil
}

// Open verifies and decrypts a token that was created for purpose with any accepted key and
// algorithm. It does not check the expiry time. The error is ErrInvalidToken or a *NewerKeyError.
func (c *Codec) Open(purpose Purpose, token string) (Content, error) {
	if len(token) > MaxTokenBytes {
		return Content{}, ErrInvalidToken
	}
	claims, compressed, err := c.keys().open(purpose, token)
	if err != nil {
		return Content{}, err
	}
	if compressed {
		if claims, err = decompress(claims); err != nil {
			return Content{}, ErrInvalidToken
		}
	}
	return parseClaims(purpose, claims)
}
