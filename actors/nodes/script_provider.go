package nodes

import (
	"encoding/json"
	"fmt"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// configProvider is the node that runs a node of another type, whose configuration a script
// computes each time a login reaches it.
type configProvider struct {
	scriptRunner

	wrappedType *node.Type
}

const configurationFailed tree.Outcome = "CONFIGURATION_FAILED"

// configProviderType returns the Configuration Provider node type, which runs another node with
// attributes computed by a script. lookupType finds that node's type by name.
func configProviderType(lookupType func(name string) (*node.Type, bool)) node.Type {
	return node.Type{
		Name:     "ConfigProviderNode",
		Title:    "Configuration Provider",
		Help:     describeConfigProvider(),
		Suspends: true,
		New: func(c *node.Config) (node.Node, error) {
			id := c.String("script", "Script")
			name := c.String("nodeType", "Node Type", node.Required)
			c.String("nodeVersion", "Node Version")
			inputs := explicitKeys(c.StringList("scriptInputs", "Script Inputs", node.Default([]string{allKeys})))
			r, err := newScriptRunner(c, id)
			r.inputKeys = inputs
			c.Inputs(append([]string{configKey(c.ID)}, inputs...)...)
			c.Always(fact.RunsScript)
			t, ok := lookupType(name)
			if !ok {
				c.Outcomes(configurationFailed)
				return nil, fmt.Errorf("nodeType: the type %.80q is not supported", name)
			}
			reads, outcomes := t.DefaultInputsAndOutcomes(c.ID)
			c.Inputs(reads...)
			c.Outcomes(append(outcomes, configurationFailed)...)
			declareWrappedChanges(c, t)
			// This node's script configures a node of type t only during the login. Reject the
			// types for which that is too late, because their scripts, child nodes or outcomes must
			// be known before the login starts.
			if t.IsStructural() || slices.ContainsFunc(t.Properties(), node.Property.IsInternal) || len(outcomes) == 0 {
				return nil, fmt.Errorf("nodeType: the type %s cannot be configured by a script", t.Name)
			}
			return &configProvider{r, t}, err
		},
	}
}

func describeConfigProvider() node.Help {
	return node.Help{
		Category: node.CategoryScripts,
		Purpose: "Runs a node of another type, with attributes that a script computes each time a login reaches the node. " +
			"It has the outcomes of that type, plus `CONFIGURATION_FAILED`.",
		Attributes: map[string]string{
			"script": "The script, which must set the variable `config` to an object with the attributes. " + scriptReferenceHelp,
			"nodeType": "The type name of the node to run. " +
				"Pages, inner journeys, Choice Collector and types that run a script are not allowed.",
			"nodeVersion":  node.NoEffect,
			"scriptInputs": scriptInputsHelp,
		},
		Outcomes: map[string]string{
			"CONFIGURATION_FAILED": "The script failed or returned invalid attributes. The reason is in shared state as `errorMessage`.",
		},
		Example: []string{
			"nodeType: SetStateNode",
			`script: 'config = {attributes: {plan: "free"}};'`,
			"then: {outcome: Next, CONFIGURATION_FAILED: failure}",
		},
	}
}

// configKey returns the state key that holds the script-computed configuration while a login is at
// the Configuration Provider node with the given ID.
func configKey(id tree.NodeID) string { return string(id) + ".config" }

// Process runs the configuration script when a login arrives at the node, and then delegates to the
// node built from that configuration. The configuration is reused until that node returns an
// outcome.
func (n *configProvider) Process(c *node.Context) (node.Action, error) {
	key := configKey(c.ID)
	if firstCall := c.Answers == nil && !c.Resumed; firstCall || !c.State.Has(key) {
		run, err := n.runScript(c, func(w *script.Input) { w.IsConfigProvider = true })
		switch {
		case err != nil:
			return nil, err
		case run.Err != nil:
			return n.failConfiguration(c, run.Err), nil
		}
		c.State.PutTransient(key, string(run.Result.Config))
	}
	built, err := n.buildNode(c.ID, c.State.GetString(key))
	if err != nil {
		return n.failConfiguration(c, err), nil
	}
	action, err := built.Process(c)
	if _, finished := action.(node.Goto); finished {
		c.State.Remove(key)
	}
	return action, err
}

// buildNode creates a node of the wrapped type from the attributes in configJSON.
func (n *configProvider) buildNode(id tree.NodeID, configJSON string) (node.Node, error) {
	raw := tree.Config{ID: id, Type: n.wrappedType.Name}
	if err := json.Unmarshal([]byte(configJSON), &raw.Attributes); err != nil {
		return nil, n.newScriptError("config must be an object")
	}
	built, err := n.wrappedType.Build(raw)
	return built.Node, err
}

// failConfiguration takes the outcome CONFIGURATION_FAILED and saves cause in shared state as the
// error message, as a failing inner journey does.
func (n *configProvider) failConfiguration(c *node.Context, cause error) node.Action {
	c.State.Remove(configKey(c.ID))
	c.State.PutShared(node.KeyErrorMessage, cause.Error())
	return node.Goto(configurationFailed)
}

// declareWrappedChanges declares the account changes that a node of type t makes by default. What that node proves
// depends on attributes that only the script knows.
func declareWrappedChanges(c *node.Config, t *node.Type) {
	declarations, _ := t.Declarations(tree.Config{ID: c.ID})
	for _, d := range declarations {
		if slices.ContainsFunc(d.Facts, func(f fact.Fact) bool {
			_, stores := f.(fact.Stores)
			return stores || f == fact.Changes || f == fact.TrustsExternal
		}) {
			c.On(d.Outcome, d.Facts...)
		}
	}
}
