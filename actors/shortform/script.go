package shortform

import (
	"encoding/json"
	"strconv"

	"sojourn/actors/tree"
)

// NewScript returns a script for a node of the named type, with the settings that it would have in a YAML file.
func NewScript(id, name, typeName, text string) tree.Script {
	settings := defaultScriptSettings(typeName)
	s := tree.Script{ID: id, Name: name, Language: settings["language"], Text: text, Attributes: map[string]json.RawMessage{}}
	delete(settings, "language")
	for attribute, value := range settings {
		s.Attributes[attribute] = json.RawMessage(strconv.Quote(value))
	}
	return s
}
