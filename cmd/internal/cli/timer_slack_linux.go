package cli

import (
	"syscall"
	"time"
)

// setTimerSlack sets the Linux timer slack of all threads to 1 ms, so that the kernel can coalesce
// timer wakeups. Idle Go threads wake for short timers, and without the slack a login on a
// three-member cluster needs about 12% more CPU. Errors are ignored, for example in builds with
// cgo, which do not support the call.
func setTimerSlack() {
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(time.Millisecond), 0)
}
