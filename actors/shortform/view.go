package shortform

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/textfile"
)

// Document is the editable YAML view of a journey.
type Document struct {
	// Text contains no secrets. Passing it to Apply changes nothing.
	Text string

	journey tree.Journey
	line    int                    // of the journey's name
	nodes   map[tree.NodeID]vertex // as Text has them, including the children of pages, which have no key
}

// Finding is an error or a warning at a line of a text.
type Finding struct {
	Line     int
	Severity tree.Severity
	Text     string
}

// Render returns j as YAML. If earlier is the YAML of an earlier state of j, the result retains its comments,
// anchors, order and styles as far as possible. The journey may be incomplete: Render fails only for what the
// short form cannot express at all, such as an unsupported node type.
func Render(earlier string, j tree.Journey, types *node.Registry) (Document, error) {
	v, err := newView(j, types)
	if err != nil {
		return Document{}, err
	}
	v.journey = v.public // a text that contains a secret then differs from the journey
	if earlier = cleanText(earlier); earlier != "" {
		if d, ok := v.verify(earlier); ok {
			return d, nil
		}
		if merged, err := v.mergeInto(earlier); err == nil {
			if d, ok := v.verify(merged); ok {
				return d, nil
			}
		}
	}
	plain, err := marshalYAML(newFile(j.Tree.Name, v.shown.definition))
	if err != nil {
		return Document{}, err
	}
	d, ok := v.verify(string(plain))
	if !ok {
		return Document{}, errors.New("reading its YAML would change the journey")
	}
	return d, nil
}

// Export returns the document as a file that can be imported. It fails as Encode does, for example if a required
// attribute is missing. If only the formatting prevents an import, it returns the result of Encode.
func (d Document) Export() ([]byte, error) {
	plain, err := Encode([]tree.Journey{d.journey})
	if err != nil {
		return nil, err
	}
	if _, err := decodeFile([]byte(d.Text)); err == nil {
		return []byte(d.Text), nil
	}
	return plain, nil
}

// Locate returns the problems that tree.Validate has found in the journey, and those that only the document
// shows, in the order of their lines.
func (d Document) Locate(report tree.Report) (findings []Finding) {
	for _, p := range report {
		if p.Kind != tree.KindNoEntry {
			findings = append(findings, Finding{d.findLine(p), p.Severity, p.Text})
		}
	}
	if _, exists := d.nodes[d.journey.Tree.Entry]; len(d.nodes) == 0 {
		findings = append(findings, Finding{d.line, tree.Error, "the journey has no nodes"})
	} else if !exists {
		findings = append(findings, Finding{d.line, tree.Error, "the journey does not start at its first node: connect Start in the diagram, or move another node to the top"})
	}
	for id, n := range d.nodes {
		s, exists := d.journey.Scripts[d.journey.Nodes[id].ScriptKey()]
		if key := n.findAttribute("script").Key; exists && key != nil && strings.TrimSpace(s.Text) == "" {
			findings = append(findings, Finding{key.Line, tree.Warning, "the script is empty"})
		}
	}
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(a.Line, b.Line) })
	return findings
}

// findLine returns the line of the attribute, the connections, the node or the journey that has the problem p.
func (d Document) findLine(p tree.Problem) int {
	n, exists := d.nodes[p.Node]
	if !exists {
		return d.line
	}
	var at *yaml.Node
	switch p.Kind {
	case tree.KindConfig:
		name, _, _ := strings.Cut(p.Text, ": ")
		at = n.findAttribute(name).Key
	case tree.KindMissingInner, tree.KindDisabledInner, tree.KindRecursion:
		at = n.findAttribute("tree").Key
	case tree.KindUnconnectedOutcome, tree.KindUnknownOutcome, tree.KindDangling:
		at = n.then
	default:
	}
	return cmp.Or(at, n.key, n.definition).Line
}

// ListErrors returns the mistakes in a text for which Apply has returned err.
func ListErrors(err error) (findings []Finding) {
	for _, e := range textfile.SplitErrors(err) {
		findings = append(findings, Finding{max(e.Line, 1), tree.Error, e.Message})
	}
	return findings
}

// view is a journey together with what its YAML shows.
type view struct {
	journey tree.Journey
	public  tree.Journey // journey without its secrets
	types   *node.Registry
	shown   *journeyBuilder // the parsed encoding of public
	ids     []tree.NodeID   // the journey's ID for each of shown.vertices
}

func newView(j tree.Journey, types *node.Registry) (*view, error) {
	v := &view{journey: j, public: types.OmitJourneySecrets(j), types: types}
	definition, ids, err := journeyEncoder{Journey: v.public, types: types, isDraft: true}.encodeJourney()
	if err != nil {
		return nil, err
	}
	v.shown, v.ids = v.parseJourney(definition), ids
	return v, v.shown.joinErrors()
}

// parseJourney parses the definition of a journey that may be incomplete. The result holds any errors.
func (v *view) parseJourney(definition *yaml.Node) *journeyBuilder {
	return (&converter{types: v.types, isDraft: true}).parseJourney(v.journey.Tree.Name, definition)
}

// verify returns text as a document, and reports whether applying it leaves the journey as it is.
func (v *view) verify(text string) (Document, bool) {
	a, err := v.apply(text, strings.NewReader("")) // a text that needs a new ID differs from the journey
	if err != nil || !reflect.DeepEqual(a.result, v.journey) {
		return Document{}, false
	}
	return Document{Text: text, journey: v.public, line: a.line, nodes: a.applied}, true
}

// newFile returns a short-form file with one journey.
func newFile(name string, definition *yaml.Node) *yaml.Node {
	return newSortedMapping(map[string]*yaml.Node{"journeys": newSortedMapping(map[string]*yaml.Node{name: definition})})
}

var leadingTabs = regexp.MustCompile(`(?m)^\t+`)

// cleanText undoes what editors add to pasted text: a byte order mark, CRLF, and indentation that consists of
// tabs throughout. Other tabs may belong to a script.
func cleanText(text string) string {
	text = normalizeLineEndings(strings.TrimPrefix(text, "\ufeff"))
	if strings.Contains(text, "\n ") {
		return text
	}
	return leadingTabs.ReplaceAllStringFunc(text, func(tabs string) string { return strings.Repeat("  ", len(tabs)) })
}

var unknownAnchor = regexp.MustCompile(`^unknown anchor '(.+)' referenced`)

// parseText parses a YAML document. It adds the line to the error for an unknown anchor, which the library omits.
func parseText(text string) (*yaml.Node, error) {
	file, err := textfile.ParseYAML([]byte(text))
	if e, ok := errors.AsType[*textfile.YAMLError](err); ok && e.Line == 0 {
		if match := unknownAnchor.FindStringSubmatch(e.Message); match != nil {
			before, _, _ := strings.Cut(text, "*"+match[1])
			e.Line = strings.Count(before, "\n") + 1
		}
	}
	return file, err
}

// findJourney returns the name and definition of the only journey in a parsed file, which is nil if it is empty.
func (v *view) findJourney(file *yaml.Node) (textfile.Pair, error) {
	missing := &textfile.YAMLError{Line: 1, Message: fmt.Sprintf("the text must contain the journey %q under the key \"journeys\"", v.journey.Tree.Name)}
	if file == nil || file.Kind != yaml.MappingNode {
		return textfile.Pair{}, missing
	}
	var c converter
	var journeys []textfile.Pair
	for _, p := range c.mappingPairs(file) {
		switch p.Name() {
		case "journeys":
			journeys = c.mappingPairs(p.Value)
		case "emailTemplates":
			c.addError(textfile.NodeErrorf(p.Key, "email templates are not part of a draft: remove this section, and edit them in the Branding tab"))
		default:
			c.addError(textfile.UnknownKeyError(p, map[string]bool{"journeys": true}))
		}
	}
	for _, p := range journeys {
		if len(journeys) > 1 && p.Name() != v.journey.Tree.Name {
			c.addError(textfile.NodeErrorf(p.Key, "a draft has only one journey: remove %q, and edit it in a draft of its own", p.Name()))
		}
	}
	if err := c.joinErrors(); err != nil {
		return textfile.Pair{}, err
	}
	if len(journeys) == 0 {
		return textfile.Pair{}, missing
	}
	return journeys[0], nil
}
