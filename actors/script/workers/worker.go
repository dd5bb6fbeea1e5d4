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

// worker is a process that runs scripts.
type worker struct {
	*line

	command *exec.Cmd
	said    tail      // on its standard error
	since   time.Time // it waits for a script
	// ended says that it is of no more use.
	ended bool
}

// startWorker waits until the worker is ready. It calls unconfined if the worker has no sandbox.
func startWorker(command func() (*exec.Cmd, error), unconfined func(reason string)) (*worker, error) {
	c, err := command()
	if err != nil {
		return nil, notStarted(err)
	}
	w := &worker{command: c}
	c.Stderr = &w.said
	bind(c)
	in, fails := c.StdinPipe()
	out, too := c.StdoutPipe()
	if err := errors.Join(fails, too); err != nil {
		return nil, notStarted(err)
	}
	if err := c.Start(); err != nil {
		return nil, notStarted(err)
	}
	w.line = newLine(out, in)
	m, err := w.hear()
	if err != nil || m.kind != ready {
		return nil, w.lost(err)
	}
	if len(m.texts) > 0 {
		unconfined(m.texts[0])
	}
	return w, nil
}

func notStarted(err error) error {
	return &lostError{text: "cannot start a script worker process: " + err.Error()}
}

// kill ends the process, whoever works with it.
func (w *worker) kill() { _ = w.command.Process.Kill() } // it may have ended

// end ends the process, and waits for that.
func (w *worker) end() {
	w.ended = true
	w.kill()
	_ = w.command.Wait() // its state tells how it ended
}

// lostError is a worker that has ended by itself, or does not say what it should.
type lostError struct{ text string }

func (e *lostError) Error() string { return e.text }

func (w *worker) lost(err error) error {
	w.end()
	return &lostError{text: strings.TrimSpace(fmt.Sprintf("the script worker process exited: %v, %s %s", err, w.command.ProcessState, w.said.String()))}
}

// converse runs a script, and has its questions answered by ask. With an error of ask the
// script ends, and so it does when the worker has left it meanwhile: ask says so.
func (w *worker) converse(j machine.Job, ask func(what, arguments string) (answer string, left bool, err error)) (string, error) {
	if err := w.say(job, j.Text, j.World, string(j.Seed[:])); err != nil {
		return "", w.lost(err)
	}
	for {
		m, err := w.hear()
		switch {
		case err != nil:
		case m.kind == asks && len(m.texts) == 2:
			reply, gone, stopped := ask(m.texts[0], m.texts[1])
			if !gone && stopped != nil {
				w.drop()
			}
			if gone || stopped != nil {
				return "", stopped
			}
			if err = w.say(answer, reply); err == nil {
				continue
			}
		case m.kind == left && len(m.texts) == 1:
			return m.texts[0], nil
		case m.kind == failure && len(m.texts) == 4:
			line, _ := strconv.Atoi(m.texts[1])
			column, _ := strconv.Atoi(m.texts[2])
			return "", &script.Error{Script: m.texts[0], Line: line, Column: column, Text: m.texts[3]}
		default:
			err = errors.New("unexpected message from the worker")
		}
		return "", w.lost(err)
	}
}

// drop has the worker end its script where that has asked something.
func (w *worker) drop() {
	if w.say(drop) != nil {
		w.end()
	}
}

// tail keeps the beginning of what a process says when it fails.
type tail struct{ text []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.text = append(t.text, p[:min(len(p), 500-len(t.text))]...)
	return len(p), nil
}

func (t *tail) String() string { return string(t.text) }
