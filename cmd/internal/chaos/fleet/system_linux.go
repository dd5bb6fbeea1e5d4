package fleet

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
	"time"
)

// sysProcAttr puts a child in a separate process group, so that signals such as Ctrl-C do not reach
// it. It also makes the kernel kill the child when this process exits.
func sysProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// setFrozen pauses the process with SIGSTOP if frozen is true, and otherwise resumes it with
// SIGCONT.
func (p *Process) setFrozen(frozen bool) error {
	if frozen {
		return p.cmd.Process.Signal(syscall.SIGSTOP)
	}
	return p.cmd.Process.Signal(syscall.SIGCONT)
}

// waitUntilStopped polls /proc until the kernel reports the process as stopped, or until timeout
// expires.
func (p *Process) waitUntilStopped(timeout time.Duration) error {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
		if err != nil {
			return err
		}
		// In /proc/PID/stat, the state follows the command name in parentheses. "T" means stopped.
		if _, state, _ := bytes.Cut(stat, []byte(") ")); bytes.HasPrefix(state, []byte("T")) {
			return nil
		}
		select {
		case <-ticker.C:
		case <-timer.C:
			return fmt.Errorf("process %d is still running after %v", p.cmd.Process.Pid, timeout)
		}
	}
}
