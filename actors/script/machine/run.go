package machine

import (
	"context"
	"errors"
	"time"

	"sojourn/actors/script"
)

// Limits holds the resource limits for one run of a script.
type Limits struct {
	Time   time.Duration // CPU time, which excludes waiting for host calls
	Memory uint64        // heap limit in bytes
	Stack  uint64        // maximum depth of nested calls
}

// DefaultLimits returns limits that are far above what normal scripts need. Most scripts take less
// than a millisecond.
func DefaultLimits() Limits {
	return Limits{Time: time.Second, Memory: 32 << 20, Stack: 2000}
}

// Run runs a script with the given input and returns its decoded result. The function runJob does
// the execution, in this process or in a worker process, and h serves the script's I/O calls. A
// *script.Error means that the script failed. Any other error comes from h or runJob, and the
// script's outcome is then unknown.
func Run(runJob func(Job, HostFunc) (string, error), p *script.Program, input *script.Input, h script.Host) (script.Result, error) {
	inputJSON, err := encodeInput(input, p)
	var output string
	if err == nil {
		output, err = runJob(Job{Source: translateRhino(p.Text, p.Next), Input: inputJSON, Seed: input.Seed}, newHostFunc(h))
	}
	if err != nil {
		return script.Result{}, annotateError(err, p)
	}
	return decodeResult(p, output)
}

// CheckSyntax uses runJob to compile a script without running it. It returns a *script.Error if the
// script has a syntax error.
func CheckSyntax(runJob func(Job, HostFunc) (string, error), p *script.Program) error {
	_, err := runJob(Job{Source: translateRhino(p.Text, p.Next)}, nil)
	return annotateError(err, p)
}

// idleMachines is the pool of machines for scripts that run in this process.
var idleMachines = make(chan *Machine, 4) //nolint:gochecknoglobals // a shared pool, because machines are expensive to create

// acquireMachine takes a machine from the pool, or creates one if the pool is empty.
func acquireMachine() (*Machine, error) {
	select {
	case m := <-idleMachines:
		return m, nil
	default:
		return New()
	}
}

// releaseMachine returns m to the pool, or closes it if the pool is full.
func releaseMachine(m *Machine) {
	select {
	case idleMachines <- m:
	default:
		m.Close()
	}
}

// Run runs a script in the current process. A script can block forever inside a built-in function,
// so use Run only in a process that can be killed, such as a command or a test. The server uses
// package workers instead.
func (l Limits) Run(ctx context.Context, p *script.Program, input *script.Input, h script.Host) (script.Result, error) {
	return Run(func(job Job, host HostFunc) (string, error) { return l.runJob(ctx, job, host) }, p, input, h)
}

// CheckSyntax compiles a script in the current process without running it, and returns any syntax
// error.
func (l Limits) CheckSyntax(ctx context.Context, p *script.Program) error {
	return CheckSyntax(func(job Job, host HostFunc) (string, error) { return l.runJob(ctx, job, host) }, p)
}

// runJob runs a script on a JavaScript engine from the pool, and returns its output as JSON. It
// interrupts the script when the CPU time limit is reached or ctx is canceled.
func (l Limits) runJob(ctx context.Context, job Job, host HostFunc) (string, error) {
	m, err := acquireMachine()
	if err != nil {
		return "", err
	}
	stopWatch := WatchCPUTime(CPUTime, l.Time, m.Interrupt)
	stopInterrupt := context.AfterFunc(ctx, m.Interrupt)
	output, err := m.RunJob(l, job, host)
	stopWatch()
	if !stopInterrupt() { // a late Interrupt could hit the next script, so discard the machine
		m.Close()
		return "", context.Cause(ctx)
	}
	releaseMachine(m)
	return output, err
}

// annotateError adds the script's name to a *script.Error that has none, and maps the error's
// column back to the original source code. It leaves other errors unchanged.
func annotateError(err error, p *script.Program) error {
	if scriptErr, ok := errors.AsType[*script.Error](err); ok && scriptErr.Script == "" {
		scriptErr.Script = p.Name
		if scriptErr.Column > 0 {
			scriptErr.Column = originalColumn(p.Text, p.Next, scriptErr.Line, scriptErr.Column)
		}
	}
	return err
}
