//go:build unix

package machine

import (
	"time"

	"golang.org/x/sys/unix"
)

// CPUTime returns the user and system CPU time that this process has used.
func CPUTime() time.Duration {
	var used unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &used) // Getrusage fails only for invalid arguments
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
