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
var preludes embed.FS

// Machine runs scripts, one at a time. Each finds it as new.
type Machine struct {
	engine *engine
	// begin takes a world, last reads what a script has left: a script's own top-level "let"
	// is seen by a program alone.
	begin, last value
}

// Files of a stack trace.
const (
	scriptFile   = "<eval>"
	bindingsFile = "bindings"
	libraryFile  = "library " // and its name
)

// readLast is the program that Machine.last has.
const readLast = `__end(typeof outcome === "undefined" ? undefined : outcome, typeof action === "undefined" ? undefined : action, typeof auditEntryDetail === "undefined" ? undefined : auditEntryDetail, typeof config === "undefined" ? undefined : config, __value)`

// parts are the files of bindings: one program, in this order.
func parts() []string {
	return []string{
		"values", "classes", "rhino_errors", "strings", "numbers", "lists", "maps", "json", "streams", "big_numbers",
		"formats", "times", "crypto_encoding", "regex", "java_lang_util", "rhino_extensions", "state", "identities",
		"callbacks", "next_gen", "callbacks_builder", "utils", "openidm", "http", "legacy_action", "claims",
		"social_profiles", "jwt", "jwt_bindings", "packages", "run",
	}
}

// New makes a machine. That takes as long as a hundred scripts.
func New() (*Machine, error) {
	e, err := newEngine()
	if err != nil {
		return nil, err
	}
	m := &Machine{engine: e}
	if err := m.prepare(); err != nil {
		m.Close()
		return nil, fmt.Errorf("prepare the script engine: %w", err)
	}
	return m, nil
}

// bindings are the files of prelude as one program, compiled in a machine of its own: what that
// leaves behind would else be put back for each script.
var bindings = sync.OnceValues(func() ([]byte, error) { //nolint:gochecknoglobals // they never change
	var text strings.Builder
	text.WriteString("(() => { 'use strict';\n")
	for _, part := range parts() {
		raw, err := preludes.ReadFile("prelude/" + part + ".js")
		if err != nil {
			return nil, err
		}
		text.Write(raw)
	}
	text.WriteString("\n})();")
	e, err := newEngine()
	if err != nil {
		return nil, err
	}
	defer e.close()
	program, err := e.compile(bindingsFile, text.String())
	if err != nil {
		return nil, err
	}
	return e.write(program), nil
})

func (m *Machine) prepare() error {
	program, err := bindings()
	if err != nil {
		return err
	}
	m.engine.bind("__host", asked)
	m.engine.bind("__load", loaded)
	if _, err := m.engine.execute(m.engine.read(program)); err != nil {
		return err
	}
	m.begin = m.engine.global("__begin")
	if m.last, err = m.engine.compile(bindingsFile, readLast); err != nil {
		return err
	}
	if err := m.loadLocalZone(); err != nil {
		return err
	}
	m.engine.keep()
	return nil
}

// Close ends the machine.
func (m *Machine) Close() { m.engine.close() }

// Interrupt ends the script that runs as soon as QuickJS looks, which it does not within its
// own functions. It may be called from any goroutine.
func (m *Machine) Interrupt() { m.engine.late.Store(true) }

// Job is a script with its world, as a machine takes them. Without a world the script is only
// looked at: does it parse?
type Job struct {
	Text  string
	World string // JSON
	Seed  [32]byte
}

// Ask answers what the bindings want to know of the world outside, both ways in JSON.
type Ask func(what, arguments string) (string, error)

// Do runs a script and returns what it has left, as JSON. A *script.Error is the script's own
// fault. Any error of ask ends the script, and is returned.
func (m *Machine) Do(l Limits, j Job, ask Ask) (string, error) {
	defer m.engine.reset()
	m.engine.limit(l)
	if j.World == "" {
		if _, err := m.engine.compile(scriptFile, j.Text); err != nil {
			return "", m.engine.failed(l, j.Text, err)
		}
		return "", nil
	}
	m.engine.host = answering(j, ask)
	left, err := m.run(j)
	if err != nil {
		return "", m.engine.failed(l, j.Text, err)
	}
	if left.Ftag != libquickjs.EJS_TAG_STRING && left.Ftag != libquickjs.EJS_TAG_STRING_ROPE {
		return "", &script.Error{Text: "the script damaged its built-in bindings"}
	}
	return m.engine.text(left), nil
}

func (m *Machine) run(j Job) (value, error) {
	if left, err := m.engine.call(m.begin, j.World); err != nil {
		return left, err
	}
	last, err := m.engine.eval(scriptFile, j.Text)
	if err != nil {
		return last, err
	}
	m.engine.set("__value", last)
	if err := m.engine.settle(); err != nil {
		return last, err
	}
	return m.engine.execute(m.last)
}
