package sessions

import (
	"crypto/sha256"
	"sync"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/cache"
)

// maxCachedTokens limits the size of the token cache. Each entry takes about a kilobyte.
const maxCachedTokens = 10_000

// tokenCache is a bounded cache of decoded client-side sessions, keyed by the token's hash. It
// saves the cost of signature verification and decryption on each request. Callers must still check
// expiry and revocation. An entry is ignored once the key set changes, because the token's key may
// have been revoked.
type tokenCache struct {
	mu      sync.RWMutex
	entries cache.Map[tokenHash, cachedSession]
}

type tokenHash [sha256.Size]byte

type cachedSession struct {
	keys *clientside.Keys
	session.Session
}

// hashToken returns the SHA-256 hash of jwt without allocating. jwt must not be longer than
// session.MaxTokenBytes.
func hashToken(jwt string) tokenHash {
	var buf [session.MaxTokenBytes]byte
	return sha256.Sum256(buf[:copy(buf[:], jwt)])
}

// get returns the cached session for a token hash, provided that the token was decoded with the
// same key set.
func (c *tokenCache) get(hash tokenHash, keys *clientside.Keys) (session.Session, bool) {
	c.mu.RLock()
	entry, ok := c.entries[hash]
	c.mu.RUnlock()
	return entry.Session, ok && entry.keys == keys
}

// put caches a session that was decoded with keys. If the cache is full, it evicts an arbitrary
// entry.
func (c *tokenCache) put(hash tokenHash, keys *clientside.Keys, sess session.Session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Put(hash, cachedSession{keys, sess}, maxCachedTokens)
}
