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

// Config configures a Pool.
type Config struct {
	// Command returns the command that starts a worker, a child process that runs scripts. That
	// process must call this package's function Main. Errors quote its error output, unless the command
	// has a Stderr.
	Command func() (*exec.Cmd, error)
	// CPUTimeLimit is the CPU time that one run of a script may use.
	CPUTimeLimit time.Duration
	// MaxWorkers limits the number of worker processes, and MaxQueued limits the number of scripts
	// that wait for a worker.
	MaxWorkers, MaxQueued int
	// Log receives one warning if workers run without a sandbox. It may be nil.
	Log *slog.Logger
}

// Pool runs a member's scripts in worker processes.
type Pool struct {
	config    Config
	scheduler scheduler
}

// New returns an empty Pool. Worker processes are started on demand.
func New(c Config) *Pool {
	var once sync.Once
	warn := func(reason string) {
		if c.Log != nil {
			once.Do(func() {
				c.Log.Warn("scripts run without a sandbox, so a bug in the JavaScript engine could expose this user's files: run the member on Linux and allow the seccomp system call", "err", reason)
			})
		}
	}
	return &Pool{config: c, scheduler: scheduler{
		newCommand: c.Command, warnUnconfined: warn, maxWorkers: c.MaxWorkers, maxQueued: c.MaxQueued, workers: map[*worker]struct{}{},
	}}
}

// Close kills all worker processes, including those that are running a script.
func (pool *Pool) Close() { pool.scheduler.close() }

// NewCommand returns a command that starts the current binary as a script worker.
func NewCommand() (*exec.Cmd, error) {
	path, err := executablePath()
	if err != nil {
		return nil, err
	}
	c := exec.Command(path, Subcommand) //nolint:gosec,noctx // runs our own binary, and the worker outlives any request
	c.Args[0] = "sojourn"
	c.Env = []string{"GOTRACEBACK=none"} // the worker must not inherit the member's environment
	return c, nil
}

// Run runs a script in a worker process. It returns a *script.Error if the script fails or its
// worker crashes, and script.ErrReplay if the script was aborted during a slow host call. After any
// other error, the script's outcome is unknown.
func (pool *Pool) Run(ctx context.Context, p *script.Program, input *script.Input, h script.Host) (script.Result, error) {
	return machine.Run(func(job machine.Job, host machine.HostFunc) (string, error) { return pool.runJob(ctx, job, host) }, p, input, h)
}

// CheckSyntax compiles a script in a worker process without running it, and returns any syntax
// error.
func (pool *Pool) CheckSyntax(ctx context.Context, p *script.Program) error {
	return machine.CheckSyntax(func(job machine.Job, host machine.HostFunc) (string, error) { return pool.runJob(ctx, job, host) }, p)
}

// runJob runs a script in a worker process and returns its output. If the worker dies before the
// script's first I/O call to the function host, the script may not be the cause, so it is retried
// once in another worker.
func (pool *Pool) runJob(ctx context.Context, job machine.Job, host machine.HostFunc) (string, error) {
	calledHost := false
	out, err := pool.runJobOnce(ctx, job, func(op, argsJSON string) (string, error) {
		calledHost = true
		return host(op, argsJSON)
	})
	if _, lost := errors.AsType[*workerError](err); lost && !calledHost {
		out, err = pool.runJobOnce(ctx, job, host)
	}
	if lost, ok := errors.AsType[*workerError](err); ok {
		err = &script.Error{Text: lost.Error()}
	}
	return out, err
}

const (
	// killGracePeriod is the CPU time that a script may use beyond its limit before its worker is
	// killed. Most scripts are interrupted earlier by the worker itself, which keeps the process
	// alive.
	killGracePeriod = 100 * time.Millisecond
	// minHostCallWait is how long a worker waits at least for a script's I/O call, such as an HTTP
	// request. If the call takes longer, the script is aborted to free the worker, and is later run
	// again from the start. The wait is extended to the time that the script has already run,
	// because running it again would cost that much.
	minHostCallWait = 10 * time.Millisecond
)

// runJobOnce runs a script in a worker process from the pool, and kills the worker if the script
// exceeds its CPU time or ctx ends. If one of the script's I/O calls to the function host is slow,
// the script is aborted to free the worker. Once that call finishes, runJobOnce returns
// script.ErrReplay, and the caller must run the script again.
func (pool *Pool) runJobOnce(ctx context.Context, job machine.Job, host machine.HostFunc) (string, error) {
	sl, err := pool.scheduler.acquire(ctx, job.Source)
	if err != nil {
		return "", err
	}
	w := sl.worker
	start, timedOut := time.Now(), false
	stopWatch := machine.WatchCPUTime(func() time.Duration { return processCPUTime(w.cmd.Process.Pid) }, pool.config.CPUTimeLimit+killGracePeriod, func() {
		timedOut = true
		w.kill()
	})
	stopKillOnCancel := context.AfterFunc(ctx, w.kill)
	release := sync.OnceFunc(func() {
		stopWatch()
		if !stopKillOnCancel() {
			w.stop()
		}
		pool.scheduler.release(sl)
	})
	defer release()
	out, err := w.runJob(job, func(op, argsJSON string) (string, bool, error) {
		aborted := make(chan struct{})
		abortTimer := time.AfterFunc(max(minHostCallWait, time.Since(start)), func() {
			w.abortScript()
			release()
			close(aborted)
		})
		result, err := host(op, argsJSON)
		if abortTimer.Stop() {
			return result, false, err
		}
		<-aborted // wait for the abort to finish, so that it cannot hit the worker's next script
		if err == nil {
			err = script.ErrReplay
		}
		return "", true, err
	})
	if _, lost := errors.AsType[*workerError](err); lost {
		switch stopWatch(); {
		case ctx.Err() != nil:
			err = unavailable.FromContextError(context.Cause(ctx))
		case timedOut:
			err = &script.Error{Text: "stopped at the time limit, after " + pool.config.CPUTimeLimit.String() + " of computing"}
		}
	}
	return out, err
}
