package shortform

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
)

// Encode returns journeys in the short form, with their scripts and email templates. It is the
// inverse of [Expand], apart from what does not affect a login, such as IDs and positions. It
// fails if the short form cannot express one of the journeys.
func Encode(journeys []tree.Journey) ([]byte, error) {
	data, err := encodeFile(journeys)
	if err != nil || len(journeys) == 0 {
		return data, err
	}
	if err := verifyRoundTrip(data); err != nil {
		return nil, fmt.Errorf("the YAML could not be imported again: %w", err)
	}
	return data, nil
}

// verifyRoundTrip returns an error unless the short-form file data can be read, and its journeys
// encode to the same bytes. An unusable export thus fails when it is written, not when it is imported.
func verifyRoundTrip(data []byte) error {
	journeys, err := decodeFile(data)
	if err != nil {
		return err
	}
	again, err := encodeFile(journeys)
	if err == nil && !bytes.Equal(data, again) {
		return errors.New("the import would change a journey")
	}
	return err
}

// decodeFile returns the journeys of a short-form file that refers to no other file.
func decodeFile(data []byte) ([]tree.Journey, error) {
	raw, _, err := Expand(data)
	if err != nil {
		return nil, err
	}
	export, err := tree.DecodeExport(raw)
	if err != nil {
		return nil, err
	}
	return export.Journeys, export.Err()
}

// encodeFile returns the short-form file of journeys, which it sorts by name. The error names each
// journey that the short form cannot express.
func encodeFile(journeys []tree.Journey) ([]byte, error) {
	types := nodes.Builtin()
	encoded, templates := map[string]*yaml.Node{}, map[string]*yaml.Node{}
	var errs []error
	for _, j := range journeys {
		var err error
		if encoded[j.Tree.Name], _, err = (journeyEncoder{Journey: j, types: types}).encodeJourney(); err != nil {
			errs = append(errs, fmt.Errorf("journey %q: %w", j.Tree.Name, err))
		}
		for _, name := range j.EmailTemplateNames() {
			if raw, exists := j.EmailTemplates[name]; exists {
				if templates[name], err = encodeEmailTemplate(raw); err != nil {
					errs = append(errs, fmt.Errorf("email template %q: %w", name, err))
				}
			}
		}
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	file := newMapping()
	addPair(file, "journeys", newSortedMapping(encoded))
	if len(templates) > 0 {
		addPair(file, "emailTemplates", newSortedMapping(templates))
	}
	return marshalYAML(file)
}

// encodeEmailTemplate returns an email template without the metadata of the REST API.
func encodeEmailTemplate(raw json.RawMessage) (*yaml.Node, error) {
	fields, err := amjson.Object(raw)
	if err != nil {
		return nil, err
	}
	template := newMapping()
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if name != "_id" && name != "_rev" && name != "_type" {
			addPair(template, name, newValue(decodeJSON(fields[name])))
		}
	}
	return template, nil
}

// encodeJourney returns the journey's settings and nodes, and the IDs of the nodes in their order.
func (e journeyEncoder) encodeJourney() (*yaml.Node, []tree.NodeID, error) {
	if _, exists := e.Tree.Nodes[e.Tree.Entry]; !exists && !e.isDraft {
		return nil, nil, errors.New("it does not start at a node")
	}
	out := newMapping()
	if err := errors.Join(addSettings(out, e.Tree), addUIConfig(out, e.Tree)); err != nil {
		return nil, nil, err
	}
	order, names := e.nameNodes()
	all := newMapping()
	for _, id := range order {
		n, err := e.encodeVertex(id, names)
		if err != nil {
			return nil, nil, fmt.Errorf("node %q: %w", names[id], err)
		}
		addPair(all, names[id], n)
	}
	addPair(out, "nodes", all)
	return out, order, nil
}

// addSettings adds the attributes of t that differ from the default to the mapping out.
func addSettings(out *yaml.Node, t *tree.Tree) error {
	withoutNodes := *t
	withoutNodes.Nodes = nil
	raw, err := withoutNodes.Encode()
	if err != nil {
		return err
	}
	settings, _ := decodeJSON(raw).(map[string]any)
	for _, name := range tree.WritableAttributes() {
		value, isSet := settings[name]
		if flag, isFlag := value.(bool); isFlag {
			isSet = flag != (name == "enabled") // the only flag that is true by default
		}
		if isSet && name != "nodes" && !slices.Contains(generatedKeys(), name) {
			addPair(out, name, newValue(value))
		}
	}
	return nil
}

// addUIConfig adds the links and categories of t to the mapping out.
func addUIConfig(out *yaml.Node, t *tree.Tree) error {
	ui, _ := decodeJSON(t.Extra["uiConfig"]).(map[string]any)
	for _, name := range uiConfigKeys() {
		value, isSet := ui[name]
		text, _ := value.(string)
		switch isJSON := json.Valid([]byte(text)); {
		case !isSet, name == "categories" && (!isJSON || isEmptyValue(decodeJSON([]byte(text)))):
		case isJSON:
			addPair(out, name, newValue(decodeJSON([]byte(text))))
		default:
			return fmt.Errorf("uiConfig.%s is not a string that contains JSON", name)
		}
	}
	return nil
}
