package tree

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// DecodeNode parses a node's JSON configuration, without validating its attributes. ID, Type,
// Version and Title come from _id and _type, and are empty if those are missing, because the REST
// API has the ID and the type in the URL path. _rev and _outcomes are ignored.
func DecodeNode(raw []byte) (Config, error) {
	if err := amjson.Check(raw, realm.MaxDocumentBytes); err != nil {
		return Config{}, err
	}
	return decodeConfig(raw)
}

// decodeConfig parses a node's JSON configuration into its ID, type and attributes. The caller must
// already have checked the enclosing document for size, depth and duplicate keys with amjson.Check.
func decodeConfig(raw json.RawMessage) (Config, error) {
	fields, err := amjson.Object(raw)
	if err != nil {
		return Config{}, err
	}
	c := Config{Attributes: make(map[string]json.RawMessage, len(fields))}
	for name, value := range fields {
		switch name {
		case "_rev", "_outcomes":
		case "_id":
			var id string
			if id, err = optionalString(value); err != nil {
				return Config{}, fmt.Errorf("_id: %w", err)
			}
			c.ID = NodeID(id)
		case "_type":
			if err := c.decodeType(value); err != nil {
				return Config{}, fmt.Errorf("_type: %w", err)
			}
		default:
			c.Attributes[name] = value
		}
	}
	return c, nil
}

// decodeType sets Type, Title and Version from the _type object of a node's JSON.
func (c *Config) decodeType(raw json.RawMessage) error {
	if amjson.IsAbsent(raw) {
		return nil
	}
	fields, err := amjson.Object(raw)
	if err != nil {
		return err
	}
	for name, dst := range map[string]*string{"_id": &c.Type, "name": &c.Title, "version": &c.Version} {
		if *dst, err = optionalString(fields[name]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// EncodeNode returns a node's configuration as JSON for storage. It omits _rev, which the store
// manages. If title is empty, c.Title is used.
func EncodeNode(c Config, title string) ([]byte, error) {
	return c.encode(title, []map[string]string{})
}

// EncodeNodeForAPI returns a node's configuration as PingAM's REST API presents it, with its
// outcomes but without _rev. d is the result of Set.Describe for the node.
func EncodeNodeForAPI(c Config, d Description) ([]byte, error) {
	outcomes := make([]map[string]string, len(d.Outcomes))
	for i, o := range d.Outcomes {
		name := string(o)
		if len(name) > uuidLength && name[uuidLength] == '-' && IsUUID(NodeID(name[:uuidLength])) {
			name = name[uuidLength+1:] // strip the child's ID, with which a page prefixes its outcomes
		}
		if !d.CustomOutcomes {
			name = Outcome(name).displayName()
		}
		outcomes[i] = map[string]string{"id": string(o), "displayName": name}
	}
	return normalizePageChildren(c).encode(d.Title, outcomes)
}

// uuidLength is the length of a UUID in its string form.
const uuidLength = 36

// encode returns the configuration as a JSON object with PingAM's metadata fields _id, _type and
// _outcomes.
func (c Config) encode(title string, outcomes []map[string]string) ([]byte, error) {
	typeInfo := map[string]any{"_id": c.Type, "name": cmp.Or(title, c.Title, c.Type), "collection": true}
	if c.Version != "" {
		typeInfo["version"] = c.Version
	}
	doc := newDocument(c.Attributes)
	doc["_id"], doc["_type"], doc["_outcomes"] = c.ID, typeInfo, outcomes
	out, err := amjson.Marshal(doc)
	if err != nil {
		return nil, fmt.Errorf("encode node %s: %w", c.ID, err)
	}
	return out, nil
}

// normalizePageChildren returns c with the children of a Page node converted from strings to JSON
// objects. PingAM uses the string form only in its file-based configuration.
func normalizePageChildren(c Config) Config {
	var items []any
	if json.Unmarshal(c.Attributes["nodes"], &items) != nil || !slices.ContainsFunc(items, func(item any) bool { _, is := item.(string); return is }) {
		return c
	}
	children, err := Children(c)
	if err != nil || children == nil {
		return c // leave a malformed page unchanged; Validate reports the error
	}
	raw, err := EncodeChildren(children)
	if err != nil {
		return c
	}
	c.Attributes = maps.Clone(c.Attributes)
	c.Attributes["nodes"] = raw
	return c
}

// displayName returns the label that PingAM's editor shows for most outcomes: "Outcome" for
// "outcome", "Not Registered" for "NOT_REGISTERED", and "Local Authentication" for
// "localAuthentication".
func (o Outcome) displayName() string {
	text := strings.ReplaceAll(string(o), "_", " ")
	allUpper := strings.ToUpper(text) == text
	var b strings.Builder
	previous := ' '
	for _, r := range text {
		switch {
		case previous == ' ':
			b.WriteRune(unicode.ToUpper(r))
		case allUpper:
			b.WriteRune(unicode.ToLower(r))
		case unicode.IsUpper(r) && unicode.IsLower(previous):
			b.WriteRune(' ')
			b.WriteRune(r)
		default:
			b.WriteRune(r)
		}
		previous = r
	}
	return b.String()
}

// Describe returns the title, outcomes and configuration errors of a node, as the node type
// registry (types) reports them, or false if the node's type is unknown. For a Page node it adds
// the outcomes, which are those of the page's last child.
func (s *Set) Describe(c Config, types Types) (Description, bool) {
	d, ok := types.Describe(c)
	if !ok || BaseType(c.Type) != PageType {
		return d, ok
	}
	children, err := Children(c)
	if err != nil || len(children) == 0 {
		return d, ok
	}
	last, known := s.Nodes[children[len(children)-1].ID]
	if !known || BaseType(last.Type) == PageType {
		return d, ok
	}
	if inner, known := types.Describe(last); known {
		d.Outcomes, d.CustomOutcomes = PageOutcomes(c.Version, last.ID, inner.Outcomes), inner.CustomOutcomes
	}
	return d, ok
}
