package realmdir

import (
	"bytes"
	"crypto/rand"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// journeyFile holds the journeys of one file.
type journeyFile struct {
	tree.Export

	path string
}

// readJourneys collects the journeys of a file. Script files that they refer to are read relative to it.
func (r *reader) readJourneys(f parsedFile) {
	files := tree.Files{Read: func(name string) ([]byte, error) {
		name = path.Join(path.Dir(f.path), name)
		location := filepath.Join(r.name, name)
		watched, _ := readReference(location) // the next call reports the error
		r.references = append(r.references, realmFile{path: location, raw: watched})
		return r.files.Read(name)
	}}
	err := files.Add(tree.File{Text: f.export})
	var export tree.Export
	if err == nil {
		export, err = files.Export("")
	}
	if err != nil {
		r.addError(f.path, 0, err)
		r.state(f.scope).isIncomplete = true
		return
	}
	r.exports[f.realm] = append(r.exports[f.realm], journeyFile{Export: export, path: f.path})
}

// addJourneys validates the journeys of a realm together, and defines the documents of the valid ones.
func (r *reader) addJourneys(name realm.Name) {
	var exports []tree.Export
	fileOf := map[string]string{}
	for _, f := range r.exports[name] {
		exports = append(exports, f.Export)
		for _, j := range f.Journeys {
			fileOf[j.Tree.Name] = f.path
		}
		for _, refused := range f.Rejected {
			fileOf[refused.Name] = f.path
		}
	}
	var invalid []definition
	refuse := func(journey string, err error, keys ...string) {
		file := fileOf[journey]
		r.addError(file, findKeyLine(r.texts[file], 0, append([]string{journey}, keys...)...), err)
		invalid = append(invalid, definition{Document: realm.Document{Kind: realm.KindTree, Realm: name, ID: journey}, file: file, journey: journey})
	}
	merged := tree.MergeExports(exports)
	for _, refused := range merged.Rejected {
		refuse(refused.Name, refused)
	}
	stored := DecodeSet(name, r.Stored)
	for i, j := range merged.Journeys {
		if isYAML(fileOf[j.Tree.Name]) {
			merged.Journeys[i] = r.withStoredIDs(j, stored)
		}
	}
	if !r.KeepsOthers {
		stored = &tree.Set{Realm: name}
	}
	for _, j := range tree.ValidateImport(stored, merged, r.NodeTypes) {
		for _, p := range j.Report {
			if p.Severity == tree.Error {
				refuse(j.Tree.Name, p, "nodes", string(p.Node), p.DisplayName)
			}
		}
		if err := r.defineJourney(name, j.Journey, fileOf[j.Tree.Name]); err != nil {
			refuse(j.Tree.Name, err)
		}
	}
	for _, def := range invalid {
		r.keep(def)
		r.drop(def)
	}
}

// defineJourney adds the documents of a journey. It leaves out the identity providers that have their own definition.
func (r *reader) defineJourney(name realm.Name, j tree.Journey, file string) error {
	documents, err := j.Documents(name, r.NodeTypes)
	for _, d := range slices.Concat(documents, j.ProviderDocuments(name)) {
		_, hasOwn := r.defined[config.AddressOf(d)]
		isEmpty := d.Kind == realm.KindScript && j.Scripts[d.ID].Text == ""
		if !isEmpty && (!hasOwn || d.Kind != realm.KindIdentityProvider) {
			r.definitions = append(r.definitions, definition{Document: d, file: file, journey: j.Tree.Name})
		}
	}
	return err
}

// withStoredIDs returns j, whose IDs are derived from names, as a change of the stored journey of that name. A journey
// that was drawn or imported thus retains the IDs, positions and secrets of its nodes.
func (r *reader) withStoredIDs(j tree.Journey, stored *tree.Set) tree.Journey {
	current, exists := stored.Journey(j.Tree.Name)
	if !exists {
		return j
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(current.Tree.Nodes)), func(id tree.NodeID) bool {
		return id != tree.DerivedID(j.Tree.Name, current.Tree.Nodes[id].DisplayName)
	}) {
		if bytes.Equal(withoutLayout(j.Tree), withoutLayout(current.Tree)) { // the layout depends on the order of the text
			j.Tree = current.Tree
		}
		return j
	}
	text, err := shortform.Encode([]tree.Journey{{Tree: j.Tree, Nodes: j.Nodes}})
	if err != nil {
		return j
	}
	changed, err := shortform.Apply(string(text), current, r.NodeTypes, rand.Reader)
	if err != nil {
		return j
	}
	j.Tree = changed.Tree
	j.Nodes = changed.Nodes
	return j
}

// withoutLayout returns the JSON of t without the positions of its nodes.
func withoutLayout(t *tree.Tree) []byte {
	encoded, _ := t.Encode() // cannot fail, because the tree was decoded from JSON
	fields := config.DecodeObject(encoded)
	delete(fields, "staticNodes")
	vertices, _ := fields["nodes"].(config.Object)
	for _, vertex := range vertices {
		attributes, _ := vertex.(config.Object)
		delete(attributes, "x")
		delete(attributes, "y")
	}
	return config.EncodeValue(fields)
}

// DecodeSet returns the journeys and nodes of one realm among documents, except for invalid ones.
func DecodeSet(name realm.Name, documents []realm.Document) *tree.Set {
	set := &tree.Set{Realm: name, Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	for _, d := range documents {
		if d.Realm == name && d.Kind == realm.KindTree {
			if t, err := tree.DecodeTree(d.ID, d.Body); err == nil {
				set.Trees[d.ID] = t
			}
		} else if d.Realm == name && d.Kind == realm.KindNode {
			if n, err := tree.DecodeNode(d.Body); err == nil {
				n.ID = tree.NodeID(d.ID)
				set.Nodes[n.ID] = n
			}
		}
	}
	return set
}
