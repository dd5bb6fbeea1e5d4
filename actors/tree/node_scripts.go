package tree

import (
	"encoding/json"
	"maps"

	"sojourn/internal/amjson"
)

// Runs is what a node runs, as Journey.Runnable names it: the id of a script, or its own type if that was
// made with the Node Designer. It is empty for most.
func (c Config) Runs() string {
	if IsDesigned(c.Type) {
		return c.Type
	}
	var id string
	if json.Unmarshal(c.Attributes["script"], &id) != nil || !IsScriptID(id) {
		return ""
	}
	if uses, err := amjson.String(c.Attributes["useScript"]); err == nil && uses == "false" { // Device Match names one that it need not run
		return ""
	}
	return id
}

// Runnable are the scripts that came with a journey: its own, and those of types that were made with the
// Node Designer.
func (j Journey) Runnable() map[string]Script {
	all := maps.Clone(j.Scripts)
	if all == nil {
		all = map[string]Script{}
	}
	for _, c := range j.Nodes {
		if s, ok := c.designed(); ok {
			all[s.ID] = s
		}
	}
	return all
}

// designed is the script of a type that was made with the Node Designer. It runs as one of the newer
// generation.
func (c Config) designed() (Script, bool) {
	definition, ok := c.Attributes[Design]
	if !ok {
		return Script{}, false
	}
	s, err := decodeScript(definition)
	if err != nil {
		return s, false // who judges the node says so
	}
	if s.Name, err = optional(s.Attributes["displayName"]); err != nil || s.Name == "" {
		s.Name = c.Type
	}
	s.ID = c.Type
	s.Attributes = map[string]json.RawMessage{"context": json.RawMessage(`"NODE_DESIGNER"`), "evaluatorVersion": json.RawMessage(`"2.0"`)}
	return s, true
}
