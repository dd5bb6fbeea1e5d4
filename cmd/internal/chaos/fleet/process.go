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

// Line is what a member prints on stdout.
type Line struct {
	Event   string `json:"event"`
	HTTP    string `json:"http"`
	Cluster string `json:"cluster"`
	// With --dev the ready line says how to log in.
	Journey  string `json:"journey"`
	User     string `json:"user"`
	Password string `json:"password"`
}

// Process is one run of a member, or of another program that says by lines of JSON
// what a member says.
type Process struct {
	cmd *exec.Cmd
	// listening and ready are closed when the member says so; ports and offer are
	// what it said then.
	listening, ready chan struct{}
	ports, offer     Line
	// gone is closed when the process has ended and err is its exit.
	gone chan struct{}
	err  error
}

// Spawn starts a program and waits until it says that it is ready.
func Spawn(ctx context.Context, stderr io.Writer, program string, args ...string) (*Process, error) {
	p, err := launch(exec.Command(program, args...), stderr) //nolint:gosec,noctx // the caller's program, ended by Close
	if err == nil {
		if err = p.await(ctx, p.ready, defaultPatience); err != nil {
			err = errors.Join(err, p.kill(defaultPatience))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("start %s %s: %w", program, args[0], err)
	}
	return p, nil
}

// stopTime is how long a program may take to end in order before it is killed.
const stopTime = 10 * time.Second

// Close ends the program and waits for it.
func (p *Process) Close() error {
	if p.terminate(stopTime) == nil {
		return nil
	}
	return p.kill(defaultPatience)
}

// PID is the id of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Said is what it said when it was ready.
func (p *Process) Said() Line { return p.offer }

// launch starts a command; log takes what it writes to stderr.
func launch(cmd *exec.Cmd, log io.Writer) (*Process, error) {
	p := &Process{cmd: cmd, listening: make(chan struct{}), ready: make(chan struct{}), gone: make(chan struct{})}
	cmd.Env = environment()
	cmd.Stderr = log
	cmd.SysProcAttr = attributes()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(p.gone)
		p.listen(stdout)
		p.err = cmd.Wait()
	}()
	return p, nil
}

func (p *Process) listen(stdout io.Reader) {
	heard, ready := false, false
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		var e Line
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			continue
		}
		if !heard && (e.Event == "listening" || e.Event == "ready") {
			heard, p.ports = true, e
			close(p.listening)
		}
		if !ready && e.Event == "ready" {
			ready, p.offer = true, e
			close(p.ready)
		}
	}
}

// environment is ours without what would configure a member.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(line string) bool { return strings.HasPrefix(line, "SOJOURN_") })
}

func (p *Process) await(ctx context.Context, sign <-chan struct{}, patience time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf("timed out after %v", patience))
	defer cancel()
	select {
	case <-sign:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-p.gone:
		return fmt.Errorf("the process exited: %w", p.exit())
	}
}

func (p *Process) exit() error {
	if p.err == nil {
		return errors.New("exit code 0")
	}
	return p.err
}

func (p *Process) ended() bool {
	select {
	case <-p.gone:
		return true
	default:
		return false
	}
}

func (p *Process) kill(patience time.Duration) error {
	if err := p.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("process %d: %w", p.cmd.Process.Pid, err)
	}
	return p.end(patience)
}

func (p *Process) terminate(patience time.Duration) error {
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("process %d: %w", p.cmd.Process.Pid, err)
	}
	if err := p.end(patience); err != nil {
		return err
	}
	return p.err
}

func (p *Process) end(patience time.Duration) error {
	limit := time.NewTimer(patience)
	defer limit.Stop()
	select {
	case <-p.gone:
		return nil
	case <-limit.C:
		return fmt.Errorf("process %d did not exit within %v", p.cmd.Process.Pid, patience)
	}
}
