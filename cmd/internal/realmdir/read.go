package realmdir

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/http/service/config"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/textencoding"
	"sojourn/internal/textfile"
)

// The top-level keys of JSON files that are not declared by a config.Form.
const (
	sectionTrees          = "trees"
	sectionRealm          = "realm"
	sectionService        = "service"
	sectionServer         = "server"
	sectionAuthentication = "authentication"
)

// ReadOptions configures Read. Environment and Getenv are required.
type ReadOptions struct {
	config.Environment

	Getenv func(name string) string
	// Root, if set, selects the files of one realm and those below it.
	Root realm.Name
	// Stored is the configuration that the files will replace. KeepsOthers is true if its other journeys will stay.
	Stored      []realm.Document
	KeepsOthers bool
}

// Read returns what the files in dir define. The error concerns the directory as a whole.
func Read(dir string, o ReadOptions) (*Directory, error) {
	fsys := os.DirFS(dir)
	files, err := readRealmFiles(fsys)
	if err != nil {
		return nil, err
	}
	return readFiles(dir, fsys, files, o)
}

// reader collects the definitions in the files of a realms directory.
type reader struct {
	*Directory
	ReadOptions

	files   *amexport.Dir
	shapes  map[bool]*config.Shape // by scope.global
	defined map[config.Address]definition
	exports map[realm.Name][]journeyFile
}

func readFiles(dir string, fsys fs.FS, files []realmFile, o ReadOptions) (*Directory, error) {
	r := reader{
		Directory:   &Directory{name: dir, kinds: o.Kinds, scopes: map[scope]*scopeState{}, texts: map[string][]byte{}, kept: map[config.Address]bool{}},
		ReadOptions: o, files: newDir(fsys), defined: map[config.Address]definition{}, exports: map[realm.Name][]journeyFile{},
		shapes: map[bool]*config.Shape{false: fileShape(o.Kinds, false), true: fileShape(o.Kinds, true)},
	}
	files = slices.DeleteFunc(slices.Clone(files), func(f realmFile) bool { return isYAML(f.path) && !isOurYAML(f, r.shapes[false]) })
	if len(files) == 0 {
		return nil, errNoFiles
	}
	frodoLayout := slices.ContainsFunc(files, func(f realmFile) bool { return strings.HasPrefix(f.path, "realm/root") })
	for _, f := range files {
		if fileScope, err := parseScope(f.path, frodoLayout); err != nil {
			r.addError(f.path, 0, err)
		} else if fileScope.realm.IsWithin(cmp.Or(o.Root, realm.Root)) {
			r.readFile(f, fileScope)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.exports)) {
		r.addJourneys(name)
	}
	return r.Directory, nil
}

// parsedFile is a configuration file in its JSON form.
type parsedFile struct {
	scope

	path     string
	export   []byte
	sections map[string]json.RawMessage
	lines    map[[2]string]int // see yamlReader
}

// readFile collects the definitions in one file. Even an invalid file implies that its realm exists.
func (r *reader) readFile(f realmFile, fileScope scope) {
	state := r.state(fileScope)
	parsed, err := r.parse(f, fileScope)
	if err != nil {
		mistakes := textfile.SplitErrors(err)
		for _, mistake := range mistakes {
			r.addError(f.path, mistake.Line, errors.New(mistake.Message))
		}
		if len(mistakes) == 0 {
			r.addError(f.path, 0, err)
		}
		state.isIncomplete = true
		state.lacksSettings = state.lacksSettings || mayHoldSettings(f)
		return
	}
	sections := parsed.sections
	if sections[sectionTrees] != nil || sections["tree"] != nil || sections["entryNodeId"] != nil {
		r.readJourneys(parsed)
	}
	for _, kind := range r.Kinds {
		r.readSection(parsed, kind.Form.Section, func(def definition) error { return r.addEntry(kind.Name, def) })
	}
	r.readSection(parsed, sectionRealm, r.addRealm)
	if path.Base(f.path) == yamlFileName && fileScope.realm != realm.Root { // first, so that any definition of aliases wins
		r.definitions = slices.Insert(r.definitions, 0, definition{Document: config.RealmDocument(fileScope.realm, nil), file: f.path})
	}
	r.readSettings(parsed)
}

// parse converts a file to UTF-8 and JSON.
func (r *reader) parse(f realmFile, fileScope scope) (parsedFile, error) {
	parsed := parsedFile{scope: fileScope, path: f.path}
	if len(f.raw) > tree.MaxFileSize {
		return parsed, fmt.Errorf("larger than %d bytes", tree.MaxFileSize)
	}
	text, err := textencoding.Decode(f.raw)
	if encodingErr, ok := errors.AsType[*textencoding.Error](err); ok {
		return parsed, &textfile.YAMLError{Line: encodingErr.Line, Message: encodingErr.Err.Error()}
	} else if err != nil {
		return parsed, err
	}
	r.texts[f.path] = text
	parsed.export = text
	if !isYAML(f.path) {
		if err := json.Unmarshal(text, &parsed.sections); err != nil {
			return parsed, &textfile.YAMLError{Line: lineOfJSONError(text, err), Message: err.Error()}
		}
		if !bytes.HasPrefix(parsed.sections[keyJourneys], []byte("{")) { // otherwise it is the YAML form, written as JSON
			return parsed, r.checkSections(parsed)
		}
	}
	short := yamlReader{kinds: r.Kinds, shape: r.shapes[fileScope.global], scope: fileScope, lookUp: func(key, name string) (string, error) {
		if key == keyFromEnv {
			return r.Getenv(name), nil
		}
		if !filepath.IsAbs(name) {
			name = filepath.Join(r.name, filepath.Dir(f.path), name)
		}
		data, err := readReference(name)
		r.references = append(r.references, realmFile{path: name, raw: data})
		return string(data), err
	}}
	if err := short.read(text); err != nil {
		return parsed, err
	}
	parsed.export = config.EncodeValue(short.sections)
	parsed.lines = short.lines
	parsed.sections = nil
	return parsed, json.Unmarshal(parsed.export, &parsed.sections)
}

// checkSections refuses a misspelled section in a JSON file that is named like one of an export. Other files of
// PingAM's tools have many sections that Sojourn skips.
func (r *reader) checkSections(f parsedFile) error {
	expected := map[string]bool{}
	if path.Base(f.path) == settingsFileName {
		expected = map[string]bool{sectionService: true, sectionServer: true, sectionAuthentication: true}
	}
	for _, kind := range r.Kinds {
		if form := kind.Form; form.Suffix != "" && strings.HasSuffix(f.path, form.Suffix) && f.sections[form.Section] == nil {
			expected[form.Section] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(f.sections)) {
		if hint := textfile.DidYouMean(key, expected); hint != "" && !expected[key] {
			return &textfile.YAMLError{Line: findKeyLine(f.export, 0, key), Message: fmt.Sprintf("unknown key %.80q%s", key, hint)}
		}
	}
	return nil
}

// readSection calls add for each entry of a section, in order of ID. It reports whether all were valid.
func (r *reader) readSection(f parsedFile, section string, add func(definition) error) (isValid bool) {
	if f.sections[section] == nil || section == "" {
		return true
	}
	state := r.state(f.scope)
	state.sections[section] = true
	known := len(r.Errors)
	var entries map[string]json.RawMessage
	if err := json.Unmarshal(f.sections[section], &entries); err != nil {
		r.addError(f.path, findKeyLine(r.texts[f.path], 0, section), errors.New("each section must be an object"))
	}
	for _, id := range slices.Sorted(maps.Keys(entries)) {
		def := definition{Document: realm.Document{Realm: f.realm, ID: id, Body: entries[id]}, file: f.path, line: f.lines[[2]string{section, id}]}
		if err := add(def); err != nil {
			r.addError(f.path, cmp.Or(def.line, findKeyLine(r.texts[f.path], 0, id)), fmt.Errorf("%.80q: %w", id, err))
		}
	}
	state.isIncomplete = state.isIncomplete || len(r.Errors) > known
	return len(r.Errors) == known
}

// addEntry adds a document of a kind with a config.Form.
func (r *reader) addEntry(kind realm.DocumentKind, def definition) error {
	def.Kind = kind
	def.ID = strings.TrimPrefix(def.ID, string(realm.KindEmailTemplate)+"/")
	if s, err := tree.DecodeScript(def.Body); kind == realm.KindScript && err == nil && s.Text == "" && !isYAML(def.file) {
		return nil // PingAM has empty default scripts
	}
	if kind == realm.KindAgent && !isYAML(def.file) && isForeignAgent(def.Body) {
		return nil
	}
	return r.define(def)
}

// isForeignAgent reports whether an entry is something else that PingAM calls an agent, such as a remote consent service.
func isForeignAgent(body []byte) bool {
	typ, _ := config.DecodeObject(body)["_type"].(config.Object)
	id, _ := typ["_id"].(string)
	_, isProfile := realm.FindAgentType(id)
	return !isProfile
}

// define adds a document, unless another file defines it differently.
func (r *reader) define(def definition) error {
	address := config.AddressOf(def.Document)
	normalize := func(d realm.Document) []byte {
		return config.EncodeValue(config.DecodeObject(r.Kinds.Of(d.Kind).Minimal(d, nil)))
	}
	if other, exists := r.defined[address]; exists && !bytes.Equal(normalize(other.Document), normalize(def.Document)) {
		return fmt.Errorf("conflicts with a different definition in %s", other.file)
	}
	r.defined[address] = def
	r.definitions = append(r.definitions, def)
	return nil
}

// addRealm adds a realm's aliases from its JSON representation in the REST API.
func (r *reader) addRealm(def definition) error {
	var body struct {
		Parent  string   `json:"parentPath"`
		Name    string   `json:"name"`
		Aliases []string `json:"aliases"`
	}
	if err := json.Unmarshal(def.Body, &body); err != nil {
		return fmt.Errorf("invalid realm: %w", err)
	}
	name, err := realm.Parse(path.Join(body.Parent, body.Name))
	if err != nil || name == realm.Root {
		return err
	}
	def.Document = config.RealmDocument(name, body.Aliases)
	r.state(scope{realm: name})
	return r.define(def)
}
