package workers

import (
	"errors"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
)

// Subcommand is the command-line argument that starts the Sojourn binary as a script worker.
const Subcommand = "run-scripts"

// Main is the entry point of a worker process. It runs scripts until the member closes the pipe,
// and returns the exit code.
func Main() int { return runWorker(machine.DefaultLimits(), confine) }

// runWorker is the main loop of a script worker process: it serves jobs on standard input and
// output, and returns the process's exit code. The function confine installs the sandbox.
func runWorker(limits machine.Limits, confine func() error) int {
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP) // logins still need workers during a graceful shutdown; the member stops them
	raiseOOMScore()
	if err := serve(newConn(os.Stdin, os.Stdout), limits, confine); err != nil {
		_, _ = io.WriteString(os.Stderr, err.Error())
		return 1
	}
	return 0
}

// errAborted stops a script when the member sends msgAbort instead of the result of a host call.
var errAborted = errors.New("dropped")

// serve creates the JavaScript engine, installs the sandbox, and then runs the jobs that the member
// sends until the connection is closed.
func serve(member *conn, limits machine.Limits, confine func() error) error {
	m, err := machine.New()
	if err != nil {
		return err
	}
	defer m.Close()
	var warnings []string
	if err := confine(); err != nil {
		warnings = append(warnings, err.Error())
	}
	if err := member.send(msgReady, warnings...); err != nil {
		return err
	}
	for {
		msg, err := member.receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if msg.kind != msgJob || len(msg.fields) != 3 || len(msg.fields[2]) != len(machine.Job{}.Seed) {
			return errors.New("received a message that is not a script")
		}
		if err := serveJob(m, member, limits, machine.Job{Source: msg.fields[0], Input: msg.fields[1], Seed: [32]byte([]byte(msg.fields[2]))}); err != nil {
			return err
		}
	}
}

// serveJob runs one script in the worker process, and sends the result or the script's error to the
// member. The script's I/O calls, such as HTTP requests, are forwarded to the member. A returned
// error, such as a broken pipe, is fatal to the worker.
func serveJob(m *machine.Machine, member *conn, limits machine.Limits, job machine.Job) error {
	var connErr error
	out, err := runWithDemotion(func() (string, error) {
		defer machine.WatchCPUTime(machine.CPUTime, limits.Time, m.Interrupt)()
		return m.RunJob(limits, job, func(op, argsJSON string) (string, error) {
			if connErr = member.send(msgHostCall, op, argsJSON); connErr != nil {
				return "", connErr
			}
			var reply message
			if reply, connErr = member.receive(); connErr != nil {
				return "", connErr
			}
			if reply.kind != msgHostResult || len(reply.fields) != 1 {
				return "", errAborted
			}
			return reply.fields[0], nil
		})
	})
	scriptErr, isScriptErr := errors.AsType[*script.Error](err)
	switch {
	case connErr != nil:
		return connErr
	case errors.Is(err, errAborted):
		return nil
	case isScriptErr:
		return member.send(msgScriptError, scriptErr.Script, strconv.Itoa(scriptErr.Line), strconv.Itoa(scriptErr.Column), scriptErr.Text)
	case err != nil:
		return err
	}
	return member.send(msgResult, out)
}

// normalPriorityCPUTime is how much CPU time a script may use at normal priority. After that, it
// runs only when a CPU is otherwise idle.
const normalPriorityCPUTime = 20 * time.Millisecond

// runWithDemotion runs f on a dedicated OS thread, and lowers that thread to idle priority once f
// has used normalPriorityCPUTime. A demoted thread exits afterwards, because its priority cannot be
// raised again.
func runWithDemotion(f func() (string, error)) (out string, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		thread, demoted := threadID(), false
		stop := machine.WatchCPUTime(machine.CPUTime, normalPriorityCPUTime, func() { demoted = setIdlePriority(thread) })
		out, err = f()
		if stop(); !demoted {
			runtime.UnlockOSThread()
		}
	}()
	<-done
	return out, err
}
