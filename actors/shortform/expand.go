package shortform

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
	"sojourn/internal/textfile"
)

// maxReportedErrors is the maximum number of errors that are listed for one file.
const maxReportedErrors = 20

// journeysKeyPattern matches the top-level key "journeys". It recognizes a short-form file that is
// not valid YAML.
var journeysKeyPattern = regexp.MustCompile(`(?m)^journeys\s*:`)

// Expand converts journeys from Sojourn's compact YAML format (the short form) to the JSON export
// format of frodo, a tool for PingAM. isShortForm is false if data is something else, such as an
// export or another application's configuration. The error joins one *textfile.YAMLError for each
// mistake in the file.
func Expand(data []byte) (export []byte, isShortForm bool, err error) {
	if !bytes.Contains(data, []byte("journeys")) || isOtherJSON(data) {
		return nil, false, nil
	}
	file, err := textfile.ParseYAML(data)
	if err != nil {
		return nil, journeysKeyPattern.Match(data), err
	}
	if file == nil || file.Kind != yaml.MappingNode {
		return nil, false, nil
	}
	pairs, err := textfile.MappingPairs(file)
	if !slices.ContainsFunc(pairs, func(p textfile.Pair) bool { return p.Name() == "journeys" && p.Value.Kind == yaml.MappingNode }) {
		return nil, false, nil
	}
	c := converter{types: nodes.Builtin()}
	c.addError(err)
	out := map[string]any{}
	for _, p := range pairs {
		switch p.Name() {
		case "journeys":
			out["trees"] = c.convertJourneys(p.Value)
		case "emailTemplates":
			out["emailTemplate"] = c.toJSONValue(p.Value)
		default:
			c.addError(textfile.UnknownKeyError(p, map[string]bool{"journeys": true, "emailTemplates": true}))
		}
	}
	if err := c.joinErrors(); err != nil {
		return nil, true, err
	}
	export, err = amjson.Marshal(out)
	return export, true, err
}

// ExpandJourneys is like Expand for the value of the key "journeys", and returns the export's section "trees".
func ExpandJourneys(n *yaml.Node) (map[string]any, error) {
	c := converter{types: nodes.Builtin()}
	trees := c.convertJourneys(n)
	return trees, c.joinErrors()
}

// JourneyKeys returns the keys that a journey can have.
func JourneyKeys() []string {
	return slices.DeleteFunc(append(tree.WritableAttributes(), uiConfigKeys()...), func(key string) bool { return slices.Contains(generatedKeys(), key) })
}

// isOtherJSON reports whether data starts like a JSON object but lacks the top-level key "journeys"
// that marks Sojourn's compact journey format. Malformed JSON also counts, and the export parser
// reports it later.
func isOtherJSON(data []byte) bool {
	if !bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) {
		return false
	}
	object, err := amjson.Object(data)
	return err != nil || object["journeys"] == nil
}

// converter converts a short-form file to the export format. It collects errors instead of stopping
// at the first one.
type converter struct {
	types *node.Registry
	errs  []*textfile.YAMLError
	// isDraft is true if a journey may be incomplete.
	isDraft bool
}

// addIncomplete records an error unless the journey is a draft, for which tree.Validate reports the problem.
func (c *converter) addIncomplete(err error) {
	if !c.isDraft {
		c.addError(err)
	}
}

func (c *converter) addError(err error) { c.errs = append(c.errs, textfile.SplitErrors(err)...) }

// joinErrors returns the collected errors as one error, sorted by line and truncated to
// maxReportedErrors. It returns nil if there are none.
func (c *converter) joinErrors() error {
	slices.SortStableFunc(c.errs, func(a, b *textfile.YAMLError) int { return cmp.Compare(a.Line, b.Line) })
	var all []error
	for _, yamlErr := range c.errs[:min(len(c.errs), maxReportedErrors)] {
		all = append(all, yamlErr)
	}
	if more := len(c.errs) - maxReportedErrors; more > 0 {
		all = append(all, fmt.Errorf("and %d more errors", more))
	}
	return errors.Join(all...)
}

func (c *converter) mappingPairs(n *yaml.Node) []textfile.Pair {
	all, err := textfile.MappingPairs(n)
	c.addError(err)
	return all
}

func (c *converter) toJSONValue(n *yaml.Node) any {
	value, err := textfile.ToJSONValue(n)
	c.addError(err)
	return value
}

// toRawJSON encodes the YAML node n as JSON, and records any error.
func (c *converter) toRawJSON(n *yaml.Node) json.RawMessage { return c.marshal(n, c.toJSONValue(n)) }

// marshal encodes value as JSON. If that fails, it records an error at the line of n.
func (c *converter) marshal(n *yaml.Node, value any) json.RawMessage {
	data, err := amjson.Marshal(value)
	if err != nil {
		c.addError(textfile.NodeErrorf(n, "%v", err))
	}
	return data
}

// uiConfigKeys returns the journey keys that the export format stores in the tree's uiConfig, as
// JSON-encoded strings.
func uiConfigKeys() []string { return []string{"categories", "loginLink", "accountLink"} }

// generatedKeys returns the tree attributes that Expand generates, and that the short form lacks.
func generatedKeys() []string { return []string{"entryNodeId", "staticNodes", "uiConfig"} }

// convertJourneys converts each journey in the YAML mapping n to the JSON export format, and
// returns the results by journey name. Errors are collected in c.
func (c *converter) convertJourneys(n *yaml.Node) map[string]any {
	all := map[string]any{}
	for _, p := range c.mappingPairs(n) {
		if p.Value.Kind != yaml.MappingNode {
			c.addError(textfile.NodeErrorf(p.Value, "journey %q must be a mapping, not %s", p.Name(), textfile.DescribeNode(p.Value)))
			continue
		}
		all[p.Name()] = c.convertJourney(p)
	}
	return all
}

// convertJourney converts one YAML journey, given as its name and definition, to the sections of a
// JSON export: tree, nodes, innerNodes and scripts. It returns nil if the journey has no valid
// nodes.
func (c *converter) convertJourney(p textfile.Pair) map[string]any {
	errsBefore := len(c.errs)
	j := c.parseJourney(p.Name(), p.Value)
	if len(j.vertices) == 0 {
		if len(c.errs) == errsBefore { // an earlier error would explain the missing nodes better
			c.addError(textfile.NodeErrorf(p.Key, "journey %q has no nodes", p.Name()))
		}
		return nil
	}
	definition := j.settings
	definition["_id"], definition["uiConfig"], definition["entryNodeId"] = p.Name(), j.ui, j.vertices[0].ID
	definition["nodes"], definition["staticNodes"] = j.layoutNodes()
	return map[string]any{"tree": definition, "nodes": j.nodes, "innerNodes": j.innerNodes, "scripts": j.scripts}
}

// parseJourney parses the settings and nodes of a journey from the YAML mapping n.
func (c *converter) parseJourney(journeyName string, n *yaml.Node) *journeyBuilder {
	known := map[string]bool{}
	for _, name := range JourneyKeys() {
		known[name] = true
	}
	j := &journeyBuilder{
		converter: c, name: journeyName, definition: n, settings: map[string]any{}, ui: map[string]string{},
		nodes: map[string]any{}, innerNodes: map[string]any{}, scripts: map[string]any{},
	}
	for _, m := range c.mappingPairs(n) {
		switch name := m.Name(); {
		case !known[name]:
			c.addError(textfile.UnknownKeyError(m, known))
		case name == "nodes":
			j.convertNodes(c.mappingPairs(m.Value))
		case slices.Contains(uiConfigKeys(), name):
			j.ui[name] = string(c.toRawJSON(m.Value))
		default:
			j.settings[name] = c.toRawJSON(m.Value)
			c.validateTreeAttribute(m, j.settings[name])
		}
	}
	return j
}

// validateTreeAttribute records an error unless value is valid for the journey-level attribute
// named by the key of p. It checks this by decoding a journey that has only that attribute.
func (c *converter) validateTreeAttribute(p textfile.Pair, value any) {
	data, err := amjson.Marshal(map[string]any{p.Name(): value})
	if err == nil {
		_, err = tree.DecodeTree("-", data)
	}
	if err != nil {
		c.addError(textfile.NodeErrorf(p.Value, "%s", strings.TrimPrefix(err.Error(), "tree: ")))
	}
}
