package link

import (
	"testing"
	"time"

	"sojourn/cluster/simnet"
)

func TestRoundTripEstimate(t *testing.T) {
	const ms = time.Millisecond
	now := time.Now()
	meter := roundTripMeter{start: now}
	for i, step := range []struct{ sample, want time.Duration }{
		{ms, 0},
		{ms, 4 * ms},
		{900 * ms, 4 * ms},
		{ms, 4 * ms},
		{160 * ms, 4 * ms},
		{160 * ms, 640 * ms},
		{time.Minute, 640 * ms},
		{time.Minute, time.Second},
		{ms, 4 * ms},
	} {
		ping := meter.newPing(now)
		now = now.Add(step.sample)
		meter.recordPong(0, now) // an unsolicited pong is not a sample
		meter.recordPong(ping.id, now)
		if got := meter.allowance(); got != step.want {
			t.Errorf("after sample %d, the allowance is %v, want %v", i, got, step.want)
		}
	}
}

// TestSilenceLimitGrowsWithDistance checks that a stall of 2.5 s, which three retransmissions cause
// at a round trip of 160 ms, closes only a connection to a nearby peer.
func TestSilenceLimitGrowsWithDistance(t *testing.T) {
	for delay, survives := range map[time.Duration]bool{0: false, 80 * time.Millisecond: true} {
		inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
			n.Delay("a", "b", delay)
			for start := time.Now(); time.Since(start) < 2*time.Second; {
				if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
					t.Fatal(err)
				}
			}
			n.Cut("a", "b")
			heal := time.AfterFunc(2500*time.Millisecond, n.Heal)
			defer heal.Stop()
			if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); (err == nil) != survives {
				t.Errorf("with a delay of %v, the call returned %v", delay, err)
			}
		})
	}
}
