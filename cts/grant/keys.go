package grant

import (
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"golang.org/x/crypto/chacha20poly1305"

	"sojourn/cts/clientside"
	"sojourn/internal/octets"
	"sojourn/internal/redact"
)

// Keys seal tokens and open them. They print as [redacted].
type Keys struct{ all []cipher.AEAD } // the first seals

// NewKeys makes secrets ready, of 32 bytes each.
func NewKeys(s clientside.Secrets) (*Keys, error) {
	k := &Keys{}
	for _, secret := range append([][]byte{s.Active}, s.Others...) {
		one, err := chacha20poly1305.NewX(secret)
		if err != nil {
			return nil, fmt.Errorf("derive the OAuth token key: %w", err)
		}
		k.all = append(k.all, one)
	}
	return k, nil
}

// Format writes [redacted] for every verb.
func (*Keys) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redact.Mark) }

// LogValue is that of redact.Mark.
func (*Keys) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

const (
	// version is the first byte of a sealed token.
	version = 1
	// maxText bounds a token, in characters.
	maxText = 8 << 10
	// nonceSize leaves so much room that each can be drawn, however many tokens are sealed with one
	// key: strangers have some made.
	nonceSize = chacha20poly1305.NonceSizeX
)

// b64 takes one spelling of each token.
var b64 = base64.RawURLEncoding.Strict() //nolint:gochecknoglobals // never changed

var (
	// errForm is wrapped by the faults of a token's bytes.
	errForm = errors.New("malformed OAuth token")
	// errKey says that no key here opens what may be a token.
	errKey = errors.New("encrypted with a different key")
)

func (g *Grant) pass(f *octets.Codec) {
	f.SerializeBytes(g.ID[:])
	f.Serialize((*string)(&g.Realm), &g.Client, &g.Username, &g.Scopes)
	f.SerializeBytes(g.Session[:])
	f.Serialize(&g.Given, &g.SignedIn, &g.Level)
	g.Binding.pass(f)
	f.Serialize(&g.ACR, &g.Nonce)
}

func (t *Token) pass(f *octets.Codec) {
	f.Serialize((*byte)(&t.Kind))
	t.Grant.pass(f)
	f.Serialize(&t.Issued, &t.Expires, &t.Turn, &t.Redirect, &t.Challenge)
}

// seal writes a token: base64url(version, nonce, what it says and a mark over both).
func (k *Keys) seal(t Token) string {
	f := octets.NewEncoder(nil, errForm)
	t.pass(&f)
	plain := f.Bytes()
	out := make([]byte, 1+nonceSize, 1+nonceSize+len(plain)+chacha20poly1305.Overhead)
	out[0] = version
	_, _ = rand.Read(out[1:]) // which never fails
	return b64.EncodeToString(k.all[0].Seal(out, out[1:], plain, out[:1]))
}

// open reads a token. Any key that is accepted may have sealed it.
func (k *Keys) open(text string) (t Token, err error) {
	if len(text) > maxText {
		return Token{}, ErrToken
	}
	raw, err := b64.DecodeString(text)
	if err != nil || len(raw) <= 1+nonceSize || raw[0] != version {
		return Token{}, ErrToken
	}
	for _, key := range k.all {
		plain, err := key.Open(nil, raw[1:1+nonceSize], raw[1+nonceSize:], raw[:1])
		if err != nil {
			continue
		}
		f := octets.NewDecoder(plain, errForm)
		f.ShareStrings()
		if t.pass(&f); f.Finish() != nil {
			return Token{}, ErrToken
		}
		copy(t.nonce[:], raw[1:])
		return t, nil
	}
	return Token{}, errKey
}
