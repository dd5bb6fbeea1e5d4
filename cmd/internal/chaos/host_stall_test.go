package chaos

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// TestStalls checks that the monitor detects a stall of the host. A clock jump simulates a process that got no CPU
// time.
func TestStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		ctx, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		jump := func() time.Duration {
			now := time.Since(begun)
			if now > 500*ms {
				now += 80 * ms
			}
			return now
		}
		var s hostStalls
		s.monitor(ctx, jump)
		if len(s) != 1 || s.longest(0, 2*time.Second) != 80*ms {
			t.Errorf("got stalls %v, want one of 80 ms", s)
		}
		if s.longest(0, 500*ms) != 0 {
			t.Error("the stall is reported for a period before it happened")
		}
	})
}
