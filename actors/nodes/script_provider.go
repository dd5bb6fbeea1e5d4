package nodes

import (
	"encoding/json"
	"fmt"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// configProvider is a node of another type, whose configuration a script computes each time
// that a journey comes here.
type configProvider struct {
	running

	typ *node.Type
}

const configurationFailed tree.Outcome = "CONFIGURATION_FAILED"

func configProviderType(find func(name string) (*node.Type, bool)) node.Type {
	return node.Type{
		Name:     "ConfigProviderNode",
		Title:    "Configuration Provider",
		Help:     describeConfigProvider(),
		Suspends: true,
		New: func(c *node.Config) (node.Node, error) {
			id := c.String("script", "Script")
			name := c.String("nodeType", "Node Type", node.Required)
			c.String("nodeVersion", "Node Version")
			inputs := named(c.StringList("scriptInputs", "Script Inputs", node.Default([]string{all})))
			r, err := runningOf(c, id)
			r.inputs = inputs
			c.Inputs(append([]string{configKey(c.ID)}, inputs...)...)
			t, ok := find(name)
			if !ok {
				c.Outcomes(configurationFailed)
				return nil, fmt.Errorf("nodeType: the type %.80q is not supported", name)
			}
			reads, outcomes := t.DefaultInputsAndOutcomes(c.ID)
			c.Inputs(reads...)
			c.Outcomes(append(outcomes, configurationFailed)...)
			// What such types run, or lead to, is known before a journey begins.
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
			"Configuration Provider has the outcomes of the node type that it runs, plus `CONFIGURATION_FAILED`.",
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

// configKey is the state key of the configuration, while a journey is at the node.
func configKey(id tree.NodeID) string { return string(id) + ".config" }

// Process is described at node.Node.
func (n *configProvider) Process(c *node.Context) (node.Action, error) {
	key := configKey(c.ID)
	if arrives := c.Answers == nil && !c.Resumed; arrives || !c.State.Has(key) {
		ran, err := n.run(c, func(w *script.World) { w.Configures = true })
		switch {
		case err != nil:
			return nil, err
		case ran.Fault != nil:
			return n.failed(c, ran.Fault), nil
		}
		c.State.PutTransient(key, string(ran.Result.Config))
	}
	made, err := n.configured(c.ID, c.State.GetString(key))
	if err != nil {
		return n.failed(c, err), nil
	}
	action, err := made.Process(c)
	if _, leaves := action.(node.Goto); leaves {
		c.State.Remove(key)
	}
	return action, err
}

// configured is the node that a configuration makes.
func (n *configProvider) configured(id tree.NodeID, config string) (node.Node, error) {
	raw := tree.Config{ID: id, Type: n.typ.Name}
	if err := json.Unmarshal([]byte(config), &raw.Attributes); err != nil {
		return nil, n.fault("config must be an object")
	}
	made, err := n.typ.Build(raw)
	return made.Node, err
}

// failed leaves the reason in the state, as an inner tree does that fails.
func (n *configProvider) failed(c *node.Context, why error) node.Action {
	c.State.Remove(configKey(c.ID))
	c.State.PutShared(node.KeyErrorMessage, why.Error())
	return node.Goto(configurationFailed)
}
