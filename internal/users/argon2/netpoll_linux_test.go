package argon2

import (
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

// TestNetworkHasItsTurn: with one processor, two goroutines that wait for each other's
// bytes go on between the slices of a hash.
func TestNetworkHasItsTurn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var rounds atomic.Int64
	var both sync.WaitGroup
	var ends [2][2]*os.File // where each reads and writes
	for i := range ends {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		ends[i][0], ends[1-i][1] = r, w
	}
	for _, end := range ends {
		both.Go(func() {
			defer end[1].Close() // which ends the other one
			for b := make([]byte, 1); ; rounds.Add(1) {
				if _, err := end[0].Read(b); err != nil {
					return
				}
				if _, err := end[1].Write(b); err != nil {
					return
				}
			}
		})
	}
	if _, err := ends[0][1].Write([]byte{0}); err != nil {
		t.Fatal(err)
	}
	for name, h := range hashers(t) {
		h.yieldInterval, h.poller.interval = 0, 0
		before := rounds.Load()
		const passes = 50
		if _, err := h.IDKey(t.Context(), []byte("password"), []byte("somesalt"), passes, 64, 1, 32); err != nil {
			t.Error(err)
		}
		if n := rounds.Load() - before; n < passes*slicesPerPass/2 {
			t.Errorf("%s: %d bytes were passed on while %d slices were made", name, n, passes*slicesPerPass)
		}
	}
	_ = ends[0][0].Close()
	both.Wait()
	_ = ends[1][0].Close()
}
