package disk

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"sojourn/internal/cache"
)

const (
	saltLen  = 16
	nonceLen = 12
	// MinSecretLen is the minimum length of an encryption secret, in bytes.
	MinSecretLen = 32
	// SealOverhead is the number of bytes that encryption adds to a record: salt, counter and tag.
	SealOverhead = saltLen + 8 + 16
	// maxCachedKeys limits the number of derived AES keys that are cached for decryption. Each
	// process encrypts with its own derived key, so stored records can need many keys.
	maxCachedKeys = 64
)

// ErrDecrypt means that a record was modified, or was encrypted with a different secret or
// different associated data.
var ErrDecrypt = errors.New("cannot decrypt: the key is wrong or the data is corrupt")

// DeriveKey derives a key of length bytes for the given purpose from secret, using HKDF-SHA-256.
func DeriveKey(secret []byte, purpose string, length int) ([]byte, error) {
	if len(secret) < MinSecretLen {
		return nil, fmt.Errorf("the key has %d bytes, the minimum is %d", len(secret), MinSecretLen)
	}
	key, err := hkdf.Key(sha256.New, secret, nil, "sojourn cts "+purpose, length)
	if err != nil {
		return nil, fmt.Errorf("derive %s key: %w", purpose, err)
	}
	return key, nil
}

// Cipher encrypts and decrypts records with AES-256-GCM, using keys derived from one secret and
// purpose. Each Cipher encrypts with a new key, derived from a random salt that is stored in every
// record. The nonce is a counter, so it never repeats under one key.
//
//	salt (16) | counter (8) | ciphertext | tag (16)
type Cipher struct {
	secret  []byte
	salt    [saltLen]byte
	sealer  cipher.AEAD
	counter atomic.Uint64

	mu         sync.Mutex
	aeadBySalt cache.Map[[saltLen]byte, cipher.AEAD]
}

// NewCipher returns a Cipher whose keys are derived from secret and purpose.
func NewCipher(secret []byte, purpose string) (*Cipher, error) {
	key, err := DeriveKey(secret, purpose, sha256.Size)
	if err != nil {
		return nil, err
	}
	c := &Cipher{secret: key}
	if _, err := rand.Read(c.salt[:]); err != nil {
		return nil, fmt.Errorf("salt: %w", err)
	}
	c.sealer, err = c.aeadForSalt(c.salt)
	return c, err
}

// aeadForSalt returns the AES-GCM instance whose key is derived from salt. Instances are cached.
func (c *Cipher) aeadForSalt(salt [saltLen]byte) (cipher.AEAD, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if aead, ok := c.aeadBySalt[salt]; ok {
		return aead, nil
	}
	key, err := hkdf.Key(sha256.New, c.secret, salt[:], "record", 32)
	if err != nil {
		return nil, fmt.Errorf("derive record key: %w", err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("record cipher: %w", err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, fmt.Errorf("record cipher: %w", err)
	}
	c.aeadBySalt.Put(salt, aead, maxCachedKeys)
	return aead, nil
}

// Seal encrypts plaintext and appends the result to dst. The associated data aad binds the record
// to its location, and Open must be given the same value.
func (c *Cipher) Seal(dst, plaintext, aad []byte) []byte {
	var nonce [nonceLen]byte
	binary.BigEndian.PutUint64(nonce[4:], c.counter.Add(1))
	dst = append(dst, c.salt[:]...)
	dst = append(dst, nonce[4:]...)
	return c.sealer.Seal(dst, nonce[:], plaintext, aad)
}

// Open decrypts a record produced by Seal and appends the plaintext to dst. It returns ErrDecrypt
// if authentication fails.
func (c *Cipher) Open(dst, sealed, aad []byte) ([]byte, error) {
	if len(sealed) < SealOverhead {
		return dst, ErrDecrypt
	}
	aead, err := c.aeadForSalt([saltLen]byte(sealed))
	if err != nil {
		return dst, err
	}
	var nonce [nonceLen]byte
	copy(nonce[4:], sealed[saltLen:])
	plaintext, err := aead.Open(dst, nonce[:], sealed[saltLen+8:], aad)
	if err != nil {
		return dst, ErrDecrypt
	}
	return plaintext, nil
}
