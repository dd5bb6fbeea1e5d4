package chaos

import (
	"context"
	"time"
)

// hostStalls lists the periods in which the test process was runnable but got no CPU.
type hostStalls []hostStall

type hostStall struct{ at, length time.Duration }

// The monitor wakes up every hostStallTick, and records a stall if it wakes at least minHostStall
// late.
const (
	hostStallTick = 5 * time.Millisecond
	minHostStall  = 10 * time.Millisecond
)

// monitor records the periods in which the host did not schedule this process, which it detects as
// late timer ticks. It takes timestamps from the clock function now, and runs until ctx is done.
func (s *hostStalls) monitor(ctx context.Context, now func() time.Duration) {
	tick := time.NewTicker(hostStallTick)
	defer tick.Stop()
	for last := now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		at := now()
		if late := at - last - hostStallTick; late >= minHostStall {
			*s = append(*s, hostStall{at, late})
		}
		last = at
	}
}

// longest returns the length of the longest stall that ended in the interval [from, to).
func (s *hostStalls) longest(from, to time.Duration) time.Duration {
	var longest time.Duration
	for _, stall := range *s {
		if from <= stall.at && stall.at < to {
			longest = max(longest, stall.length)
		}
	}
	return longest
}
