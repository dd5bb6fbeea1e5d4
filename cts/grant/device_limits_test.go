package grant

import (
	"testing"

	"pgregory.net/rapid"
)

// A flood from up to 500 networks, in any order, must leave a slot for a caller in another network.
func TestFloodLeavesDeviceSlotsForOtherNetworks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		networks, burst := rapid.IntRange(1, 500).Draw(t, "networks"), rapid.SampledFrom([]int{1, 3, 50, 200}).Draw(t, "burst")
		pending, total := make([]int, networks), 0
		for before := -1; total > before; {
			before = total
			for network := range pending {
				for i := 0; i < burst && hasFreeSlot(total, pending[network]); i++ {
					pending[network]++
					total++
				}
			}
		}
		if !hasFreeSlot(total, 0) {
			t.Fatalf("%d networks took all %d slots", networks, total)
		}
	})
	if hasFreeSlot(maxPendingPerClient, 0) {
		t.Error("a client can exceed its limit")
	}
}
