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

// AM's names of a tree's attributes (am-contract section 7.6).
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

// WritableAttributes are the attributes that a client may set on a tree,
// sorted: AM's validAttributes.
func WritableAttributes() []string {
	return []string{
		attrDescription, attrEnabled, attrEntry, attrResource, attrInnerOnly, attrMaxIdle, attrMaxSession,
		attrMustRun, attrNoSession, attrNodes, attrStatic, attrTransactional, attrTimeout, attrUI,
	}
}

// DecodeTree reads a tree as files have it. What an exporter leaves out gets
// AM's default (a tree is enabled), flags and numbers may be texts, _id, _rev
// and the like are passed over, attributes that are not known kept in Extra.
// The errors are a *NameError, a *ValueError, or say what is wrong with the
// JSON. Whether the tree can be run is for Judge to say.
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
		if err := t.set(attribute, attributes[attribute]); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// DecodeTreeStrict reads a tree as the configuration API takes it: besides what
// DecodeTree refuses, unknown attributes (*AttributeError), nodes without a
// type (*ValueError) and an entry node that is not there (*EntryError).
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
	if _, ok := t.Nodes[t.Entry]; !ok && !t.Entry.Ends() {
		return nil, &EntryError{t.Entry}
	}
	return t, nil
}

// CheckName says what keeps a text from being the name of a tree.
func CheckName(name string) error {
	switch {
	case name == "":
		return &NameError{name, "it is empty"}
	case len(name) > MaxName:
		return &NameError{name, fmt.Sprintf("it is longer than %d bytes", MaxName)}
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

func (t *Tree) set(attribute string, raw json.RawMessage) error {
	if strings.HasPrefix(attribute, "_") {
		return nil // _id, _rev, _type: what the API says about a tree, not the tree
	}
	var err error
	absent := amjson.IsAbsent(raw)
	switch to := t.place(attribute).(type) {
	case *string:
		if !absent {
			*to, err = amjson.String(raw)
		}
	case *bool:
		if !absent {
			*to, err = amjson.Bool(raw)
		}
	case *time.Duration:
		if !absent {
			var minutes int64
			minutes, err = amjson.DurationUnits(raw, 0)
			*to = amjson.Duration(minutes, time.Minute)
		}
	default:
		switch attribute {
		case attrNodes:
			return t.setNodes(raw)
		case attrUI, attrStatic:
			if _, err = amjson.Object(raw); err == nil && !absent {
				t.keep(attribute, raw)
			}
		default:
			t.keep(attribute, raw)
		}
	}
	if err != nil {
		return &ValueError{Attribute: attribute, Detail: err.Error()}
	}
	return nil
}

// place is where the tree keeps an attribute that is a text, a flag or a time; nil for
// any other.
func (t *Tree) place(attribute string) any {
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

func (t *Tree) keep(attribute string, raw json.RawMessage) {
	if t.Extra == nil {
		t.Extra = map[string]json.RawMessage{}
	}
	t.Extra[attribute] = raw
}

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

func decodeVertex(id string, raw json.RawMessage) (Vertex, error) {
	fault := func(err error, at ...string) error {
		return &ValueError{attrNodes, amjson.Pointer(append([]string{id}, at...)...), err.Error()}
	}
	members, err := amjson.Object(raw)
	if err == nil && members == nil {
		err = fmt.Errorf("expected an object, not %s", amjson.DescribeType(raw))
	}
	if err != nil {
		return Vertex{}, fault(err)
	}
	v := Vertex{Connections: map[Outcome]NodeID{}}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		value := members[name]
		switch name {
		case "nodeType":
			v.Type, err = optional(value)
		case "version":
			v.Version, err = optional(value)
		case "displayName":
			v.DisplayName, err = optional(value)
		case "connections":
			var targets map[string]json.RawMessage
			if targets, err = amjson.Object(value); err != nil {
				break
			}
			for _, outcome := range slices.Sorted(maps.Keys(targets)) {
				var to *NodeID
				if json.Unmarshal(targets[outcome], &to) != nil || to == nil {
					return Vertex{}, fault(fmt.Errorf("expected a node ID, got %s", amjson.DescribeType(targets[outcome])), name, outcome)
				}
				v.Connections[Outcome(outcome)] = *to
			}
		default:
			if v.Extra == nil {
				v.Extra = map[string]json.RawMessage{}
			}
			v.Extra[name] = value
		}
		if err != nil {
			return Vertex{}, fault(err, name)
		}
	}
	return v, nil
}

func optional(raw json.RawMessage) (string, error) {
	if amjson.IsAbsent(raw) {
		return "", nil
	}
	return amjson.String(raw)
}

// Encode writes the tree as AM shows it: all flags, times in whole minutes and
// only where they are set, _id but no _rev, which belongs to the store.
func (t *Tree) Encode() ([]byte, error) {
	nodes := make(map[NodeID]map[string]any, len(t.Nodes))
	for id, v := range t.Nodes {
		nodes[id] = v.document()
	}
	doc := document(t.Extra)
	doc["_id"] = t.Name
	for _, attribute := range WritableAttributes() {
		switch from := t.place(attribute).(type) {
		case *string:
			if *from != "" {
				doc[attribute] = *from
			}
		case *bool:
			doc[attribute] = *from
		case *time.Duration:
			if *from > 0 {
				doc[attribute] = amjson.CountUnits(*from, time.Minute)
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

func (v Vertex) document() map[string]any {
	doc := document(v.Extra)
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

// document is a new object that starts with what was kept from elsewhere.
func document(kept map[string]json.RawMessage) map[string]any {
	doc := make(map[string]any, len(kept)+8)
	for name, raw := range kept {
		doc[name] = raw
	}
	return doc
}
