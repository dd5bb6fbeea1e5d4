package cli

import (
	"io"
	"syscall"
	"testing"
	"time"

	"sojourn/cmd/internal/cli/command"
)

// TestServeGathersTimers: the kernel may wake each thread of a member a millisecond late.
func TestServeGathersTimers(t *testing.T) {
	cmd := newServeCommand(command.Env{Stdout: closed{}, Stderr: io.Discard})
	cmd.SetArgs([]string{"--dev", "--http", "127.0.0.1:0", "--data", t.TempDir(), "--set", "limits.minFreeDisk=16MiB"})
	if err := cmd.ExecuteContext(t.Context()); err == nil {
		t.Fatal("a member serves that cannot say where")
	}
	// The runtime panics if the threads answer differently.
	slack, _, errno := syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0)
	if errno == syscall.ENOTSUP {
		t.Skip("a build with cgo")
	}
	if errno != 0 || time.Duration(slack) != time.Millisecond {
		t.Errorf("threads wake up to %v late, %v", time.Duration(slack), errno)
	}
}

// closed is an output that nobody reads.
type closed struct{}

func (closed) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }
