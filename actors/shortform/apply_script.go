package shortform

import (
	"encoding/json"
	"maps"
	"reflect"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/tree"
	"sojourn/internal/textfile"
)

// applyScript applies the value n of the attribute "script" of the node c. It returns the attribute as JSON, or
// nil if the node keeps its script, whose content may still change.
func (a *applier) applyScript(c tree.Config, typeName string, n *yaml.Node, vertexName string) json.RawMessage {
	id := c.ScriptID()
	switch {
	case tree.IsDesignerType(typeName):
		a.edited.addError(textfile.NodeErrorf(n, "a Node Designer type has its own script: remove this attribute"))
		return nil
	case tree.IsScriptID(n.Value) && n.Value == id:
		return nil
	case tree.IsScriptID(n.Value):
		return a.edited.marshal(n, n.Value)
	}
	old, exists := a.journey.Scripts[id]
	if !exists {
		id = string(a.newID())
		// Script names are unique in a realm, which may still have the script of an earlier node of this name.
		blank := tree.Script{ID: id, Name: strings.Join([]string{a.journey.Tree.Name, vertexName, id[:8]}, " - ")}
		setEntry(&a.result.Scripts, id, a.editScript(blank, typeName, n))
		return a.edited.marshal(n, id)
	}
	s := a.editScript(old, typeName, n)
	line, isEdited := a.scriptEdits[id]
	switch {
	case reflect.DeepEqual(s, old):
	case !isEdited:
		a.result.Scripts[id], a.scriptEdits[id] = s, n.Line
	case !reflect.DeepEqual(s, a.result.Scripts[id]):
		a.edited.addError(textfile.NodeErrorf(n, "this node shares the script %q with the node at line %d, which changes it differently: change the script in only one place", old.Name, line))
	}
	return nil
}

// editScript returns s with the source code and the settings that the value n of a "script" attribute specifies.
func (a *applier) editScript(s tree.Script, typeName string, n *yaml.Node) tree.Script {
	source, written := a.edited.splitScript(n)
	if text := normalizeLineEndings(source.Value); text != normalizeLineEndings(s.Text) {
		if strings.HasPrefix(strings.ToLower(text), "file://") {
			a.edited.addError(textfile.NodeErrorf(source, "a draft cannot refer to a file: paste the script's source code here, or edit the file and run \"sojourn journeys import\""))
		}
		s.Text = restoreLineEndings(text, s.Text)
	}
	settings := map[string]any{}
	for name, value := range defaultScriptSettings(typeName) {
		settings[name] = value
	}
	for _, p := range written {
		settings[p.Name()] = readScriptSetting(p)
	}
	s.Attributes = maps.Clone(s.Attributes)
	for name, value := range settings {
		text, _ := value.(string)
		switch {
		case hasScriptSetting(s, name, value):
		case name == "name":
			s.Name = text
		case name == "language":
			s.Language = text
		default:
			setEntry(&s.Attributes, name, a.edited.marshal(n, value))
		}
	}
	return s
}

// readScriptSetting returns the value of a script's setting. A version such as 2.0 is a string even without quotes.
func readScriptSetting(p textfile.Pair) any {
	if _, isText := defaultScriptSettings("")[p.Name()]; isText || p.Name() == "name" {
		return p.Value.Value
	}
	return toValue(p.Value)
}

// hasScriptSetting reports whether setting the named attribute of s to value would change nothing. Metadata, such
// as _id, cannot be changed.
func hasScriptSetting(s tree.Script, name string, value any) bool {
	settings := listScriptSettings(s)
	settings["name"] = s.Name
	if text, isText := settings[name]; isText {
		return value == text
	}
	return strings.HasPrefix(name, "_") || reflect.DeepEqual(value, decodeJSON(s.Attributes[name]))
}

var lineWithEnding = regexp.MustCompile(`[^\r\n]*(\r\n|\r|\n)|[^\r\n]+`)

// restoreLineEndings returns text, whose lines end in LF, with the line endings of its earlier version. The lines
// before and after the change keep theirs, and those in between get the ending of the first line.
func restoreLineEndings(text, earlier string) string {
	if !strings.Contains(earlier, "\r") {
		return text
	}
	old, lines := lineWithEnding.FindAllString(earlier, -1), lineWithEnding.FindAllString(text, -1)
	start, end := 0, len(lines)
	for ; start < min(len(old), end) && lines[start] == normalizeLineEndings(old[start]); start++ {
		lines[start] = old[start]
	}
	for i := len(old) - 1; i >= start && end > start && lines[end-1] == normalizeLineEndings(old[i]); i, end = i-1, end-1 {
		lines[end-1] = old[i]
	}
	ending := old[0][len(strings.TrimRight(old[0], "\r\n")):]
	for i := start; i < end; i++ {
		lines[i] = strings.Replace(lines[i], "\n", ending, 1)
	}
	if restored := strings.Join(lines, ""); normalizeLineEndings(restored) == text {
		return restored
	}
	return text // a CR before an empty line's LF would merge the two lines
}
