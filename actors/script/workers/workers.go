package workers

import (
	"context"
	"errors"
	"log/slog"
	"os/exec"
	"sync"
	"time"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/internal/unavailable"
)

// Config is what Workers are made of.
type Config struct {
	// Command starts a worker: a program that calls Main.
	Command func() (*exec.Cmd, error)
	// Time is how long a script may compute.
	Time time.Duration
	// Most bounds the processes, Queue the scripts that wait for one.
	Most, Queue int
	// Log gets one warning if workers run without a sandbox. It may be nil.
	Log *slog.Logger
}

// Workers are the processes of a member that run its scripts.
type Workers struct {
	config Config
	places places
}

// New makes Workers, of which none runs yet.
func New(c Config) *Workers {
	var once sync.Once
	warn := func(reason string) {
		if c.Log != nil {
			once.Do(func() {
				c.Log.Warn("scripts run without a sandbox, so a bug in the JavaScript engine could expose this user's files: run the member on Linux and allow the seccomp system call", "err", reason)
			})
		}
	}
	return &Workers{config: c, places: places{
		command: c.Command, unconfined: warn, most: c.Most, queue: c.Queue, all: map[*worker]struct{}{}, slow: map[uint64]struct{}{},
	}}
}

// Close ends all processes, with what they do.
func (s *Workers) Close() { s.places.close() }

// Command starts this program as a worker.
func Command() (*exec.Cmd, error) {
	path, err := program()
	if err != nil {
		return nil, err
	}
	c := exec.Command(path, Argument) //nolint:gosec,noctx // it is this program, and outlives requests
	c.Args[0] = "sojourn"
	c.Env = []string{"GOTRACEBACK=none"} // nothing of the member's own
	return c, nil
}

// Run runs a script to its end. A *script.Error is the script's own fault, or tells how its
// process was lost, and script.ErrAgain that a call took long; with any other error nothing is
// known of the script.
func (s *Workers) Run(ctx context.Context, p *script.Program, w *script.World, h script.Host) (script.Result, error) {
	return machine.Run(func(j machine.Job, ask machine.Ask) (string, error) { return s.do(ctx, j, ask) }, p, w, h)
}

// Check reports what keeps a script from being run at all.
func (s *Workers) Check(ctx context.Context, p *script.Program) error {
	return machine.Check(func(j machine.Job, ask machine.Ask) (string, error) { return s.do(ctx, j, ask) }, p)
}

// do has a worker do a job. One that is lost before it has asked anything may have been ended by
// others than the script, which gets another one.
func (s *Workers) do(ctx context.Context, j machine.Job, ask machine.Ask) (string, error) {
	asked := false
	out, err := s.once(ctx, j, func(what, arguments string) (string, error) {
		asked = true
		return ask(what, arguments)
	})
	if _, lost := errors.AsType[*lostError](err); lost && !asked {
		out, err = s.once(ctx, j, ask)
	}
	if lost, ok := errors.AsType[*lostError](err); ok {
		err = &script.Error{Text: lost.Error()}
	}
	return out, err
}

const (
	// grace is how much longer than its limit a script may compute until its process is killed:
	// most are ended before, with their line.
	grace = 100 * time.Millisecond
	// patience is how long a worker waits for an answer. It waits longer for a script that has
	// run for longer, as that is what running it again costs.
	patience = 10 * time.Millisecond
)

func (s *Workers) once(ctx context.Context, j machine.Job, ask machine.Ask) (string, error) {
	p, err := s.places.take(ctx, j.Text)
	if err != nil {
		return "", err
	}
	w := p.worker
	began, late := time.Now(), false
	inTime := machine.Watch(func() time.Duration { return processor(w.command.Process.Pid) }, s.config.Time+grace, func() {
		late = true
		w.kill()
	})
	quiet := context.AfterFunc(ctx, w.kill)
	leave := sync.OnceFunc(func() {
		inTime()
		if !quiet() {
			w.end()
		}
		s.places.leave(p)
	})
	defer leave()
	out, err := w.converse(j, func(what, arguments string) (string, bool, error) {
		dropped := make(chan struct{})
		patient := time.AfterFunc(max(patience, time.Since(began)), func() {
			w.drop()
			leave()
			close(dropped)
		})
		answer, err := ask(what, arguments)
		if patient.Stop() {
			return answer, false, err
		}
		<-dropped // else the worker may have the next script when it is told to drop this one
		if err == nil {
			err = script.ErrAgain
		}
		return "", true, err
	})
	if _, lost := errors.AsType[*lostError](err); lost {
		switch inTime(); {
		case ctx.Err() != nil:
			err = unavailable.FromContextError(context.Cause(ctx))
		case late:
			err = &script.Error{Text: "stopped at the time limit, after " + s.config.Time.String() + " of computing"}
		}
	}
	return out, err
}
