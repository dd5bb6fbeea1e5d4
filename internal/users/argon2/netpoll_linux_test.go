package argon2

import (
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

// TestHashYieldsToNetworkPoller checks that with GOMAXPROCS=1, two goroutines that exchange bytes over pipes make progress
// between the slices of a hash.
func TestHashYieldsToNetworkPoller(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var rounds atomic.Int64
	var both sync.WaitGroup
	var ends [2][2]*os.File // each goroutine's read end and write end
	for i := range ends {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		ends[i][0], ends[1-i][1] = r, w
	}
	for _, end := range ends {
		both.Go(func() {
			defer end[1].Close() // this stops the other goroutine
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
		// A hash takes about a millisecond. If the kernel suspends the thread of a goroutine during its
		// read or write, that goroutine misses the whole hash. So take the best of several hashes, none of
		// which comes near the goal without polling.
		const passes, goal, maxHashes = 50, 50 * slicesPerPass / 2, 200
		var best int64
		for hashes := 0; hashes < maxHashes && best < goal; hashes++ {
			before := rounds.Load()
			if _, err := h.IDKey(t.Context(), []byte("password"), []byte("somesalt"), passes, 64, 1, 32); err != nil {
				t.Error(err)
			}
			best = max(best, rounds.Load()-before)
		}
		if best < goal {
			t.Errorf("%s: at most %d bytes were exchanged during the %d slices of a hash", name, best, passes*slicesPerPass)
		}
	}
	_ = ends[0][0].Close()
	both.Wait()
	_ = ends[1][0].Close()
}
