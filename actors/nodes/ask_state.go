package nodes

import (
	"encoding/json"
	"fmt"
	"maps"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/internal/redact"
)

// stateMetadata is the node that returns selected shared state values to the client. It never
// returns an outcome, so it must be placed inside a Page node, where it does not block the page
// from completing.
type stateMetadata struct{ attributes []string }

// stateMetadataType returns the State Metadata node type, which sends selected values from the
// login's shared state to the client.
func stateMetadataType() node.Type {
	return node.Type{
		Name:  "MetadataNode",
		Title: "State Metadata",
		Help:  describeStateMetadata(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			n := stateMetadata{c.StringList("attributes", "Attributes")}
			c.Inputs(n.attributes...)
			return n, nil
		},
	}
}

func describeStateMetadata() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose: "Returns values from shared state to the client in a `MetadataCallback`. " +
			"Place it inside a Page Node, before the page's last node. " +
			"Outside a page, the login never gets past it.",
		Attributes: map[string]string{
			"attributes": "The shared state keys to return.",
		},
	}
}

// Process sends the configured shared state values to the client in a MetadataCallback. It never
// takes an outcome, so the node must be placed inside a Page node.
func (n stateMetadata) Process(c *node.Context) (node.Action, error) {
	data := map[string]any{}
	for _, key := range n.attributes {
		if value, ok := c.State.Shared[key]; ok {
			data[key] = value
		}
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewMetadata(data)}}, nil
}

// debugNode is the node that shows the login state to the journey's developer in a browser popup,
// and then continues automatically. Transient and secure values, which include passwords and
// one-time codes, are redacted.
type debugNode struct{ popup bool }

// debugType returns the Debug node type, which shows the login's state in a browser popup, to help
// debug a journey.
func debugType() node.Type {
	return node.Type{
		Name:  "DebugNode",
		Title: "Debug Node",
		Help:  describeDebug(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs("*")
			return debugNode{c.Bool("popupEnabled", "Popup Enabled", node.Default(true))}, nil
		},
	}
}

func describeDebug() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose: "Shows the login's state in a browser popup, to help you debug a journey. " +
			"Secret values, such as passwords, are hidden. " +
			"Every user who reaches the node sees the shared state, so remove it before production use.",
		Attributes: map[string]string{
			"popupEnabled": "Opens the popup. If false, the node continues without showing the state.",
		},
	}
}

// debugScript defines the JavaScript functions that the Debug node's second script callback calls.
const debugScript = `window.debugNode = {
  show: function (state) {
    var popup = window.open("", "debugNode", "width=640,height=640,scrollbars=yes");
    if (!popup) { return; }
    var entry = popup.document.createElement("pre");
    entry.textContent = state;
    popup.document.body.appendChild(entry);
  },
  next: function () {
    var button = document.getElementById("loginButton_0");
    if (button) { button.click(); }
  }
};`

// Process sends JavaScript that submits the page automatically, and continues on that submission.
// If the popup is enabled, the script first shows the login's state, with secrets redacted.
func (n debugNode) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return node.Goto(node.Next), nil
	}
	script := "window.debugNode.next();"
	if n.popup {
		stateLiteral, err := stateAsJSString(c)
		if err != nil {
			return nil, err
		}
		script = "window.debugNode.show(" + stateLiteral + ");\n" + script
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTextOutput(callback.Script, debugScript),
		callback.NewTextOutput(callback.Script, script),
		callback.NewTextOutput(callback.Information, "Debug Step"),
	}}, nil
}

// stateAsJSString returns the login state, with secret values redacted, as a JavaScript string
// literal. The state is JSON-encoded twice, so no character in it can terminate the string or the
// script element.
func stateAsJSString(c *node.Context) (string, error) {
	state := make(node.Values, len(c.State.Shared)+len(c.State.Transient)+len(c.State.Secure)+1)
	maps.Copy(state, c.State.Shared)
	for _, scope := range []node.Values{c.State.Secure, c.State.Transient} {
		for key := range scope {
			state[key] = redact.Mark
		}
	}
	if c.Ending.UniversalID != "" {
		state[node.KeyUniversalID] = c.Ending.UniversalID
	}
	stateJSON, err := json.MarshalIndent(state, "", "  ")
	if err != nil {
		return "", fmt.Errorf("show the state: %w", err)
	}
	quoted, err := json.Marshal(string(stateJSON))
	if err != nil {
		return "", fmt.Errorf("show the state: %w", err)
	}
	return string(quoted), nil
}
