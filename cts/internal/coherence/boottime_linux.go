package coherence

import (
	"time"

	"golang.org/x/sys/unix"
)

// Boottime returns the time since boot, including time spent in suspend (CLOCK_BOOTTIME).
func Boottime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		panic(err) // CLOCK_BOOTTIME has been available since Linux 2.6.39
	}
	return time.Duration(t.Nano())
}
