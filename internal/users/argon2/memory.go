package argon2

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// bufferIdleTimeout is how long the working memory of a finished Argon2 hash is retained for
	// reuse by another hash before it is freed.
	bufferIdleTimeout = 30 * time.Second
	// maxPooledBlocks is the size, in 1 KiB blocks, of the largest Argon2 buffer that is retained
	// for reuse. It equals 64 MiB, the second option that RFC 9106 recommends. Only imported
	// password hashes need larger buffers, which are freed after use.
	maxPooledBlocks = 64 << 10
)

// bufferPool limits the number of concurrent hashes and reuses their memory buffers.
type bufferPool struct {
	slots chan struct{} // semaphore with one element per running hash

	mu     sync.Mutex
	free   []*buffer // idle buffers, used as a stack because the last one may still be in the CPU cache
	closed bool
}

// buffer is the working memory for one hash. Its initial contents are undefined, and it must not be
// accessed after free is called.
type buffer struct {
	blocks    []block
	free      func()
	idleTimer *time.Timer
}

func newBufferPool(slots int) *bufferPool { return &bufferPool{slots: make(chan struct{}, slots)} }

// acquireSlot waits until another hash may run, or until ctx ends. After a successful call, the
// caller must call releaseSlot.
func (pool *bufferPool) acquireSlot(ctx context.Context) error {
	select {
	case pool.slots <- struct{}{}: // take a free slot even if ctx has ended, since no wait is needed
		return nil
	default:
	}
	select {
	case pool.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("argon2: wait for a core: %w", context.Cause(ctx))
	}
}

func (pool *bufferPool) releaseSlot() { <-pool.slots }

// allSlotsBusy reports whether the maximum number of hashes is running.
func (pool *bufferPool) allSlotsBusy() bool { return len(pool.slots) == cap(pool.slots) }

// get returns a buffer with at least the given number of blocks, reusing an idle one if possible.
func (pool *bufferPool) get(blocks int) (*buffer, error) {
	pool.mu.Lock()
	var buf *buffer
	if n := len(pool.free); n > 0 {
		buf = pool.free[n-1]
		pool.free = pool.free[:n-1]
		buf.idleTimer.Stop()
	}
	pool.mu.Unlock()
	if buf != nil && len(buf.blocks) >= blocks {
		return buf, nil
	}
	if buf != nil {
		buf.free()
	}
	return newBuffer(blocks)
}

// put returns a buffer to the pool for reuse, or frees it if it is too large or the pool is closed.
func (pool *bufferPool) put(buf *buffer) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if pool.closed || len(buf.blocks) > maxPooledBlocks {
		buf.free()
		return
	}
	buf.idleTimer = time.AfterFunc(bufferIdleTimeout, func() { pool.freeIfIdle(buf) })
	pool.free = append(pool.free, buf)
}

// freeIfIdle removes a buffer from the pool and frees it, unless a hash has taken it in the
// meantime.
func (pool *bufferPool) freeIfIdle(buf *buffer) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if i := slices.Index(pool.free, buf); i >= 0 {
		pool.free = slices.Delete(pool.free, i, i+1)
		buf.free()
	}
}

// close frees all idle buffers. Buffers that are in use are freed when they are returned.
func (pool *bufferPool) close() {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	pool.closed = true
	for _, buf := range pool.free {
		buf.idleTimer.Stop()
		buf.free()
	}
	pool.free = nil
}
