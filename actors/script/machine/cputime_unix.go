//go:build unix

package machine

import (
	"time"

	"golang.org/x/sys/unix"
)

// Processor is how long this process has computed.
func Processor() time.Duration {
	var used unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &used) // it fails for other arguments alone
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
