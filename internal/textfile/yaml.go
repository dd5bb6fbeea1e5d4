package textfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// These limits apply to a YAML document after its aliases are expanded, and protect against
// "billion laughs" input.
const (
	maxNodes = 1 << 20
	maxDepth = 50 // below the nesting limit of the JSON that the document is converted to
)

// YAMLError is an error in a YAML document. Line is 0 if the error concerns the whole document.
type YAMLError struct {
	Line    int
	Message string
}

func (e *YAMLError) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Message)
}

// NodeErrorf returns a *YAMLError with a formatted message and the line number of n.
func NodeErrorf(n *yaml.Node, format string, args ...any) error {
	return &YAMLError{n.Line, fmt.Sprintf(format, args...)}
}

// SplitErrors returns every *YAMLError in err, which may combine several errors with errors.Join.
// Errors of other types are dropped.
func SplitErrors(err error) []*YAMLError {
	if joined, ok := err.(interface{ Unwrap() []error }); ok { //nolint:errorlint // the wrapped errors are examined recursively
		var errs []*YAMLError
		for _, e := range joined.Unwrap() {
			errs = append(errs, SplitErrors(e)...)
		}
		return errs
	}
	if e, ok := errors.AsType[*YAMLError](err); ok {
		return []*YAMLError{e}
	}
	return nil
}

// ParseYAML parses a single YAML (or JSON) document and expands its aliases. It returns nil if data
// is empty or contains only comments. Every error is a *YAMLError.
func ParseYAML(data []byte) (*yaml.Node, error) {
	var document yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
		return nil, nil //nolint:nilnil // an empty document is not an error
	} else if err != nil {
		return nil, newSyntaxError(err)
	}
	if err := decoder.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, &YAMLError{Message: "the file contains more than one YAML document: remove the --- separator"}
	}
	nodesLeft := maxNodes
	return document.Content[0], resolveAliases(document.Content[0], 0, &nodesLeft)
}

// newSyntaxError converts an error of the YAML library to a YAMLError. It extracts the line number
// from the message, and adds advice for common mistakes.
func newSyntaxError(err error) *YAMLError {
	msg := strings.TrimPrefix(err.Error(), "yaml: ")
	line := 0
	if match := regexp.MustCompile(`^line (\d+): `).FindStringSubmatch(msg); match != nil {
		line, _ = strconv.Atoi(match[1]) // the pattern matches only digits
		msg = strings.TrimPrefix(msg, match[0])
	}
	if strings.HasPrefix(msg, "found character that cannot start any token") {
		msg = "a tab or another character is not allowed here: indent YAML with spaces"
	}
	if strings.HasPrefix(msg, "did not find expected ',' or") {
		msg += ": inside braces and brackets, quote any string that contains a comma or a question mark"
	}
	return &YAMLError{line, msg}
}

// resolveAliases recursively replaces the aliases below n with the nodes that they refer to. It
// fails if the depth exceeds maxDepth or if the node budget nodesLeft is used up.
func resolveAliases(n *yaml.Node, depth int, nodesLeft *int) error {
	if *nodesLeft--; *nodesLeft < 0 {
		return NodeErrorf(n, "the file has more than %d values after expanding its aliases: split it", maxNodes)
	}
	if depth > maxDepth {
		return NodeErrorf(n, "nesting is deeper than %d levels, or an alias refers to itself: simplify the structure", maxDepth)
	}
	for i, child := range n.Content {
		if child.Kind == yaml.AliasNode {
			child = child.Alias
			n.Content[i] = child
		}
		if err := resolveAliases(child, depth+1, nodesLeft); err != nil {
			return err
		}
	}
	return nil
}

// Pair is one key and its value in a YAML mapping.
type Pair struct{ Key, Value *yaml.Node }

// Name returns the key as written in the file, so keys such as true and no remain strings.
func (p Pair) Name() string { return p.Key.Value }

// MappingPairs returns the key-value pairs of the mapping n in file order. Duplicate and non-scalar
// keys are skipped and reported in the error, which SplitErrors can split.
func MappingPairs(n *yaml.Node) ([]Pair, error) {
	if n.Kind != yaml.MappingNode {
		return nil, NodeErrorf(n, "expected a mapping (key: value), not %s", DescribeNode(n))
	}
	pairs, lines := make([]Pair, 0, len(n.Content)/2), map[string]int{}
	var errs []error
	for i := 0; i+1 < len(n.Content); i += 2 {
		p := Pair{n.Content[i], n.Content[i+1]}
		switch line, duplicate := lines[p.Name()]; {
		case p.Key.Kind != yaml.ScalarNode:
			errs = append(errs, NodeErrorf(p.Key, "a key must be a string, not %s", DescribeNode(p.Key)))
		case duplicate:
			errs = append(errs, NodeErrorf(p.Key, "mapping key %q already defined at line %d", p.Name(), line))
		default:
			lines[p.Name()] = p.Key.Line
			pairs = append(pairs, p)
		}
	}
	return pairs, errors.Join(errs...)
}

// DecodeFields decodes each value of the mapping n into the pointer that fields has for its key. A
// key that is not in fields is an error.
func DecodeFields(n *yaml.Node, fields map[string]any) error {
	pairs, err := MappingPairs(n)
	if err != nil {
		return err
	}
	for _, p := range pairs {
		target, known := fields[p.Name()]
		if !known {
			return UnknownKeyError(p, fields)
		}
		if err := p.Decode(target); err != nil {
			return err
		}
	}
	return nil
}

// UnknownKeyError returns the error for a pair whose key is not in known. The message suggests the
// closest valid key, or lists all valid keys.
func UnknownKeyError[V any](p Pair, known map[string]V) error {
	hint := DidYouMean(p.Name(), known)
	if hint == "" {
		hint = "; valid keys are " + strings.Join(slices.Sorted(maps.Keys(known)), ", ")
	}
	return NodeErrorf(p.Key, "unknown key %q%s", p.Name(), hint)
}

// Decode decodes the pair's value into the pointer target. Every error is a *YAMLError.
func (p Pair) Decode(target any) error {
	err := p.Value.Decode(target)
	if _, isYAMLError := errors.AsType[*YAMLError](err); err == nil || isYAMLError {
		return err
	}
	return NodeErrorf(p.Value, "%s cannot be %s", p.Name(), DescribeNode(p.Value))
}

// DescribeNode describes n for an error message: "a mapping", "a list", or the quoted scalar value.
func DescribeNode(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	case yaml.DocumentNode, yaml.AliasNode, yaml.ScalarNode:
	}
	return strconv.Quote(n.Value)
}

// StringList is a YAML value that is either one scalar or a list of scalars. Each scalar is kept as
// written, so 0123 is not converted to a number.
type StringList []string

// UnmarshalYAML accepts a single scalar or a list of scalars.
func (l *StringList) UnmarshalYAML(n *yaml.Node) error {
	list := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		list = n.Content
	}
	for _, item := range list {
		if item.Kind != yaml.ScalarNode {
			return NodeErrorf(item, "expected a string, not %s", DescribeNode(item))
		}
		*l = append(*l, item.Value)
	}
	return nil
}

// ToJSONValue converts a YAML node to the maps, slices and scalars that encoding/json uses. Dates
// become strings, and numbers become json.Number so that they keep their digits.
func ToJSONValue(n *yaml.Node) (any, error) {
	switch n.Kind {
	case yaml.MappingNode:
		pairs, err := MappingPairs(n)
		object := make(map[string]any, len(pairs))
		for _, p := range pairs {
			if err == nil {
				object[p.Name()], err = ToJSONValue(p.Value)
			}
		}
		return object, err
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, item := range n.Content {
			var err error
			if list[i], err = ToJSONValue(item); err != nil {
				return nil, err
			}
		}
		return list, nil
	case yaml.DocumentNode, yaml.AliasNode, yaml.ScalarNode:
	}
	switch n.ShortTag() {
	case "!!null":
		return nil, nil
	case "!!bool":
		return strings.EqualFold(n.Value, "true"), nil
	case "!!int", "!!float":
		if json.Valid([]byte(n.Value)) {
			return json.Number(n.Value), nil
		}
		var number float64
		if err := n.Decode(&number); err != nil || math.IsInf(number, 0) || math.IsNaN(number) || regexp.MustCompile(`^[-+]?0\d`).MatchString(n.Value) {
			return nil, NodeErrorf(n, "%s is an ambiguous number: remove the leading zero, or quote it if it is a string", n.Value)
		}
		return json.Number(strconv.FormatFloat(number, 'f', -1, 64)), nil
	}
	return n.Value, nil
}

// FollowsBlankLine reports whether there is a blank line above n and its comment. lines holds the text from
// which n was parsed.
func FollowsBlankLine(n *yaml.Node, lines []string) bool {
	above := n.Line - 2
	if n.HeadComment != "" {
		above -= strings.Count(n.HeadComment, "\n") + 1
	}
	return above >= 0 && above < len(lines) && strings.TrimSpace(lines[above]) == ""
}
