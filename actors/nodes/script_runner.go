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

// running is the part of a node that has a script run.
type running struct {
	script script.Resolved
	id     string   // of the script
	inputs []string // nil for all
	// settings are those of a node that was made with the Node Designer.
	settings map[string]any
	device   bool // it judges one
}

// runningOf reads the program that the id of a node's script stands for.
func runningOf(c *node.Config, id string) (running, error) {
	resolved, err := script.DecodeResolved(c.Raw(script.Attribute, "Program"))
	if err != nil {
		return running{}, fmt.Errorf("script: %w", err)
	}
	return running{script: resolved, id: id}, nil
}

// all, among the inputs or outputs of a script, means every key.
const all = "*"

func named(keys []string) []string {
	if len(keys) == 0 || slices.Contains(keys, all) {
		return nil
	}
	return keys
}

// run runs the script in the journey's world. with adds what is there for this kind of script alone.
func (n running) run(c *node.Context, with func(*script.World)) (node.ScriptResult, error) {
	var none node.ScriptResult
	if n.script.Fault != "" || n.script.Program == nil {
		return none, errors.New("script: " + n.script.Fault)
	}
	for _, key := range n.inputs {
		if !c.State.Has(key) {
			return none, fmt.Errorf("%w: %s", node.ErrMissingInput, key)
		}
	}
	w := script.World{
		Realm: string(c.Realm), Script: n.id,
		Shared: n.shown(c.State.Shared), Transient: n.shown(c.State.Transient), Secure: n.shown(c.State.Secure),
		Inputs: n.inputs, Asked: c.Asked, Answers: c.Answers,
		Headers: c.Request.Headers, Parameters: c.Request.Parameters, Cookies: c.Request.AllCookies(), Session: c.Request.Session,
		Resumed: c.Resumed, Now: c.Now, Settings: n.settings, Device: n.device,
		Locales: c.Request.Locales,
	}
	with(&w)
	if t := c.Tree; t != nil {
		w.Journey = script.Journey{Name: t.Name, Resource: t.IdentityResource, Inner: t.InnerOnly, MustRun: t.MustRun}
	}
	if _, err := io.ReadFull(c.Rand, w.Seed[:]); err != nil {
		return none, fmt.Errorf("generate the script's random seed: %w", err)
	}
	if w.Profile == nil && strings.Contains(n.script.Text, "suspend") {
		var err error
		if w.ResumeURI, err = c.ResumeURI(); err != nil {
			return none, err
		}
	}
	return node.Do(c, node.RunScript{Program: n.script.Program, World: w}), nil
}

// shown are the values that an older script is given; newer ones hide the others themselves.
func (n running) shown(scope node.Values) node.Values {
	if n.inputs == nil || n.script.Next {
		return scope
	}
	some := node.Values{}
	for _, key := range n.inputs {
		if value, ok := scope[key]; ok {
			some[key] = value
		}
	}
	return some
}

func (n running) fault(text string) error { return &script.Error{Script: n.script.Name, Text: text} }
