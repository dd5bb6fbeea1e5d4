package session

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"strings"

	"sojourn/internal/hmacpool"
)

// ErrInvalidToken means that a session token is malformed, forged or authenticated with an unknown
// key. The error deliberately does not say which.
var ErrInvalidToken = errors.New("not a session token")

// TokenKeys holds the HMAC keys that create and verify the tokens of server-side sessions.
type TokenKeys struct {
	// secret is the HMAC key that derives the unguessable part of a session token from the ID of
	// the login that created the session. A retried login therefore gets the same token.
	secret hmacpool.Key
	// macKey authenticates session tokens, so that a forged token is rejected without a database
	// lookup. Tokens with a MAC from one of acceptedMACKeys are also valid, which allows key
	// rotation. If a token is issued again after a rotation, only its MAC changes.
	macKey          hmacpool.Key
	acceptedMACKeys []hmacpool.Key
}

// NewTokenKeys returns the keys for server-side session tokens. secret derives each token's
// unguessable part, and macKey authenticates the token. Tokens that were authenticated with one of
// acceptedMACKeys are also valid, which allows key rotation.
func NewTokenKeys(secret, macKey []byte, acceptedMACKeys ...[]byte) TokenKeys {
	k := TokenKeys{secret: hmacpool.NewKey(secret), macKey: hmacpool.NewKey(macKey)}
	for _, key := range acceptedMACKeys {
		k.acceptedMACKeys = append(k.acceptedMACKeys, hmacpool.NewKey(key))
	}
	return k
}

// MinKeyLen returns the length in bytes of the shorter of the two keys that create tokens.
func (k TokenKeys) MinKeyLen() int { return min(k.secret.Len(), k.macKey.Len()) }

// Session tokens follow PingAM's syntax, random*extensions*tail, and use its "c66" variant of
// base64. The token of a server-side session is
//
//	base64(secret, 20 bytes) "*" base64(SI SK type S1) "*"
//
// The extension SK, PingAM's storage key, has 20 bytes: the raft index at which the session was
// created (8 bytes, big-endian), and a MAC over the secret and the index (12 bytes). A member that
// has not yet applied that index must catch up before it reports that the session does not exist.
const (
	secretLen = 20
	macLen    = 12
	typeCTS   = "CTS"
	typeJWT   = "JWT"
	// maxExtensionsBytes limits the length of a session token's extensions: the metadata, such as
	// the server ID, that PingAM's token format places between two asterisks.
	maxExtensionsBytes = 256

	// MaxTokenBytes is the maximum length of a session token. The token and the cookie's name
	// together must fit into the 4096 bytes that browsers allow for a cookie.
	MaxTokenBytes = 4<<10 - 128
)

// c66Alphabet is the alphabet of PingAM's c66 encoding, which is base64 with "-" for "+" and "_"
// for "/". The padding character is "." instead of "=".
const c66Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

var c66 = base64.NewEncoding(c66Alphabet).WithPadding('.').Strict() //nolint:gochecknoglobals // never modified after initialization

// NewToken returns the token of the server-side session that the given login created. index is the
// raft index at which the session was stored.
func (k TokenKeys) NewToken(journeyID [16]byte, index uint64, serverID string) TokenID {
	secret := k.deriveSecret(journeyID)
	var storage [secretLen]byte
	binary.BigEndian.PutUint64(storage[:], index)
	tag := tokenMAC(k.macKey, secret[:secretLen], index)
	copy(storage[8:], tag[:macLen])

	var extBuf, tokenBuf, keyBuf [maxExtensionsBytes]byte // stack buffers; append moves longer values to the heap
	ext := appendLengthPrefixed(extBuf[:0], "SI")
	ext = appendLengthPrefixed(ext, serverID)
	ext = appendLengthPrefixed(ext, "SK")
	ext = appendLengthPrefixed(ext, c66.AppendEncode(keyBuf[:0], storage[:]))
	ext = appendLengthPrefixed(ext, "type")
	ext = appendLengthPrefixed(ext, typeCTS)
	ext = appendLengthPrefixed(ext, "S1")
	ext = appendLengthPrefixed(ext, "")

	token := c66.AppendEncode(tokenBuf[:0], secret[:secretLen])
	token = append(token, '*')
	token = c66.AppendEncode(token, ext)
	return TokenID(append(token, '*'))
}

// SessionID returns the ID of the session that the given login creates. The ID is derived from
// journeyID, so it is known before the session exists.
func (k TokenKeys) SessionID(journeyID [16]byte) ID {
	secret := k.deriveSecret(journeyID)
	return idFromSecret(secret[:secretLen])
}

// Parse verifies a session token's MAC and returns the session ID and the raft index at which the
// session was created. It does not allocate, because it runs for every request with a session
// cookie.
func (k TokenKeys) Parse(token TokenID) (ID, uint64, error) {
	encodedSecret, rest, ok := strings.Cut(string(token), "*")
	if !ok || len(encodedSecret) != c66.EncodedLen(secretLen) || len(rest) > maxExtensionsBytes {
		return ID{}, 0, ErrInvalidToken
	}
	var secret [secretLen + 1]byte
	if n := decodeC66(secret[:], encodedSecret); n != secretLen {
		return ID{}, 0, ErrInvalidToken
	}
	ext, tail, ok := strings.Cut(rest, "*")
	if !ok || tail != "" {
		return ID{}, 0, ErrInvalidToken
	}
	var storage [secretLen + 1]byte
	if n := decodeStorageKey(storage[:], ext); n != secretLen {
		return ID{}, 0, ErrInvalidToken
	}
	index := binary.BigEndian.Uint64(storage[:8])
	if !k.verifyMAC(storage[8:secretLen], secret[:secretLen], index) {
		return ID{}, 0, ErrInvalidToken
	}
	return idFromSecret(secret[:secretLen]), index, nil
}

// verifyMAC reports whether got is the MAC of secret and index under the current key or another
// accepted key. It uses constant-time comparison.
func (k TokenKeys) verifyMAC(got, secret []byte, index uint64) bool {
	want := tokenMAC(k.macKey, secret, index)
	if subtle.ConstantTimeCompare(got, want[:macLen]) == 1 {
		return true
	}
	for _, key := range k.acceptedMACKeys {
		want = tokenMAC(key, secret, index)
		if subtle.ConstantTimeCompare(got, want[:macLen]) == 1 {
			return true
		}
	}
	return false
}

func (k TokenKeys) deriveSecret(journeyID [16]byte) [sha256.Size]byte {
	return k.secret.Sum(journeyID[:])
}

// tokenMAC returns the HMAC that authenticates a session token's secret and raft index.
func tokenMAC(key hmacpool.Key, secret []byte, index uint64) [sha256.Size]byte {
	var message [secretLen + 8]byte
	copy(message[:], secret)
	binary.BigEndian.PutUint64(message[secretLen:], index)
	return key.Sum(message[:])
}

func idFromSecret(secret []byte) ID {
	sum := sha256.Sum256(secret)
	return ID(sum[:16])
}

// decodeStorageKey extracts a session token's raft index and MAC into dst. They are in the SK
// (storage key) entry of ext, the encoded key-value section of PingAM's token format. It returns
// the decoded length, or -1 if the entry is missing or malformed.
func decodeStorageKey(dst []byte, ext string) int {
	var raw [maxExtensionsBytes]byte
	n := decodeC66(raw[:], ext)
	if n < 0 {
		return -1
	}
	value, ok := findExtension(raw[:n], "SK")
	if !ok {
		return -1
	}
	return decodeC66(dst, value)
}

// findExtension returns the value for name in ext, which is a session token's list of
// length-prefixed key-value pairs.
func findExtension(ext []byte, name string) (value []byte, ok bool) {
	for len(ext) > 0 {
		var key []byte
		if key, ext, ok = cutLengthPrefixed(ext); !ok {
			return nil, false
		}
		if value, ext, ok = cutLengthPrefixed(ext); !ok {
			return nil, false
		}
		if string(key) == name {
			return value, true
		}
	}
	return nil, false
}

func appendLengthPrefixed[T string | []byte](b []byte, s T) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(len(s))) //nolint:gosec // the server writes only short strings here
	return append(b, s...)
}

// cutLengthPrefixed splits a value with a 2-byte big-endian length prefix from the start of b. ok
// is false if b is too short.
func cutLengthPrefixed(b []byte) (value, rest []byte, ok bool) {
	if len(b) < 2 {
		return nil, nil, false
	}
	n := int(binary.BigEndian.Uint16(b))
	if len(b) < 2+n {
		return nil, nil, false
	}
	return b[2 : 2+n], b[2+n:], true
}

// decodeC66 decodes src, which is in PingAM's base64 variant c66, into dst and returns the decoded
// length. It returns -1 if src is not canonical or does not fit into dst.
func decodeC66[T string | []byte](dst []byte, src T) int {
	var in, out [maxExtensionsBytes]byte
	if len(src) > len(in) {
		return -1
	}
	for i := range len(src) {
		if src[i] == '\r' || src[i] == '\n' { // encoding/base64 would silently skip line breaks
			return -1
		}
		in[i] = src[i]
	}
	n, err := c66.Decode(out[:], in[:len(src)])
	if err != nil || n > len(dst) {
		return -1
	}
	return copy(dst, out[:n])
}

// NewClientSideToken wraps the JWT of a client-side session in PingAM's session token syntax. The
// token has no random part, and the JWT follows the extensions:
//
//	"*" base64(SI type S1) "*" jwt
func NewClientSideToken(jwt, serverID string) TokenID {
	return clientSideTokenPrefix(serverID) + TokenID(jwt)
}

// clientSideTokenPrefix returns the part of a client-side session token that precedes the JWT. It
// contains the server ID and the token type.
func clientSideTokenPrefix(serverID string) TokenID {
	ext := appendLengthPrefixed([]byte(nil), "SI")
	ext = appendLengthPrefixed(ext, serverID)
	ext = appendLengthPrefixed(ext, "type")
	ext = appendLengthPrefixed(ext, typeJWT)
	ext = appendLengthPrefixed(ext, "S1")
	ext = appendLengthPrefixed(ext, "")
	return TokenID("*" + c66.EncodeToString(ext) + "*")
}

// ClientSideJWT reports whether t is a client-side session token and, if so, returns the JWT in it.
// The JWT is not verified.
func (t TokenID) ClientSideJWT() (jwt string, ok bool) {
	if len(t) == 0 || t[0] != '*' {
		return "", false
	}
	ext, jwt, ok := strings.Cut(string(t[1:]), "*")
	if !ok || len(ext) > maxExtensionsBytes {
		return "", false
	}
	var raw [maxExtensionsBytes]byte
	n := decodeC66(raw[:], ext)
	if n < 0 {
		return "", false
	}
	kind, ok := findExtension(raw[:n], "type")
	return jwt, ok && string(kind) == typeJWT
}
