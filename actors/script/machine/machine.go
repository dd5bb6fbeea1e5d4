package machine

import (
	"embed"
	"fmt"
	"strings"
	"sync"

	"modernc.org/libquickjs"

	"sojourn/actors/script"
)

//go:embed prelude/*.js
var preludeFS embed.FS

// Machine is a JavaScript engine with the script bindings loaded. It runs one script at a time and
// is reset after each, so scripts share no state.
type Machine struct {
	engine *engine
	// beginFunc is the JavaScript function that passes the input to a script before it runs.
	// collectResult is the JavaScript code that reads the script's output afterwards. collectResult
	// is a top-level program, because a function could not see the script's top-level "let"
	// variables.
	beginFunc, collectResult jsValue
}

// File names that appear in JavaScript stack traces.
const (
	scriptFile        = "<eval>"
	bindingsFile      = "bindings"
	libraryFilePrefix = "library " // followed by the library's name
)

// collectResultSource is the program that passes a finished script's output variables to the
// bindings.
const collectResultSource = `__end(typeof outcome === "undefined" ? undefined : outcome, typeof action === "undefined" ? undefined : action, typeof auditEntryDetail === "undefined" ? undefined : auditEntryDetail, typeof config === "undefined" ? undefined : config, __value)`

// preludeFiles returns the base names of the JavaScript files that implement PingAM's script API
// and run before any script (the prelude), in the order in which they are concatenated.
func preludeFiles() []string {
	return []string{
		"values", "classes", "rhino_errors", "strings", "numbers", "lists", "maps", "json", "streams", "big_numbers",
		"formats", "times", "crypto_encoding", "regex", "java_lang_util", "rhino_extensions", "state", "identities",
		"callbacks", "next_gen", "callbacks_builder", "utils", "openidm", "http", "legacy_action", "claims",
		"social_profiles", "jwt", "jwt_bindings", "packages", "run",
	}
}

// New creates a Machine, a JavaScript engine with PingAM's script API loaded. That takes about as
// long as running a hundred scripts, so callers should reuse it.
func New() (*Machine, error) {
	e, err := newEngine()
	if err != nil {
		return nil, err
	}
	m := &Machine{engine: e}
	if err := m.loadBindings(); err != nil {
		m.Close()
		return nil, fmt.Errorf("prepare the script engine: %w", err)
	}
	return m, nil
}

// bindingsBytecode compiles the prelude files once and returns the bytecode. It uses a temporary
// engine, so that the compiler's garbage does not enlarge the snapshot that is restored after every
// script.
var bindingsBytecode = sync.OnceValues(func() ([]byte, error) { //nolint:gochecknoglobals // computed once, then read-only
	var src strings.Builder
	src.WriteString("(() => { 'use strict';\n")
	for _, part := range preludeFiles() {
		raw, err := preludeFS.ReadFile("prelude/" + part + ".js")
		if err != nil {
			return nil, err
		}
		src.Write(raw)
	}
	src.WriteString("\n})();")
	e, err := newEngine()
	if err != nil {
		return nil, err
	}
	defer e.close()
	program, err := e.compile(bindingsFile, src.String())
	if err != nil {
		return nil, err
	}
	return e.marshalBytecode(program), nil
})

// loadBindings runs the JavaScript that defines PingAM's script API (the bindings), and then takes
// the memory snapshot from which every script starts.
func (m *Machine) loadBindings() error {
	program, err := bindingsBytecode()
	if err != nil {
		return err
	}
	m.engine.bindFunction("__host", jsCallHost)
	m.engine.bindFunction("__load", jsLoadLibrary)
	if _, err := m.engine.execute(m.engine.unmarshalBytecode(program)); err != nil {
		return err
	}
	m.beginFunc = m.engine.global("__begin")
	if m.collectResult, err = m.engine.compile(bindingsFile, collectResultSource); err != nil {
		return err
	}
	if err := m.loadLocalZone(); err != nil {
		return err
	}
	m.engine.takeSnapshot()
	return nil
}

// Close releases the machine's memory.
func (m *Machine) Close() { m.engine.close() }

// Interrupt stops the running script at QuickJS's next interrupt check. QuickJS does not check
// inside its built-in functions. Interrupt may be called from any goroutine.
func (m *Machine) Interrupt() { m.engine.interrupted.Store(true) }

// Job is a script and its input, encoded for a Machine. If Input is empty, the script is only
// checked for syntax errors.
type Job struct {
	Source string
	Input  string // script.Input encoded as JSON
	Seed   [32]byte
}

// HostFunc handles a call from the JavaScript bindings to Go. op names the operation, and both the
// arguments and the result are JSON.
type HostFunc func(op, argsJSON string) (string, error)

// RunJob runs a script and returns its output as JSON. The function host handles the script's I/O
// calls; an error from it aborts the script and is returned unchanged. If the script itself fails,
// the error is a *script.Error.
func (m *Machine) RunJob(limits Limits, job Job, host HostFunc) (string, error) {
	defer m.engine.reset()
	m.engine.setLimits(limits)
	if job.Input == "" {
		if _, err := m.engine.compile(scriptFile, job.Source); err != nil {
			return "", m.engine.translateError(limits, job.Source, err)
		}
		return "", nil
	}
	m.engine.host = withBuiltinCalls(job, host)
	result, err := m.evalJob(job)
	if err != nil {
		return "", m.engine.translateError(limits, job.Source, err)
	}
	if result.Ftag != libquickjs.EJS_TAG_STRING && result.Ftag != libquickjs.EJS_TAG_STRING_ROPE {
		return "", &script.Error{Text: "the script damaged its built-in bindings"}
	}
	return m.engine.toGoString(result), nil
}

// evalJob loads the job's input into the script API's global objects, runs the script and its
// pending promise jobs, and returns the script's output.
func (m *Machine) evalJob(job Job) (jsValue, error) {
	if result, err := m.engine.call(m.beginFunc, job.Input); err != nil {
		return result, err
	}
	lastValue, err := m.engine.eval(scriptFile, job.Source)
	if err != nil {
		return lastValue, err
	}
	m.engine.setGlobal("__value", lastValue)
	if err := m.engine.runPendingJobs(); err != nil {
		return lastValue, err
	}
	return m.engine.execute(m.collectResult)
}
