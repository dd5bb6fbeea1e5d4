package cli

import (
	"io"
	"syscall"
	"testing"
	"time"

	"sojourn/cmd/internal/cli/command"
)

// TestServeSetsTimerSlack checks that every thread of a member has a timer slack of one millisecond, which lets the
// kernel coalesce wakeups.
func TestServeSetsTimerSlack(t *testing.T) {
	cmd := newServeCommand(command.Env{Stdout: closed{}, Stderr: io.Discard})
	cmd.SetArgs([]string{"--dev", "--http", "127.0.0.1:0", "--data", t.TempDir(), "--set", "limits.minFreeDisk=16MiB"})
	if err := cmd.ExecuteContext(t.Context()); err == nil {
		t.Fatal("serve succeeded although it could not print its address")
	}
	// The runtime panics if the threads return different values.
	slack, _, errno := syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0)
	if errno == syscall.ENOTSUP {
		t.Skip("AllThreadsSyscall is not supported in a build with cgo")
	}
	if errno != 0 || time.Duration(slack) != time.Millisecond {
		t.Errorf("the timer slack is %v (%v), want 1ms", time.Duration(slack), errno)
	}
}

// closed is an output on which every write fails.
type closed struct{}

func (closed) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }
