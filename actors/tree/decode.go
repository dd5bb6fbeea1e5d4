package tree

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// The names of a tree's attributes in PingAM's JSON.
const (
	attrDescription   = "description"
	attrEnabled       = "enabled"
	attrEntry         = "entryNodeId"
	attrResource      = "identityResource"
	attrInnerOnly     = "innerTreeOnly"
	attrMaxIdle       = "maximumIdleTime"
	attrMaxSession    = "maximumSessionTime"
	attrMustRun       = "mustRun"
	attrNoSession     = "noSession"
	attrNodes         = "nodes"
	attrStatic        = "staticNodes"
	attrTransactional = "transactionalOnly"
	attrTimeout       = "treeTimeout"
	attrUI            = "uiConfig"
)

// WritableAttributes returns the sorted names of the tree attributes that a REST client may set.
// PingAM calls them validAttributes.
func WritableAttributes() []string {
	return []string{
		attrDescription, attrEnabled, attrEntry, attrResource, attrInnerOnly, attrMaxIdle, attrMaxSession,
		attrMustRun, attrNoSession, attrNodes, attrStatic, attrTransactional, attrTimeout, attrUI,
	}
}

// DecodeTree leniently parses a tree from an exported file. Missing attributes get PingAM's
// defaults, so a tree is enabled. Booleans and numbers may be strings. Metadata such as _id and
// _rev is ignored, and unknown attributes are stored in Extra.
//
// The error is a *NameError, a *ValueError or a JSON error. Use Validate to check that the tree can
// run.
func DecodeTree(name string, raw []byte) (*Tree, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	if err := amjson.Check(raw, realm.MaxDocumentBytes); err != nil {
		return nil, err
	}
	attributes, err := amjson.Object(raw)
	if err != nil {
		return nil, err
	}
	t := &Tree{Name: name, Enabled: true, Nodes: map[NodeID]Vertex{}}
	for _, attribute := range slices.Sorted(maps.Keys(attributes)) {
		if err := t.setAttribute(attribute, attributes[attribute]); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// DecodeTreeStrict parses and checks the JSON of a tree (journey) that was sent to the REST API.
// Unlike the lenient DecodeTree, it also rejects unknown attributes (*AttributeError), nodes
// without a type (*ValueError) and a missing entry node (*EntryError).
func DecodeTreeStrict(name string, raw []byte) (*Tree, error) {
	t, err := DecodeTree(name, raw)
	if err != nil {
		return nil, err
	}
	valid := WritableAttributes()
	for _, attribute := range slices.Sorted(maps.Keys(t.Extra)) {
		if !slices.Contains(valid, attribute) {
			return nil, &AttributeError{Name: attribute, Valid: valid}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(t.Nodes)) {
		if t.Nodes[id].Type == "" {
			return nil, &ValueError{attrNodes, amjson.Pointer(string(id)), "nodeType is required"}
		}
	}
	if _, ok := t.Nodes[t.Entry]; !ok && !t.Entry.IsTerminal() {
		return nil, &EntryError{t.Entry}
	}
	return t, nil
}

// CheckName returns a *NameError if name is not a valid tree name.
func CheckName(name string) error {
	switch {
	case name == "":
		return &NameError{name, "it is empty"}
	case len(name) > MaxNameBytes:
		return &NameError{name, fmt.Sprintf("it is longer than %d bytes", MaxNameBytes)}
	case !utf8.ValidString(name):
		return &NameError{name, "it is not valid UTF-8"}
	}
	for _, r := range name {
		if unicode.IsControl(r) {
			return &NameError{name, "it contains a control character"}
		}
	}
	return nil
}

// setAttribute decodes one JSON attribute into the matching field of the tree, or into Extra if
// there is no such field.
func (t *Tree) setAttribute(attribute string, raw json.RawMessage) error {
	if strings.HasPrefix(attribute, "_") {
		return nil // _id, _rev and _type are API metadata, not part of the definition
	}
	var err error
	absent := amjson.IsAbsent(raw)
	switch dst := t.fieldPointer(attribute).(type) {
	case *string:
		if !absent {
			*dst, err = amjson.String(raw)
		}
	case *bool:
		if !absent {
			*dst, err = amjson.Bool(raw)
		}
	case *time.Duration:
		if !absent {
			var minutes int64
			minutes, err = amjson.DurationUnits(raw, 0)
			*dst = amjson.Duration(minutes, time.Minute)
		}
	default:
		switch attribute {
		case attrNodes:
			return t.setNodes(raw)
		case attrUI, attrStatic:
			if _, err = amjson.Object(raw); err == nil && !absent {
				t.setExtra(attribute, raw)
			}
		default:
			t.setExtra(attribute, raw)
		}
	}
	if err != nil {
		return &ValueError{Attribute: attribute, Detail: err.Error()}
	}
	return nil
}

// fieldPointer returns a pointer to the field of t that holds a string, boolean or duration
// attribute. It returns nil for any other attribute.
func (t *Tree) fieldPointer(attribute string) any {
	switch attribute {
	case attrDescription:
		return &t.Description
	case attrEntry:
		return (*string)(&t.Entry)
	case attrResource:
		return &t.IdentityResource
	case attrEnabled:
		return &t.Enabled
	case attrInnerOnly:
		return &t.InnerOnly
	case attrMustRun:
		return &t.MustRun
	case attrNoSession:
		return &t.NoSession
	case attrTransactional:
		return &t.Transactional
	case attrTimeout:
		return &t.MaxDuration
	case attrMaxSession:
		return &t.MaxSession
	case attrMaxIdle:
		return &t.MaxIdle
	}
	return nil
}

// setExtra stores an attribute that this package does not interpret, so that exports preserve it.
func (t *Tree) setExtra(attribute string, raw json.RawMessage) {
	if t.Extra == nil {
		t.Extra = map[string]json.RawMessage{}
	}
	t.Extra[attribute] = raw
}

// setNodes decodes the tree's "nodes" attribute into t.Nodes.
func (t *Tree) setNodes(raw json.RawMessage) error {
	nodes, err := amjson.Object(raw)
	if err != nil {
		return &ValueError{Attribute: attrNodes, Detail: err.Error()}
	}
	if len(nodes) > MaxNodes {
		return &ValueError{Attribute: attrNodes, Detail: fmt.Sprintf("%d nodes exceed the limit of %d", len(nodes), MaxNodes)}
	}
	for _, id := range slices.Sorted(maps.Keys(nodes)) {
		if t.Nodes[NodeID(id)], err = decodeVertex(id, nodes[id]); err != nil {
			return err
		}
	}
	return nil
}

// decodeVertex parses one entry of a tree's "nodes" attribute: the node's type, display name and
// connections.
func decodeVertex(id string, raw json.RawMessage) (Vertex, error) {
	valueError := func(err error, path ...string) error {
		return &ValueError{attrNodes, amjson.Pointer(append([]string{id}, path...)...), err.Error()}
	}
	fields, err := amjson.Object(raw)
	if err == nil && fields == nil {
		err = fmt.Errorf("expected an object, not %s", amjson.DescribeType(raw))
	}
	if err != nil {
		return Vertex{}, valueError(err)
	}
	v := Vertex{Connections: map[Outcome]NodeID{}}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		value := fields[name]
		switch name {
		case "nodeType":
			v.Type, err = optionalString(value)
		case "version":
			v.Version, err = optionalString(value)
		case "displayName":
			v.DisplayName, err = optionalString(value)
		case "connections":
			var targets map[string]json.RawMessage
			if targets, err = amjson.Object(value); err != nil {
				break
			}
			for _, outcome := range slices.Sorted(maps.Keys(targets)) {
				to, err := amjson.String(targets[outcome])
				if err != nil || amjson.DescribeType(targets[outcome]) != "a string" {
					return Vertex{}, valueError(fmt.Errorf("expected a node ID, got %s", amjson.DescribeType(targets[outcome])), name, outcome)
				}
				v.Connections[Outcome(outcome)] = NodeID(to)
			}
		default:
			if v.Extra == nil {
				v.Extra = map[string]json.RawMessage{}
			}
			v.Extra[name] = value
		}
		if err != nil {
			return Vertex{}, valueError(err, name)
		}
	}
	return v, nil
}

// optionalString decodes a JSON value as a string. It returns "" if the value is missing or null.
func optionalString(raw json.RawMessage) (string, error) {
	if amjson.IsAbsent(raw) {
		return "", nil
	}
	return amjson.String(raw)
}

// Encode returns the tree as JSON in PingAM's format. It includes _id and all booleans. Durations
// are in whole minutes and are omitted if unset. It omits _rev, which the store manages.
func (t *Tree) Encode() ([]byte, error) {
	nodes := make(map[NodeID]map[string]any, len(t.Nodes))
	for id, v := range t.Nodes {
		nodes[id] = v.toDocument()
	}
	doc := newDocument(t.Extra)
	doc["_id"] = t.Name
	for _, attribute := range WritableAttributes() {
		switch src := t.fieldPointer(attribute).(type) {
		case *string:
			if *src != "" {
				doc[attribute] = *src
			}
		case *bool:
			doc[attribute] = *src
		case *time.Duration:
			if *src > 0 {
				doc[attribute] = amjson.CountUnits(*src, time.Minute)
			}
		}
	}
	doc[attrEntry] = t.Entry
	doc[attrNodes] = nodes
	for _, attribute := range []string{attrUI, attrStatic} {
		if doc[attribute] == nil {
			doc[attribute] = struct{}{}
		}
	}
	out, err := amjson.Marshal(doc)
	if err != nil {
		return nil, fmt.Errorf("encode journey %q: %w", t.Name, err)
	}
	return out, nil
}

// toDocument returns the vertex as a JSON object for the "nodes" attribute of its tree.
func (v Vertex) toDocument() map[string]any {
	doc := newDocument(v.Extra)
	doc["nodeType"] = v.Type
	doc["displayName"] = v.DisplayName
	doc["connections"] = v.Connections
	if v.Connections == nil {
		doc["connections"] = struct{}{}
	}
	if v.Version != "" {
		doc["version"] = v.Version
	}
	return doc
}

// newDocument returns a JSON object that initially holds the given raw attributes.
func newDocument(extra map[string]json.RawMessage) map[string]any {
	doc := make(map[string]any, len(extra)+8)
	for name, raw := range extra {
		doc[name] = raw
	}
	return doc
}
