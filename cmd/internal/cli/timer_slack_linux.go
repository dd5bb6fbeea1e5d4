package cli

import (
	"syscall"
	"time"
)

// gatherTimers has the kernel wake all threads of the process up to a millisecond late, and
// so more of them at once. Go's idle threads wake for short timers: without it, a login at
// three members needs an eighth more CPU. What cannot have it, as a build with cgo, does without.
func gatherTimers() {
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(time.Millisecond), 0)
}
