package shortform

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/internal/textfile"
)

// blankLineMarker is a comment that stands for a blank line, which the YAML library would not write.
const blankLineMarker = "#\ue001"

// formattedDocument is a YAML document with its comments and styles. Each alias is replaced by a copy of its
// value, so that the copies can be changed separately.
type formattedDocument struct {
	root  *yaml.Node
	lines []string
	// anchors maps each value that had an anchor, and each copy of it, to the node that defined the anchor.
	anchors map[*yaml.Node]*yaml.Node
}

func parseFormatted(text string) (*formattedDocument, error) {
	if _, err := parseText(text); err != nil { // limits the expansion of aliases
		return nil, err
	}
	root := yaml.Node{Content: []*yaml.Node{{}}} // stays if text has no document
	if err := yaml.Unmarshal([]byte(text), &root); err != nil {
		return nil, err
	}
	d := &formattedDocument{lines: strings.Split(text, "\n"), anchors: map[*yaml.Node]*yaml.Node{}}
	d.root = d.expand(&root, false)
	return d, nil
}

// expand returns a copy of n without aliases and anchors. The copy of an aliased value has no comments inside.
func (d *formattedDocument) expand(n *yaml.Node, isAliased bool) *yaml.Node {
	source := n
	if n.Kind == yaml.AliasNode {
		source = n.Alias
	}
	out := &yaml.Node{Kind: source.Kind, Style: source.Style, Tag: source.Tag, Value: source.Value}
	if out.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 && !isWrittenExactly(out) {
		out = newText(out.Value)
	}
	if !isAliased {
		out.HeadComment, out.LineComment, out.FootComment = n.HeadComment, n.LineComment, n.FootComment
	}
	if source.Anchor != "" {
		d.anchors[out] = source
	}
	isAliased = isAliased || n != source
	isBlockMapping := source.Kind == yaml.MappingNode && source.Style&yaml.FlowStyle == 0
	for i, child := range source.Content {
		expanded := d.expand(child, isAliased)
		if isLaterKey := isBlockMapping && i > 0 && i%2 == 0; isLaterKey && !isAliased && textfile.FollowsBlankLine(child, d.lines) {
			expanded.HeadComment = strings.TrimSpace(blankLineMarker + "\n" + expanded.HeadComment)
		}
		out.Content = append(out.Content, expanded)
	}
	return out
}

// format returns the text of the document, after restoring its anchors and aliases.
func (d *formattedDocument) format() (string, error) {
	d.restoreAliases()
	data, err := marshalYAML(d.root)
	var lines []string
	for line := range strings.Lines(string(data)) {
		if strings.TrimSpace(line) != blankLineMarker {
			lines = append(lines, line)
		} else if len(lines) > 0 && lines[len(lines)-1] != "\n" {
			lines = append(lines, "\n")
		}
	}
	return strings.Join(lines, ""), err
}

// restoreAliases gives each anchor to the value that most of its copies have now. The first copy with that value
// defines the anchor, and the others become aliases.
func (d *formattedDocument) restoreAliases() {
	type variant struct {
		anchor *yaml.Node
		value  string
	}
	variants, counts, chosen := map[*yaml.Node]variant{}, map[variant]int{}, map[*yaml.Node]variant{}
	walk(d.root, func(n *yaml.Node) {
		if anchor := d.anchors[n]; anchor != nil {
			v := variant{anchor, describeValue(n)}
			variants[n] = v
			if counts[v]++; counts[v] > counts[chosen[anchor]] {
				chosen[anchor] = v
			}
		}
	})
	definitions := map[string]*yaml.Node{} // a later anchor of the same name hides an earlier one
	walk(d.root, func(n *yaml.Node) {
		v, isCopy := variants[n]
		if !isCopy || v != chosen[v.anchor] {
			return
		}
		if name := v.anchor.Anchor; variants[definitions[name]] == v {
			replaceValue(n, &yaml.Node{Kind: yaml.AliasNode, Value: name})
		} else {
			n.Anchor, definitions[name] = name, n
		}
	})
}

// walk calls visit for n, and then for the nodes that are below n after that call.
func walk(n *yaml.Node, visit func(*yaml.Node)) {
	visit(n)
	for _, child := range n.Content {
		walk(child, visit)
	}
}
