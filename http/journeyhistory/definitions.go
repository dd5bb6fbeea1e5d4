package journeyhistory

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

func partKinds() []realm.DocumentKind {
	return []realm.DocumentKind{realm.KindTree, realm.KindNode, realm.KindScript}
}

// IsPart reports whether documents of this kind are parts of journeys.
func IsPart(kind realm.DocumentKind) bool { return slices.Contains(partKinds(), kind) }

// partKey identifies a tree, node or script within a realm.
type partKey struct {
	kind realm.DocumentKind
	id   string
}

// definitions is the trees, nodes and scripts of one realm: the stored ones, apart from those in written.
type definitions struct {
	history *History
	written map[partKey]json.RawMessage // nil for a deleted part
}

// view calls read with a function that returns the body of a part, or nil. The parts that have not been read
// before come from one snapshot.
func (d definitions) view(read func(lookup func(partKey) json.RawMessage)) {
	h := d.history
	h.noteError(h.store.ViewDocuments(h.ctx, func(get realm.DocumentGetter) error {
		read(func(key partKey) json.RawMessage {
			if body, isWritten := d.written[key]; isWritten {
				return body
			}
			if _, isRead := h.parts[key]; !isRead {
				stored, err := get(key.kind, h.realm, key.id)
				h.noteError(err)
				h.parts[key] = stored.Body
			}
			return h.parts[key]
		})
		return nil
	}))
}

func (d definitions) readPart(key partKey) (body json.RawMessage) {
	d.view(func(lookup func(partKey) json.RawMessage) { body = lookup(key) })
	return body
}

// readJourney returns a journey with its nodes and scripts, and a hash of their documents. The revision is
// empty if there is no such journey. A document that cannot be decoded counts as missing, as in a login.
func (d definitions) readJourney(name string) (j tree.Journey, revision string) {
	d.view(func(lookup func(partKey) json.RawMessage) {
		j, revision = d.history.decoder.assembleJourney(name, lookup)
	})
	return j, revision
}

// partDecoder decodes each tree and node only once, because a change reads its journey many times. The zero value is
// ready.
type partDecoder struct {
	trees map[[2]string]*tree.Tree // by name and body
	nodes map[string]tree.Config   // by body
}

func (d *partDecoder) decodeTree(name string, body []byte) (*tree.Tree, error) {
	return decodeOnce(&d.trees, [2]string{name, string(body)}, func() (*tree.Tree, error) { return tree.DecodeTree(name, body) })
}

func (d *partDecoder) decodeNode(body []byte) (tree.Config, error) {
	return decodeOnce(&d.nodes, string(body), func() (tree.Config, error) { return tree.DecodeNode(body) })
}

func decodeOnce[K comparable, V any](decoded *map[K]V, key K, decode func() (V, error)) (V, error) {
	if value, isKnown := (*decoded)[key]; isKnown {
		return value, nil
	}
	value, err := decode()
	if err == nil {
		if *decoded == nil {
			*decoded = map[K]V{}
		}
		(*decoded)[key] = value
	}
	return value, err
}

// assembleJourney is like definitions.readJourney. It calls lookup for each part of the journey.
func (d *partDecoder) assembleJourney(name string, lookup func(partKey) json.RawMessage) (j tree.Journey, revision string) {
	hash := sha256.New()
	read := func(kind realm.DocumentKind, id string) json.RawMessage {
		body := lookup(partKey{kind, id})
		fmt.Fprintf(hash, "%d:%s", len(body), body)
		return body
	}
	t, err := d.decodeTree(name, read(realm.KindTree, name))
	if err != nil {
		return j, ""
	}
	j = tree.Journey{Tree: t, Nodes: map[tree.NodeID]tree.Config{}, Scripts: map[string]tree.Script{}}
	addNode := func(id tree.NodeID) tree.Config {
		config, err := d.decodeNode(read(realm.KindNode, string(id)))
		if err == nil {
			config.ID = id
			j.Nodes[id] = config
		}
		return config
	}
	for _, id := range slices.Sorted(maps.Keys(t.Nodes)) {
		children, _ := tree.Children(addNode(id)) // an invalid page has no children
		for _, child := range children {
			addNode(child.ID)
		}
	}
	for _, id := range j.ScriptIDs() {
		if s, err := tree.DecodeScript(read(realm.KindScript, id)); err == nil {
			s.ID = id
			j.Scripts[id] = s
		}
	}
	return j, hex.EncodeToString(hash.Sum(nil)[:16])
}

// with returns the definitions after writes, and the parts that they change.
func (h *History) with(writes []realm.DocumentWrite) (after definitions, changed []partKey) {
	after = definitions{history: h, written: map[partKey]json.RawMessage{}}
	for _, w := range writes {
		if w.Realm != h.realm || !IsPart(w.Kind) && w.Kind != realm.KindAuthChain && w.Kind != realm.KindAuthModule {
			continue
		}
		key := partKey{w.Kind, w.ID}
		after.written[key] = w.Body
		if w.Delete {
			after.written[key] = nil
		}
		if !bytes.Equal(h.current.readPart(key), after.written[key]) {
			changed = append(changed, key)
		}
	}
	return after, changed
}

// listReferences returns the parts to which a tree or node refers.
func listReferences(d realm.Document) (parts []partKey) {
	if d.Kind == realm.KindTree {
		if t, err := tree.DecodeTree(d.ID, d.Body); err == nil {
			for id := range t.Nodes {
				parts = append(parts, partKey{realm.KindNode, string(id)})
			}
		}
		return parts
	}
	config, _ := tree.DecodeNode(d.Body) // an invalid node refers to nothing
	children, _ := tree.Children(config)
	for _, child := range children {
		parts = append(parts, partKey{realm.KindNode, string(child.ID)})
	}
	if id := config.ScriptID(); id != "" {
		parts = append(parts, partKey{realm.KindScript, id})
	}
	return parts
}

// findJourneysUsing returns the sorted names of the trees among parts, and of the stored journeys that contain one
// of the other parts.
func (h *History) findJourneysUsing(parts []partKey) []string {
	findReferrers := func(kind realm.DocumentKind) []string {
		ids, err := h.index.references.Find(h.ctx, h.store, kind, h.realm, parts...)
		h.noteError(err)
		return ids
	}
	for range 2 { // from a script to its node, and from a node to its page
		for _, id := range findReferrers(realm.KindNode) {
			parts = append(parts, partKey{realm.KindNode, id})
		}
	}
	names := findReferrers(realm.KindTree)
	for _, part := range parts {
		if part.kind == realm.KindTree {
			names = append(names, part.id)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
