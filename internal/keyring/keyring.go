// Package keyring encrypts stored secrets under keys that can be rotated.
package keyring

import (
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
)

// Ring encrypts with AES-GCM under its first key, and decrypts with any key.
type Ring []cipher.AEAD

// New returns a ring of one or more AES keys.
func New(keys [][]byte) (Ring, error) {
	if len(keys) == 0 {
		return nil, errors.New("a key is required")
	}
	ring := make(Ring, len(keys))
	for i, key := range keys {
		block, err := aes.NewCipher(key)
		if err == nil {
			ring[i], err = cipher.NewGCMWithRandomNonce(block)
		}
		if err != nil {
			return nil, fmt.Errorf("key %d: %w", i, err)
		}
	}
	return ring, nil
}

// Encrypt returns a ciphertext that can be decrypted only with the same associated data.
func (r Ring) Encrypt(plaintext, associatedData []byte) []byte {
	return r[0].Seal(nil, nil, plaintext, associatedData) //nolint:gosec // the cipher generates a random nonce
}

// Decrypt returns false if no key of the ring encrypted the ciphertext with this associated data.
func (r Ring) Decrypt(ciphertext, associatedData []byte) (plaintext []byte, ok bool) {
	for _, key := range r {
		if plaintext, err := key.Open(nil, nil, ciphertext, associatedData); err == nil {
			return plaintext, true
		}
	}
	return nil, false
}
