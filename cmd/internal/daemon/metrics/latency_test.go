package metrics

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/internal/telemetry"
)

// The median login time covers only the last few minutes, so that a month of fast logins cannot hide a slow disk.
func TestMedianLoginTimeUsesSlidingWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var passwords, sessions telemetry.Histogram
		p := LatencyTracker{Read: func() Latencies { return Latencies{passwords.Snapshot(), sessions.Snapshot(), telemetry.Snapshot{}} }}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go p.Run(ctx)
		expect := func(when string, from, to time.Duration) {
			t.Helper()
			median, flush := p.Medians()
			if flush != nil || (median != nil) != (to > 0) || median != nil && (*median < from.Seconds() || *median > to.Seconds()) {
				t.Errorf("%s: %v, want %s to %s; flushes %v", when, median, from, to, flush)
			}
		}
		synctest.Wait()
		time.Sleep(time.Second)
		expect("nobody has logged in", 0, 0)
		for range 1000 {
			passwords.Observe(30 * time.Millisecond)
			sessions.Observe(2 * time.Millisecond)
		}
		expect("logins", 26*time.Millisecond, 53*time.Millisecond)
		time.Sleep(6 * time.Minute)
		expect("a while later", 0, 0)
		for range 10 {
			passwords.Observe(30 * time.Millisecond)
			sessions.Observe(400 * time.Millisecond)
		}
		expect("a slow disk", 275*time.Millisecond, 550*time.Millisecond)
		time.Sleep(6 * time.Minute)
		sessions.Observe(2 * time.Millisecond)
		expect("nobody has a password", time.Millisecond, 3*time.Millisecond)
	})
}
