package catalog

import (
	"context"
	"sync/atomic"

	"sojourn/internal/unavailable"
)

// cached is what was made of stored documents, until one of them changes. Then it is made anew for
// the first who asks, and the others wait for that one, as long as they have time.
type cached[T any] struct {
	changes *atomic.Uint64 // counts those of the documents
	latest  atomic.Pointer[edition[T]]
	reading chan struct{} // held by the one who reads
}

type edition[T any] struct {
	made    *T
	changes uint64 // before the documents were read: a change during it makes it stale
}

func newCached[T any](changes *atomic.Uint64) *cached[T] {
	return &cached[T]{changes: changes, reading: make(chan struct{}, 1)}
}

// old is what was made last, nil for nothing.
func (c *cached[T]) old() *T {
	if e := c.latest.Load(); e != nil {
		return e.made
	}
	return nil
}

// fresh is what holds now, nil when it has to be made.
func (c *cached[T]) fresh() *T {
	if e := c.latest.Load(); e != nil && e.changes == c.changes.Load() {
		return e.made
	}
	return nil
}

// get is fresh, or what is made now. read is given what was made before.
func (c *cached[T]) get(ctx context.Context, read func(old *T) (*T, error)) (*T, error) {
	if now := c.fresh(); now != nil {
		return now, nil
	}
	if ctx.Err() != nil { // who has no time gets what is in memory
		return nil, unavailable.FromContextError(context.Cause(ctx))
	}
	select { // the store may keep a reader waiting
	case c.reading <- struct{}{}:
		defer func() { <-c.reading }()
	case <-ctx.Done():
		return nil, unavailable.FromContextError(context.Cause(ctx))
	}
	if now := c.fresh(); now != nil {
		return now, nil
	}
	changes := c.changes.Load()
	made, err := read(c.old())
	if err != nil {
		return nil, err
	}
	c.latest.Store(&edition[T]{made, changes})
	return made, nil
}
