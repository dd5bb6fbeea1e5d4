package argon2

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// idle is how long a piece is kept for the next hash.
	idle = 30 * time.Second
	// maxKept is the largest piece that is kept, in blocks: 64 MiB, RFC 9106's second
	// recommendation. Others' hashes may want more, once.
	maxKept = 64 << 10
)

// memory is what hashes work in: one piece for each that may be at work.
type memory struct {
	turns chan struct{} // has an element for each hash at work

	mu     sync.Mutex
	free   []*piece // the one used last at the end: caches may still have it
	closed bool
}

// piece may hold anything. After free nobody may touch it.
type piece struct {
	blocks []block
	free   func()
	unused *time.Timer
}

func newMemory(pieces int) *memory { return &memory{turns: make(chan struct{}, pieces)} }

// begin waits for the caller's turn, and end passes it on.
func (m *memory) begin(ctx context.Context) error {
	select {
	case m.turns <- struct{}{}: // even if ctx has ended: nobody has to wait
		return nil
	default:
	}
	select {
	case m.turns <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("argon2: wait for a core: %w", context.Cause(ctx))
	}
}

func (m *memory) end() { <-m.turns }

// busy reports whether every piece is at work.
func (m *memory) busy() bool { return len(m.turns) == cap(m.turns) }

// take gives a piece of so many blocks at least.
func (m *memory) take(blocks int) (*piece, error) {
	m.mu.Lock()
	var p *piece
	if n := len(m.free); n > 0 {
		p = m.free[n-1]
		m.free = m.free[:n-1]
		p.unused.Stop()
	}
	m.mu.Unlock()
	if p != nil && len(p.blocks) >= blocks {
		return p, nil
	}
	if p != nil {
		p.free()
	}
	return newPiece(blocks)
}

func (m *memory) put(p *piece) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || len(p.blocks) > maxKept {
		p.free()
		return
	}
	p.unused = time.AfterFunc(idle, func() { m.drop(p) })
	m.free = append(m.free, p)
}

// drop frees a piece unless a hash has it.
func (m *memory) drop(p *piece) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.Index(m.free, p); i >= 0 {
		m.free = slices.Delete(m.free, i, i+1)
		p.free()
	}
}

func (m *memory) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	for _, p := range m.free {
		p.unused.Stop()
		p.free()
	}
	m.free = nil
}
