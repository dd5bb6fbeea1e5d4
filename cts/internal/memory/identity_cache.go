package memory

import (
	"sync"

	"sojourn/internal/cache"
	"sojourn/internal/users/identity"
)

// IdentityCache is a bounded cache of decoded identities, because every login reads one. To avoid
// caching stale data after a miss, call Generation, read from the store, and then call Fill. It is
// safe for concurrent use.
type IdentityCache struct {
	limit int

	mu         sync.RWMutex
	byKey      cache.Map[string, identity.Identity]
	generation uint64
}

// NewIdentityCache returns an empty cache that holds at most limit identities.
func NewIdentityCache(limit int) *IdentityCache {
	return &IdentityCache{limit: limit}
}

// Get returns the cached identity for a database key, and whether it was found.
func (c *IdentityCache) Get(key []byte) (identity.Identity, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	user, ok := c.byKey[string(key)]
	return user, ok
}

// Generation returns a counter that increases with every invalidation. Call it before reading an
// identity from the store, and pass the result to Fill.
func (c *IdentityCache) Generation() uint64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.generation
}

// Fill caches an identity that was read from the store, unless any identity has changed since
// Generation returned generation. If the cache is full, it evicts an arbitrary entry.
func (c *IdentityCache) Fill(key []byte, user identity.Identity, generation uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.generation != generation {
		return
	}
	c.byKey.Put(string(key), user, c.limit)
}

// Invalidate drops the cached identity for a database key, after the stored identity was changed or
// deleted.
func (c *IdentityCache) Invalidate(key []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.generation++
	delete(c.byKey, string(key))
}

// Clear empties the cache.
func (c *IdentityCache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.generation++
	clear(c.byKey)
}
