package bench

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// cpuTime returns the total CPU time that a process has used since it started, including threads
// that have exited. It reads the process's CPU clock, whose ID it derives from pid as
// clock_getcpuclockid(3) does.
func cpuTime(pid int) (time.Duration, error) {
	const schedClock = 2 // Linux's CPUCLOCK_SCHED, for all threads of the process
	var ts unix.Timespec
	clock := int32(^pid<<3 | schedClock) //nolint:gosec // a PID has at most 22 bits
	if err := unix.ClockGettime(clock, &ts); err != nil {
		return 0, fmt.Errorf("read CPU time of process %d: %w", pid, err)
	}
	return time.Duration(ts.Nano()), nil
}
