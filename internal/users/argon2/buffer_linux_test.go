package argon2

import (
	"math"
	"runtime/debug"
	"testing"
)

// TestMemoryLimit checks that buffers are subtracted from the Go memory limit until they are freed, and that the
// limit stays positive however large they are.
func TestMemoryLimit(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	t.Cleanup(func() { debug.SetMemoryLimit(before) })
	const size = 8 << 20
	for _, tt := range []struct{ limit, one, two int64 }{
		{math.MaxInt64, math.MaxInt64, math.MaxInt64},
		{100 << 20, 92 << 20, 84 << 20},
		{12 << 20, 6 << 20, 3 << 20},
	} {
		debug.SetMemoryLimit(tt.limit)
		m := newBufferPool(2)
		one := mustGetBuffer(t, m, size/blockSize)
		if got := debug.SetMemoryLimit(-1); got != tt.one {
			t.Errorf("from an initial limit of %d, one buffer leaves %d, want %d", tt.limit, got, tt.one)
		}
		two := mustGetBuffer(t, m, size/blockSize)
		if got := debug.SetMemoryLimit(-1); got != tt.two {
			t.Errorf("from an initial limit of %d, two buffers leave %d, want %d", tt.limit, got, tt.two)
		}
		m.put(one)
		m.put(two)
		m.close()
		if got := debug.SetMemoryLimit(-1); got != tt.limit {
			t.Errorf("the initial limit %d was not restored: got %d", tt.limit, got)
		}
	}
}
