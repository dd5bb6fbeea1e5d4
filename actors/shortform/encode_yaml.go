package shortform

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// maxInlineWidth is about the number of characters up to which a list or mapping stays on one line.
const maxInlineWidth = 80

// spaceMarker replaces a space at the end of a line of block text while marshalYAML writes it.
// The YAML library would otherwise write the whole text as one quoted line. The marker is a private
// use character, and newString quotes any text that contains it.
const spaceMarker = "\ue000"

var trailingSpace = regexp.MustCompile(`(?m) $`)

// marshalYAML returns the YAML document whose content is n.
func marshalYAML(n *yaml.Node) ([]byte, error) {
	originals := map[*yaml.Node]string{}
	markTrailingSpaces(n, originals)
	defer func() {
		for marked, value := range originals {
			marked.Value = value
		}
	}()
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := encoder.Encode(n); err != nil {
		return nil, err
	}
	if err := encoder.Close(); err != nil {
		return nil, err
	}
	return bytes.ReplaceAll(out.Bytes(), []byte(spaceMarker+"\n"), []byte(" \n")), nil
}

// EncodeSection returns a top-level key of a YAML file in the style of Encode. value is the result of decoding JSON.
func EncodeSection(key string, value any) ([]byte, error) {
	n := newValue(value)
	if n.Kind == yaml.MappingNode { // its entries get a line each
		n.Style = 0
	}
	return marshalYAML(newSortedMapping(map[string]*yaml.Node{key: n}))
}

// markTrailingSpaces puts spaceMarker into the block text below n, and records each original value.
func markTrailingSpaces(n *yaml.Node, originals map[*yaml.Node]string) {
	if n.Style&yaml.FlowStyle != 0 { // it cannot contain block text
		return
	}
	if n.Style&yaml.LiteralStyle != 0 && trailingSpace.MatchString(n.Value) {
		originals[n], n.Value = n.Value, trailingSpace.ReplaceAllString(n.Value, spaceMarker)
	}
	for _, child := range n.Content {
		markTrailingSpaces(child, originals)
	}
}

func newMapping() *yaml.Node { return &yaml.Node{Kind: yaml.MappingNode} }

func newList() *yaml.Node { return &yaml.Node{Kind: yaml.SequenceNode} }

func newSortedMapping(values map[string]*yaml.Node) *yaml.Node {
	mapping := newMapping()
	for _, key := range slices.Sorted(maps.Keys(values)) {
		addPair(mapping, key, values[key])
	}
	return mapping
}

// addPair appends a key and its value to mapping. The common outcomes true and false are not
// quoted, because keys are always read as strings.
func addPair(mapping *yaml.Node, key string, value *yaml.Node) {
	keyNode := newString(key)
	if strings.EqualFold(key, "true") || strings.EqualFold(key, "false") {
		keyNode.Tag = ""
	}
	mapping.Content = append(mapping.Content, keyNode, value)
}

// newString returns s on one line, quoted if it would otherwise be read as something else.
func newString(s string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
	if s == "<<" || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// newText returns s as block text if it has several lines, and if block text retains it exactly.
func newText(s string) *yaml.Node {
	if !strings.Contains(s, "\n") || strings.ContainsAny(s, spaceMarker+"\u0085\u2028\u2029") {
		return newString(s)
	}
	block := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Style: yaml.LiteralStyle, Value: s}
	if !isWrittenExactly(block) {
		return newString(s)
	}
	return block
}

// isWrittenExactly reports whether the string n has the same value after it is written and read again.
func isWrittenExactly(n *yaml.Node) bool {
	var decoded map[string]string
	data, err := marshalYAML(newSortedMapping(map[string]*yaml.Node{"text": n}))
	return err == nil && yaml.Unmarshal(data, &decoded) == nil && decoded["text"] == n.Value
}

// newValue converts a result of decodeJSON to YAML.
func newValue(value any) *yaml.Node {
	switch value := value.(type) {
	case nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}
	case string:
		return newText(value)
	case []any:
		list := newList()
		for _, item := range value {
			list.Content = append(list.Content, newValue(item))
		}
		return inlineIfShort(list)
	case map[string]any:
		values := make(map[string]*yaml.Node, len(value))
		for key, item := range value {
			values[key] = newValue(item)
		}
		return inlineIfShort(newSortedMapping(values))
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(value)} // a boolean or a number
}

// inlineIfShort puts the list or mapping n on one line if it fits, and returns n.
func inlineIfShort(n *yaml.Node) *yaml.Node {
	if n.Kind != yaml.ScalarNode && measureWidth(n) <= maxInlineWidth {
		n.Style = yaml.FlowStyle
	}
	return n
}

// measureWidth estimates the number of characters that n takes on one line. Block text never fits.
func measureWidth(n *yaml.Node) int {
	if n.Style == yaml.LiteralStyle {
		return maxInlineWidth + 1
	}
	width := utf8.RuneCountInString(n.Value)
	for _, child := range n.Content {
		width += measureWidth(child) + len(", ")
	}
	return width
}

// decodeJSON returns the value of raw, with numbers as json.Number so that they keep their digits.
// It returns nil if raw is empty.
func decodeJSON(raw []byte) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // package tree has validated the JSON
	return value
}

// isEmptyValue reports whether a result of decodeJSON is false, zero or empty.
func isEmptyValue(value any) bool {
	switch value := value.(type) {
	case []any:
		return len(value) == 0
	case map[string]any:
		return len(value) == 0
	}
	return value == false || value == "" || value == json.Number("0")
}
