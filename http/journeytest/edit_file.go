package journeytest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/internal/textfile"
)

// blankLine is the head comment that the YAML encoder writes as an empty line.
const blankLine = "\n"

// SetJourneysFile returns a valid test file with its key "journeys" set to path. Comments are retained.
func SetJourneysFile(text, path string) (string, error) {
	f, err := ParseFile([]byte(text))
	if err != nil || slices.Equal(f.Journeys, []string{path}) {
		return text, err
	}
	return editFile(text, func(root *yaml.Node) error {
		value := findOrAddValue(root, "journeys")
		value.Kind, value.Content = yaml.ScalarNode, nil
		value.Tag, value.Value, value.Style = "!!str", path, 0
		return nil
	})
}

// editFile calls edit with the top-level mapping of a test file, and returns the changed file. It
// retains comments, anchors, and the empty lines before top-level keys and cases.
func editFile(text string, edit func(root *yaml.Node) error) (string, error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return "", err
	}
	root := document.Content[0]
	root.Style = 0
	retainBlankLines(root, strings.Split(text, "\n"))
	if err := edit(root); err != nil {
		return "", err
	}
	var encoded, out strings.Builder
	encoder := yaml.NewEncoder(&encoded)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(&document), encoder.Close()); err != nil {
		return "", err
	}
	for line := range strings.Lines(encoded.String()) {
		if strings.Trim(line, " ") == "\n" { // the encoder indents blankLine
			line = "\n"
		}
		out.WriteString(line)
	}
	return out.String(), nil
}

// retainBlankLines marks the top-level keys and the cases that follow an empty line in lines.
func retainBlankLines(root *yaml.Node, lines []string) {
	mark := func(n *yaml.Node) {
		if textfile.FollowsBlankLine(n, lines) {
			n.HeadComment = blankLine + n.HeadComment
		}
	}
	for i := 0; i < len(root.Content); i += 2 {
		if i > 0 {
			mark(root.Content[i])
		}
		if root.Content[i].Value == "cases" {
			for _, c := range root.Content[i+1].Content {
				mark(c)
			}
		}
	}
}

// findOrAddValue returns the value of a key in a mapping. A missing key is added first, with a null value.
func findOrAddValue(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	value := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}
	mapping.Content = slices.Insert(mapping.Content, 0, newString(key), value)
	return value
}

// findOrAddCollection returns the mapping or list under a top-level key, in block style, for adding entries.
func findOrAddCollection(root *yaml.Node, key string, kind yaml.Kind) (*yaml.Node, error) {
	value := findOrAddValue(root, key)
	if value.Tag == "!!null" {
		value.Kind, value.Tag, value.Value = kind, "", ""
	}
	if value.Kind != kind {
		return nil, fmt.Errorf("cannot add to %q in the test file, because it is an alias: write out its entries", key)
	}
	if value.Style == yaml.FlowStyle && value.LineComment != "" { // the encoder drops the line comment of a block
		root.Content[slices.Index(root.Content, value)-1].LineComment, value.LineComment = value.LineComment, ""
	}
	value.Style = 0
	return value, nil
}

func newString(text string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
}
