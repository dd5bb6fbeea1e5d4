package replica

import (
	"math/rand/v2"
	"testing"

	"sojourn/actors/journey"
)

// TestBloomFilter: the Bloom filter has no false negatives and few false positives.
func TestBloomFilter(t *testing.T) {
	draw := rand.New(rand.NewPCG(1, 1))
	id := func() (id journey.ID) {
		for i := range id {
			id[i] = byte(draw.Uint32())
		}
		return id
	}
	for _, n := range []int{0, 1, 100, 10_000} {
		h := newBloomFilter(int64(n))
		for range n {
			one := id()
			if h.add(one); !h.mayContain(one) {
				t.Fatalf("%v is missing from a filter of %d IDs", one, n)
			}
		}
		wrong := 0
		for range 10_000 {
			if h.mayContain(id()) {
				wrong++
			}
		}
		if wrong > 20 {
			t.Errorf("%d false positives in 10,000 lookups with %d IDs, want at most 20", wrong, n)
		}
	}
}
