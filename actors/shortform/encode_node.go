package shortform

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// encodeNode returns the type and the attributes of a node or of a page's child.
func (e journeyEncoder) encodeNode(id tree.NodeID, typeName string) (*yaml.Node, error) {
	_, isConfigured := e.Nodes[id]
	c := findConfig(e.Journey, id, typeName)
	d, isKnown := e.types.Describe(c)
	switch {
	case !isKnown:
		return nil, fmt.Errorf("the node type %q is not supported", typeName)
	case e.isDraft:
	case !isConfigured:
		return nil, errors.New("its configuration is missing")
	case len(d.Errors) > 0:
		return nil, errors.New(strings.Join(d.Errors, "; "))
	}
	out := newMapping()
	addPair(out, keyType, newString(c.Type))
	for _, name := range e.selectAttributes(c, d) {
		value, err := e.encodeAttribute(c, name)
		if err != nil {
			return nil, err
		}
		addPair(out, name, value)
	}
	return out, nil
}

// selectAttributes returns the names of the attributes to write, in the order of the type's schema.
// It omits attributes that have their default value, and those that the type ignores.
func (e journeyEncoder) selectAttributes(c tree.Config, d tree.Description) (names []string) {
	schema, _ := e.types.Schema(c.Type) // cannot fail: encodeNode has found the type
	others := maps.Clone(c.Attributes)  // such as the attributes of a Node Designer type
	for _, p := range schema {
		if raw, isSet := c.Attributes[p.Name]; isSet && !isRedundant(p, decodeJSON(raw)) {
			names = append(names, p.Name)
		}
		delete(others, p.Name)
	}
	for _, name := range d.UnknownAttributes {
		delete(others, name)
	}
	return append(names, slices.Sorted(maps.Keys(others))...)
}

// isRedundant reports whether omitting the attribute p has the same effect as setting it to value.
func isRedundant(p node.Property, value any) bool {
	switch {
	case p.Secret && p.Type != "object": // null retains a stored secret, and "" removes it
		return false
	case value == nil:
		return true
	case p.Name == "script":
		return value == "" || value == realm.Unset
	case p.Name == "emailTemplateName", p.Name == "useScript": // an import finds templates and scripts by these, without knowing defaults
		return false
	case p.Default == nil:
		return !p.Required && isEmptyValue(value) && (value != "" || p.Type == "string")
	}
	encodedDefault, err := json.Marshal(p.Default)
	return err == nil && reflect.DeepEqual(value, decodeJSON(encodedDefault))
}

// encodeAttribute returns the value of one attribute of the node c.
func (e journeyEncoder) encodeAttribute(c tree.Config, name string) (*yaml.Node, error) {
	switch {
	case name == keyType, name == keyThen:
		return nil, fmt.Errorf("the name of its attribute %q is reserved in YAML", name)
	case name == "nodes" && c.Type == tree.PageType:
		return e.encodePageChildren(c)
	case name == "script":
		return e.encodeScript(c)
	}
	return newValue(decodeJSON(c.Attributes[name])), nil
}

// encodePageChildren returns the list of a page's nodes. A node without attributes is only a type
// name.
func (e journeyEncoder) encodePageChildren(page tree.Config) (*yaml.Node, error) {
	children, err := tree.Children(page)
	if err != nil {
		return nil, err
	}
	list := newList()
	for i, child := range children {
		if tree.BaseType(child.Type) == tree.PageType {
			return nil, errors.New("a page cannot contain another page")
		}
		n, err := e.encodeNode(child.ID, child.Type)
		if err != nil {
			return nil, fmt.Errorf("node %d of the page: %w", i+1, err)
		}
		if len(n.Content) == 2 && len(FrodoAttributes(tree.BaseType(child.Type))) == 0 { // only a mapping gets the attributes that frodo needs
			n = n.Content[1]
		}
		list.Content = append(list.Content, inlineIfShort(n))
	}
	return inlineIfShort(list), nil
}

// encodeScript returns the source code of the script of the node c, with the script's settings if
// they differ from the default. It returns only the ID of a script that is not part of the journey.
func (e journeyEncoder) encodeScript(c tree.Config) (*yaml.Node, error) {
	id := c.ScriptID()
	s, exists := e.Scripts[id]
	switch {
	case !tree.IsScriptID(id) || tree.IsDesignerType(c.Type):
		return nil, errors.New(`its attribute "script" does not refer to a script by ID`)
	case !exists:
		return newString(id), nil
	case !e.isDraft && (s.Text == "" || strings.HasPrefix(s.Text, "file://")):
		return nil, errors.New("its script is empty or starts with file://")
	}
	source, settings := newText(normalizeLineEndings(s.Text)), listScriptSettings(s)
	out, defaults := newMapping(), defaultScriptSettings(c.Type)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if settings[name] != defaults[name] {
			addPair(out, name, newString(settings[name]))
		}
	}
	if len(out.Content) == 0 && !tree.IsScriptID(s.Text) {
		return source, nil
	}
	addPair(out, "script", source)
	return out, nil
}

// listScriptSettings returns the attributes of s that affect how it runs.
func listScriptSettings(s tree.Script) map[string]string {
	context, _ := amjson.String(s.Attributes["context"])
	version, _ := decodeJSON(s.Attributes["evaluatorVersion"]).(string)
	return map[string]string{"context": context, "language": s.Language, "evaluatorVersion": cmp.Or(version, "1.0")}
}

// normalizeLineEndings replaces CRLF and CR with LF. JavaScript treats all three alike, even in template literals.
func normalizeLineEndings(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
}
