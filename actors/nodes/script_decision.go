package nodes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// decision runs a script, which asks, suspends or says where to go on. The script runs from
// its top each time: what it must remember it puts into the state.
type decision struct {
	running

	outcomes []string
	outputs  []string // nil for all
}

func decisionType() node.Type {
	return node.Type{
		Name:           "ScriptedDecisionNode",
		Title:          "Scripted Decision",
		Help:           describeDecision(),
		Suspends:       true,
		CustomOutcomes: true,
		New: func(c *node.Config) (node.Node, error) {
			id := c.String("script", "Script")
			n := decision{outcomes: c.StringList("outcomes", "Outcomes")}
			// A script that may read all keeps no value of the transient scope alive by that.
			inputs := named(c.StringList("inputs", "Script Inputs", node.Default([]string{all})))
			n.outputs = named(c.StringList("outputs", "Script Outputs", node.Default([]string{all})))
			c.Inputs(inputs...)
			c.Outcomes(outcomesOf(n.outcomes)...)
			var err error
			n.running, err = runningOf(c, id)
			n.inputs = inputs
			return &n, err
		},
	}
}

func describeDecision() node.Help {
	return node.Help{
		Category: node.CategoryScripts,
		Purpose: "Runs a JavaScript script that chooses an outcome. The script can also prompt the user for input (with callbacks) or suspend the login. " +
			"When the user responds to a script's prompt, the script runs again from the beginning.",
		Attributes: map[string]string{
			"script":   "The script to run. " + scriptReferenceHelp,
			"outcomes": "The outcomes that the script can choose. Any other outcome ends the login with an error.",
			"inputs":   scriptInputsHelp,
			"outputs": "The state keys that a script with `evaluatorVersion` 1.0 must set. Its other changes to the state are discarded. " +
				"`*` retains all changes.",
		},
		Example: []string{`script: action.goTo("allow");`, "outcomes: [allow, deny]", "then: {allow: Next, deny: failure}"},
	}
}

// Process is described at node.Node.
func (n *decision) Process(c *node.Context) (node.Action, error) {
	ran, err := n.run(c, func(*script.World) {})
	switch {
	case err != nil:
		return nil, err
	case ran.Fault != nil:
		return nil, ran.Fault
	}
	return n.follow(c, ran.Result)
}

// follow does what the script has decided.
func (n *decision) follow(c *node.Context, r script.Result) (node.Action, error) {
	if r.Suspend == nil && len(r.Callbacks) == 0 && !slices.Contains(n.outcomes, r.Outcome) {
		return nil, n.fault(fmt.Sprintf("Invalid outcome from script, '%.80s'", r.Outcome))
	}
	for name := range r.Properties {
		if session.IsProtectedProperty(name) {
			return nil, n.fault(fmt.Sprintf("the session property %.80s can be set only by the server", name))
		}
	}
	e := c.Ending
	// What a script leaves under this name is told to the client of a failure.
	if text, ok := r.Shared[node.KeyErrorMessage].(string); ok && text != c.State.Shared[node.KeyErrorMessage] {
		e.FailureMessage = text
	}
	if err := n.keep(c.State, r); err != nil {
		return nil, err
	}
	e.Properties = node.MergeMaps(e.Properties, r.Properties)
	e.MaxSession, e.MaxIdle = cmp.Or(r.MaxSession, e.MaxSession), cmp.Or(r.MaxIdle, e.MaxIdle)
	if r.ErrorMessage != "" {
		e.FailureMessage, e.ErrorMessage = r.ErrorMessage, r.ErrorMessage
	}
	if user, _, ok := realm.ParseUniversalID(r.UniversalID); ok {
		e.User, e.UniversalID = user, r.UniversalID
	}
	if r.User != "" {
		e.User, e.UniversalID = r.User, ""
	}
	switch {
	case r.Suspend != nil:
		return node.Suspend{Message: r.Suspend.Message, Duration: r.Suspend.For}, nil
	case len(r.Callbacks) > 0:
		return node.Ask{Callbacks: r.Callbacks, Header: r.Header, Description: r.Description, Stage: r.Stage}, nil
	}
	return node.Goto(r.Outcome), nil
}

// keep writes what the script has left back into the state. Of an older script with outputs
// these alone count, and each must be there.
func (n *decision) keep(s *node.State, r script.Result) error {
	if n.script.Next || n.inputs == nil && n.outputs == nil {
		s.Shared, s.Transient, s.Secure = r.Shared, r.Transient, r.Secure
		return nil
	}
	if n.outputs == nil {
		s.Shared, s.Transient = n.over(s.Shared, r.Shared), n.over(s.Transient, r.Transient)
		return nil
	}
	for _, key := range n.outputs {
		shared, inShared := r.Shared[key]
		transient, inTransient := r.Transient[key]
		switch {
		case inTransient:
			s.PutTransient(key, transient)
		case inShared:
			s.PutShared(key, shared)
		default:
			return n.fault("Script did not provide all declared outputs")
		}
	}
	return nil
}

// over is a scope with the values that the script was shown replaced by those it has left.
func (n *decision) over(scope, left node.Values) node.Values {
	merged := node.Values{}
	for key, value := range scope {
		if !slices.Contains(n.inputs, key) {
			merged[key] = value
		}
	}
	maps.Copy(merged, left)
	return merged
}
