package grant

import (
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"

	"golang.org/x/crypto/chacha20poly1305"

	"sojourn/cts/clientside"
	"sojourn/internal/codec"
	"sojourn/internal/redact"
)

// Keys holds the XChaCha20-Poly1305 keys that encrypt and decrypt OAuth tokens. It prints as
// [redacted].
type Keys struct{ ciphers []cipher.AEAD } // the first cipher encrypts; all are tried for decryption

// NewKeys creates the token ciphers from secrets, each of which must have 32 bytes.
func NewKeys(secrets clientside.Secrets) (*Keys, error) {
	k := &Keys{}
	for _, secret := range append([][]byte{secrets.Active}, secrets.Others...) {
		aead, err := chacha20poly1305.NewX(secret)
		if err != nil {
			return nil, fmt.Errorf("derive the OAuth token key: %w", err)
		}
		k.ciphers = append(k.ciphers, aead)
	}
	return k, nil
}

// Format prints [redacted] for every verb, so that key material never reaches logs.
func (*Keys) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redact.Mark) }

// LogValue makes slog print [redacted] instead of the keys.
func (*Keys) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

const (
	// tokenVersion is the format version, which is the first byte of an encrypted token.
	tokenVersion = 1
	// maxTokenBytes is the maximum length of a base64url-encoded token.
	maxTokenBytes = 8 << 10
	// nonceSize is the size of an XChaCha20 nonce, which is large enough for random nonces however
	// many tokens one key encrypts. This matters because unauthenticated requests can cause tokens
	// to be issued.
	nonceSize = chacha20poly1305.NonceSizeX
)

// b64 is strict base64url, which rejects an encoding whose unused bits are set.
var b64 = base64.RawURLEncoding.Strict() //nolint:gochecknoglobals // never modified after initialization

var (
	// errMalformed is wrapped by all errors from decoding the binary form of a token or grant.
	errMalformed = errors.New("malformed OAuth token")
	// errUnknownKey means that none of this member's keys can decrypt a token that is otherwise
	// well formed.
	errUnknownKey = errors.New("encrypted with a different key")
)

func (g *Grant) serialize(c *codec.Codec) {
	c.SerializeBytes(g.ID[:])
	c.Serialize((*string)(&g.Realm), &g.Client, &g.Username, &g.Scopes)
	c.SerializeBytes(g.Session[:])
	c.Serialize(&g.GrantedAt, &g.AuthTime, &g.AuthLevel)
	g.Binding.serialize(c)
	c.Serialize(&g.ACR, &g.Nonce)
}

func (t *Token) serialize(c *codec.Codec) {
	c.Serialize((*byte)(&t.Kind))
	t.Grant.serialize(c)
	c.Serialize(&t.Issued, &t.Expires, &t.Seq, &t.RedirectURI, &t.CodeChallenge)
}

// seal encrypts t with the active key and returns base64url(version | nonce | ciphertext | tag).
// The version byte is authenticated too.
func (k *Keys) seal(t Token) string {
	c := codec.NewEncoder(nil, errMalformed)
	t.serialize(&c)
	plaintext := c.Bytes()
	out := make([]byte, 1+nonceSize, 1+nonceSize+len(plaintext)+chacha20poly1305.Overhead)
	out[0] = tokenVersion
	_, _ = rand.Read(out[1:]) // crypto/rand.Read never returns an error
	return b64.EncodeToString(k.ciphers[0].Seal(out, out[1:], plaintext, out[:1]))
}

// openBuffer is the scratch space for decrypting one token. A decoded token does not refer to it.
type openBuffer struct {
	text [maxTokenBytes]byte // the encoded token, and later its plaintext
	raw  [maxTokenBytes]byte
}

var openBuffers = sync.Pool{New: func() any { return new(openBuffer) }} //nolint:gochecknoglobals // holds only scratch space

// open decrypts and decodes a token, trying each accepted key. It returns errUnknownKey if no key
// fits, and ErrInvalidToken if the token is malformed.
func (k *Keys) open(encoded string) (t Token, err error) {
	if len(encoded) > maxTokenBytes {
		return Token{}, ErrInvalidToken
	}
	buf, _ := openBuffers.Get().(*openBuffer)
	defer openBuffers.Put(buf)
	raw, err := b64.AppendDecode(buf.raw[:0], append(buf.text[:0], encoded...))
	if err != nil || len(raw) <= 1+nonceSize || raw[0] != tokenVersion {
		return Token{}, ErrInvalidToken
	}
	for _, key := range k.ciphers {
		plaintext, err := key.Open(buf.text[:0], raw[1:1+nonceSize], raw[1+nonceSize:], raw[:1])
		if err != nil {
			continue
		}
		c := codec.NewDecoder(plaintext, errMalformed)
		c.ShareStrings()
		if t.serialize(&c); c.Finish() != nil {
			return Token{}, ErrInvalidToken
		}
		copy(t.nonce[:], raw[1:])
		return t, nil
	}
	return Token{}, errUnknownKey
}
