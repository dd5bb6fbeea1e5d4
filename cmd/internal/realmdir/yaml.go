package realmdir

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/shortform"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/textencoding"
	"sojourn/internal/textfile"
)

// The top-level keys of the YAML form that are not declared by a config.Form, and the keys that refer to a value.
const (
	keyAliases  = "aliases"
	keySettings = "settings"
	keyJourneys = "journeys"
	keyFromEnv  = "fromEnv"
	keyFromFile = "fromFile"
)

// fileShape describes a YAML file of a realm, or of the global settings.
func fileShape(kinds config.Table, global bool) *config.Shape {
	all := &config.Shape{Description: `The settings by document, as "sojourn realms settings" lists them.`, Fields: map[string]*config.Shape{}}
	kind, ids := settingsDocuments(global)
	for _, id := range ids {
		all.Fields[id] = config.SettingsShape(kind, id)
	}
	file := &config.Shape{Fields: map[string]*config.Shape{keySettings: all}}
	if global {
		return file
	}
	file.Fields[keyAliases] = &config.Shape{Description: "Other names and host names of the realm."}
	file.Fields[keyJourneys] = &config.Shape{Description: "The journeys by name."} // package shortform checks them
	for _, k := range kinds {
		if k.Form.Key != "" {
			file.Fields[k.Form.Key] = &config.Shape{Description: "One entry for each " + k.Noun + ".", Each: k.Form.Shape()}
		}
	}
	return file
}

func settingsDocuments(global bool) (realm.DocumentKind, []string) {
	if global {
		return realm.KindGlobal, settings.GlobalDocumentIDs()
	}
	return realm.KindSettings, settings.RealmDocumentIDs()
}

// hasRealmFileName reports whether a YAML file is ours, whatever it contains.
func hasRealmFileName(name string) bool {
	stem := strings.ToLower(strings.TrimSuffix(path.Base(name), path.Ext(name)))
	return stem == "realm" || strings.HasSuffix(stem, ".realm")
}

var (
	// ourKeyPattern recognizes one of our files that cannot be parsed, and otherKeyPattern one for Kubernetes.
	ourKeyPattern   = regexp.MustCompile(`(?m)^\W{0,3}(journeys|settings|clients|identityProviders)\s*:`)
	otherKeyPattern = regexp.MustCompile(`(?m)^apiVersion\s*:`)
)

// isOurYAML reports whether a YAML file configures a realm, rather than another application. A misspelled key must not
// make it look unrelated.
func isOurYAML(f realmFile, shape *config.Shape) bool {
	letters := bytes.ReplaceAll(f.raw, []byte{0}, nil) // UTF-16 adds a zero byte to each ASCII letter
	text, err := textencoding.Decode(f.raw)
	root, parseErr := textfile.ParseYAML(text)
	switch {
	case hasRealmFileName(f.path) || bytes.Contains(letters, []byte(schemaFileName)) || isBlank(f):
		return true
	case otherKeyPattern.Match(letters):
		return false
	case err != nil || parseErr != nil:
		return ourKeyPattern.Match(letters)
	case root == nil || root.Kind != yaml.MappingNode:
		return false
	}
	pairs, _ := textfile.MappingPairs(root) // reported when the file is read
	isOurs := len(pairs) > 0
	for _, p := range pairs {
		key := p.Name()
		if shape.Fields[key] == nil {
			key = textfile.Closest(key, shape.Fields)
		}
		isMapping := p.Value.Kind == yaml.MappingNode
		if isMapping && (p.Name() == keyJourneys || key == keySettings && findValue(p.Value, realm.DocumentSojourn) != nil) {
			return true
		}
		isOurs = isOurs && key != "" && (isMapping || key == keyAliases)
	}
	return isOurs
}

// isBlank reports whether a file has no content, which is what a failed generator leaves.
func isBlank(f realmFile) bool { return len(bytes.TrimSpace(f.raw)) == 0 }

// findValue returns the value of a key in the mapping n, or nil.
func findValue(n *yaml.Node, key string) *yaml.Node {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return n.Content[i+1]
		}
	}
	return nil
}

// yamlReader converts the YAML form of one file to the sections of a JSON file.
type yamlReader struct {
	kinds config.Table
	shape *config.Shape
	scope scope
	// lookUp returns the value of a reference with the key keyFromEnv or keyFromFile.
	lookUp func(key, name string) (string, error)
	// only, if not nil, lists the top-level keys to convert.
	only []string

	sections config.Object
	// lines holds the line of each entry, by its section and ID.
	lines map[[2]string]int
	errs  []error
}

// read fills sections and lines. The error joins a *textfile.YAMLError for each mistake.
func (r *yamlReader) read(text []byte) error {
	r.sections = config.Object{}
	r.lines = map[[2]string]int{}
	root, err := textfile.ParseYAML(text)
	if err != nil {
		return err
	}
	if root == nil || isNull(root) {
		return errors.New("the file is empty: remove it, or write {} if that is intended")
	}
	for _, p := range r.pairs(root) {
		shape := r.shape.Fields[p.Name()]
		switch {
		case shape == nil:
			r.errs = append(r.errs, textfile.UnknownKeyError(p, r.shape.Fields))
		case r.only == nil || slices.Contains(r.only, p.Name()):
			known := len(r.errs)
			r.resolveReferences(p.Value)
			if r.checkEntry(p, shape); len(r.errs) == known {
				r.convert(p)
			}
		}
	}
	return errors.Join(r.errs...)
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// pairs returns the entries of a mapping.
func (r *yamlReader) pairs(n *yaml.Node) []textfile.Pair {
	pairs, err := textfile.MappingPairs(n)
	if err != nil {
		r.errs = append(r.errs, err)
	}
	return pairs
}

// resolveReferences replaces each mapping such as {fromEnv: NAME} below n with its value.
func (r *yamlReader) resolveReferences(n *yaml.Node) {
	if n.Kind != yaml.MappingNode || len(n.Content) != 2 || n.Content[0].Value != keyFromEnv && n.Content[0].Value != keyFromFile {
		for _, child := range n.Content {
			r.resolveReferences(child)
		}
		return
	}
	key := n.Content[0].Value
	name := n.Content[1].Value
	value, err := r.lookUp(key, name)
	if line := strings.TrimRight(value, "\r\n"); !strings.Contains(line, "\n") {
		value = line
	}
	if err == nil && value == "" {
		err = errors.New("it is empty or not set")
	}
	if err != nil {
		r.errs = append(r.errs, textfile.NodeErrorf(n, "%s %.200q: %v", key, name, err))
	}
	*n = yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Style: yaml.DoubleQuotedStyle, Value: value, Line: n.Line}
}

// checkEntry is like checkKeys, and also refuses an empty value. A template leaves one for an unset variable, and
// the default could be weaker than what was meant.
func (r *yamlReader) checkEntry(p textfile.Pair, shape *config.Shape) {
	if isNull(p.Value) {
		r.errs = append(r.errs, textfile.NodeErrorf(p.Key, "the key has no value: remove %.80q, or give it one", p.Name()))
		return
	}
	r.checkKeys(p.Value, shape)
}

// checkKeys reports the keys below n that shape does not have.
func (r *yamlReader) checkKeys(n *yaml.Node, shape *config.Shape) {
	if shape.Fields == nil && shape.Each == nil {
		references := map[string]bool{keyFromEnv: true, keyFromFile: true}
		if n.Kind == yaml.MappingNode && len(n.Content) == 2 && textfile.Closest(n.Content[0].Value, references) != "" {
			r.errs = append(r.errs, textfile.UnknownKeyError(textfile.Pair{Key: n.Content[0], Value: n.Content[1]}, references))
		}
		return
	}
	for _, p := range r.pairs(n) {
		switch known := cmp.Or(shape.Fields[p.Name()], shape.Each); {
		case known != nil && shape.Lenient: // it is in a format of PingAM's tools, which write null
			r.checkKeys(p.Value, known)
		case known != nil:
			r.checkEntry(p, known)
		case !shape.Lenient || textfile.Closest(p.Name(), shape.Fields) != "":
			r.errs = append(r.errs, unknownKeyError(p, shape))
		}
	}
}

// maxListedKeys is the largest number of valid keys that a message lists.
const maxListedKeys = 25

func unknownKeyError(p textfile.Pair, shape *config.Shape) error {
	if group, name, _ := strings.Cut(p.Name(), "."); shape.Fields[textfile.Closest(group, shape.Fields)+"."+name] != nil {
		return textfile.NodeErrorf(p.Key, "unknown key %.80q; did you mean %s.%s?", p.Name(), textfile.Closest(group, shape.Fields), name)
	}
	if len(shape.Fields) <= maxListedKeys || textfile.Closest(p.Name(), shape.Fields) != "" {
		return textfile.UnknownKeyError(p, shape.Fields)
	}
	return textfile.NodeErrorf(p.Key, `unknown key %.80q; "sojourn realms schema" lists the valid keys`, p.Name())
}

func (r *yamlReader) convert(p textfile.Pair) {
	switch p.Name() {
	case keyJourneys:
		trees, err := shortform.ExpandJourneys(p.Value)
		r.sections[sectionTrees] = trees
		if err != nil {
			r.errs = append(r.errs, err)
		}
	case keyAliases:
		var aliases textfile.StringList
		if err := p.Decode(&aliases); err != nil {
			r.errs = append(r.errs, err)
		} else if r.scope.realm == realm.Root && len(aliases) > 0 {
			r.errs = append(r.errs, textfile.NodeErrorf(p.Key, "the top-level realm has no aliases"))
		}
		r.add(sectionRealm, string(r.scope.realm), p, config.DecodeObject(config.RealmDocument(r.scope.realm, aliases).Body))
	case keySettings:
		for _, document := range r.pairs(p.Value) {
			r.add(sectionService, document.Name(), document, r.convertSettings(document))
		}
	default:
		form := r.kinds[slices.IndexFunc(r.kinds, func(k config.Kind) bool { return k.Form.Key == p.Name() })].Form
		r.sections[form.Section] = config.Object{}
		for _, entry := range r.pairs(p.Value) {
			id := entry.Name()
			body := r.decodeObject(entry.Value)
			if form.Expand != nil {
				id, body = form.Expand(id, body)
			}
			r.add(form.Section, id, entry, body)
		}
	}
}

func (r *yamlReader) add(section, id string, entry textfile.Pair, body config.Object) {
	if line, exists := r.lines[[2]string{section, id}]; exists {
		r.errs = append(r.errs, textfile.NodeErrorf(entry.Key, "%q has the same ID as the entry at line %d", entry.Name(), line))
	}
	if r.sections[section] == nil {
		r.sections[section] = config.Object{}
	}
	entries, _ := r.sections[section].(config.Object)
	entries[id] = body
	r.lines[[2]string{section, id}] = entry.Key.Line
}

func (r *yamlReader) decodeObject(n *yaml.Node) config.Object {
	value, err := textfile.ToJSONValue(n)
	if err != nil {
		r.errs = append(r.errs, err)
	}
	if fields, isObject := value.(config.Object); isObject {
		return fields
	}
	return config.Object{} // checkEntry has refused it
}

// convertSettings returns the body of a settings document, in which a key with a dot has moved into its group.
func (r *yamlReader) convertSettings(document textfile.Pair) config.Object {
	fields := r.decodeObject(document.Value)
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		shapes := r.shape.Fields[keySettings].Fields[document.Name()].Fields
		group, name, _ := strings.Cut(key, ".")
		if shapes[group] == nil || shapes[group].Fields[name] == nil {
			continue
		}
		nested, _ := fields[group].(config.Object)
		if nested == nil {
			nested = config.Object{}
		}
		if _, isSet := nested[name]; isSet {
			r.errs = append(r.errs, textfile.NodeErrorf(findValue(document.Value, key), "%s is set twice", key))
		}
		nested[name] = fields[key]
		fields[group] = nested
		delete(fields, key)
	}
	if wrapper := settings.GlobalWrapperKey(document.Name()); r.scope.global && wrapper != "" {
		return config.Object{wrapper: fields}
	}
	return fields
}

// readJourneyYAML returns the journeys of a YAML file, with its scripts and email templates, as a JSON export.
// readFile may be nil.
func readJourneyYAML(text []byte, readFile func(name string) ([]byte, error)) ([]byte, error) {
	kinds := config.Kinds()
	r := yamlReader{
		kinds: kinds, shape: fileShape(kinds, false),
		only: []string{keyJourneys, kinds.Of(realm.KindScript).Form.Key, kinds.Of(realm.KindEmailTemplate).Form.Key},
		lookUp: func(key, name string) (string, error) {
			if key == keyFromEnv || readFile == nil {
				return "", fmt.Errorf("only %q and realmsDir can read it", "sojourn realms apply")
			}
			data, err := readFile(name)
			return string(data), err
		},
	}
	err := r.read(text)
	return config.EncodeValue(r.sections), err
}
