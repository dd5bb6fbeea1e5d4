package argon2

import (
	"testing"
	"testing/synctest"
	"time"
)

func (m *bufferPool) pieces() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.free)
}

func mustGetBuffer(t *testing.T, m *bufferPool, blocks int) *buffer {
	t.Helper()
	p, err := m.get(blocks)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.blocks) < blocks {
		t.Fatalf("%d blocks, want %d", len(p.blocks), blocks)
	}
	p.blocks[blocks-1][blockWords-1] = 1
	return p
}

// TestBuffersAreReusedAndFreedWhenIdle checks that buffers are reused, the most recently used one first, and are freed after they have
// been idle for a while.
func TestBuffersAreReusedAndFreedWhenIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newBufferPool(2)
		first, second := mustGetBuffer(t, m, 64), mustGetBuffer(t, m, 64)
		m.put(first)
		m.put(second)
		for range 3 {
			time.Sleep(bufferIdleTimeout / 2)
			p := mustGetBuffer(t, m, 32)
			if p != second {
				t.Error("the pool did not return the most recently used buffer")
			}
			m.put(p)
		}
		synctest.Wait()
		if n := m.pieces(); n != 1 {
			t.Errorf("the pool has %d buffers, want only the one that is being reused", n)
		}
		time.Sleep(bufferIdleTimeout)
		synctest.Wait()
		if n := m.pieces(); n != 0 {
			t.Errorf("the pool has %d buffers after the idle timeout, want 0", n)
		}
	})
}

func TestLargeBuffersAreNotPooled(t *testing.T) {
	m := newBufferPool(1)
	defer m.close()
	m.put(mustGetBuffer(t, m, 64))
	m.put(mustGetBuffer(t, m, maxPooledBlocks)) // replaces the small buffer
	if n := m.pieces(); n != 1 {
		t.Errorf("the pool has %d buffers, want 1", n)
	}
	m.put(mustGetBuffer(t, m, maxPooledBlocks+1))
	if n := m.pieces(); n != 0 {
		t.Errorf("the pool has %d buffers, want 0", n)
	}
}

func TestClosedPoolFreesBuffers(t *testing.T) {
	m := newBufferPool(2)
	used, unused := mustGetBuffer(t, m, 64), mustGetBuffer(t, m, 64)
	m.put(unused)
	m.close()
	m.put(used)
	if n := m.pieces(); n != 0 {
		t.Errorf("the closed pool has %d buffers, want 0", n)
	}
}
