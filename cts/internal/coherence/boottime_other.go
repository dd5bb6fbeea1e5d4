//go:build !linux && !windows

package coherence

import (
	"time"

	"golang.org/x/sys/unix"
)

// Boottime reads CLOCK_MONOTONIC, which on macOS includes time spent in suspend.
func Boottime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		panic(err) // CLOCK_MONOTONIC has been available since macOS 10.12
	}
	return time.Duration(t.Nano())
}
