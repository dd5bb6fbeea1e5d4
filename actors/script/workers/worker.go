package workers

import (
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
)

// worker is the member's handle to a child process that runs scripts.
type worker struct {
	*conn

	cmd       *exec.Cmd
	stderr    stderrBuffer // start of the process's error output
	idleSince time.Time    // when the worker last became idle
	// stopped is true once the process has been killed. The worker must not be reused.
	stopped bool
}

// startWorker starts a worker process and waits until it is ready. It calls warnUnconfined if the
// worker could not install its sandbox.
func startWorker(newCommand func() (*exec.Cmd, error), warnUnconfined func(reason string)) (*worker, error) {
	cmd, err := newCommand()
	if err != nil {
		return nil, newStartError(err)
	}
	w := &worker{cmd: cmd}
	if cmd.Stderr == nil {
		cmd.Stderr = &w.stderr
	}
	setProcessAttributes(cmd)
	in, stdinErr := cmd.StdinPipe()
	out, stdoutErr := cmd.StdoutPipe()
	if err := errors.Join(stdinErr, stdoutErr); err != nil {
		return nil, newStartError(err)
	}
	if err := cmd.Start(); err != nil {
		return nil, newStartError(err)
	}
	w.conn = newConn(out, in)
	m, err := w.receive()
	if err != nil || m.kind != msgReady {
		return nil, w.stopWithError(err)
	}
	if len(m.fields) > 0 {
		warnUnconfined(m.fields[0])
	}
	return w, nil
}

func newStartError(err error) error {
	return &workerError{message: "cannot start a script worker process: " + err.Error()}
}

// kill kills the worker process without waiting for it. It is safe to call while another goroutine
// uses the worker.
func (w *worker) kill() { _ = w.cmd.Process.Kill() } // the process may already have exited

// stop kills the worker process and waits for it to exit.
func (w *worker) stop() {
	w.stopped = true
	w.kill()
	_ = w.cmd.Wait() // ProcessState records how the process exited
}

// workerError means that a worker process failed to start, exited unexpectedly or violated the
// protocol.
type workerError struct{ message string }

func (e *workerError) Error() string { return e.message }

// stopWithError stops a failed worker and returns a *workerError with its exit status and error
// output.
func (w *worker) stopWithError(err error) error {
	w.stop()
	return &workerError{message: strings.TrimSpace(fmt.Sprintf("the script worker process exited: %v, %s %s", err, w.cmd.ProcessState, w.stderr.String()))}
}

// runJob runs a script in the worker process and returns its output. The function host serves the
// script's I/O calls, and an error from it aborts the script. If host returns released as true, the
// worker has already been returned to the pool, and runJob returns without using it again.
func (w *worker) runJob(job machine.Job, host func(op, argsJSON string) (result string, released bool, err error)) (string, error) {
	if err := w.send(msgJob, job.Source, job.Input, string(job.Seed[:])); err != nil {
		return "", w.stopWithError(err)
	}
	for {
		m, err := w.receive()
		switch {
		case err != nil:
		case m.kind == msgHostCall && len(m.fields) == 2:
			reply, released, hostErr := host(m.fields[0], m.fields[1])
			if !released && hostErr != nil {
				w.abortScript()
			}
			if released || hostErr != nil {
				return "", hostErr
			}
			if err = w.send(msgHostResult, reply); err == nil {
				continue
			}
		case m.kind == msgResult && len(m.fields) == 1:
			return m.fields[0], nil
		case m.kind == msgScriptError && len(m.fields) == 4:
			line, _ := strconv.Atoi(m.fields[1])
			column, _ := strconv.Atoi(m.fields[2])
			return "", &script.Error{Script: m.fields[0], Line: line, Column: column, Text: m.fields[3]}
		default:
			err = errors.New("unexpected message from the worker")
		}
		return "", w.stopWithError(err)
	}
}

// abortScript makes the worker abort a script that is waiting for the result of a host call. If the
// message cannot be sent, the worker is stopped.
func (w *worker) abortScript() {
	if w.send(msgAbort) != nil {
		w.stop()
	}
}

// stderrBuffer is an io.Writer that keeps the first 500 bytes of a worker's error output.
type stderrBuffer struct{ buf []byte }

func (b *stderrBuffer) Write(p []byte) (int, error) {
	b.buf = append(b.buf, p[:min(len(p), 500-len(b.buf))]...)
	return len(p), nil
}

func (b *stderrBuffer) String() string { return string(b.buf) }
