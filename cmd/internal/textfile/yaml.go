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

// Bounds on a YAML text, in which aliases stand for what they name.
const (
	maxNodes = 1 << 20
	maxDepth = 50 // less than JSON may have that is made of it
)

// A YAMLError says what is wrong with a YAML text, and where. Line is 0 when it is the whole.
type YAMLError struct {
	Line int
	Text string
}

func (e *YAMLError) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

// Fault is a *YAMLError about a value.
func Fault(at *yaml.Node, format string, args ...any) error {
	return &YAMLError{at.Line, fmt.Sprintf(format, args...)}
}

// Faults takes apart what errors.Join has made of several errors of this package.
func Faults(err error) []*YAMLError {
	if joined, ok := err.(interface{ Unwrap() []error }); ok { //nolint:errorlint // those below it are looked at
		var all []*YAMLError
		for _, one := range joined.Unwrap() {
			all = append(all, Faults(one)...)
		}
		return all
	}
	if one, ok := errors.AsType[*YAMLError](err); ok {
		return []*YAMLError{one}
	}
	return nil
}

// YAML reads the one document of a YAML text, which JSON is as well. It returns nil where
// there are comments alone. In place of aliases stands what they name. Every error is a *YAMLError.
func YAML(text []byte) (*yaml.Node, error) {
	var document yaml.Node
	from := yaml.NewDecoder(bytes.NewReader(text))
	if err := from.Decode(&document); errors.Is(err, io.EOF) {
		return nil, nil //nolint:nilnil // there is none
	} else if err != nil {
		return nil, syntaxError(err)
	}
	if err := from.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return nil, &YAMLError{Text: "the file contains more than one YAML document: remove the --- separator"}
	}
	left := maxNodes
	return document.Content[0], resolve(document.Content[0], 0, &left)
}

// syntaxError is an error of the library with its line apart.
func syntaxError(err error) *YAMLError {
	text := strings.TrimPrefix(err.Error(), "yaml: ")
	line := 0
	if found := regexp.MustCompile(`^line (\d+): `).FindStringSubmatch(text); found != nil {
		line, _ = strconv.Atoi(found[1]) // digits
		text = strings.TrimPrefix(text, found[0])
	}
	if strings.HasPrefix(text, "found character that cannot start any token") {
		text = "a tab or another character is not allowed here: indent YAML with spaces"
	}
	if strings.HasPrefix(text, "did not find expected ',' or") {
		text += ": inside braces and brackets, quote any string that contains a comma or a question mark"
	}
	return &YAMLError{line, text}
}

// resolve puts in the place of aliases what they name.
func resolve(n *yaml.Node, depth int, left *int) error {
	if *left--; *left < 0 {
		return Fault(n, "the file has more than %d values after expanding its aliases: split it", maxNodes)
	}
	if depth > maxDepth {
		return Fault(n, "nesting is deeper than %d levels, or an alias refers to itself: simplify the structure", maxDepth)
	}
	for i, one := range n.Content {
		if one.Kind == yaml.AliasNode {
			one = one.Alias
			n.Content[i] = one
		}
		if err := resolve(one, depth+1, left); err != nil {
			return err
		}
	}
	return nil
}

// Pair is one member of a mapping.
type Pair struct{ Key, Value *yaml.Node }

// Name is the key as it is written: true and no are words.
func (p Pair) Name() string { return p.Key.Value }

// Pairs are the members of a mapping in their order, each once. Faults has those that are there
// again.
func Pairs(n *yaml.Node) ([]Pair, error) {
	if n.Kind != yaml.MappingNode {
		return nil, Fault(n, "expected a mapping (key: value), not %s", Shape(n))
	}
	all, lines := make([]Pair, 0, len(n.Content)/2), map[string]int{}
	var faults []error
	for i := 0; i+1 < len(n.Content); i += 2 {
		p := Pair{n.Content[i], n.Content[i+1]}
		switch line, twice := lines[p.Name()]; {
		case p.Key.Kind != yaml.ScalarNode:
			faults = append(faults, Fault(p.Key, "a key must be a string, not %s", Shape(p.Key)))
		case twice:
			faults = append(faults, Fault(p.Key, "mapping key %q already defined at line %d", p.Name(), line))
		default:
			lines[p.Name()] = p.Key.Line
			all = append(all, p)
		}
	}
	return all, errors.Join(faults...)
}

// Members reads a mapping: each value into what fields has under its key.
func Members(n *yaml.Node, fields map[string]any) error {
	all, err := Pairs(n)
	if err != nil {
		return err
	}
	for _, p := range all {
		target, known := fields[p.Name()]
		if !known {
			return Unknown(p, fields)
		}
		if err := p.Read(target); err != nil {
			return err
		}
	}
	return nil
}

// Unknown is the error about a member that is not among those that there are.
func Unknown[V any](p Pair, known map[string]V) error {
	hint := Nearest(p.Name(), known)
	if hint == "" {
		hint = "; valid keys are " + strings.Join(slices.Sorted(maps.Keys(known)), ", ")
	}
	return Fault(p.Key, "unknown key %q%s", p.Name(), hint)
}

// Read reads the value into what target points at.
func (p Pair) Read(target any) error {
	err := p.Value.Decode(target)
	if _, said := errors.AsType[*YAMLError](err); err == nil || said {
		return err
	}
	return Fault(p.Value, "%s cannot be %s", p.Name(), Shape(p.Value))
}

// Shape names what a node is.
func Shape(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "a mapping"
	case yaml.SequenceNode:
		return "a list"
	case yaml.DocumentNode, yaml.AliasNode, yaml.ScalarNode:
	}
	return strconv.Quote(n.Value)
}

// Texts is one text or several, as they are written: 0123 stays what it is.
type Texts []string

// UnmarshalYAML reads one value or a list of them.
func (t *Texts) UnmarshalYAML(n *yaml.Node) error {
	list := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		list = n.Content
	}
	for _, one := range list {
		if one.Kind != yaml.ScalarNode {
			return Fault(one, "expected a string, not %s", Shape(one))
		}
		*t = append(*t, one.Value)
	}
	return nil
}

// Plain is a value as encoding/json has it. Dates are texts, and numbers stay as they are written.
func Plain(n *yaml.Node) (any, error) {
	switch n.Kind {
	case yaml.MappingNode:
		all, err := Pairs(n)
		object := make(map[string]any, len(all))
		for _, p := range all {
			if err == nil {
				object[p.Name()], err = Plain(p.Value)
			}
		}
		return object, err
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, one := range n.Content {
			var err error
			if list[i], err = Plain(one); err != nil {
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
			return nil, Fault(n, "%s is an ambiguous number: remove the leading zero, or quote it if it is a string", n.Value)
		}
		return json.Number(strconv.FormatFloat(number, 'f', -1, 64)), nil
	}
	return n.Value, nil
}
