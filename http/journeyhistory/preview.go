package journeyhistory

import (
	"bytes"
	"maps"
	"slices"

	"sojourn/actors/catalog"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

// ListChangedObjects returns the parts of the named journey that writes would change, without secrets.
func (h *History) ListChangedObjects(name string, writes []realm.DocumentWrite) []changelog.Object {
	after, _ := h.with(writes)
	oldJourney, _ := h.Journey(name)
	newJourney, _ := after.readJourney(name)
	if oldJourney.Scripts == nil {
		oldJourney.Scripts = map[string]tree.Script{}
	}
	for id := range newJourney.Scripts { // a stored script that the journey starts to use is not a new script
		if s, err := tree.DecodeScript(h.current.readPart(partKey{realm.KindScript, id})); err == nil {
			s.ID = id
			oldJourney.Scripts[id] = s
		}
	}
	return h.compareJourneys(oldJourney, newJourney)
}

// ListUnusedNodes returns the sorted IDs of the named journey's nodes that no journey uses after writes.
func (h *History) ListUnusedNodes(name string, writes []realm.DocumentWrite) []tree.NodeID {
	after, candidates := h.with(writes) // another journey can start to use a node through a page that changes
	oldJourney, _ := h.Journey(name)
	unused := oldJourney.Nodes
	removeUsed := func(user string) {
		j, _ := after.readJourney(user)
		for id := range j.Nodes {
			delete(unused, id)
		}
	}
	removeUsed(name)
	for id := range unused {
		candidates = append(candidates, partKey{realm.KindNode, string(id)})
	}
	for _, other := range h.findJourneysUsing(candidates) {
		removeUsed(other)
	}
	return slices.Sorted(maps.Keys(unused))
}

// SimulateWrites returns the named journeys with their inner journeys, before and after writes. changed names those
// of them on which logins may run differently, because a tree, node, secret or script differs.
func (h *History) SimulateWrites(derived catalog.Derived, names []string, writes []realm.DocumentWrite) (before, after *tree.Set, changed []string) {
	written, _ := h.with(writes)
	before, after = (&tree.Set{Realm: h.realm}).WithExport(tree.Export{}), (&tree.Set{Realm: h.realm}).WithExport(tree.Export{})
	for _, name := range names {
		oldScripts := h.current.addWithInner(derived, before, name)
		newScripts := written.addWithInner(derived, after, name)
		if before.Version(name) != after.Version(name) || !maps.EqualFunc(oldScripts, newScripts, bytes.Equal) {
			changed = append(changed, name)
		}
	}
	return before, after, changed
}

// addWithInner adds a journey and its inner journeys to set, and returns their encoded scripts by ID.
func (d definitions) addWithInner(derived catalog.Derived, set *tree.Set, name string) (scripts map[string][]byte) {
	read := d.newReader(derived, name)
	scripts = map[string][]byte{}
	for names, i := []string{name}, 0; i < len(names); i++ {
		j, revision := read(names[i])
		if revision == "" {
			continue
		}
		set.Trees[names[i]] = j.Tree
		for id, config := range j.Nodes {
			set.Nodes[id] = config
			if inner := tree.InnerTreeName(config); inner != "" && !slices.Contains(names, inner) {
				names = append(names, inner)
			}
		}
		for id, s := range j.Scripts {
			scripts[id] = encodeScript(s)
		}
	}
	return scripts
}

// CurrentVersion returns the number of the version that new logins use, or zero if there is no such journey.
func (h *History) CurrentVersion(name string) (int, error) {
	versions, exists, err := h.listVersions(name)
	if !exists {
		return 0, err
	}
	return lastOf(versions).Number, err
}
