package cluster

import (
	"net/netip"
	"slices"
	"testing"
)

func TestUnansweredSeeds(t *testing.T) {
	const seed = "members:1"
	var tracker seedTracker
	check := func(when string, want ...string) {
		t.Helper()
		isLive := func(address string) bool { return address == "10.0.0.1:1" }
		if got := tracker.unanswered(seed, isLive); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
	check("before the name resolves", seed)
	var addresses []netip.AddrPort
	for _, a := range []string{"10.0.0.1:1", "10.0.0.2:1", "[fd00::1]:1", "[fd00::2]:1"} {
		addresses = append(addresses, netip.MustParseAddrPort(a))
	}
	tracker.setAddresses(seed, addresses)
	check("with one live member", "10.0.0.2:1")
	tracker.setAnswered("10.0.0.2:1", true)
	tracker.setAddresses(seed, addresses)
	check("after a join and another lookup")
}
