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

// desiredState is the validated configuration that the files of a realms directory define.
type desiredState struct {
	// batches holds the documents to store, in write order. Each batch is written atomically.
	batches [][]realm.Document
	defined map[documentKey]bool
	// Errors in the configuration files must not delete stored configuration. retained holds the
	// documents whose file is invalid, so their stored version stays in effect. incompleteRealms
	// holds the realms with an unreadable file; no document of such a realm is deleted.
	retained         map[documentKey]bool
	incompleteRealms map[realm.Name]bool
	// unknownPolicy holds the realms whose security settings may be in an invalid file. The empty name
	// stands for the global settings.
	unknownPolicy   map[realm.Name]bool
	errs            []fileError
	referencedFiles []realmFile // files that the configuration files refer to, such as script sources
}

// stateBuilder collects the definitions from the files of a realms directory, and then validates
// them to build a desiredState.
type stateBuilder struct {
	state           *desiredState
	referenceReader fileReader
	deployment      realm.Deployment
	types           *node.Registry
	sources         map[string][]byte // source text by file path, used to find line numbers for errors
	exports         map[realm.Name][]tree.Export
	journeyFiles    map[realm.Name]map[string]string // path of the defining file, by realm and journey name
	standalone      map[documentKey]standaloneDocument
	realms          map[realm.Name]json.RawMessage
	settings        []documentKey
}

type standaloneDocument struct {
	body json.RawMessage
	file string
}

// buildDesiredState parses and validates the files of a realms directory. Files that they refer to,
// such as script sources, are read from fsys. Errors are collected in the result.
func buildDesiredState(fsys fs.FS, files []realmFile, types *node.Registry, deployment realm.Deployment) *desiredState {
	b := stateBuilder{
		referenceReader: fileReader{files: fsys},
		state:           &desiredState{defined: map[documentKey]bool{}, retained: map[documentKey]bool{}, incompleteRealms: map[realm.Name]bool{}, unknownPolicy: map[realm.Name]bool{}},
		deployment:      deployment, types: types, sources: map[string][]byte{}, exports: map[realm.Name][]tree.Export{},
		journeyFiles: map[realm.Name]map[string]string{}, standalone: map[documentKey]standaloneDocument{}, realms: map[realm.Name]json.RawMessage{},
	}
	frodoLayout := slices.ContainsFunc(files, func(f realmFile) bool { return strings.HasPrefix(f.path, "realm/root") })
	for _, f := range files {
		fileScope, err := parseScope(f.path, frodoLayout)
		if err != nil {
			b.addError(f.path, 0, err)
			continue
		}
		b.parseFile(f, fileScope)
	}
	b.addRealms()
	b.addSettings()
	for _, name := range slices.Sorted(maps.Keys(b.exports)) {
		b.addJourneys(name)
	}
	b.addStandaloneDocuments()
	return b.state
}

func (b *stateBuilder) addError(file string, line int, err error) {
	b.state.errs = append(b.state.errs, fileError{file, line, err})
}

// parseFile collects the definitions in one file. The file's top-level JSON keys, such as "trees"
// or "script", determine what it defines.
func (b *stateBuilder) parseFile(f realmFile, fileScope scope) {
	d, errs := decodeFile(f)
	if d.sections == nil && errs == nil {
		return
	}
	if _, known := b.realms[fileScope.realm]; !known { // any configuration file, even an invalid one, implies that its realm exists
		b.realms[fileScope.realm] = nil
	}
	if errs != nil {
		b.state.errs = append(b.state.errs, errs...)
		b.state.incompleteRealms[fileScope.realm] = true
		if mayHoldPolicy(f) {
			b.distrustPolicy(fileScope)
		}
		return
	}
	b.sources[f.path] = d.text
	sections := d.sections
	if sections["trees"] != nil || sections["tree"] != nil || sections["entryNodeId"] != nil {
		b.parseJourneys(f.path, d.export, fileScope)
	}
	b.parseSection(f.path, sections["script"], fileScope, func(id string, raw json.RawMessage) error {
		s, err := tree.DecodeScript(raw)
		if err != nil {
			return err
		}
		s.ID = id
		documents, err := (tree.Journey{Tree: &tree.Tree{Name: "-"}, Scripts: map[string]tree.Script{id: s}}).Documents(fileScope.realm, b.types)
		if err != nil {
			return err
		}
		return b.addDocument(documents[0], f.path)
	})
	b.parseSection(f.path, sections["emailTemplate"], fileScope, func(id string, raw json.RawMessage) error {
		j := tree.Journey{Tree: &tree.Tree{Name: "-"}, EmailTemplates: map[string]json.RawMessage{strings.TrimPrefix(id, "emailTemplate/"): raw}}
		documents, err := j.Documents(fileScope.realm, b.types)
		if err != nil {
			return err
		}
		return b.addDocument(documents[0], f.path)
	})
	b.parseSection(f.path, sections["application"], fileScope, func(id string, raw json.RawMessage) error {
		d := realm.Document{Kind: realm.KindClient, Realm: fileScope.realm, ID: id, Body: raw}
		if _, err := buildStoredBody(d, nil); err != nil {
			return err
		}
		return b.addDocument(d, f.path)
	})
	b.parseSection(f.path, sections["idp"], fileScope, func(id string, raw json.RawMessage) error {
		d := realm.Document{Kind: realm.KindIdentityProvider, Realm: fileScope.realm, ID: id, Body: raw}
		if _, err := buildStoredBody(d, nil); err != nil { // full PingAM exports include unusable providers, which must not block the rest of the realm
			b.addError(f.path, findKeyLine(b.sources[f.path], id), err)
			b.state.retained[keyOf(d)] = true
			return nil
		}
		return b.addDocument(d, f.path)
	})
	b.parseSection(f.path, sections["realm"], fileScope, func(_ string, raw json.RawMessage) error { return b.parseRealm(raw) })
	setting := func(id string, raw json.RawMessage) error {
		err := b.parseSettings(f.path, fileScope, id, raw)
		if err != nil && id == realm.DocumentSojourn {
			b.distrustPolicy(fileScope)
		}
		return err
	}
	b.parseSection(f.path, sections["service"], fileScope, setting)
	b.parseSection(f.path, sections["server"], fileScope, func(id string, raw json.RawMessage) error { return setting(ServerPrefix+id, raw) })
	if raw := sections["authentication"]; raw != nil {
		if err := setting(realm.DocumentAuthentication, raw); err != nil {
			b.addError(f.path, findKeyLine(d.text, "authentication"), err)
		}
	}
}

// parseSection calls the function add for each entry of a top-level JSON section of file, in order
// of ID. An error is recorded and marks the realm as incomplete, so that none of its stored
// documents are deleted.
func (b *stateBuilder) parseSection(file string, section json.RawMessage, fileScope scope, add func(id string, raw json.RawMessage) error) {
	if section == nil {
		return
	}
	var entries map[string]json.RawMessage
	if err := json.Unmarshal(section, &entries); err != nil {
		b.addError(file, 0, errors.New("each section must be an object"))
		b.state.incompleteRealms[fileScope.realm] = true
		return
	}
	for _, id := range slices.Sorted(maps.Keys(entries)) {
		if err := add(id, entries[id]); err != nil {
			b.addError(file, findKeyLine(b.sources[file], id), fmt.Errorf("%.80q: %w", id, err))
			b.state.incompleteRealms[fileScope.realm] = true
		}
	}
}

// addDocument adds a configuration document that is not part of a journey, such as an OAuth client,
// to those to be stored. It returns an error if the same document was already defined with
// different content.
func (b *stateBuilder) addDocument(d realm.Document, file string) error {
	key := keyOf(d)
	if other, exists := b.standalone[key]; exists && string(other.body) != string(d.Body) {
		return fmt.Errorf("conflicts with a different definition in %s", other.file)
	}
	b.standalone[key] = standaloneDocument{d.Body, file}
	return nil
}

// parseJourneys collects the journeys in data, the JSON export in file. Script files that they
// refer to are read relative to file.
func (b *stateBuilder) parseJourneys(file string, data []byte, fileScope scope) {
	files := tree.Files{Read: func(name string) ([]byte, error) {
		name = path.Join(path.Dir(file), name)
		data, err := b.referenceReader.read(name)
		b.state.referencedFiles = append(b.state.referencedFiles, realmFile{name, data})
		return data, err
	}}
	err := files.Add(tree.File{Text: data})
	var export tree.Export
	if err == nil {
		export, err = files.Export("")
	}
	if err != nil {
		b.addError(file, 0, err)
		b.state.incompleteRealms[fileScope.realm] = true
		return
	}
	b.exports[fileScope.realm] = append(b.exports[fileScope.realm], export)
	if b.journeyFiles[fileScope.realm] == nil {
		b.journeyFiles[fileScope.realm] = map[string]string{}
	}
	for _, j := range export.Journeys {
		b.journeyFiles[fileScope.realm][j.Tree.Name] = file
	}
	for _, refused := range export.Rejected {
		b.journeyFiles[fileScope.realm][refused.Name] = file
	}
}

// parseRealm collects a realm's name and aliases from its JSON representation in the REST API.
func (b *stateBuilder) parseRealm(raw json.RawMessage) error {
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
	b.realms[name], err = encodeRealm(name, body.Aliases)
	return err
}

// encodeRealm returns the JSON body of a realm document, in the form in which the REST API stores
// it.
func encodeRealm(name realm.Name, aliases []string) (json.RawMessage, error) {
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

// addRealms schedules one atomic write with a document for each realm that the files mention, and
// for all of their parent realms.
func (b *stateBuilder) addRealms() {
	for _, name := range slices.Collect(maps.Keys(b.realms)) {
		for ; name != realm.Root; name = realm.Name(path.Dir(string(name))) {
			if _, known := b.realms[name]; !known {
				b.realms[name] = nil
			}
		}
	}
	var documents []realm.Document
	for _, name := range slices.Sorted(maps.Keys(b.realms)) {
		if name == realm.Root {
			continue
		}
		body := b.realms[name]
		if body == nil {
			body, _ = encodeRealm(name, nil) // encoding strings cannot fail
		}
		documents = append(documents, realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(name), Body: body})
	}
	b.addBatch(documents)
}

// addBatch adds the documents to the configuration that is to be stored, as one batch that is
// written atomically.
func (b *stateBuilder) addBatch(documents []realm.Document) {
	if len(documents) == 0 {
		return
	}
	for _, d := range documents {
		b.state.defined[keyOf(d)] = true
	}
	b.state.batches = append(b.state.batches, documents)
}

// addJourneys validates the journeys of a realm and schedules one atomic write for each valid
// journey. If a journey is invalid, its stored version stays in effect.
func (b *stateBuilder) addJourneys(realmName realm.Name) {
	joined, journeyFiles := tree.MergeExports(b.exports[realmName]), b.journeyFiles[realmName]
	for _, refused := range joined.Rejected {
		b.addError(journeyFiles[refused.Name], findKeyLine(b.sources[journeyFiles[refused.Name]], refused.Name), refused)
		b.state.retained[documentKey{realm.KindTree, realmName, refused.Name}] = true
	}
	for _, j := range tree.ValidateImport(&tree.Set{Realm: realmName}, joined, b.types) {
		file := journeyFiles[j.Tree.Name]
		invalid := false
		for _, p := range j.Report {
			if p.Severity == tree.Error {
				keys := []string{p.Tree}
				if p.Node != "" {
					keys = append(keys, "nodes", string(p.Node))
				}
				if isYAML(file) {
					keys = append(keys, p.DisplayName)
				}
				b.addError(file, findKeyLine(b.sources[file], keys...), p)
				invalid = true
			}
		}
		documents, err := j.Documents(realmName, b.types)
		if err != nil {
			b.addError(file, findKeyLine(b.sources[file], j.Tree.Name), err)
			invalid = true
		}
		if invalid {
			b.state.retained[documentKey{realm.KindTree, realmName, j.Tree.Name}] = true
			continue
		}
		b.addBatch(documents)
		for _, d := range j.ProviderDocuments(realmName) {
			if _, hasOwnFile := b.standalone[keyOf(d)]; !hasOwnFile { // a separate identity provider file takes precedence over the journey's copy
				b.standalone[keyOf(d)] = standaloneDocument{d.Body, file}
			}
		}
	}
}

// addStandaloneDocuments schedules one atomic write with all parsed documents that are not part of
// a journey, such as settings and OAuth clients.
func (b *stateBuilder) addStandaloneDocuments() {
	var documents []realm.Document
	for key, d := range b.standalone {
		if !b.state.defined[key] { // skip documents that are already in a journey's batch
			documents = append(documents, realm.Document{Kind: key.kind, Realm: key.realm, ID: key.id, Body: d.body})
		}
	}
	slices.SortFunc(documents, func(a, b realm.Document) int { return strings.Compare(string(a.Realm)+a.ID, string(b.Realm)+b.ID) })
	b.addBatch(documents)
}
