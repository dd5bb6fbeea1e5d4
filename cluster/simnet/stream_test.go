package simnet

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLostSegmentsArriveAfterARetransmission(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency, timeout = 10 * time.Millisecond, 220 * time.Millisecond
		n := New(1, Options{Latency: latency})
		receiver, sender := pair(t, n)
		n.LoseSegments("a", "b", 0.1)
		counts := map[time.Duration]int{}
		for range 1000 {
			start, b := time.Now(), []byte{0}
			if _, err := sender.Write(b); err != nil {
				t.Fatal(err)
			}
			if _, err := receiver.Read(b); err != nil {
				t.Fatal(err)
			}
			counts[time.Since(start)-latency]++
		}
		if counts[0] < 850 || counts[timeout] < 60 || counts[3*timeout] == 0 {
			t.Errorf("segments by extra delay: %v; want about a tenth retransmitted, and some twice", counts)
		}
	})
}
