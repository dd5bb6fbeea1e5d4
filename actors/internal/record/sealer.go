package record

import (
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"golang.org/x/crypto/chacha20poly1305"

	"sojourn/cts/token"
)

// Sealer encrypts login state with an AEAD before it is written to the token store. The state may
// contain passwords, and the store is written to disk and to backups.
type Sealer struct {
	aead   cipher.AEAD
	secret []byte
	rand   io.Reader
}

// sealedVersion is the first byte of an encrypted token body. A 24-byte nonce and the
// XChaCha20-Poly1305 ciphertext follow. Nonces of that size can safely be random. The token's kind
// and ID are the additional data, so a body cannot be moved to another token.
const sealedVersion = 1

var errDecrypt = errors.New("what is sealed cannot be opened")

// NewSealer returns a Sealer whose key is derived from a cluster-wide secret with HKDF. rand
// supplies the nonces.
func NewSealer(secret []byte, rand io.Reader) (*Sealer, error) {
	return deriveSealer(secret, nil, rand)
}

// WithSalt returns a Sealer whose key is derived from both the cluster's secret and salt. The salt
// is the secret 160-bit ID of a suspended login, so its state cannot be decrypted without the
// resume link.
func (s *Sealer) WithSalt(salt string) (*Sealer, error) {
	return deriveSealer(s.secret, []byte(salt), s.rand)
}

// deriveSealer returns a Sealer with an XChaCha20-Poly1305 key that is derived from secret and salt
// with HKDF-SHA256.
func deriveSealer(secret, salt []byte, rand io.Reader) (*Sealer, error) {
	key, err := hkdf.Key(sha256.New, secret, salt, "sojourn: journeys in the store", chacha20poly1305.KeySize)
	if err != nil {
		return nil, fmt.Errorf("derive a key: %w", err)
	}
	aead, err := chacha20poly1305.NewX(key)
	return &Sealer{aead, secret, rand}, err
}

// Seal encrypts plaintext as the body of the token with the given kind and ID.
func (s *Sealer) Seal(kind token.Kind, id token.ID, plaintext []byte) ([]byte, error) {
	n := s.aead.NonceSize()
	out := make([]byte, 1+n, 1+n+len(plaintext)+s.aead.Overhead())
	out[0] = sealedVersion
	if _, err := io.ReadFull(s.rand, out[1:]); err != nil {
		return nil, fmt.Errorf("draw a nonce: %w", err)
	}
	return s.aead.Seal(out, out[1:], plaintext, additionalData(kind, id)), nil //nolint:gosec // the nonce was just filled with random bytes
}

// Open decrypts and authenticates the body of a token. It returns ErrNewerFormat if a later release
// wrote the body in an unknown format.
func (s *Sealer) Open(t token.Token) ([]byte, error) {
	n := 1 + s.aead.NonceSize()
	switch {
	case len(t.Body) > 0 && t.Body[0] > sealedVersion:
		return nil, ErrNewerFormat
	case len(t.Body) < n || t.Body[0] != sealedVersion:
		return nil, errDecrypt
	}
	plaintext, err := s.aead.Open(nil, t.Body[1:n], t.Body[n:], additionalData(t.Kind, t.ID))
	if err != nil {
		return nil, errDecrypt
	}
	return plaintext, nil
}

func additionalData(kind token.Kind, id token.ID) []byte { return append([]byte{byte(kind)}, id[:]...) }
