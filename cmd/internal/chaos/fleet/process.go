package fleet

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// StatusEvent is a line of JSON that a member prints on stdout when it starts listening and when it
// becomes ready.
type StatusEvent struct {
	Event   string `json:"event"`
	HTTP    string `json:"http"`
	Cluster string `json:"cluster"`
	// Journey, User and Password describe the demo login. Only the "ready" event of a member
	// started with --dev sets them.
	Journey  string `json:"journey"`
	User     string `json:"user"`
	Password string `json:"password"`
}

// Process is a child process that reports its status with StatusEvent lines on stdout, such as a
// member or the benchmark's echo server.
type Process struct {
	cmd *exec.Cmd
	// listening and ready are closed when the server process prints its "listening" or "ready"
	// status line. The parsed line can then be read from listeningEvent or readyEvent.
	listening, ready           chan struct{}
	listeningEvent, readyEvent StatusEvent
	// exited is closed when the process has exited. err then holds the result of cmd.Wait.
	exited chan struct{}
	err    error
}

// Spawn starts binary and waits until it prints its "ready" event. If the wait fails, Spawn kills
// the process.
func Spawn(ctx context.Context, stderr io.Writer, binary string, args ...string) (*Process, error) {
	p, err := startProcess(exec.Command(binary, args...), stderr) //nolint:gosec,noctx // the caller chooses the binary, and Close stops it
	if err == nil {
		if err = p.waitFor(ctx, p.ready, defaultTimeout); err != nil {
			err = errors.Join(err, p.kill(defaultTimeout))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("start %s %s: %w", binary, args[0], err)
	}
	return p, nil
}

// shutdownTimeout is how long Close waits for a graceful shutdown before it kills the process.
const shutdownTimeout = 10 * time.Second

// Close stops the process with SIGTERM, or with SIGKILL if that fails, and waits for it to exit.
func (p *Process) Close() error {
	if p.terminate(shutdownTimeout) == nil {
		return nil
	}
	return p.kill(defaultTimeout)
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// ReadyEvent returns the "ready" event that the process printed. Call it only after the process has
// become ready.
func (p *Process) ReadyEvent() StatusEvent { return p.readyEvent }

// startProcess starts cmd, and a goroutine that reads its status events until it exits.
func startProcess(cmd *exec.Cmd, stderr io.Writer) (*Process, error) {
	p := &Process{cmd: cmd, listening: make(chan struct{}), ready: make(chan struct{}), exited: make(chan struct{})}
	cmd.Env = childEnvironment()
	cmd.Stderr = stderr
	cmd.SysProcAttr = sysProcAttr()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(p.exited)
		p.readEvents(stdout)
		p.err = cmd.Wait()
	}()
	return p, nil
}

// readEvents reads the process's JSON status events from stdout until EOF. It closes the channels
// p.listening and p.ready when the events of those names arrive, and ignores lines that are not
// JSON.
func (p *Process) readEvents(stdout io.Reader) {
	listening, ready := false, false
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		var e StatusEvent
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			continue
		}
		if !listening && (e.Event == "listening" || e.Event == "ready") {
			listening, p.listeningEvent = true, e
			close(p.listening)
		}
		if !ready && e.Event == "ready" {
			ready, p.readyEvent = true, e
			close(p.ready)
		}
	}
}

// childEnvironment returns this process's environment without the SOJOURN_ variables, which would
// change a member's configuration.
func childEnvironment() []string {
	return slices.DeleteFunc(os.Environ(), func(line string) bool { return strings.HasPrefix(line, "SOJOURN_") })
}

// waitFor waits for a status event of the process, which is signaled by closing the given channel.
// It returns an error if the process exits, the timeout expires or ctx is done first.
func (p *Process) waitFor(ctx context.Context, event <-chan struct{}, timeout time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	select {
	case <-event:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-p.exited:
		return fmt.Errorf("the process exited: %w", p.exitError())
	}
}

// exitError describes how the process exited. It returns an error even for exit code 0, because the
// caller did not expect an exit.
func (p *Process) exitError() error {
	if p.err == nil {
		return errors.New("exit code 0")
	}
	return p.err
}

func (p *Process) hasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

func (p *Process) kill(timeout time.Duration) error {
	if err := p.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("process %d: %w", p.cmd.Process.Pid, err)
	}
	return p.waitForExit(timeout)
}

// terminate sends SIGTERM and waits up to timeout for the process to exit. A nonzero exit code is
// an error.
func (p *Process) terminate(timeout time.Duration) error {
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("process %d: %w", p.cmd.Process.Pid, err)
	}
	if err := p.waitForExit(timeout); err != nil {
		return err
	}
	return p.err
}

func (p *Process) waitForExit(timeout time.Duration) error {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-p.exited:
		return nil
	case <-timer.C:
		return fmt.Errorf("process %d did not exit within %v", p.cmd.Process.Pid, timeout)
	}
}
