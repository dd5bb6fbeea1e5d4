package argon2

import (
	"testing"
	"testing/synctest"
	"time"
)

func (m *memory) pieces() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.free)
}

func take(t *testing.T, m *memory, blocks int) *piece {
	t.Helper()
	p, err := m.take(blocks)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.blocks) < blocks {
		t.Fatalf("%d blocks, want %d", len(p.blocks), blocks)
	}
	p.blocks[blocks-1][blockWords-1] = 1
	return p
}

// TestMemoryIsKept for the next hash, the piece used last before others, and given back
// when no hash has used it for a while.
func TestMemoryIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory(2)
		first, second := take(t, m, 64), take(t, m, 64)
		m.put(first)
		m.put(second)
		for range 3 {
			time.Sleep(idle / 2)
			p := take(t, m, 32)
			if p != second {
				t.Error("another piece than the last one")
			}
			m.put(p)
		}
		synctest.Wait()
		if n := m.pieces(); n != 1 {
			t.Errorf("%d pieces are kept while one is used", n)
		}
		time.Sleep(idle)
		synctest.Wait()
		if n := m.pieces(); n != 0 {
			t.Errorf("%d pieces are kept while none is used", n)
		}
	})
}

func TestLargeMemoryIsNotKept(t *testing.T) {
	m := newMemory(1)
	defer m.close()
	m.put(take(t, m, 64))
	m.put(take(t, m, maxKept)) // in place of the small one
	if n := m.pieces(); n != 1 {
		t.Errorf("%d pieces, want 1", n)
	}
	m.put(take(t, m, maxKept+1))
	if n := m.pieces(); n != 0 {
		t.Errorf("%d pieces, want none", n)
	}
}

func TestClosedMemoryIsGivenBack(t *testing.T) {
	m := newMemory(2)
	used, unused := take(t, m, 64), take(t, m, 64)
	m.put(unused)
	m.close()
	m.put(used)
	if n := m.pieces(); n != 0 {
		t.Errorf("%d pieces are kept", n)
	}
}
