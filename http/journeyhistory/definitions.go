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

// definitions holds the stored trees, nodes and scripts of one realm.
type definitions map[partKey]json.RawMessage

// readJourney returns a journey with its nodes and scripts, and a hash of their documents. The revision is
// empty if there is no such journey. A document that cannot be decoded counts as missing, as in a login.
func (d definitions) readJourney(name string) (j tree.Journey, revision string) {
	return assembleJourney(name, func(key partKey) json.RawMessage { return d[key] })
}

// assembleJourney is like definitions.readJourney. It calls lookup for each part of the journey.
func assembleJourney(name string, lookup func(partKey) json.RawMessage) (j tree.Journey, revision string) {
	hash := sha256.New()
	read := func(kind realm.DocumentKind, id string) json.RawMessage {
		body := lookup(partKey{kind, id})
		fmt.Fprintf(hash, "%d:%s", len(body), body)
		return body
	}
	t, err := tree.DecodeTree(name, read(realm.KindTree, name))
	if err != nil {
		return j, ""
	}
	j = tree.Journey{Tree: t, Nodes: map[tree.NodeID]tree.Config{}, Scripts: map[string]tree.Script{}}
	addNode := func(id tree.NodeID) tree.Config {
		config, err := tree.DecodeNode(read(realm.KindNode, string(id)))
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

// with returns a copy of d after the writes to the realm r, and the parts that they change.
func (d definitions) with(r realm.Name, writes []realm.DocumentWrite) (after definitions, changed []partKey) {
	after = maps.Clone(d)
	for _, w := range writes {
		if w.Realm != r || !IsPart(w.Kind) {
			continue
		}
		key := partKey{w.Kind, w.ID}
		if after[key] = w.Body; w.Delete {
			delete(after, key)
		}
		if !bytes.Equal(d[key], after[key]) {
			changed = append(changed, key)
		}
	}
	return after, changed
}

// maxSearchedIDs is the number of IDs above which searching for them costs more than decoding every
// journey.
const maxSearchedIDs = 100

// findJourneysUsing returns the sorted names of the journeys that may contain one of the parts. It searches
// the documents for IDs, which are UUIDs, so that a write does not have to decode every journey of the realm.
func (d definitions) findJourneysUsing(parts []partKey) (names []string) {
	var ids [][]byte
	for _, part := range parts {
		if part.kind == realm.KindTree {
			names = append(names, part.id)
		} else {
			ids = append(ids, []byte(part.id))
		}
	}
	findReferrers := func(kind realm.DocumentKind) (found []string) {
		for key, body := range d {
			if key.kind == kind && (len(ids) > maxSearchedIDs || slices.ContainsFunc(ids, func(id []byte) bool { return bytes.Contains(body, id) })) {
				found = append(found, key.id)
			}
		}
		return found
	}
	for range 2 { // from a script to its node, and from a node to its page
		for _, id := range findReferrers(realm.KindNode) {
			ids = append(ids, []byte(id))
		}
	}
	names = append(names, findReferrers(realm.KindTree)...)
	slices.Sort(names)
	return slices.Compact(names)
}
