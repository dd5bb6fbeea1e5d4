package tree

import (
	"encoding/json"
	"maps"

	"sojourn/internal/amjson"
)

// ScriptID returns the node's attribute "script", or "" if that is missing or not a string. The value
// may also be a marker such as realm.Unset, which IsScriptID rejects.
func (c Config) ScriptID() string {
	var id string
	if raw := c.Attributes["script"]; raw == nil || json.Unmarshal(raw, &id) != nil {
		return ""
	}
	return id
}

// ScriptKey returns the key in Journey.AllScripts of the script that the node runs: a script ID, or
// the type name for a Node Designer type. It returns "" if the node runs no script.
func (c Config) ScriptKey() string {
	if IsDesignerType(c.Type) {
		return c.Type
	}
	id := c.ScriptID()
	if !IsScriptID(id) {
		return ""
	}
	if uses, err := amjson.String(c.Attributes["useScript"]); err == nil && uses == "false" { // a Device Match node can name a script without running it
		return ""
	}
	return id
}

// AllScripts returns the journey's scripts by ID, plus the scripts of its Node Designer types by
// type name.
func (j Journey) AllScripts() map[string]Script {
	scripts := maps.Clone(j.Scripts)
	if scripts == nil {
		scripts = map[string]Script{}
	}
	for _, c := range j.Nodes {
		if s, ok := c.designerScript(); ok {
			scripts[s.ID] = s
		}
	}
	return scripts
}

// designerScript returns the script that implements the node's type, if that is a custom type from
// PingAM's Node Designer. It runs as a next-generation script (evaluator version 2.0).
func (c Config) designerScript() (Script, bool) {
	definition, ok := c.Attributes[TypeDefinitionAttribute]
	if !ok {
		return Script{}, false
	}
	s, err := decodeScript(definition)
	if err != nil {
		return s, false // validation of the node reports the error
	}
	if s.Name, err = optionalString(s.Attributes["displayName"]); err != nil || s.Name == "" {
		s.Name = c.Type
	}
	s.ID = c.Type
	s.Attributes = map[string]json.RawMessage{"context": json.RawMessage(`"NODE_DESIGNER"`), "evaluatorVersion": json.RawMessage(`"2.0"`)}
	return s, true
}
