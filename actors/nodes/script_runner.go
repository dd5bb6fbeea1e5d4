package nodes

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/script"
)

// scriptRunner runs a node's script. It is embedded in each node type that has a script.
type scriptRunner struct {
	script    script.Resolved
	scriptID  string
	inputKeys []string // state keys that the script may read; nil allows all keys
	// settings holds the attribute values of a custom node created with PingAM's Node Designer.
	settings      map[string]any
	isDeviceMatch bool // the script belongs to a Device Match node, and gets that node's bindings
}

// RunsScript implements node.ScriptRunner.
func (scriptRunner) RunsScript() {}

// newScriptRunner returns a runner for the node's script. The script has already been loaded into
// the node's configuration, so scriptID serves only to identify it.
func newScriptRunner(c *node.Config, scriptID string) (scriptRunner, error) {
	resolved, err := script.DecodeResolved(c.Raw(script.ProgramAttribute, "Program"))
	if err != nil {
		return scriptRunner{}, fmt.Errorf("script: %w", err)
	}
	return scriptRunner{script: resolved, scriptID: scriptID}, nil
}

// allKeys is the wildcard that selects every state key in a script's list of inputs or outputs.
const allKeys = "*"

// explicitKeys returns a script's list of input or output state keys unchanged, unless the list is
// empty or contains the wildcard "*". In those cases it returns nil, which means all keys.
func explicitKeys(keys []string) []string {
	if len(keys) == 0 || slices.Contains(keys, allKeys) {
		return nil
	}
	return keys
}

// runScript runs the script with the login's state and request as its inputs. customize adds the
// inputs that are specific to the kind of script. An error raised by the script itself is reported
// in the result, not as the returned error.
func (n scriptRunner) runScript(c *node.Context, customize func(*script.Input)) (node.ScriptResult, error) {
	var zero node.ScriptResult
	if n.script.Fault != "" || n.script.Program == nil {
		return zero, errors.New("script: " + n.script.Fault)
	}
	for _, key := range n.inputKeys {
		if !c.State.Has(key) {
			return zero, fmt.Errorf("%w: %s", node.ErrMissingInput, key)
		}
	}
	w := script.Input{
		Realm: string(c.Realm), ScriptID: n.scriptID,
		Shared: n.visibleValues(c.State.Shared), Transient: n.visibleValues(c.State.Transient), Secure: n.visibleValues(c.State.Secure),
		VisibleKeys: n.inputKeys,
		Headers:     c.Request.Headers, Parameters: c.Request.Parameters, Cookies: c.Request.AllCookies(), Session: c.Request.Session,
		Resumed: c.Resumed, Now: c.Now, NodeSettings: n.settings, IsDeviceMatch: n.isDeviceMatch,
		Locales: c.Request.Locales,
	}
	for i, answer := range c.Answers {
		if !answer.IsOmitted() { // as in PingAM, a script sees only the callbacks that the client has returned
			w.SentCallbacks = append(w.SentCallbacks, c.Asked[i])
			w.Answers = append(w.Answers, answer)
		}
	}
	customize(&w)
	if t := c.Tree; t != nil {
		w.Journey = script.JourneyInfo{Name: t.Name, Resource: t.IdentityResource, Inner: t.InnerOnly, MustRun: t.MustRun}
	}
	if _, err := io.ReadFull(c.Rand, w.Seed[:]); err != nil {
		return zero, fmt.Errorf("generate the script's random seed: %w", err)
	}
	if w.Profile == nil && strings.Contains(n.script.Text, "suspend") {
		var err error
		if w.ResumeURI, err = c.ResumeURI(); err != nil {
			return zero, err
		}
	}
	return node.Do(c, node.RunScript{Program: n.script.Program, Input: w}), nil
}

// visibleValues returns the part of one login state scope, such as shared state, that is passed to
// the script. A legacy (version 1.0) script that declares input keys gets only those. A
// next-generation script gets everything, because its JavaScript API does the filtering.
func (n scriptRunner) visibleValues(scope node.Values) node.Values {
	if n.inputKeys == nil || n.script.Next {
		return scope
	}
	visible := node.Values{}
	for _, key := range n.inputKeys {
		if value, ok := scope[key]; ok {
			visible[key] = value
		}
	}
	return visible
}

func (n scriptRunner) newScriptError(message string) error {
	return &script.Error{Script: n.script.Name, Text: message}
}
