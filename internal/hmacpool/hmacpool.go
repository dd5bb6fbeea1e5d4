// Package hmacpool computes HMAC-SHA-256 with crypto/hmac, and reuses the hash states of a key so
// that verifying a token does not allocate.
package hmacpool

import (
	"crypto/hmac"
	"crypto/sha256"
	"hash"
	"sync"
)

// Key is an HMAC-SHA-256 key. It is safe for concurrent use, and copies share one pool. The zero
// value is the empty key.
type Key struct {
	secret []byte
	pool   *sync.Pool // of *state; nil if states are not reused
}

type state struct {
	mac hash.Hash
	// buf is scratch space through which data is copied to and from the HMAC. Passing the caller's
	// slices directly to the hash.Hash interface would make them escape to the heap.
	buf [4 * sha256.BlockSize]byte
}

// NewKey returns a Key for many messages. The caller must not modify secret afterward.
func NewKey(secret []byte) Key {
	return Key{secret, &sync.Pool{New: func() any { return &state{mac: hmac.New(sha256.New, secret)} }}}
}

// NewSingleUseKey returns a Key without a pool, which is cheaper for a key that authenticates only
// one message.
func NewSingleUseKey(secret []byte) Key { return Key{secret: secret} }

// Len returns the length of the key in bytes.
func (k Key) Len() int { return len(k.secret) }

// Sum returns the HMAC of message.
func (k Key) Sum(message []byte) [sha256.Size]byte {
	if k.pool == nil {
		return (&state{mac: hmac.New(sha256.New, k.secret)}).sum(message)
	}
	s := k.pool.Get().(*state) //nolint:errcheck,forcetypeassert // the pool holds only *state
	sum := s.sum(message)
	s.mac.Reset()
	k.pool.Put(s)
	return sum
}

// sum returns the HMAC of message. It copies message through s.buf in chunks, so that message does
// not escape to the heap.
func (s *state) sum(message []byte) [sha256.Size]byte {
	for len(message) > 0 {
		n := copy(s.buf[:], message)
		s.mac.Write(s.buf[:n])
		message = message[n:]
	}
	return [sha256.Size]byte(s.mac.Sum(s.buf[:0]))
}
