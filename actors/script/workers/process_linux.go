package workers

import (
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// executablePath returns the path of the running binary. The path stays valid even if an upgrade
// replaces the file on disk.
func executablePath() (string, error) { return "/proc/self/exe", nil }

// setProcessAttributes makes the kernel kill the worker when this process exits. It also puts the
// worker in a separate process group, so that signals from a terminal do not reach it.
func setProcessAttributes(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}

// processCPUTime returns the CPU time that the process pid has used, or 0 if the process has
// exited.
func processCPUTime(pid int) time.Duration {
	var used unix.Timespec
	if unix.ClockGettime(int32(^pid<<3|2), &used) != nil { //nolint:gosec // builds the clock ID in the same way as clock_getcpuclockid
		return 0 // the process has exited
	}
	return time.Duration(used.Nano())
}

// raiseOOMScore makes this process the first choice of the kernel's out-of-memory killer.
func raiseOOMScore() { _ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) }

func threadID() int { return unix.Gettid() }

// setIdlePriority moves a thread to the SCHED_IDLE policy and reports whether that succeeded. The
// kernel treats a CPU that runs only such threads as free, so other threads get it immediately.
// With a nice value alone, they would have to wait.
func setIdlePriority(thread int) bool {
	return unix.SchedSetAttr(thread, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_IDLE}, 0) == nil
}
