package draft

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/internal/amjson"
)

// key identifies a part of a journey: its kind, and for some kinds a slash and an ID.
type key string

// The kinds of parts, with the type of their values.
const (
	treeKey    key = "tree"   // tree.Tree, without nodes
	yamlKey    key = "yaml"   // string
	vertexKind key = "vertex" // tree.Vertex
	nodeKind   key = "node"   // tree.Config
	scriptKind key = "script" // tree.Script

	// The kinds of attachments. Release 0.4.0 refuses to read a draft that has one.
	libraryKind  key = "library"  // tree.Script
	templateKind key = "template" // json.RawMessage
	providerKind key = "provider" // json.RawMessage
)

func newKey[ID ~string](kind key, id ID) key { return kind + "/" + key(id) }

func (k key) split() (kind key, id string) {
	before, after, _ := strings.Cut(string(k), "/")
	return key(before), after
}

// parts is a journey as the units that are changed, undone and merged separately. Drafts share the values,
// so they are never modified.
type parts map[key]any

// patch holds parts as JSON in PingAM's formats. The value null removes a part.
type patch map[key]json.RawMessage

// splitJourney returns copies of the parts of j, without the nodes and scripts that its tree does not use.
func splitJourney(j tree.Journey) parts {
	p := parts{}
	if j.Tree == nil {
		return p
	}
	settings := *j.Tree
	settings.Nodes = nil
	p[treeKey] = clonePart(settings)
	for id, vertex := range j.Tree.Nodes {
		p[newKey(vertexKind, id)] = clonePart(vertex)
	}
	used, _ := (&tree.Set{Trees: map[string]*tree.Tree{"": j.Tree}, Nodes: j.Nodes}).Journey("")
	for id, config := range used.Nodes {
		p[newKey(nodeKind, id)] = clonePart(config)
	}
	for _, id := range used.ScriptIDs() {
		if s, exists := j.Scripts[id]; exists {
			p[newKey(scriptKind, id)] = clonePart(s)
		}
	}
	return p
}

// assembleJourney returns a journey that consists of copies of the parts.
func (p parts) assembleJourney() tree.Journey {
	t, exists := clonePart(p[treeKey]).(tree.Tree)
	if !exists {
		return tree.Journey{}
	}
	t.Nodes = map[tree.NodeID]tree.Vertex{}
	j := tree.Journey{Tree: &t, Nodes: map[tree.NodeID]tree.Config{}, Scripts: map[string]tree.Script{}}
	for k, part := range p {
		kind, id := k.split()
		if kind == libraryKind {
			continue
		}
		switch part := clonePart(part).(type) {
		case tree.Vertex:
			t.Nodes[tree.NodeID(id)] = part
		case tree.Config:
			j.Nodes[tree.NodeID(id)] = part
		case tree.Script:
			j.Scripts[id] = part
		}
	}
	return j
}

// cloneJourney returns a copy of j that shares no map with it, without the parts that its tree does not use.
func cloneJourney(j tree.Journey) tree.Journey { return splitJourney(j).assembleJourney() }

// clonePart returns a copy of a part that shares no map with it.
func clonePart(part any) any {
	switch part := part.(type) {
	case tree.Tree:
		part.Extra = maps.Clone(part.Extra)
		return part
	case tree.Vertex:
		part.Connections, part.Extra = maps.Clone(part.Connections), maps.Clone(part.Extra)
		return part
	case tree.Config:
		part.Attributes = maps.Clone(part.Attributes)
		return part
	case tree.Script:
		part.Attributes = maps.Clone(part.Attributes)
		return part
	}
	return part
}

func (p parts) countVertices() (n int) {
	for k := range p {
		if kind, _ := k.split(); kind == vertexKind {
			n++
		}
	}
	return n
}

// set stores a part, or removes it if it is nil.
func (p parts) set(k key, part any) {
	if p[k] = part; part == nil {
		delete(p, k)
	}
}

// withYAML adds the YAML text to p, unless it is empty, and returns p.
func (p parts) withYAML(text string) parts {
	if text != "" {
		p[yamlKey] = text
	}
	return p
}

// retainBuiltIn makes p a built-in journey if earlier is one, so that it still requires an enrolled second factor.
func (p parts) retainBuiltIn(earlier parts) {
	if t, exists := clonePart(p[treeKey]).(tree.Tree); exists && earlier.isBuiltIn() && !p.isBuiltIn() {
		t.MarkBuiltIn()
		p[treeKey] = t
	}
}

func (p parts) isBuiltIn() bool {
	t, _ := p[treeKey].(tree.Tree) // an empty draft has no tree, and a tree may lack its entry node
	entry, _ := p[newKey(vertexKind, t.Entry)].(tree.Vertex)
	t.Nodes = map[tree.NodeID]tree.Vertex{t.Entry: entry}
	return t.BuiltIn()
}

// withDependenciesFrom returns the parts that p's tree uses. It takes those that p lacks from the first source
// that has them, which is necessary if one side of a merge has removed a node that the other has changed.
func (p parts) withDependenciesFrom(sources ...parts) parts {
	all := maps.Clone(p)
	for _, source := range sources {
		for k, part := range source {
			if kind, _ := k.split(); all[k] == nil && (kind == nodeKind || kind == scriptKind) {
				all[k] = part
			}
		}
	}
	return splitJourney(all.assembleJourney())
}

// describe returns the name of a part for a message, or "" if p does not have it.
func (p parts) describe(k key) string {
	_, id := k.split()
	vertex, _ := p[newKey(vertexKind, id)].(tree.Vertex) // a node on a page has no vertex
	switch part := p[k].(type) {
	case tree.Tree:
		return "the journey's settings"
	case tree.Vertex:
		return "the node " + cmp.Or(part.DisplayName, part.Type)
	case tree.Config:
		return "the node " + cmp.Or(vertex.DisplayName, vertex.Type, part.Type)
	case tree.Script:
		return "the script " + part.Name
	}
	return ""
}

// listDifferences returns the keys of the parts in which p and other differ, in no particular order.
func (p parts) listDifferences(other parts) (keys []key) {
	for k, part := range p {
		if !isSamePart(part, other[k]) {
			keys = append(keys, k)
		}
	}
	for k := range other {
		if p[k] == nil {
			keys = append(keys, k)
		}
	}
	return keys
}

// isSamePart reports whether two parts, which may be nil, have the same content. It ignores how their JSON
// values are formatted.
func isSamePart(a, b any) bool {
	if reflect.DeepEqual(a, b) {
		return true
	}
	if a == nil || b == nil {
		return false
	}
	var values [2]any
	for i, part := range []any{a, b} {
		encoded, err := encodePart(part)
		decoder := json.NewDecoder(bytes.NewReader(encoded))
		decoder.UseNumber()
		if err != nil || decoder.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}

// patchTo returns the patch that turns p into target.
func (p parts) patchTo(target parts) (patch, error) {
	changes := patch{}
	for _, k := range p.listDifferences(target) {
		var err error
		if changes[k], err = encodePart(target[k]); err != nil {
			return nil, fmt.Errorf("encode %s: %w", k, err)
		}
	}
	return changes, nil
}

// apply returns a copy of p with the changes, for the journey with the given name.
func (p parts) apply(name string, changes patch) (parts, error) {
	next := maps.Clone(p)
	for k, raw := range changes {
		part, err := decodePart(name, k, raw)
		if err != nil {
			return nil, fmt.Errorf("decode %.80q: %w", k, err)
		}
		next.set(k, part)
	}
	return next, nil
}

// soleVertex is the ID of the only node in a tree that serves to encode or decode a vertex.
const soleVertex = "-"

// encodePart returns a part as JSON, or null if it is nil.
func encodePart(part any) (json.RawMessage, error) {
	switch part := part.(type) {
	case tree.Tree:
		return part.Encode()
	case tree.Vertex:
		var document struct {
			Nodes map[string]json.RawMessage `json:"nodes"`
		}
		encoded, err := (&tree.Tree{Nodes: map[tree.NodeID]tree.Vertex{soleVertex: part}}).Encode()
		if err == nil {
			err = json.Unmarshal(encoded, &document)
		}
		return document.Nodes[soleVertex], err
	case tree.Config:
		return tree.EncodeNode(part, "")
	case tree.Script:
		return tree.EncodeScript(part)
	}
	return amjson.Marshal(part)
}

// decodePart is the inverse of encodePart, for the journey with the given name.
func decodePart(name string, k key, raw json.RawMessage) (part any, err error) {
	var t *tree.Tree
	switch kind, _ := k.split(); {
	case amjson.IsAbsent(raw):
	case k == yamlKey:
		part, err = amjson.String(raw)
	case k == treeKey:
		if t, err = tree.DecodeTree(name, raw); err == nil {
			t.Nodes = nil
			part = *t
		}
	case kind == vertexKind:
		if t, err = tree.DecodeTree(name, slices.Concat([]byte(`{"nodes":{"`+soleVertex+`":`), raw, []byte("}}"))); err == nil {
			part = t.Nodes[soleVertex]
		}
	case kind == nodeKind:
		part, err = tree.DecodeNode(raw)
	case kind == scriptKind, kind == libraryKind:
		part, err = tree.DecodeScript(raw)
	case kind == templateKind, kind == providerKind:
		part = raw
	default:
		err = errors.New("the kind of this part is unknown")
	}
	return part, err
}
