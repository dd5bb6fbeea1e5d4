package catalog

import (
	"context"
	"sync/atomic"

	"sojourn/internal/unavailable"
)

// cached holds a value that is derived from stored documents and becomes stale when one of them
// changes. The first caller after a change reloads the value, and concurrent callers wait for that
// load (single flight) until their contexts end.
type cached[T any] struct {
	generation *atomic.Uint64 // incremented whenever one of the documents changes
	latest     atomic.Pointer[cacheEntry[T]]
	loadLock   chan struct{} // semaphore held by the goroutine that reloads the value
}

type cacheEntry[T any] struct {
	value      *T
	generation uint64 // read before the load, so a concurrent change makes the entry stale
}

func newCached[T any](generation *atomic.Uint64) *cached[T] {
	return &cached[T]{generation: generation, loadLock: make(chan struct{}, 1)}
}

// lastLoaded returns the most recently loaded value, even if it is stale, or nil if there is none.
func (c *cached[T]) lastLoaded() *T {
	if e := c.latest.Load(); e != nil {
		return e.value
	}
	return nil
}

// current returns the cached value, or nil if it is stale or has not been loaded.
func (c *cached[T]) current() *T {
	if e := c.latest.Load(); e != nil && e.generation == c.generation.Load() {
		return e.value
	}
	return nil
}

// get returns the cached value, and first reloads it if it is stale. load receives the previous
// value, or nil.
func (c *cached[T]) get(ctx context.Context, load func(old *T) (*T, error)) (*T, error) {
	if value := c.current(); value != nil {
		return value, nil
	}
	if ctx.Err() != nil { // a caller whose context has ended may use only the cache
		return nil, unavailable.FromContextError(context.Cause(ctx))
	}
	select { // wait with a deadline, because another load may be blocked on the store
	case c.loadLock <- struct{}{}:
		defer func() { <-c.loadLock }()
	case <-ctx.Done():
		return nil, unavailable.FromContextError(context.Cause(ctx))
	}
	if value := c.current(); value != nil {
		return value, nil
	}
	generation := c.generation.Load()
	value, err := load(c.lastLoaded())
	if err != nil {
		return nil, err
	}
	c.latest.Store(&cacheEntry[T]{value, generation})
	return value, nil
}
