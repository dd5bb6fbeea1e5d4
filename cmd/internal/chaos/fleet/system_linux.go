package fleet

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
	"time"
)

// attributes give a member a group of its own, so that a signal to us is none to
// it; and no member outlives us, however we end.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// stand stops the process where it stands, or lets it go on.
func (p *Process) stand(still bool) error {
	if still {
		return p.cmd.Process.Signal(syscall.SIGSTOP)
	}
	return p.cmd.Process.Signal(syscall.SIGCONT)
}

// stopped waits until the kernel has stopped all threads of the process.
func (p *Process) stopped(patience time.Duration) error {
	limit := time.NewTimer(patience)
	defer limit.Stop()
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
		if err != nil {
			return err
		}
		// The state follows the name, which stands in parentheses.
		if _, state, _ := bytes.Cut(text, []byte(") ")); bytes.HasPrefix(state, []byte("T")) {
			return nil
		}
		select {
		case <-look.C:
		case <-limit.C:
			return fmt.Errorf("process %d is still running after %v", p.cmd.Process.Pid, patience)
		}
	}
}
