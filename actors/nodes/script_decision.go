package nodes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/script"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// scriptedDecision is the node that runs a script, which prompts the user, suspends the login or
// chooses an outcome. The script restarts from the beginning on each call, so it must save in the
// login state whatever it needs later.
type scriptedDecision struct {
	scriptRunner

	outcomes   []string
	outputKeys []string // state keys that the script must set; nil keeps all of its changes
}

// scriptedDecisionType returns the Scripted Decision node type, which runs JavaScript that chooses
// an outcome, prompts the user or suspends the login.
func scriptedDecisionType() node.Type {
	return node.Type{
		Name:           "ScriptedDecisionNode",
		Title:          "Scripted Decision",
		Help:           describeScriptedDecision(),
		Suspends:       true,
		CustomOutcomes: true,
		New: func(c *node.Config) (node.Node, error) {
			id := c.String("script", "Script")
			n := scriptedDecision{outcomes: c.StringList("outcomes", "Outcomes")}
			// inputs lists the state keys that the script may read. Declaring a key as an input
			// also preserves its transient value, which is otherwise discarded between requests.
			// The wildcard "*" lets the script read every key, but preserves no value.
			inputs := explicitKeys(c.StringList("inputs", "Script Inputs", node.Default([]string{allKeys})))
			n.outputKeys = explicitKeys(c.StringList("outputs", "Script Outputs", node.Default([]string{allKeys})))
			c.Inputs(inputs...)
			c.Outcomes(toOutcomes(n.outcomes)...)
			c.Always(fact.RunsScript)
			var err error
			n.scriptRunner, err = newScriptRunner(c, id)
			n.inputKeys = inputs
			return &n, err
		},
	}
}

func describeScriptedDecision() node.Help {
	return node.Help{
		Category: node.CategoryScripts,
		Purpose: "Runs a JavaScript script that chooses an outcome. The script can also prompt the user for input (with callbacks) or suspend the login. " +
			"When the user responds, the script runs again from the beginning.",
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

// Process runs the node's script and applies its result. A script error ends the login.
func (n *scriptedDecision) Process(c *node.Context) (node.Action, error) {
	run, err := n.runScript(c, func(*script.Input) {})
	switch {
	case err != nil:
		return nil, err
	case run.Err != nil:
		return nil, run.Err
	}
	return n.applyResult(c, run.Result)
}

// applyResult applies a script's result to the login state and the future session, and returns the
// action that the script chose. It rejects undeclared outcomes and changes to protected session
// properties.
func (n *scriptedDecision) applyResult(c *node.Context, result script.Result) (node.Action, error) {
	if result.Suspend == nil && len(result.Callbacks) == 0 && !slices.Contains(n.outcomes, result.Outcome) {
		return nil, n.newScriptError(fmt.Sprintf("Invalid outcome from script, '%.80s'", result.Outcome))
	}
	for name := range result.Properties {
		if session.IsProtectedProperty(name) {
			return nil, n.newScriptError(fmt.Sprintf("the session property %.80s can be set only by the server", name))
		}
	}
	ending := c.Ending
	// An error message that the script puts into shared state is returned to the client if the
	// login fails.
	if message, ok := result.Shared[node.KeyErrorMessage].(string); ok && message != c.State.Shared[node.KeyErrorMessage] {
		ending.FailureMessage = message
	}
	if err := n.saveScriptState(c.State, result); err != nil {
		return nil, err
	}
	ending.Properties = node.MergeMaps(ending.Properties, result.Properties)
	ending.MaxSession, ending.MaxIdle = cmp.Or(result.MaxSession, ending.MaxSession), cmp.Or(result.MaxIdle, ending.MaxIdle)
	if result.ErrorMessage != "" {
		ending.FailureMessage, ending.ErrorMessage = result.ErrorMessage, result.ErrorMessage
	}
	if user, _, ok := realm.ParseUniversalID(result.UniversalID); ok {
		ending.User, ending.UniversalID = user, result.UniversalID
	}
	if result.User != "" {
		ending.User, ending.UniversalID = result.User, ""
	}
	switch {
	case result.Suspend != nil:
		return node.Suspend{Message: result.Suspend.Message, Duration: result.Suspend.For}, nil
	case len(result.Callbacks) > 0:
		return node.Ask{Callbacks: result.Callbacks, Header: result.Header, Description: result.Description, Stage: result.Stage}, nil
	}
	return node.Goto(result.Outcome), nil
}

// saveScriptState copies the script's state changes into the login state. For a legacy (version
// 1.0) script that declares outputs, only those keys are copied, and a missing one is an error.
func (n *scriptedDecision) saveScriptState(state *node.State, result script.Result) error {
	if n.script.Next || n.inputKeys == nil && n.outputKeys == nil {
		state.Shared, state.Transient, state.Secure = result.Shared, result.Transient, result.Secure
		return nil
	}
	if n.outputKeys == nil {
		state.Shared, state.Transient = n.mergeScope(state.Shared, result.Shared), n.mergeScope(state.Transient, result.Transient)
		return nil
	}
	for _, key := range n.outputKeys {
		shared, inShared := result.Shared[key]
		transient, inTransient := result.Transient[key]
		switch {
		case inTransient:
			state.PutTransient(key, transient)
		case inShared:
			state.PutShared(key, shared)
		default:
			return n.newScriptError("Script did not provide all declared outputs")
		}
	}
	return nil
}

// mergeScope returns a copy of one scope of the login state (shared or transient) with a script's
// changes applied. scriptValues holds the values after the script has run. A declared input key
// that is missing from scriptValues is removed, and keys that the script could not see are kept.
func (n *scriptedDecision) mergeScope(scope, scriptValues node.Values) node.Values {
	merged := node.Values{}
	for key, value := range scope {
		if !slices.Contains(n.inputKeys, key) {
			merged[key] = value
		}
	}
	maps.Copy(merged, scriptValues)
	return merged
}
