package realmdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

type documentKey struct {
	kind  realm.DocumentKind
	realm realm.Name
	id    string
}

func keyOf(d realm.Document) documentKey { return documentKey{d.Kind, d.Realm, d.ID} }

// realmsState is what a folder says of realms, once it is judged.
type realmsState struct {
	// groups are documents that are written together, in the order to write them.
	groups [][]realm.Document
	wanted map[documentKey]bool
	// kept are documents that stay as they are, for what the folder says of them is at
	// fault; of a realm in closed nothing is removed, for a file of it cannot be read.
	kept   map[documentKey]bool
	closed map[realm.Name]bool
	faults []fileFault
	named  []realmFile // that these name, such as scripts
}

// reader gathers what the files say, before it is judged.
type reader struct {
	state    *realmsState
	named    journeyFolder
	process  realm.Deployment
	types    *node.Registry
	texts    map[string][]byte // by file
	exports  map[realm.Name][]tree.Export
	from     map[realm.Name]map[string]string // the files of journeys
	plain    map[documentKey]plainDocument
	realms   map[realm.Name]json.RawMessage
	settings []documentKey
}

type plainDocument struct {
	body json.RawMessage
	file string
}

// readRealms reads the files of a folder, from which come the texts that they name.
func readRealms(folder fs.FS, files []realmFile, types *node.Registry, process realm.Deployment) *realmsState {
	r := reader{
		named:   journeyFolder{files: folder},
		state:   &realmsState{wanted: map[documentKey]bool{}, kept: map[documentKey]bool{}, closed: map[realm.Name]bool{}},
		process: process, types: types, texts: map[string][]byte{}, exports: map[realm.Name][]tree.Export{},
		from: map[realm.Name]map[string]string{}, plain: map[documentKey]plainDocument{}, realms: map[realm.Name]json.RawMessage{},
	}
	frodo := slices.ContainsFunc(files, func(f realmFile) bool { return strings.HasPrefix(f.path, "realm/root") })
	for _, f := range files {
		at, err := placeOf(f.path, frodo)
		if err != nil {
			r.fault(f.path, 0, err)
			continue
		}
		r.file(f, at)
	}
	r.addRealms()
	r.addSettings()
	for _, name := range slices.Sorted(maps.Keys(r.exports)) {
		r.addJourneys(name)
	}
	r.addPlain()
	return r.state
}

func (r *reader) fault(file string, line int, err error) {
	r.state.faults = append(r.state.faults, fileFault{file, line, err})
}

// file takes one file apart by its members: which they are says what it has.
func (r *reader) file(f realmFile, at place) {
	d, faults := decodeFile(f)
	if d.members == nil && faults == nil {
		return
	}
	if _, known := r.realms[at.realm]; !known { // whatever is in it
		r.realms[at.realm] = nil
	}
	if faults != nil {
		r.state.faults = append(r.state.faults, faults...)
		r.state.closed[at.realm] = true
		return
	}
	r.texts[f.path] = d.text
	members := d.members
	if members["trees"] != nil || members["tree"] != nil || members["entryNodeId"] != nil {
		r.journeys(f.path, d.export, at)
	}
	r.each(f.path, members["script"], at, func(id string, raw json.RawMessage) error {
		s, err := tree.DecodeScript(raw)
		if err != nil {
			return err
		}
		s.ID = id
		documents, err := (tree.Journey{Tree: &tree.Tree{Name: "-"}, Scripts: map[string]tree.Script{id: s}}).Documents(at.realm, r.types)
		if err != nil {
			return err
		}
		return r.add(documents[0], f.path)
	})
	r.each(f.path, members["emailTemplate"], at, func(id string, raw json.RawMessage) error {
		j := tree.Journey{Tree: &tree.Tree{Name: "-"}, EmailTemplates: map[string]json.RawMessage{strings.TrimPrefix(id, "emailTemplate/"): raw}}
		documents, err := j.Documents(at.realm, r.types)
		if err != nil {
			return err
		}
		return r.add(documents[0], f.path)
	})
	r.each(f.path, members["application"], at, func(id string, raw json.RawMessage) error {
		d := realm.Document{Kind: realm.KindClient, Realm: at.realm, ID: id, Body: raw}
		if _, err := withSecret(d, nil); err != nil {
			return err
		}
		return r.add(d, f.path)
	})
	r.each(f.path, members["idp"], at, func(id string, raw json.RawMessage) error {
		d := realm.Document{Kind: realm.KindIdentityProvider, Realm: at.realm, ID: id, Body: raw}
		if _, err := withSecret(d, nil); err != nil { // exports of a whole AM have some that cannot be asked: the rest holds
			r.fault(f.path, lineOf(r.texts[f.path], id), err)
			r.state.kept[keyOf(d)] = true
			return nil
		}
		return r.add(d, f.path)
	})
	r.each(f.path, members["realm"], at, func(_ string, raw json.RawMessage) error { return r.realm(raw) })
	setting := func(id string, raw json.RawMessage) error { return r.setting(f.path, at, id, raw) }
	r.each(f.path, members["service"], at, setting)
	r.each(f.path, members["server"], at, func(id string, raw json.RawMessage) error { return setting(ServerPrefix+id, raw) })
	if raw := members["authentication"]; raw != nil {
		if err := setting(realm.DocumentAuthentication, raw); err != nil {
			r.fault(f.path, lineOf(d.text, "authentication"), err)
		}
	}
}

// each calls add for the members of a section.
func (r *reader) each(file string, section json.RawMessage, at place, add func(id string, raw json.RawMessage) error) {
	if section == nil {
		return
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(section, &members); err != nil {
		r.fault(file, 0, errors.New("each section must be an object"))
		r.state.closed[at.realm] = true
		return
	}
	for _, id := range slices.Sorted(maps.Keys(members)) {
		if err := add(id, members[id]); err != nil {
			r.fault(file, lineOf(r.texts[file], id), fmt.Errorf("%.80q: %w", id, err))
			r.state.closed[at.realm] = true
		}
	}
}

// add keeps a document that stands for itself.
func (r *reader) add(d realm.Document, file string) error {
	key := keyOf(d)
	if other, twice := r.plain[key]; twice && string(other.body) != string(d.Body) {
		return fmt.Errorf("conflicts with a different definition in %s", other.file)
	}
	r.plain[key] = plainDocument{d.Body, file}
	return nil
}

func (r *reader) journeys(file string, text []byte, at place) {
	files := tree.Files{Read: func(name string) ([]byte, error) {
		name = path.Join(path.Dir(file), name)
		text, err := r.named.read(name)
		r.state.named = append(r.state.named, realmFile{name, text})
		return text, err
	}}
	err := files.Add(tree.File{Text: text})
	var export tree.Export
	if err == nil {
		export, err = files.Export("")
	}
	if err != nil {
		r.fault(file, 0, err)
		r.state.closed[at.realm] = true
		return
	}
	r.exports[at.realm] = append(r.exports[at.realm], export)
	if r.from[at.realm] == nil {
		r.from[at.realm] = map[string]string{}
	}
	for _, j := range export.Journeys {
		r.from[at.realm][j.Tree.Name] = file
	}
	for _, refused := range export.Rejected {
		r.from[at.realm][refused.Name] = file
	}
}

// realm reads what the API shows of a realm.
func (r *reader) realm(raw json.RawMessage) error {
	var body struct {
		Parent  string   `json:"parentPath"`
		Name    string   `json:"name"`
		Aliases []string `json:"aliases"`
	}
	if err := json.Unmarshal(raw, &body); err != nil {
		return fmt.Errorf("invalid realm: %w", err)
	}
	name, err := realm.Parse(path.Join(body.Parent, body.Name))
	if err != nil || name == realm.Root {
		return err
	}
	r.realms[name], err = realmBody(name, body.Aliases)
	return err
}

// realmBody is a realm as the API stores it.
func realmBody(name realm.Name, aliases []string) (json.RawMessage, error) {
	if aliases == nil {
		aliases = []string{}
	}
	return json.Marshal(struct {
		Parent  string   `json:"parentPath"`
		Active  bool     `json:"active"`
		Name    string   `json:"name"`
		Aliases []string `json:"aliases"`
	}{path.Dir(string(name)), true, path.Base(string(name)), aliases})
}

// addRealms adds the realms that the folder names, and those above them.
func (r *reader) addRealms() {
	for _, name := range slices.Collect(maps.Keys(r.realms)) {
		for ; name != realm.Root; name = realm.Name(path.Dir(string(name))) {
			if _, known := r.realms[name]; !known {
				r.realms[name] = nil
			}
		}
	}
	var all []realm.Document
	for _, name := range slices.Sorted(maps.Keys(r.realms)) {
		if name == realm.Root {
			continue
		}
		body := r.realms[name]
		if body == nil {
			body, _ = realmBody(name, nil) // texts can be written
		}
		all = append(all, realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(name), Body: body})
	}
	r.group(all)
}

func (r *reader) group(all []realm.Document) {
	if len(all) == 0 {
		return
	}
	for _, d := range all {
		r.state.wanted[keyOf(d)] = true
	}
	r.state.groups = append(r.state.groups, all)
}

// addJourneys adds those of a realm that have no errors. The others stay as they are.
func (r *reader) addJourneys(name realm.Name) {
	joined, from := tree.MergeExports(r.exports[name]), r.from[name]
	for _, refused := range joined.Rejected {
		r.fault(from[refused.Name], lineOf(r.texts[from[refused.Name]], refused.Name), refused)
		r.state.kept[documentKey{realm.KindTree, name, refused.Name}] = true
	}
	for _, j := range tree.ValidateImport(&tree.Set{Realm: name}, joined, r.types) {
		file := from[j.Tree.Name]
		bad := false
		for _, p := range j.Report {
			if p.Severity == tree.Error {
				at := []string{p.Tree}
				if p.Node != "" {
					at = append(at, "nodes", string(p.Node))
				}
				if isYAML(file) {
					at = append(at, p.DisplayName)
				}
				r.fault(file, lineOf(r.texts[file], at...), p)
				bad = true
			}
		}
		documents, err := j.Documents(name, r.types)
		if err != nil {
			r.fault(file, lineOf(r.texts[file], j.Tree.Name), err)
			bad = true
		}
		if bad {
			r.state.kept[documentKey{realm.KindTree, name, j.Tree.Name}] = true
			continue
		}
		r.group(documents)
		for _, d := range j.ProviderDocuments(name) {
			if _, own := r.plain[keyOf(d)]; !own { // a file of its own knows better
				r.plain[keyOf(d)] = plainDocument{d.Body, file}
			}
		}
	}
}

// addPlain adds the documents that stand for themselves.
func (r *reader) addPlain() {
	var all []realm.Document
	for key, d := range r.plain {
		if !r.state.wanted[key] { // or it came with a journey
			all = append(all, realm.Document{Kind: key.kind, Realm: key.realm, ID: key.id, Body: d.body})
		}
	}
	slices.SortFunc(all, func(a, b realm.Document) int { return strings.Compare(string(a.Realm)+a.ID, string(b.Realm)+b.ID) })
	r.group(all)
}
