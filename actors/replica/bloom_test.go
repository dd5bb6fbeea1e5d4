package replica

import (
	"math/rand/v2"
	"testing"

	"sojourn/actors/journey"
)

// TestHoldings: nothing that was added is missed, and little else is named.
func TestHoldings(t *testing.T) {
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
				t.Fatalf("%v is missed among %d", one, n)
			}
		}
		wrong := 0
		for range 10_000 {
			if h.mayContain(id()) {
				wrong++
			}
		}
		if wrong > 20 {
			t.Errorf("of 10,000 others %d are named beside %d", wrong, n)
		}
	}
}
