package memory

import (
	"sync"

	"sojourn/internal/cache"
)

// ReadCache is a bounded cache of decoded records, such as users, by their database keys. To avoid
// caching stale data after a miss, call Generation, read from the store, and then call Fill. It is
// safe for concurrent use.
type ReadCache[V any] struct {
	limit int

	mu         sync.RWMutex
	byKey      cache.Map[string, V]
	generation uint64
}

// NewReadCache returns an empty cache that holds at most limit records.
func NewReadCache[V any](limit int) *ReadCache[V] {
	return &ReadCache[V]{limit: limit}
}

// Get returns the cached record for a database key, and whether it was found.
func (c *ReadCache[V]) Get(key []byte) (V, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	value, ok := c.byKey[string(key)]
	return value, ok
}

// Generation returns a counter that increases with every invalidation. Call it before reading a
// record from the store, and pass the result to Fill.
func (c *ReadCache[V]) Generation() uint64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.generation
}

// Fill caches a record that was read from the store, unless any record has changed since
// Generation returned generation. If the cache is full, it evicts an arbitrary entry.
func (c *ReadCache[V]) Fill(key []byte, value V, generation uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.generation != generation {
		return
	}
	c.byKey.Put(string(key), value, c.limit)
}

// Invalidate drops the cached record for a database key, after the stored record was changed or
// deleted.
func (c *ReadCache[V]) Invalidate(key []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.generation++
	delete(c.byKey, string(key))
}

// Clear empties the cache.
func (c *ReadCache[V]) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.generation++
	clear(c.byKey)
}
